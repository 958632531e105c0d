// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/etcdops/etcdops/internal/etcd"
)

// TestJobsStopOnStandby verifies that an expensive collector's jobs run only while this exporter is active.
func TestJobsStopOnStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := 0
		startJob := func(d Deps) UpdateFunc {
			d.Jobs.Go(func(ctx context.Context) {
				running++
				<-ctx.Done()
				running--
			})
			return func(*etcd.Observation, *Output) error { return nil }
		}
		jobs := NewJobs(t.Context())
		s := &standbyCollector{spec: Spec{New: startJob}, deps: Deps{Jobs: jobs}}

		activate := func() { s.activate() }
		steps := []struct {
			name        string
			do          func()
			wantRunning int
		}{
			{name: "start on standby", do: s.deactivate, wantRunning: 0},
			{name: "become active", do: activate, wantRunning: 1},
			{name: "stay active", do: activate, wantRunning: 1},
			{name: "return to standby", do: s.deactivate, wantRunning: 0},
			{name: "become active again", do: activate, wantRunning: 1},
			{name: "shut down", do: jobs.Stop, wantRunning: 0},
		}

		for _, step := range steps {
			step.do()
			synctest.Wait()
			if running != step.wantRunning {
				t.Errorf("%s: %d jobs are running, want %d", step.name, running, step.wantRunning)
			}
		}
	})
}
