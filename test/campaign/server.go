// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// These limits must match the configuration below.
const (
	compactKeep = 5 * time.Second // also how long watchers have to catch up under NOSPACE
	olderThan   = 6 * time.Second
)

// configuration shortens the maintenance timers. Recovery from NOSPACE uses the default timers. max_pause
// is long because the proxies and the faults delay defragmentations.
const configuration = `
clusters:
  - name: lab
    endpoints: [%s]
    data_dirs: {%s}
remediation:
  state_dir: %q
  stable_for: 1s
  actions:
    rescue: {}
    recover_space: {prune_events: true}
    prune_events: {cooldown: 2s, older_than: 6s}
    compact: {cooldown: 2s, keep: 5s}
    defrag: {cooldown: 2s, settle: 0s, max_pause: %ds}
`

// server is one `etcd_remediator serve` process.
type server struct {
	number       int
	binary       string
	stateDir     string // also the base name of the configuration and log files
	address      string
	proxies      map[string]string // URLs by member name
	disconnected atomic.Bool       // set while the proxies drop this server's connections to etcd
	changes      atomic.Int64      // number of times that a fault changed the configuration

	mu      sync.Mutex
	program *stack.Program // nil while the process is not running
	log     string         // output of the processes that have exited
}

func (s *server) start(ctx context.Context) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.program, err = stack.StartProgram(ctx, s.binary, "serve", "--config.file="+s.stateDir+".yml",
		"--web.listen-address="+s.address, "--web.allow-unauthenticated", "--mode=enforce", "--log.level=debug")

	return err
}

func (s *server) signal(signal syscall.Signal) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.program == nil {
		return nil
	}

	return s.program.Signal(signal)
}

// kill kills the process and saves its log. It returns an error if the process had already exited or panicked.
func (s *server) kill() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.program == nil {
		return nil
	}

	if s.program.Ended() || stack.PanicPattern.MatchString(s.program.Log()) {
		err = fmt.Errorf("remediator %d crashed", s.number)
	}

	err = errors.Join(err, s.program.Kill())
	s.log += s.program.Log()
	s.program = nil

	return errors.Join(err, os.WriteFile(s.stateDir+".log", []byte(s.log), 0o600))
}

// command runs `etcd_remediator pause` or `etcd_remediator resume` for this server.
func (s *server) command(ctx context.Context, name string) error {
	status, _, stderr, err := stack.RunProgram(ctx, s.binary, name, "--config.file="+s.stateDir+".yml")
	if status > 0 {
		return fmt.Errorf("%s exited with status %d: %s", name, status, stderr)
	}

	return err
}

// isSet reports whether any series of a gauge is above zero.
func (s *server) isSet(ctx context.Context, gauge string) (bool, error) {
	response, err := s.send(ctx, http.MethodGet, "/metrics", "")
	if err != nil {
		return false, err
	}
	defer response.Body.Close()

	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	if err != nil {
		return false, err
	}
	if families[gauge] == nil {
		return false, fmt.Errorf("remediator %d does not export %s", s.number, gauge)
	}

	for _, series := range families[gauge].GetMetric() {
		if series.GetGauge().GetValue() > 0 {
			return true, nil
		}
	}

	return false, nil
}

// notify sends one notification in which all alerts have the given status.
func (s *server) notify(ctx context.Context, names []string, status string) error {
	const alert = `{"status":%q,"labels":{"alertname":%q,"cluster":"lab","severity":"critical","group":"events"}}`

	var alerts []string
	for _, name := range names {
		alerts = append(alerts, fmt.Sprintf(alert, status, name))
	}

	response, err := s.send(ctx, http.MethodPost, "/api/v1/alerts", `{"version":"4","alerts":[`+strings.Join(alerts, ",")+`]}`)
	if err != nil {
		return err
	}

	return response.Body.Close()
}

// send sends a request and returns an error unless the status is 200.
func (s *server) send(ctx context.Context, method, path, body string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+s.address+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	response, err := http.DefaultClient.Do(request)
	if err == nil && response.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("%s %s: %s", method, path, response.Status), response.Body.Close())
	}

	return response, err
}

// fire sends alerts until stop is closed, and then resolves them. The alerts flap, which bypasses the minutes
// of backoff between attempts at maintenance.
func (s *server) fire(ctx context.Context, firing func() []string, stop <-chan struct{}) {
	for {
		alerts := firing()
		_ = s.notify(ctx, alerts, "firing") // the process may have been killed

		select {
		case <-time.After(3 * time.Second):
		case <-stop:
		}
		_ = s.notify(ctx, alerts, "resolved")

		select {
		case <-time.After(time.Second):
		case <-stop:
			return
		}
	}
}

// configure gives every remediator a proxy for each current member and reloads the remediators that are running.
func (r *run) configure(ctx context.Context) error {
	r.configuring.Lock()
	defer r.configuring.Unlock()

	for _, s := range r.servers {
		var endpoints, dataDirs []string
		for _, m := range r.lab.Members() {
			if s.proxies[m.Name()] == "" {
				p := &proxy{run: r, server: s, member: m.Name(), address: strings.TrimPrefix(m.ClientURL(), "http://")}
				url, err := p.listen(ctx)
				if err != nil {
					return err
				}
				s.proxies[m.Name()] = url
			}

			endpoints = append(endpoints, s.proxies[m.Name()])
			dataDirs = append(dataDirs, fmt.Sprintf("%q: %q", s.proxies[m.Name()], m.DataDir()))
		}

		text := fmt.Appendf(nil, configuration,
			strings.Join(endpoints, ", "), strings.Join(dataDirs, ", "), s.stateDir, 60+s.changes.Load())
		if err := errors.Join(pki.WriteFile(s.stateDir+".yml", text, 0o600), s.signal(syscall.SIGHUP)); err != nil {
			return err
		}
	}

	return nil
}
