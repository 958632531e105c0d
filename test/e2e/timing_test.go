// SPDX-License-Identifier: Apache-2.0

//go:build slow

package e2e

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
)

// The tests in this file measure wall-clock time, so they need an idle machine.

// within reports an error if f takes longer than limit.
func within(t *testing.T, limit time.Duration, what string, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took > limit {
		t.Errorf("%s took %s, want at most %s", what, took, limit)
	}
}

// TestTimingFailures checks that failed members do not delay a scrape, a reload, or a shutdown.
func TestTimingFailures(t *testing.T) {
	const (
		scrapeTimeout = 2 * time.Second
		slack         = 300 * time.Millisecond
		promptly      = 500 * time.Millisecond
		stopTime      = 3 * time.Second
	)
	l := startLab(t, lab.Options{})
	config := writeConfig(t, configWithScans(l))
	timeoutFlag := "--scrape.timeout=" + scrapeTimeout.String()
	e := startExporter(t, "--config.file="+config, timeoutFlag)
	must(t, l.MoveLeader(t.Context(), 0), e.recovers(t, l.Endpoints()...))
	follower := l.Member(1)

	must(t, follower.Pause())
	leaderRead := fmt.Sprintf(`endpoint_check_duration_seconds{url=%q,check="linearizable_read"}`, l.Endpoints()[0])
	for range 2 {
		within(t, scrapeTimeout+slack, "a scrape with a hanging member", func() {
			if seconds := e.scrape(t, "/metrics").value(t, leaderRead); seconds > promptly.Seconds() {
				t.Errorf("a read from a healthy member took %v s", seconds)
			}
		})
	}
	within(t, time.Second, "a scrape with a timeout from Prometheus", func() {
		e.scrape(t, "/metrics", timeoutHeader, "1")
	})

	must(t, follower.Kill())
	for range 2 {
		within(t, promptly, "a scrape with a dead member", func() { e.scrape(t, "/metrics") })
	}

	must(t, follower.Restart(t.Context()), l.WaitReady(t.Context()))
	e = startCounting(t, config, timeoutFlag)
	stopping := startCounting(t, config, timeoutFlag)
	for _, m := range l.Members() {
		must(t, m.Pause())
	}

	stopping.awaitGoroutines(t, 1, scanFrame)
	e.awaitGoroutines(t, 1, scanFrame)
	within(t, stopTime, "a shutdown during a hanging key count", func() { stopping.stop(t) })
	within(t, scrapeTimeout+slack, "a scrape with only hanging members", func() { e.scrape(t, "/metrics") })
	write(t, config, configWithScans(l)+"    probe_key: other\n")
	within(t, stopTime, "a reload during a hanging key count", func() { check(t, e.reload(t).has(http.StatusOK)) })

	for _, m := range l.Members() {
		must(t, m.Kill())
	}
	e.scrape(t, "/metrics") // not timed because it may join the scrape that the reload started
	within(t, promptly, "a scrape with only dead members", func() { e.scrape(t, "/metrics") })
}

// TestTimingDefragmenting checks that every scrape that times out during a defragmentation reports the
// reason "defragmenting", even if the defragmentation finishes before the scrape does.
func TestTimingDefragmenting(t *testing.T) {
	l := startLab(t, lab.Options{Version: "3.6.16", Members: 1, Fsync: true})
	must(t, l.Load(t.Context(), lab.LoadOptions{Keys: 1500, ValueBytes: 120_000}))
	url := l.Endpoints()[0]

	// Defragmenting this database takes half a second on a fast disk.
	e := startExporter(t, append(flagsFor(l, url), "--scrape.timeout=300ms")...)
	must(t, e.recovers(t, url))

	client, err := l.Client()
	must(t, err)
	done := make(chan error, 1)
	go func() {
		_, err := client.Defragment(t.Context(), url)
		done <- err
	}()

	timeouts := 0
	for len(done) == 0 {
		if s := e.scrape(t, "/metrics"); s.sum("endpoint_up") == 0 {
			check(t, s.down(url, "defragmenting"))
			timeouts++
		}
	}
	must(t, <-done)
	if timeouts == 0 {
		t.Error("no scrape saw the defragmentation")
	}
}
