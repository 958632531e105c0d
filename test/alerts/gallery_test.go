// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

const (
	// etcd's own alerts wait for up to 20 minutes, so a fault continues after ours have fired.
	continues = 30 * time.Minute / scale
	// An alert fires or is resolved within this time. EtcdErrorBudgetBurn looks at six hours.
	timeout = 5 * time.Minute
)

// alert is an alert as mixin/gallery.json has it, from which docs/alerts.md is rendered.
type alert struct {
	Name     string `json:"alert"`
	Severity string `json:"severity"`
	Minutes  int    `json:"minutes"` // from the fault to the alert, with the durations of production
}

// result has the alerts that fired in a fault.
type result struct {
	Fault    string  `json:"fault"`
	Alerts   []alert `json:"alerts"`
	Upstream []alert `json:"upstream"` // from etcd's own mixin
}

// TestGallery causes one fault after the other. The right alerts fire, and no other critical ones.
// When the fault is repaired, all alerts are resolved. etcd's own alerts are evaluated as well.
func TestGallery(t *testing.T) {
	upstream, err := os.ReadFile(upstreamRules(t))
	must(t, err)
	var results []result
	for _, part := range []struct {
		name   string
		lab    lab.Options
		faults []fault
	}{
		{"one cluster", lab.Options{}, faults},
		{"clock", lab.Options{Member: map[int]lab.MemberOptions{1: {ClockSkew: 30 * time.Second}}}, []fault{skewedClock}},
		{"restore", lab.Options{}, []fault{restored}},
	} {
		t.Run(part.name, func(t *testing.T) {
			part.lab.Fsync = true
			s := start(t, stack.Options{
				Lab: part.lab, Scale: scale, Every: every, Mode: "plan",
				Knobs: map[string]string{"floodKeys": "5000"},
				Rules: map[string]string{"upstream.yaml": string(upstream)},
			})
			load(t, s, 100*time.Millisecond, 50)
			for _, f := range part.faults {
				t.Run(f.name, func(t *testing.T) { results = append(results, testFault(t, s, f)) })
			}
		})
	}
	if t.Failed() || len(results) != len(faults)+2 { // -run may select some
		return
	}
	text, err := json.MarshalIndent(results, "", "  ")
	must(t, err, os.WriteFile(filepath.Join(root, "mixin", "gallery.json"), append(text, '\n'), 0o644))
}

func testFault(t *testing.T, s *stack.Stack, f fault) result {
	t.Helper()
	if f.repair != nil {
		awaitQuiet(t, s)
	}
	before := firing(t, s) // alerts of etcd's own mixin may still fire after the last fault
	began := time.Now()
	repair := func() {}
	if f.repair != nil {
		repair = func() { must(t, f.repair(t.Context(), s)) }
	}
	defer func() { repair() }() // the next fault needs a healthy cluster, also after a failure

	fired := map[string]alert{} // by name and severity
	observe := func() {
		for id, a := range firing(t, s) {
			if _, known := fired[id]; !known && before[id].State == "" {
				after := time.Since(began)
				fired[id] = alert{a.Name(), a.Labels["severity"], int((after * scale).Minutes())}
				t.Logf("%5.1f s  %s fires: %s", after.Seconds(), id, a.Annotations["description"])
			}
		}
	}
	caused := make(chan error, 1)
	go func() { caused <- f.cause(t.Context(), s) }()
	for len(caused) == 0 {
		time.Sleep(every)
		observe()
	}
	must(t, <-caused, stack.Await(t.Context(), timeout, fmt.Sprintf("%v fire", f.want), func() error {
		observe()
		for _, name := range f.want {
			if !slices.ContainsFunc(slices.Collect(maps.Values(fired)), func(a alert) bool { return a.Name == name }) {
				return fmt.Errorf("%s does not", name)
			}
		}
		return nil
	}))
	for end := time.Now().Add(continues); time.Now().Before(end); time.Sleep(every) {
		observe()
	}

	r := result{Fault: f.name, Alerts: []alert{}, Upstream: []alert{}}
	for _, a := range slices.SortedFunc(maps.Values(fired), func(a, b alert) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Name, b.Name))
	}) {
		if isUpstream(a.Name) {
			r.Upstream = append(r.Upstream, a)
			continue
		}
		r.Alerts = append(r.Alerts, a)
		if a.Severity == "critical" && !slices.Contains(f.want, a.Name) && !slices.Contains(f.also, a.Name) {
			t.Errorf("%s fires as well", a.Name)
		}
	}
	repair()
	repair = func() {}
	if f.repair != nil {
		awaitQuiet(t, s)
	}
	return r
}

// isUpstream returns whether an alert is from etcd's own mixin.
func isUpstream(name string) bool { return strings.HasPrefix(name, "etcd") }

// firing returns the firing alerts by name and severity.
func firing(t *testing.T, s *stack.Stack) map[string]stack.Alert {
	t.Helper()
	alerts, err := s.Alerts(t.Context())
	must(t, err)
	all := map[string]stack.Alert{}
	for _, a := range alerts {
		if a.State == "firing" && a.Name() != heartbeat {
			all[a.Name()+" ("+a.Labels["severity"]+")"] = a
		}
	}
	return all
}

// awaitQuiet waits until none of our alerts is pending or firing.
func awaitQuiet(t *testing.T, s *stack.Stack) {
	t.Helper()
	must(t, stack.Await(t.Context(), timeout, "no alerts", func() error {
		alerts, err := s.Alerts(t.Context())
		must(t, err)
		alerts = slices.DeleteFunc(alerts, func(a stack.Alert) bool { return a.Name() == heartbeat || isUpstream(a.Name()) })
		if len(alerts) > 0 {
			return fmt.Errorf("%d alerts, the first is %s: %v", len(alerts), alerts[0].State, alerts[0].Labels)
		}
		return nil
	}))
}

// load writes and reads keys in turn until the test ends. Requests may fail.
func load(t *testing.T, s *stack.Stack, interval time.Duration, keys int) {
	t.Helper()
	client, err := s.Lab.Client()
	must(t, err)
	go func() {
		for i := 0; t.Context().Err() == nil; i++ {
			key := fmt.Sprintf("/load/%04d", i%keys)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := client.Put(ctx, key, time.Now().String()); err == nil {
				_, _ = client.Get(ctx, key)
			}
			cancel()
			time.Sleep(interval)
		}
	}()
}
