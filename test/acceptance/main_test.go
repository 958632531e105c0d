// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

// Package acceptance runs the documented commands on three real Kubernetes nodes, using release
// builds of the images and the chart. Run it with make acceptance.
package acceptance

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// scenario is one row in the result table. It starts with three healthy nodes, no etcdops components,
// and the operator's Prometheus and Alertmanager with empty storage.
type scenario struct {
	name string // selected with SCENARIO
	run  func(*testing.T, *cluster)

	// destructive scenarios can leave the nodes in any state, so the next scenario gets new ones.
	destructive bool
	// withoutOperator scenarios start without the operator, its CRDs, Prometheus and Alertmanager.
	withoutOperator bool
}

func TestAcceptance(t *testing.T) {
	if os.Getenv("NODE_TOOLS") == "" {
		t.Skip("run make acceptance")
	}

	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	dir := workDirectory(t)

	var rows []string
	for _, s := range slices.Concat(installationScenarios(), outageScenarios()) {
		if ctx.Err() != nil {
			t.Error("interrupted")
			break
		}

		t.Run(s.name, func(t *testing.T) {
			c := &cluster{t: t, ctx: ctx, dir: dir}
			began := time.Now()
			defer func() {
				result := "passed"
				if t.Failed() {
					result = "**failed**"
				}

				measured := cmp.Or(strings.Join(c.measurements, "; "), "nothing")
				minutes := time.Since(began).Minutes()
				rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %.1f |", s.name, result, measured, minutes))
			}()

			c.prepare(s)
			s.run(t, c)
		})
	}

	if len(rows) == 0 {
		t.Fatal("no scenario matches SCENARIO")
	}
	fmt.Printf("\n| scenario | result | what was measured | minutes |\n|---|---|---|---|\n%s\n\n", strings.Join(rows, "\n"))
}

// record adds a measurement to the scenario's row in the result table.
func (c *cluster) record(format string, arguments ...any) {
	c.t.Helper()

	text := fmt.Sprintf(format, arguments...)
	c.logf("measured: %s", text)
	c.measurements = append(c.measurements, strings.NewReplacer("|", `\|`, "\n", " ").Replace(text))
}
