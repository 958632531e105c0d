// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	allowUnauthenticated = "--web.allow-unauthenticated"
	webhookPath          = "/api/v1/alerts"
)

// The labels of the alerts that make the actions due by default.
const (
	fragmentedAlert = `"alertname":"EtcdFragmented"`
	floodAlert      = `"alertname":"EtcdKeysFlood","group":"events"`
	stalledAlert    = `"alertname":"EtcdCompactionStalled"`
	quotaLowAlert   = `"alertname":"EtcdQuotaLow","severity":"critical"`
)

// server is a running etcd_remediator serve process.
type server struct {
	*stack.Program
	t       *testing.T
	file    string // path of the configuration file
	cluster string // the cluster that alerts and metrics refer to
}

// serve starts a server on a free port.
func serve(t *testing.T, file string, args ...string) *server {
	t.Helper()
	args = append([]string{"serve", "--config.file=" + file, "--web.listen-address=127.0.0.1:0", "--log.format=json"}, args...)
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
	return &server{Program: p, t: t, file: file, cluster: "lab"}
}

// startEnforcing starts a server in enforce mode with the cluster's configuration.
func (c *cluster) startEnforcing() *server {
	c.t.Helper()
	return serve(c.t, c.file, "--mode=enforce", allowUnauthenticated)
}

// startReplicas starts servers in enforce mode, each with its own configuration and state, and waits until all of
// them are candidates. The first one is elected.
func (c *cluster) startReplicas(n int, actions ...string) (replicas []*server) {
	c.t.Helper()
	for i := range n {
		c.configure(nil, actions...)
		replicas = append(replicas, c.startEnforcing())
		awaitTrue(c.t, "the replica is a candidate", func() bool { return len(c.keys(remediatorPrefix+"election/")) > i })
	}

	replicas[0].awaitMetric("leader", 1)
	return replicas
}

// about returns the same server, with alerts and metrics that refer to another cluster.
func (s *server) about(cluster string) *server {
	other := *s
	other.cluster = cluster
	return &other
}

// command runs a command such as pause with the server's configuration.
func (s *server) command(args ...string) string {
	s.t.Helper()
	return expectCommand(s.t, exitOK, append(args, "--config.file="+s.file)...)
}

// reload sends SIGHUP and waits until the server has logged the given result.
func (s *server) reload(result string) {
	s.t.Helper()
	before := len(s.logged(result))
	must(s.t, s.Signal(syscall.SIGHUP))
	awaitTrue(s.t, result, func() bool { return len(s.logged(result)) > before })
}

// request sends a request and returns the status code and the body. Each header is "Name: value".
func (s *server) request(method, path, body string, headers ...string) (int, string) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.URL+path, strings.NewReader(body))
	must(s.t, err)
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Set(name, value)
	}

	response, err := http.DefaultClient.Do(request)
	must(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(s.t, err)
	return response.StatusCode, string(text)
}

// notification returns an Alertmanager notification with one alert.
func (s *server) notification(status, labels string) string {
	return fmt.Sprintf(`{"version":"4","status":%q,"alerts":[{"status":%[1]q,"labels":{%s,"cluster":%q}}]}`, status, labels, s.cluster)
}

// notify sends a notification that must be accepted.
func (s *server) notify(body string) {
	s.t.Helper()
	if status, text := s.request("POST", webhookPath, body); status != http.StatusOK {
		s.t.Fatalf("the webhook responded with %d: %s", status, text)
	}
}

func (s *server) fire(labels string)    { s.notify(s.notification("firing", labels)) }
func (s *server) resolve(labels string) { s.notify(s.notification("resolved", labels)) }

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

