// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/etcdops/etcdops/internal/etcd"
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
		o := healthyCluster(3)
		o.Endpoints[0].ReadErr = context.DeadlineExceeded
		for i := 1; i <= 2; i++ {
			fail(&o.Endpoints[i], etcd.ReasonDNS)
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
		o := healthyCluster(3)
		test.change(o)
		o.DeriveMembers(nil, nil)

		if got := o.Disagreements(); !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// healthyCluster is for situations that real members cannot be put in. It returns an observation
// of a healthy cluster with the given number of voters. The members are
// named m1, m2, and so on, and have client URLs such as https://m1:2379. The leader is m1.
//
// Call the observation's DeriveMembers method before use and after every change.
func healthyCluster(voters int) *etcd.Observation {
	const clusterID = 0xc

	list := &etcd.MemberList{ClusterID: clusterID}
	for i := range voters {
		name := fmt.Sprint("m", i+1)
		list.Members = append(list.Members, etcd.Member{
			ID:         uint64(i + 1),
			Name:       name,
			PeerURLs:   []string{"https://" + name + ":2380"},
			ClientURLs: []string{"https://" + name + ":2379"},
		})
	}

	o := &etcd.Observation{}
	for _, m := range list.Members {
		o.Endpoints = append(o.Endpoints, etcd.EndpointState{
			Endpoint:   etcd.Endpoint{URL: m.ClientURLs[0]},
			MemberList: list,
			Quota:      8000,
			Status: etcd.Status{
				ClusterID:        clusterID,
				MemberID:         m.ID,
				Version:          "3.6.16",
				StorageVersion:   "3.6.0",
				DBSize:           2000,
				DBInUse:          1000,
				Leader:           1,
				RaftTerm:         2,
				RaftIndex:        120,
				RaftAppliedIndex: 120,
				Revision:         100,
			},
		})
	}
	return o
}

// fail marks all requests to an endpoint as failed for the given reason.
func fail(e *etcd.EndpointState, reason etcd.Reason) {
	err := errors.New("request failed")
	*e = etcd.EndpointState{
		Endpoint:        e.Endpoint,
		FailureReason:   reason,
		StatusErr:       err,
		MemberListErr:   err,
		ReadErr:         err,
		SerializableErr: err,
		ProcessErr:      err,
	}
}
