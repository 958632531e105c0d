// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

const allowUnauthenticated = "--web.allow-unauthenticated"

// server is a running etcd_remediator serve process.
type server struct {
	*stack.Program
	t     *testing.T
	token string // bearer token for requests; empty for none
}

// serve starts a server on a free port.
func serve(t *testing.T, config string, args ...string) *server {
	t.Helper()
	args = append([]string{"serve", "--config.file=" + config, "--web.listen-address=127.0.0.1:0"}, args...)
	p, err := stack.StartProgram(t.Context(), *program, args...)
	must(t, err)

	t.Cleanup(func() {
		// If the server does not stop in time, SIGQUIT makes it dump its goroutines, which fails the test.
		dump := time.AfterFunc(deadline, func() { _ = p.Signal(syscall.SIGQUIT) })
		defer dump.Stop()

		must(t, p.Process.Stop(deadline+time.Minute))
		if text := p.Log(); t.Failed() || stack.PanicPattern.MatchString(text) {
			t.Errorf("the log:\n%.60000s", text)
		}
	})
	return &server{Program: p, t: t}
}

// startEnforcing starts a server in enforce mode with the cluster's configuration.
func (c *cluster) startEnforcing() *server {
	c.t.Helper()
	return serve(c.t, c.file, "--mode=enforce", allowUnauthenticated)
}

// request sends a request and returns the status code and the body. The headers are pairs of names
// and values.
func (s *server) request(method, path, body string, headers ...string) (int, string) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.URL+path, strings.NewReader(body))
	must(s.t, err)

	if s.token != "" {
		request.Header.Set("Authorization", "Bearer "+s.token)
	}
	request.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}

	response, err := http.DefaultClient.Do(request)
	must(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	return response.StatusCode, string(text)
}

// post sends a request that must succeed.
func (s *server) post(path, body string) {
	s.t.Helper()
	if status, text := s.request("POST", path, body); status != http.StatusOK {
		s.t.Fatalf("%s: %d %s", path, status, text)
	}
}

// notification returns an Alertmanager notification with one alert.
func notification(status, alert, cluster string) string {
	labels := fmt.Sprintf(`{"alertname":%q,"cluster":%q}`, alert, cluster)
	return fmt.Sprintf(`{"version":"4","status":%q,"alerts":[{"status":%[1]q,"labels":%[2]s}]}`, status, labels)
}

// fire sends a firing alert for the cluster named lab.
func (s *server) fire(alert string) {
	s.t.Helper()
	s.post("/api/v1/alerts", notification("firing", alert, "lab"))
}

// runs returns all runs, newest first.
func (s *server) runs() (all []remediate.Run) {
	s.t.Helper()
	_, body := s.request("GET", "/api/v1/runs", "")
	must(s.t, json.Unmarshal([]byte(body), &all))
	return all
}

// awaitNewestRun waits until the newest run satisfies a condition and returns that run.
func (s *server) awaitNewestRun(what string, wanted func(remediate.Run) bool) (run remediate.Run) {
	s.t.Helper()
	await(s.t, what, func() error {
		if all := s.runs(); len(all) > 0 {
			run = all[0]
		}
		if !wanted(run) {
			return fmt.Errorf("the newest run is %+v", run)
		}
		return nil
	})
	return run
}

// awaitOutcome waits until the newest run has the given outcome. It does not trigger any retries.
func (s *server) awaitOutcome(outcome remediate.Outcome) remediate.Run {
	s.t.Helper()
	return s.awaitNewestRun("a run ends as "+string(outcome), func(r remediate.Run) bool { return r.Outcome == outcome })
}

// fireAndAwait sends an alert and returns the next run to finish. It skips attempts that are refused
// because the server has just started or the machine is busy.
func (s *server) fireAndAwait(alert string) remediate.Run {
	s.t.Helper()
	sent := time.Now()

	s.fire(alert)
	return s.awaitNewestRun("a run for "+alert, func(r remediate.Run) bool {
		temporary := refusedByLoad(r) || refusingGuard(r) == "stable" || refusingGuard(r) == "keep"
		return r.FinishedAt.After(sent) && !temporary
	})
}

// awaitMetric waits until a series has the wanted value.
func (s *server) awaitMetric(series string, want float64) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprint(series, " is ", want), func() bool { return s.metric(series) == want })
}

// expectMetric checks the current value of a series.
func (s *server) expectMetric(series string, want float64) {
	s.t.Helper()
	if got := s.metric(series); got != want {
		s.t.Errorf("%s is %v, want %v", series, got, want)
	}
}

// awaitLog waits until the server's log contains text.
func (s *server) awaitLog(text string) {
	s.t.Helper()
	awaitTrue(s.t, "the log contains "+text, func() bool { return strings.Contains(s.Log(), text) })
}

// attemptCount matches the row of a pending alert on the status page and captures its number of attempts.
var attemptCount = regexp.MustCompile(`</bdi></td><td>\w+</td><td>[^<]+ UTC</td><td>(\d+)</td>`)

