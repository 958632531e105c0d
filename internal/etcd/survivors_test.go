// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdops/etcdops/internal/etcd"
)

func TestSurvivors(t *testing.T) {
	// Each case starts with three members that serve every request except a linearizable read.
	for name, test := range map[string]struct {
		change func(e []etcd.EndpointState)
		want   []int // indexes of the survivors' endpoints; nil if the cluster has a quorum
	}{
		"one read succeeds": {
			change: func(e []etcd.EndpointState) { e[2].ReadErr = nil },
		},
		"a leader was elected": {
			change: func(e []etcd.EndpointState) { e[2].ReadErr = rpctypes.ErrLeaderChanged },
		},
		"CORRUPT with a leader": {
			change: func(e []etcd.EndpointState) { e[2].ReadErr = rpctypes.ErrCorrupt },
		},
		"highest revision first": {
			change: func(e []etcd.EndpointState) {
				e[1].Status.Revision += 2
				e[2].Status.Revision++
			},
			want: []int{1, 2, 0},
		},
		"the applied index breaks a tie": {
			change: func(e []etcd.EndpointState) { e[2].Status.RaftAppliedIndex++ },
			want:   []int{2, 0, 1},
		},
		"learners are ranked after voters": {
			change: func(e []etcd.EndpointState) {
				e[0].Status.Learner = true
				e[0].ReadErr = etcd.ErrLearner
			},
			want: []int{1, 2, 0},
		},
		"a dead member has become a cluster of its own": {
			change: func(e []etcd.EndpointState) {
				e[0].Status.ClusterID++
				e[0].Status.Revision += 100
				e[0].MemberList = &etcd.MemberList{Members: e[0].MemberList.Members[:1]}
				e[0].ReadErr = nil
				fail(&e[1], etcd.ReasonRefused)
			},
			want: []int{2},
		},
		"two members were restored as a new cluster": {
			change: func(e []etcd.EndpointState) {
				for i := 1; i < 3; i++ {
					e[i].Status.ClusterID++
					e[i].ReadErr = nil
				}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := healthyCluster(3)
			for i := range o.Endpoints {
				o.Endpoints[i].ReadErr = context.DeadlineExceeded
			}
			test.change(o.Endpoints)
			o.DeriveMembers(nil, nil)

			var got []int
			for _, m := range o.Survivors() {
				hasURL := func(e etcd.EndpointState) bool { return e.URL == m.URL }
				got = append(got, slices.IndexFunc(o.Endpoints, hasURL))
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("survivors %v, want %v", got, test.want)
			}
		})
	}
}
