// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

// A member whose DNS name disappears counts as down. Other DNS errors leave the member's state unknown.
func TestNamesDisappear(t *testing.T) {
	lastMember := map[string]uint64{"https://m2:2379": 2, "https://m3:2379": 3}

	for name, test := range map[string]struct {
		err        *net.DNSError
		lastMember map[string]uint64
		wantQuorum etcd.ConditionStatus
	}{
		"the names have resolved before": {
			err:        &net.DNSError{IsNotFound: true},
			lastMember: lastMember,
			wantQuorum: etcd.False,
		},
		"the names have never resolved": {
			err:        &net.DNSError{IsNotFound: true},
			wantQuorum: etcd.Unknown,
		},
		"the name server is down": {
			err:        &net.DNSError{IsTimeout: true},
			lastMember: lastMember,
			wantQuorum: etcd.Unknown,
		},
	} {
		o := etcdtest.Cluster(3)
		o.Endpoints[0].ReadErr = context.DeadlineExceeded
		for i := 1; i <= 2; i++ {
			etcdtest.Fail(&o.Endpoints[i], etcd.ReasonDNS)
			o.Endpoints[i].StatusErr = test.err
		}

		o.DeriveMembers(nil, test.lastMember)
		if got := o.HasQuorum(); got.Status != test.wantQuorum {
			t.Errorf("%s: quorum %v, want %v", name, got, test.wantQuorum)
		}
	}
}

func TestDisagreements(t *testing.T) {
	other := etcd.MemberList{ClusterID: 0xd, Members: []etcd.Member{{ID: 3, Name: "m3"}}}

	for name, test := range map[string]struct {
		change func(o *etcd.Observation)
		want   []string
	}{
		"healthy": {
			change: func(*etcd.Observation) {},
		},
		"member lists differ": {
			change: func(o *etcd.Observation) { o.Endpoints[2].MemberList = &other },
			want:   []string{"https://m1:2379 and https://m3:2379 report different member lists"},
		},
		"member is missing from the list": {
			change: func(o *etcd.Observation) { o.Endpoints[2].Status.MemberID = 9 },
			want:   []string{"https://m3:2379 is served by member 9, which is not in the member list"},
		},
		"MemberList request fails": {
			change: func(o *etcd.Observation) {
				o.Endpoints[2].MemberList = nil
				o.Endpoints[2].MemberListErr = errors.New("timeout")
			},
			want: []string{"https://m3:2379 does not report its member list: timeout"},
		},
		"a learner may lag behind": {
			change: func(o *etcd.Observation) {
				o.Endpoints[2].Status.Learner = true
				o.Endpoints[2].Status.Leader = 7
				o.Endpoints[2].MemberList = nil
			},
		},
	} {
		o := etcdtest.Cluster(3)
		test.change(o)
		o.DeriveMembers(nil, nil)

		if got := o.Disagreements(); !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
