// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestSoak runs a healthy cluster with load, compactions and backups. It runs for three times
// the longest `for` duration, and no alert may fire.
func TestSoak(t *testing.T) {
	s := start(t, stack.Options{
		Scale:          60, // With a larger scale, a few slow scrapes would count as an outage.
		ScrapeInterval: time.Second,
		Lab: lab.Options{
			Fsync: true,
			Args:  []string{"--auto-compaction-mode=periodic", "--auto-compaction-retention=10s"},
		},
	})

	startLoad(t, s, 10*time.Millisecond, 500)
	awaitQuiet(t, s)

	began := time.Now()
	duration := 3 * longestFor(t, s)
	t.Logf("the soak test takes %s", duration)

	reported := map[string]bool{}
	for second := 0; time.Since(began) < duration; second++ {
		for id, a := range firing(t, s.Prometheus) {
			if !reported[id] {
				reported[id] = true
				t.Errorf("%5.1f s  %s fires: %s", time.Since(began).Seconds(), id, a.Annotations["description"])
			}
		}

		if second%30 == 0 {
			must(t, s.TakeBackup(t.Context()))
		}
		if second%5 == 0 { // Simulate events that expire.
			must(t, deletePrefix(t.Context(), s, "/registry/events/"), s.Flood(t.Context(), 400))
		}
		time.Sleep(time.Second)
	}

	runs := s.Runs()

	// Alerts that fired during startup may still be reported as resolved.
	notices := slices.DeleteFunc(s.Receiver.Notices(began), func(n stack.Notice) bool { return n.Status == "resolved" })
	if len(runs) > 0 || len(notices) > 0 {
		t.Errorf("got %d remediator runs and the notifications %v, want none", len(runs), notices)
	}
}

// longestFor returns the longest `for` duration of all alerts.
func longestFor(t *testing.T, s *stack.Stack) (longest time.Duration) {
	t.Helper()

	files, err := filepath.Glob(filepath.Join(s.Dir(), "alerts", "*.yaml"))
	must(t, err)

	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)

		for _, found := range regexp.MustCompile(`(?m)^ *"?for"?: "?(\w+)`).FindAllStringSubmatch(string(text), -1) {
			duration, err := model.ParseDuration(found[1])
			must(t, err)
			longest = max(longest, time.Duration(duration))
		}
	}

	if longest == 0 {
		t.Fatal("no rule has a `for` duration")
	}
	return longest
}

// firing returns the firing alerts by name and severity.
func firing(t *testing.T, prometheus *stack.Program) map[string]stack.Alert {
	t.Helper()

	var alerts []stack.Alert
	must(t, stack.Await(t.Context(), time.Minute, "Prometheus responds", func() (err error) {
		alerts, err = prometheus.Alerts(t.Context())
		return err
	}))

	all := map[string]stack.Alert{}
	for _, a := range alerts {
		if a.State == "firing" {
			all[a.Name()+" ("+a.Labels["severity"]+")"] = a
		}
	}
	return all
}

// awaitQuiet waits until no alert is pending or firing.
func awaitQuiet(t *testing.T, s *stack.Stack) {
	t.Helper()

	must(t, stack.Await(t.Context(), 5*time.Minute, "no alert is pending or firing", func() error {
		alerts, err := s.Alerts(t.Context())
		must(t, err)

		if len(alerts) > 0 {
			return fmt.Errorf("%d alerts, the first is %s: %v", len(alerts), alerts[0].State, alerts[0].Labels)
		}
		return nil
	}))
}

// startLoad writes and reads the given number of keys in turn until the test ends. It ignores errors.
func startLoad(t *testing.T, s *stack.Stack, interval time.Duration, keys int) {
	t.Helper()

	client, err := s.Lab.Client()
	must(t, err)

	go func() {
		for i := 0; t.Context().Err() == nil; i++ {
			key := fmt.Sprintf("/load/%04d", i%keys)
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			if _, err := client.Put(ctx, key, time.Now().String()); err == nil {
				_, _ = client.Get(ctx, key)
			}
			cancel()
			time.Sleep(interval)
		}
	}()
}

// deletePrefix deletes keys and compacts. It then writes a key, because followers update their
// size in use only with the next write.
func deletePrefix(ctx context.Context, s *stack.Stack, prefix string) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	gone, err := client.Delete(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}

	_, err = client.Compact(ctx, gone.Header.Revision, clientv3.WithCompactPhysical())
	return errors.Join(err, s.Write(ctx))
}

// serve starts an HTTP server and returns its address.
func serve(t *testing.T, contentType string, body func() string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		fmt.Fprint(w, body())
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// directJob returns a scrape job for all series of all members, including members that start later.
func directJob(t *testing.T, s *stack.Stack, name string) string {
	discovery := serve(t, "application/json", func() string {
		var targets []string
		for _, m := range s.Lab.Members() {
			_, address, _ := strings.Cut(m.HTTPURL(), "://")
			targets = append(targets, fmt.Sprintf("%q", address))
		}
		return `[{"targets": [` + strings.Join(targets, ",") + `]}]`
	})

	job := fmt.Sprintf("job_name: %s, http_sd_configs: [{url: 'http://%s'}]", name, discovery)
	if strings.HasPrefix(s.Lab.Member(0).HTTPURL(), "https:") {
		job += fmt.Sprintf(", scheme: https, tls_config: {ca_file: %q, cert_file: %q, key_file: %q}",
			s.Lab.CAFile(), s.Lab.ClientCert(), s.Lab.ClientKey())
	}
	return "{" + job + "}"
}
