// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/etcdops/etcdops/internal/etcd"
)

func TestJobsEndWithTheDuty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := 0
		startJob := func(d Deps) Update {
			d.Jobs.Go(func(ctx context.Context) {
				running++
				<-ctx.Done()
				running--
			})
			return func(*etcd.Observation, *Output) error { return nil }
		}
		jobs := NewJobs(t.Context())
		s := &standby{spec: Spec{New: startJob}, deps: Deps{Jobs: jobs}}

		activate := func() { s.activate() }
		steps := []struct {
			do          func()
			wantRunning int
		}{
			{do: s.deactivate, wantRunning: 0},
			{do: activate, wantRunning: 1},
			{do: activate, wantRunning: 1},
			{do: s.deactivate, wantRunning: 0},
			{do: activate, wantRunning: 1},
			{do: jobs.Stop, wantRunning: 0},
		}

		for i, step := range steps {
			step.do()
			synctest.Wait()
			if running != step.wantRunning {
				t.Errorf("%d jobs are running after step %d, want %d", running, i, step.wantRunning)
			}
		}
	})
}
