// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"testing"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

func TestConditions(t *testing.T) {
	const unknown = math.MinInt // stands for an unknown failure tolerance
	lastList := etcdtest.Cluster(3).Endpoints[0].MemberList
	failAll := func(o *etcd.Observation, reason etcd.Reason) {
		for i := range o.Endpoints {
			etcdtest.Fail(&o.Endpoints[i], reason)
		}
	}

	for name, test := range map[string]struct {
		change        func(o *etcd.Observation)
		lastList      *etcd.MemberList
		wantQuorum    etcd.ConditionStatus
		wantTolerance int
	}{
		"healthy": {
			change:        func(*etcd.Observation) {},
			wantQuorum:    etcd.True,
			wantTolerance: 1,
		},
		"one member is down": {
			change:        func(o *etcd.Observation) { etcdtest.Fail(&o.Endpoints[2], etcd.ReasonRefused) },
			wantQuorum:    etcd.True,
			wantTolerance: 0,
		},
		"two members are down": {
			change: func(o *etcd.Observation) {
				etcdtest.Fail(&o.Endpoints[1], etcd.ReasonRefused)
				etcdtest.Fail(&o.Endpoints[2], etcd.ReasonTimeout)
				o.Endpoints[0].ReadErr = context.DeadlineExceeded
			},
			wantQuorum:    etcd.False,
			wantTolerance: -2,
		},
		"all members are down": {
			change:        func(o *etcd.Observation) { failAll(o, etcd.ReasonRefused) },
			lastList:      lastList,
			wantQuorum:    etcd.False,
			wantTolerance: -2,
		},
		"all are down, and no member list was ever seen": {
			change:        func(o *etcd.Observation) { failAll(o, etcd.ReasonRefused) },
			wantQuorum:    etcd.False,
			wantTolerance: -2,
		},
		"wrong certificate": {
			change:        func(o *etcd.Observation) { failAll(o, etcd.ReasonTLS) },
			lastList:      lastList,
			wantQuorum:    etcd.Unknown,
			wantTolerance: unknown,
		},
		"two of three configured": {
			change:        func(o *etcd.Observation) { o.Endpoints = o.Endpoints[:2] },
			wantQuorum:    etcd.True,
			wantTolerance: unknown,
		},
		"two of three configured, both down": {
			change: func(o *etcd.Observation) {
				o.Endpoints = o.Endpoints[:2]
				failAll(o, etcd.ReasonRefused)
			},
			lastList:      lastList,
			wantQuorum:    etcd.False,
			wantTolerance: unknown,
		},
		"one exporter per host, its member is down": {
			change: func(o *etcd.Observation) {
				o.Endpoints = o.Endpoints[:1]
				failAll(o, etcd.ReasonRefused)
			},
			lastList:      lastList,
			wantQuorum:    etcd.Unknown,
			wantTolerance: unknown,
		},
	} {
		o := etcdtest.Cluster(3)
		test.change(o)
		o.DeriveMembers(test.lastList, nil)

		got := o.HasQuorum()
		lacksReason := got.Status != etcd.True && got.Reason == ""
		if got.Status != test.wantQuorum || lacksReason {
			t.Errorf("%s: quorum %v, want %v", name, got, test.wantQuorum)
		}

		n, reason := o.FailureTolerance()
		if reason != "" {
			n = unknown
		}
		if n != test.wantTolerance {
			t.Errorf("%s: tolerance %d (%s), want %d", name, n, reason, test.wantTolerance)
		}
	}
}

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
