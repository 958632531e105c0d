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
		start := func(d Deps) Update {
			d.Jobs.Go(func(ctx context.Context) {
				running++
				<-ctx.Done()
				running--
			})
			return func(*etcd.Observation, *Output) error { return nil }
		}
		jobs := NewJobs(t.Context())
		s := &standby{collector: Collector{New: start}, deps: Deps{Jobs: jobs}}

		activate := func() { s.activate() }
		for i, step := range []struct {
			do   func()
			want int
		}{{s.deactivate, 0}, {activate, 1}, {activate, 1}, {s.deactivate, 0}, {activate, 1}, {jobs.Stop, 0}} {
			step.do()
			synctest.Wait()
			if running != step.want {
				t.Errorf("%d jobs run after step %d, want %d", running, i, step.want)
			}
		}
	})
}
