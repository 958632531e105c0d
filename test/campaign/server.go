// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/remediate/webhook"
	"github.com/etcdops/etcdops/test/pki"
	"github.com/etcdops/etcdops/test/stack"
)

// These limits must match the configuration below.
const (
	compactKeep = 5 * time.Second // also how long watchers have to catch up under NOSPACE
	olderThan   = 6 * time.Second
	minKeys     = 100
)

// configuration shortens the maintenance timers. Recovery from NOSPACE uses the default timers.
const configuration = `
clusters:
  - name: lab
    endpoints: [%s]
    data_dirs: {%s}
    backups: [{name: local, path: %q}]
remediation:
  state_dir: %q
  election: {enabled: true}
  policies:
    - name: history
      action: compact
      matchers: ['alertname="EtcdCompactionStalled"']
      compact: {keep: 5s}
      <<: &fast {clusters: [lab], stable_for: 1s, cooldown: 2s, max_runs_per_day: 1000}
    - name: fragmented
      action: defrag
      matchers: ['alertname="EtcdFragmented"']
      defrag: {min_reclaimable: 1MiB, min_fragmentation: 0.2, settle: 0s, move_leader: true}
      <<: *fast
    - name: flood
      action: prune_events
      matchers: ['alertname="EtcdKeysFlood"']
      require_snapshot: 10m
      prune_events: {older_than: 6s, min_keys: 100, min_quota_share: 0.5}
      <<: *fast
    - name: low
      action: recover_space
      matchers: ['alertname="EtcdQuotaLow"']
      require_snapshot: 10m
      min_quota_used: 0.4
      compact: {keep: 5s}
      defrag: {min_reclaimable: 1MiB, min_fragmentation: 0.2, settle: 0s}
      prune_events: {older_than: 6s}
      <<: *fast
    - name: full
      action: recover_space
      clusters: [lab]
      matchers: ['alertname="EtcdAlarmNoSpace"']
      require_snapshot: 10m
      prune_events: {prefix: /registry/events/}
`

// server is one `etcd_remediator serve` process.
type server struct {
	number       int
	binary       string
	stateDir     string // also the base name of the configuration and log files
	address      string
	proxies      map[string]string // URLs by member name
	disconnected atomic.Bool       // set while the proxies drop this server's connections to etcd
	paused       sync.Mutex        // held by the fault that pauses this server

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

// send sends JSON to the API and, unless result is nil, decodes the response into result.
func (s *server) send(ctx context.Context, method, path string, body, result any) error {
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}

	request, err := http.NewRequestWithContext(ctx, method, "http://"+s.address+path, bytes.NewReader(encoded))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", method, path, response.Status)
	}
	if result == nil {
		return nil
	}

	return json.NewDecoder(response.Body).Decode(result)
}

// notify sends one notification that contains every alert in every given state.
func (s *server) notify(ctx context.Context, alerts []string, states ...string) error {
	message := webhook.Message{Version: "4"}
	for _, name := range alerts {
		for _, state := range states {
			labels := model.LabelSet{model.AlertNameLabel: model.LabelValue(name)}
			message.Alerts = append(message.Alerts, webhook.Alert{Status: state, Labels: labels})
		}
	}

	return s.send(ctx, http.MethodPost, "/api/v1/alerts", message, nil)
}

// fire reports a problem until stop is closed. An outage is reported only once, so the remediator has
// to retry on its own. Other alerts flap, which bypasses the minutes of backoff between attempts.
func (s *server) fire(ctx context.Context, p problem, stop <-chan struct{}) {
	for {
		err := s.notify(ctx, p.alerts, webhook.Resolved, webhook.Firing)
		if err == nil && p.outage {
			return
		}

		// Two runs that fail because of faults open the circuit breaker, so close it as an operator would.
		if !p.outage && s.paused.TryLock() {
			_ = s.send(ctx, http.MethodPost, "/-/resume", nil, nil) // the process may have been killed
			s.paused.Unlock()
		}

		select {
		case <-time.After(3 * time.Second):
		case <-stop:
			return
		}
	}
}

// configure gives every remediator a proxy for each current member and reloads the remediators that are running.
func (r *run) configure(ctx context.Context) error {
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
			strings.Join(endpoints, ", "), strings.Join(dataDirs, ", "), r.path("backups"), s.stateDir)
		if err := errors.Join(pki.WriteFile(s.stateDir+".yml", text, 0o600), s.signal(syscall.SIGHUP)); err != nil {
			return err
		}
	}

	return nil
}