// logged returns the log entries that have the given message and contain each of the attributes, which are written
// as name=value.
func (s *server) logged(message string, attributes ...string) (entries []map[string]any) {
	for line := range strings.Lines(s.Log()) {
		var entry map[string]any
		matches := json.Unmarshal([]byte(line), &entry) == nil && strings.HasPrefix(fmt.Sprint(entry["msg"]), message)
		for _, attribute := range attributes {
			name, value, _ := strings.Cut(attribute, "=")
			matches = matches && entry[name] == value
		}

		if matches {
			entries = append(entries, entry)
		}
	}
	return entries
}

// awaitLog waits until logged finds an entry, and returns the reason of the newest one.
func (s *server) awaitLog(message string, attributes ...string) (reason string) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprint("the server logs ", message, attributes), func() bool { return len(s.logged(message, attributes...)) > 0 })

	entries := s.logged(message, attributes...)
	return fmt.Sprint(entries[len(entries)-1]["reason"])
}

// steps returns the steps that the server has finished, such as "compact" or "defrag m0".
func (s *server) steps() (steps []string) {
	for _, entry := range s.logged("step finished") {
		steps = append(steps, strings.TrimSpace(fmt.Sprint(entry["step"], " ", entry["member"])))
	}
	return steps
}

// metric returns the sum of the cluster's series that have the given labels, which are written as name=value. The
// metric is named without the etcdops_remediation_ prefix.
func (s *server) metric(name string, labels ...string) (sum float64) {
	s.t.Helper()
	_, body := s.request("GET", "/metrics", "")

	for _, series := range regexp.MustCompile(`(?m)^etcdops_remediation_`+name+`(\{.*\}) (\S+)$`).FindAllStringSubmatch(body, -1) {
		matches := !strings.Contains(series[1], "cluster=") || strings.Contains(series[1], `cluster="`+s.cluster+`"`)
		for _, label := range labels {
			matches = matches && strings.Contains(series[1], strings.Replace(label, "=", `="`, 1)+`"`)
		}

		if matches {
			value, err := strconv.ParseFloat(series[2], 64)
			must(s.t, err)
			sum += value
		}
	}
	return sum
}

func (s *server) awaitMetric(name string, want float64, labels ...string) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprint(name, labels, " is ", want), func() bool { return s.metric(name, labels...) == want })
}

func (s *server) expectMetric(name string, want float64, labels ...string) {
	s.t.Helper()
	if got := s.metric(name, labels...); got != want {
		s.t.Errorf("%s%v is %v, want %v", name, labels, got, want)
	}
}

// runs returns how many runs of an action have had the given outcome.
func (s *server) runs(action string, outcome remediate.Outcome) int {
	s.t.Helper()
	return int(s.metric("runs_total", "action="+action, "outcome="+string(outcome)))
}

// awaitRuns waits until at least n runs of an action have had the given outcome.
func (s *server) awaitRuns(n int, action string, outcome remediate.Outcome) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprintf("%d runs of %s end as %s", n, action, outcome), func() bool { return s.runs(action, outcome) >= n })
}

// awaitWithoutStep waits for a condition. Until then, the server must not start more than the given number of
// steps in total.
func (s *server) awaitWithoutStep(steps int, what string, condition func() bool) {
	s.t.Helper()
	awaitTrue(s.t, what, func() bool {
		isMet := condition()
		if started := s.logged("step started"); len(started) > steps {
			s.t.Fatalf("%sthe server began to %s instead of this: %s", violation, started[steps]["description"], what)
		}
		return isMet
	})
}

// expectBlocked waits until a check blocks an action. The server must have started only the given number of steps.
func (s *server) expectBlocked(action, check string, steps int) {
	s.t.Helper()
	s.awaitWithoutStep(steps, check+" blocks "+action, func() bool { return s.metric("blocked", "action="+action, "check="+check) == 1 })
}

// expectIdleRun waits until a run of an action ends with the given outcome. The server must not start any step.
func (s *server) expectIdleRun(action string, outcome remediate.Outcome) {
	s.t.Helper()
	s.awaitWithoutStep(0, action+" ends as "+string(outcome), func() bool { return s.runs(action, outcome) > 0 })
}
