// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// TestVMAlert runs VictoriaMetrics and vmalert with their defaults next to Prometheus. Both scrape the
// exporter and the members. Each source's alert must fire at most two minutes later than in Prometheus.
func TestVMAlert(t *testing.T) {
	programs := build(t)

	for alert, cause := range map[string]func(context.Context, *stack.Stack) error{
		"EtcdAlarmNoSpace": func(ctx context.Context, s *stack.Stack) error { return s.Lab.FillToNoSpace(ctx) },
		"EtcdQuorumLost": func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.Lab.Member(0).Stop(ctx), s.Lab.Member(1).Stop(ctx))
		},
	} {
		t.Run(alert, func(t *testing.T) {
			t.Parallel()

			s := start(t, stack.Options{Programs: programs, Shipped: true, Mode: "plan"})
			must(t, s.AddJob(t.Context(), directJob(t, s, "direct-etcd")))
			vmalert := startVictoriaMetrics(t, s)
			startLoad(t, s, time.Second, 50)

			// Rates need a few samples, and the faults should not coincide with the first evaluation.
			time.Sleep(3 * time.Minute)
			began := time.Now()
			must(t, cause(t.Context(), s))

			fired := map[string]time.Duration{} // by program and source
			must(t, stack.Await(t.Context(), 10*time.Minute, "both sources fire in both programs", func() error {
				for _, p := range []*stack.Program{s.Prometheus, vmalert} {
					alerts, err := p.Alerts(t.Context())
					must(t, err)

					for _, a := range alerts {
						key := p.Name + " " + a.Labels["source"]
						if a.Name() == alert && a.State == "firing" && fired[key] == 0 {
							fired[key] = time.Since(began).Round(time.Second)
						}
					}
				}

				time.Sleep(time.Second)
				if len(fired) < 4 {
					return fmt.Errorf("only %v", fired)
				}
				return nil
			}))

			t.Log(fired)
			for _, source := range []string{"exporter", "etcd"} {
				if delay := fired["vmalert "+source] - fired["prometheus "+source]; delay > 2*time.Minute {
					t.Errorf("the alert from source %s fires %s later in vmalert", source, delay)
				}
			}
		})
	}
}

// startVictoriaMetrics scrapes the same jobs as the stack's Prometheus, and returns vmalert.
func startVictoriaMetrics(t *testing.T, s *stack.Stack) *stack.Program {
	text, err := os.ReadFile(filepath.Join(s.Dir(), "prometheus.yml"))
	must(t, err)

	// VictoriaMetrics rejects the sections for rules and alerting, and the refresh interval that the stack adds.
	_, jobs, _ := strings.Cut(string(text), "\nscrape_configs:\n")
	jobs = strings.ReplaceAll(jobs, "refresh_interval: 5s", "")
	config := filepath.Join(t.TempDir(), "scrape.yml")
	must(t, os.WriteFile(config, []byte("global: {scrape_interval: 30s}\nscrape_configs:\n"+jobs), 0o600))

	run := func(name string, args ...string) *stack.Program {
		// Neither program logs the port that it gets for :0.
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		must(t, err)
		must(t, listener.Close())
		address := listener.Addr().String()

		cmd := exec.CommandContext(context.WithoutCancel(t.Context()), tool(t, name), append(args, "-httpListenAddr="+address, "-loggerLevel=WARN")...)
		cmd.Stderr = t.Output()
		process, err := child.Start(cmd)
		must(t, err)
		t.Cleanup(func() { must(t, process.Stop(time.Minute)) })

		return &stack.Program{Name: name, URL: "http://" + address}
	}

	storage := run("victoria-metrics", "-promscrape.config="+config, "-storageDataPath="+t.TempDir())
	return run("vmalert", "-datasource.url="+storage.URL, "-notifier.blackhole", "-rule="+filepath.Join(s.Dir(), "alerts", "*.yaml"))
}
