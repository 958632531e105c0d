// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package alerts

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	shippedInterval = 30 * time.Second // The scrape and evaluation interval.
	pollInterval    = 3 * time.Second
	defaultBefore   = 5 * time.Minute
	defaultLasts    = 23 * time.Minute // Upstream's alerts wait for up to 20 minutes.
)

var gallery = slices.Concat(faults, hiddenFaults)

// result is a row of mixin/gallery.json, from which docs/alerts.md is rendered.
type result struct {
	Fault    string  `json:"fault"`
	Scale    int     `json:"scale"`
	StandIn  bool    `json:"standIn"`
	Alerts   []alert `json:"alerts"`   // Our alerts with the exporter.
	Direct   []alert `json:"direct"`   // Our alerts without the exporter.
	Upstream []alert `json:"upstream"` // Alerts from etcd's own mixin.
}

type alert struct {
	Name     string `json:"alert"`
	Severity string `json:"severity"`
	Seconds  int    `json:"seconds"` // The time from the fault to the alert, multiplied by the scale.
}

// TestGallery causes each fault in its own cluster. The expected alerts must fire, no other critical
// alerts may fire, and the alerts must resolve when the fault is repaired. A second Prometheus
// scrapes etcd directly, and evaluates both our rules and upstream's.
func TestGallery(t *testing.T) {
	programs := build(t)
	startSlot := time.Tick(15 * time.Second) // Starting all clusters at once would overload the host.

	for _, f := range gallery {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			<-startSlot

			f.scale = cmp.Or(f.scale, 1)
			e := &experiment{t: t, fault: f}
			e.start(programs)
			time.Sleep(e.scaled(cmp.Or(f.before, defaultBefore)))

			r := e.observe()
			e.check("with the exporter", r.Alerts, f.want, f.within)
			e.check("without the exporter", r.Direct, f.direct, f.within+time.Minute)
			if t.Failed() {
				return
			}

			record(t, r)

			if f.repair != nil {
				must(t, f.repair(t.Context(), e.stack))
				e.awaitResolved()
			}
		})
	}
}

// experiment is one fault and its cluster.
type experiment struct {
	fault
	t                *testing.T
	stack            *stack.Stack
	directPrometheus *stack.Program // Scrapes etcd directly, without the exporter.
	caused           atomic.Bool
}

func (e *experiment) scaled(d time.Duration) time.Duration { return d / time.Duration(e.scale) }

func (e *experiment) start(programs string) {
	options := stack.Options{
		Programs:       programs,
		Lab:            e.lab,
		Scale:          float64(e.scale),
		ScrapeInterval: e.scaled(shippedInterval),
		Mode:           "plan",
		Config: strings.NewReplacer( // Restore the exporter's default intervals.
			"/registry/, interval: 1s", "/registry/, interval: "+e.scaled(time.Minute).String(),
			"interval: 1s", "interval: "+e.scaled(30*time.Second).String(),
		).Replace,
	}

	// Longer raft timeouts tolerate busy hosts.
	options.Lab.Args = slices.Concat(e.lab.Args, []string{"--heartbeat-interval=500", "--election-timeout=5000"})
	if e.setup != nil {
		e.setup(e.t, &options)
	}

	e.stack = start(e.t, options)
	must(e.t, e.stack.RemoveRemediator(e.t.Context()), e.stack.Lab.MoveLeader(e.t.Context(), 0))
	startLoad(e.t, e.stack, 2*time.Second, 50)

	jobs := []string{strings.Replace(directJob(e.t, e.stack, "etcd"), "}]", ", refresh_interval: 5s}]", 1)}
	if e.standIn != nil {
		address := serve(e.t, "text/plain; version=0.0.4", func() string { return e.standIn(e.caused.Load()) })
		job := fmt.Sprintf("{job_name: stand_in, honor_labels: true, static_configs: [{targets: [%q]}]}", address)
		must(e.t, e.stack.AddJob(e.t.Context(), job))
		jobs = append(jobs, job)
	}

	e.startDirectPrometheus(jobs)
}

// startDirectPrometheus starts the Prometheus that scrapes etcd without the exporter.
func (e *experiment) startDirectPrometheus(jobs []string) {
	t := e.t

	files := append(ruleFiles(t, "etcd"), upstreamRules(t))
	if e.managed {
		files = append(files, ruleFiles(t, "apiserver")...)
	}

	dir := t.TempDir()
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err, os.WriteFile(filepath.Join(dir, filepath.Base(file)), text, 0o600))
	}
	must(t, stack.ScaleRuleFiles(dir, float64(e.scale)))

	const template = `{global: {scrape_interval: %[1]s, evaluation_interval: %[1]s}, rule_files: ['*.yaml'], scrape_configs: [%s]}`
	config := filepath.Join(dir, "prometheus.yml")
	text := fmt.Appendf(nil, template, e.scaled(shippedInterval), strings.Join(jobs, ", "))
	must(t, os.WriteFile(config, text, 0o600))

	var err error
	e.directPrometheus, err = stack.StartProgram(t.Context(), tool(t, "prometheus"),
		"--config.file="+config, "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address=127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, e.directPrometheus.Stop()) })

	t.Logf("Prometheus: %s with the exporter, %s without", e.stack.Prometheus.URL, e.directPrometheus.URL)
}

