// SPDX-License-Identifier: Apache-2.0

package remediator

import (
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

const open = "--web.allow-unauthenticated"

// server is a process of `etcd_remediator serve`.
type server struct {
	*stack.Program
	t     *testing.T
	token string // bearer token; empty: none
}

// serve starts a server on a free port.
func serve(t *testing.T, config string, args ...string) *server {
	t.Helper()
	p, err := stack.StartProgram(t.Context(), *program, append([]string{"serve", "--config.file=" + config, "--web.listen-address=127.0.0.1:0"}, args...)...)
	must(t, err)
	t.Cleanup(func() {
		// A server that does not stop prints its goroutines, which counts as a failure.
		dump := time.AfterFunc(time.Minute, func() { _ = p.Signal(syscall.SIGQUIT) })
		defer dump.Stop()

		must(t, p.Process.Stop(2*time.Minute))
		if text := p.Log(); t.Failed() || stack.Failures.MatchString(text) {
			t.Errorf("the log:\n%.60000s", text)
		}
	})
	return &server{Program: p, t: t}
}

// request returns the status and the body. Headers are names and values in turn.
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

// message is a notification of Alertmanager with one alert.
func message(status, alert, cluster string) string {
	return fmt.Sprintf(`{"version":"4","status":%q,"alerts":[{"status":%[1]q,"labels":{"alertname":%q,"cluster":%q}}]}`, status, alert, cluster)
}

func (s *server) fire(alert string) {
	s.t.Helper()
	s.post("/api/v1/alerts", message("firing", alert, "lab"))
}

// runs returns all runs, newest first.
func (s *server) runs() (all []remediate.Run) {
	s.t.Helper()
	_, body := s.request("GET", "/api/v1/runs", "")
	must(s.t, json.Unmarshal([]byte(body), &all))
	return all
}

// until waits until the newest run is as wanted.
func (s *server) until(what string, wanted func(remediate.Run) bool) (run remediate.Run) {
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

// reaches waits until the newest run has an outcome, without helping the server.
func (s *server) reaches(outcome remediate.Outcome) remediate.Run {
	s.t.Helper()
	return s.until("a run ends as "+string(outcome), func(r remediate.Run) bool { return r.Outcome == outcome })
}

// handles sends an alert and returns the next run when it has an outcome. It skips the attempts of
// a server that has not observed the cluster yet.
func (s *server) handles(alert string) remediate.Run {
	s.t.Helper()
	sent := time.Now()

	s.fire(alert)
	return s.until("a run for "+alert, func(r remediate.Run) bool {
		tooEarly := strings.HasPrefix(r.Reason, "stable: ") || strings.HasPrefix(r.Reason, "keep: ")
		return r.FinishedAt.After(sent) && !tooEarly
	})
}

// awaitMetric waits until a series has a value.
func (s *server) awaitMetric(series string, want float64) {
	s.t.Helper()
	await(s.t, fmt.Sprint(series, " is ", want), isTrue(func() bool { return s.metric(series) == want }))
}

// awaitPage waits until the status page contains a text, and returns the page.
func (s *server) awaitPage(text string) (page string) {
	s.t.Helper()
	await(s.t, "the page says "+text, func() error {
		if _, page = s.request("GET", "/", ""); !strings.Contains(page, text) {
			return errors.New(page)
		}
		return nil
	})
	return page
}

// ends waits until the newest run has one of the outcomes. Meanwhile it retries what was refused.
func (s *server) ends(outcomes ...remediate.Outcome) remediate.Run {
	s.t.Helper()
	retried := time.Now()
	return s.until(fmt.Sprintf("a run ends: %v", outcomes), func(r remediate.Run) bool {
		ended := slices.Contains(outcomes, r.Outcome)
		if !ended && r.Outcome != "" && time.Since(retried) > 2*time.Second {
			s.post("/-/resume", "{}")
			retried = time.Now()
		}
		return ended
	})
}

// metric returns the value of a series.
func (s *server) metric(series string) float64 {
	s.t.Helper()
	_, body := s.request("GET", "/metrics", "")
	found := regexp.MustCompile(`(?m)^etcdops_remediation_` + regexp.QuoteMeta(series) + ` (\S+)$`).FindStringSubmatch(body)
	if found == nil {
		s.t.Fatalf("no series %s", series)
	}
	value, err := strconv.ParseFloat(found[1], 64)
	must(s.t, err)
	return value
}

// has says whether a run has a step of that kind.
func has(r remediate.Run, kind string) bool {
	return slices.ContainsFunc(r.Steps, func(s *remediate.Step) bool { return s.Action == kind })
}

// done returns the members that a run has defragmented.
func done(r remediate.Run) (members []string) {
	for _, s := range r.Steps {
		if s.Action == remediate.StepDefrag && s.Done() {
			members = append(members, s.Member)
		}
	}
	return members
}

// slow is a proxy in front of a member that holds the answers to one gRPC method.
type slow struct {
	url     string
	method  atomic.Value
	reject  atomic.Bool   // fail the method without asking the member
	answers chan struct{} // receives when the member has answered
	release chan struct{} // each value lets one answer pass
}

func startSlow(t *testing.T, m *lab.Member, method string) *slow {
	t.Helper()
	target, err := url.Parse(m.ClientURL())
	must(t, err)
	p := &slow{answers: make(chan struct{}, 9), release: make(chan struct{}, 9)}
	p.method.Store(method)
	var grpc http.Protocols
	grpc.SetUnencryptedHTTP2(true)
	proxies := map[int]*httputil.ReverseProxy{1: httputil.NewSingleHostReverseProxy(target), 2: httputil.NewSingleHostReverseProxy(target)}
	proxies[2].Transport, proxies[2].FlushInterval = &http.Transport{Protocols: &grpc}, -1
	proxies[2].ModifyResponse = func(r *http.Response) error {
		if strings.HasSuffix(r.Request.URL.Path, p.method.Load().(string)) {
			select {
			case p.answers <- struct{}{}:
			default: // nobody counts them
			}
			select {
			case <-p.release:
			case <-r.Request.Context().Done():
			}
		}
		return nil
	}
	for _, proxy := range proxies {
		proxy.ErrorLog = log.New(io.Discard, "", 0)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.reject.Load() && strings.HasSuffix(r.URL.Path, p.method.Load().(string)) {
			http.Error(w, "rejected by the test", http.StatusBadRequest)
			return
		}
		proxies[r.ProtoMajor].ServeHTTP(w, r)
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

// answered waits until the member has answered.
func (p *slow) answered(t *testing.T) {
	t.Helper()
	select {
	case <-p.answers:
	case <-time.After(2 * time.Minute):
		t.Fatal("the member has not answered")
	}
}
