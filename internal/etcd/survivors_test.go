// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

func TestSurvivors(t *testing.T) {
	// Each case starts with three members that answer everything but a linearizable read.
	for name, test := range map[string]struct {
		change func(e []etcd.Answers)
		want   []int // endpoints
	}{
		"one read succeeds":       {func(e []etcd.Answers) { e[2].ReadErr = nil }, nil},
		"a leader was elected":    {func(e []etcd.Answers) { e[2].ReadErr = rpctypes.ErrLeaderChanged }, nil},
		"CORRUPT with a leader":   {func(e []etcd.Answers) { e[2].ReadErr = rpctypes.ErrCorrupt }, nil},
		"highest revision first":  {func(e []etcd.Answers) { e[1].Status.Revision += 2; e[2].Status.Revision++ }, []int{1, 2, 0}},
		"then the applied index":  {func(e []etcd.Answers) { e[2].Status.RaftAppliedIndex++ }, []int{2, 0, 1}},
		"a learner after a voter": {func(e []etcd.Answers) { e[0].Status.Learner = true; e[0].ReadErr = etcd.ErrLearner }, []int{1, 2, 0}},
		"a dead member has become a cluster of its own": {func(e []etcd.Answers) {
			e[0].Status.ClusterID++
			e[0].Status.Revision += 100
			e[0].List = &etcd.MemberList{Members: e[0].List.Members[:1]}
			e[0].ReadErr = nil
			etcdtest.Fail(&e[1], etcd.ReasonRefused)
		}, []int{2}},
		"the others were restored": {func(e []etcd.Answers) {
			for i := 1; i < 3; i++ {
				e[i].Status.ClusterID++
				e[i].ReadErr = nil
			}
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			o := etcdtest.Cluster(3)
			for i := range o.Endpoints {
				o.Endpoints[i].ReadErr = context.DeadlineExceeded
			}
			test.change(o.Endpoints)
			o.Join(nil, nil)

			var got []int
			for _, m := range o.Survivors() {
				got = append(got, slices.IndexFunc(o.Endpoints, func(e etcd.Answers) bool { return e.URL == m.URL }))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("survivors %v, want %v", got, test.want)
			}
		})
	}
}