// observe causes the fault, and returns the alerts in the order in which they fired.
func (e *experiment) observe() result {
	for _, prometheus := range []*stack.Program{e.stack.Prometheus, e.directPrometheus} {
		if ours := e.ourFiringAlerts(prometheus); len(ours) > 0 {
			e.t.Errorf("alerts were already firing before the fault: %v", ours)
		}
	}

	began := time.Now()
	e.caused.Store(true)

	var cause sync.WaitGroup
	defer cause.Wait()
	cause.Go(func() {
		if err := e.cause(e.t.Context(), e.stack); err != nil {
			e.t.Errorf("cause: %v", err)
		}
	})

	r := result{
		Fault:    e.name,
		Scale:    e.scale,
		StandIn:  e.standIn != nil,
		Alerts:   []alert{},
		Direct:   []alert{},
		Upstream: []alert{},
	}
	note := func(column string, list *[]alert, a stack.Alert) {
		fired := alert{
			Name:     a.Name(),
			Severity: a.Labels["severity"],
			Seconds:  int(time.Since(began).Seconds()) * e.scale,
		}

		isSame := func(other alert) bool { return other.Name == fired.Name && other.Severity == fired.Severity }
		if !slices.ContainsFunc(*list, isSame) {
			*list = append(*list, fired)
			e.t.Logf("%s: %v: %s", column, fired, a.Annotations["description"])
		}
	}

	for time.Since(began) < e.scaled(cmp.Or(e.lasts, defaultLasts)) {
		time.Sleep(pollInterval)
		for _, a := range firing(e.t, e.stack.Prometheus) {
			note("exporter", &r.Alerts, a)
		}
		for _, a := range firing(e.t, e.directPrometheus) {
			if isUpstream(a.Name()) {
				note("upstream", &r.Upstream, a)
			} else {
				note("direct", &r.Direct, a)
			}
		}
	}
	return r
}

// check fails the test if a wanted alert is missing or late, or if a forbidden alert has fired.
func (e *experiment) check(setup string, fired []alert, want []string, within time.Duration) {
	for _, name := range want {
		at := slices.IndexFunc(fired, func(a alert) bool { return a.Name == name })
		switch {
		case at < 0:
			e.t.Errorf("%s, %s did not fire", setup, name)
		case e.within > 0 && fired[at].Seconds > int(within.Seconds()):
			e.t.Errorf("%s, %s fired after %d s, want at most %s", setup, name, fired[at].Seconds, within)
		}
	}

	for _, a := range fired {
		expected := slices.Contains(e.want, a.Name) || slices.Contains(e.also, a.Name)

		// On loopback, slow peers mean that the host is too busy for valid measurements.
		overloaded := a.Name == "EtcdPeerUnreachable"
		forbidden := e.quiet || overloaded || a.Severity == "critical"
		if forbidden && !expected {
			e.t.Errorf("%s, %s (%s) must not fire", setup, a.Name, a.Severity)
		}
	}
}

// awaitResolved waits until no alert is firing.
func (e *experiment) awaitResolved() {
	must(e.t, stack.Await(e.t.Context(), e.scaled(2*time.Hour), "all alerts are resolved", func() error {
		time.Sleep(pollInterval)
		if ids := e.ourFiringAlerts(e.stack.Prometheus); len(ids) > 0 {
			return fmt.Errorf("still firing: %v", ids)
		}
		return nil
	}))
	e.t.Log("resolved")
}

// ourFiringAlerts returns the firing alerts that are not upstream's.
func (e *experiment) ourFiringAlerts(prometheus *stack.Program) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(firing(e.t, prometheus))), isUpstream)
}

func isUpstream(alert string) bool { return strings.HasPrefix(alert, "etcd") }

// galleryMutex guards mixin/gallery.json.
var galleryMutex sync.Mutex

// record replaces one row of mixin/gallery.json, and drops the rows of faults that no longer exist.
func record(t *testing.T, r result) {
	t.Helper()
	galleryMutex.Lock()
	defer galleryMutex.Unlock()

	file := filepath.Join(root, "mixin", "gallery.json")
	var old []result
	text, err := os.ReadFile(file)
	must(t, err, json.Unmarshal(text, &old))

	newestFirst := append([]result{r}, old...)
	var rows []result
	for _, f := range gallery {
		if at := slices.IndexFunc(newestFirst, func(r result) bool { return r.Fault == f.name }); at >= 0 {
			rows = append(rows, newestFirst[at])
		}
	}

	text, err = json.MarshalIndent(rows, "", "  ")
	must(t, err, os.WriteFile(file, append(text, '\n'), 0o644))
}