// expectUntilNextAttempt checks that a condition stays true until the server has made another attempt to
// handle its only pending alert.
func (s *server) expectUntilNextAttempt(what string, condition func() bool) {
	s.t.Helper()
	attempts := func() int {
		match := attemptCount.FindStringSubmatch(s.awaitPage("Pending alerts"))
		if match == nil {
			s.t.Fatal("the status page does not show the number of attempts")
		}
		count, err := strconv.Atoi(match[1])
		must(s.t, err)
		return count
	}

	// An attempt is counted shortly after its run has finished, so the first attempt may not be counted yet.
	before := max(attempts(), 1)
	awaitTrue(s.t, "another attempt", func() bool {
		attempted := attempts() > before
		if !condition() {
			s.t.Fatalf("no longer true: %s", what)
		}
		return attempted
	})
}

// awaitPage waits until the status page contains text and returns the page.
func (s *server) awaitPage(text string) (page string) {
	s.t.Helper()
	await(s.t, "the page contains "+text, func() error {
		if _, page = s.request("GET", "/", ""); !strings.Contains(page, text) {
			return errors.New(page)
		}
		return nil
	})
	return page
}

// retryUntil waits until the newest run has one of the given outcomes. After any other outcome, it makes the
// server retry without its usual delay.
func (s *server) retryUntil(outcomes ...remediate.Outcome) remediate.Run {
	s.t.Helper()
	retried := time.Now()
	return s.awaitNewestRun(fmt.Sprintf("a run ends: %v", outcomes), func(r remediate.Run) bool {
		ended := slices.Contains(outcomes, r.Outcome)
		endedOtherwise := !ended && r.Outcome != ""
		if endedOtherwise && time.Since(retried) > 2*time.Second {
			s.post("/-/resume", "{}")
			retried = time.Now()
		}
		return ended
	})
}

// metric returns the value of a series, which is named without the etcdops_remediation_ prefix.
func (s *server) metric(series string) float64 {
	s.t.Helper()
	_, body := s.request("GET", "/metrics", "")
	found := regexp.MustCompile(`(?m)^etcdops_remediation_` + regexp.QuoteMeta(series) + ` (\S+)$`).FindStringSubmatch(body)
	if found == nil {
		s.t.Fatalf("series %s is missing", series)
	}

	value, err := strconv.ParseFloat(found[1], 64)
	must(s.t, err)
	return value
}

// hasStep reports whether a run has a step of the given kind.
func hasStep(r remediate.Run, kind string) bool {
	return slices.ContainsFunc(r.Steps, func(s *remediate.Step) bool { return s.Action == kind })
}

// defragmentedMembers returns the members that a run has defragmented.
func defragmentedMembers(r remediate.Run) (members []string) {
	for _, s := range r.Steps {
		if s.Action == remediate.StepDefrag && s.Succeeded() {
			members = append(members, s.Member)
		}
	}
	return members
}

// stallingProxy is a proxy in front of a member that holds back the responses to one gRPC method.
type stallingProxy struct {
	url       string
	reject    atomic.Bool   // fail the method without forwarding it
	responses chan struct{} // receives a value each time the member has responded
	release   chan struct{} // each value lets one response through
}

// startStallingProxy starts a proxy for the gRPC method whose full name ends with method.
func startStallingProxy(t *testing.T, m *lab.Member, method string) *stallingProxy {
	t.Helper()
	target, err := url.Parse(m.ClientURL())
	must(t, err)
	const backlog = 9 // arbitrary; keeps senders from blocking
	p := &stallingProxy{responses: make(chan struct{}, backlog), release: make(chan struct{}, backlog)}

	httpProxy := httputil.NewSingleHostReverseProxy(target)
	httpProxy.ErrorLog = log.New(io.Discard, "", 0)

	var h2c http.Protocols
	h2c.SetUnencryptedHTTP2(true)
	grpcProxy := httputil.NewSingleHostReverseProxy(target)
	grpcProxy.ErrorLog = httpProxy.ErrorLog
	grpcProxy.Transport = &http.Transport{Protocols: &h2c}
	grpcProxy.FlushInterval = -1 // flush after every write, as gRPC streams require
	grpcProxy.ModifyResponse = func(r *http.Response) error {
		if strings.HasSuffix(r.Request.URL.Path, method) {
			p.hold(r.Request.Context())
		}
		return nil
	}

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case p.reject.Load() && strings.HasSuffix(r.URL.Path, method):
			http.Error(w, "rejected by the test", http.StatusBadRequest)
		case r.ProtoMajor == 2:
			grpcProxy.ServeHTTP(w, r)
		default:
			httpProxy.ServeHTTP(w, r)
		}
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)

	p.url = server.URL
	return p
}

// hold announces a response and blocks until the response is released or ctx is canceled.
func (p *stallingProxy) hold(ctx context.Context) {
	select {
	case p.responses <- struct{}{}:
	default: // the test is not counting responses
	}

	select {
	case <-p.release:
	case <-ctx.Done():
	}
}

// awaitResponse waits until the proxy is holding a response from the member.
func (p *stallingProxy) awaitResponse(t *testing.T) {
	t.Helper()
	select {
	case <-p.responses:
	case <-time.After(deadline):
		t.Fatal("the member did not respond")
	}
}
