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

func TestConditions(t *testing.T) {
	last := etcdtest.Cluster(3).Endpoints[0].List
	for name, test := range map[string]struct {
		change    func(o *etcd.Observation)
		last      *etcd.MemberList
		quorum    etcd.ConditionStatus
		tolerance int // -9: unknown
	}{
		"healthy":     {func(*etcd.Observation) {}, nil, etcd.True, 1},
		"one is down": {func(o *etcd.Observation) { etcdtest.Fail(&o.Endpoints[2], etcd.ReasonRefused) }, nil, etcd.True, 0},
		"two are down": {func(o *etcd.Observation) {
			etcdtest.Fail(&o.Endpoints[1], etcd.ReasonRefused)
			etcdtest.Fail(&o.Endpoints[2], etcd.ReasonTimeout)
			o.Endpoints[0].ReadErr = context.DeadlineExceeded
		}, nil, etcd.False, -2},
		"all are down": {func(o *etcd.Observation) {
			for i := range o.Endpoints {
				etcdtest.Fail(&o.Endpoints[i], etcd.ReasonRefused)
			}
		}, last, etcd.False, -2},
		"all are down, and no member list was ever seen": {func(o *etcd.Observation) {
			for i := range o.Endpoints {
				etcdtest.Fail(&o.Endpoints[i], etcd.ReasonRefused)
			}
		}, nil, etcd.False, -2},
		"wrong certificate": {func(o *etcd.Observation) {
			for i := range o.Endpoints {
				etcdtest.Fail(&o.Endpoints[i], etcd.ReasonTLS)
			}
		}, last, etcd.Unknown, -9},
		"two of three configured": {func(o *etcd.Observation) { o.Endpoints = o.Endpoints[:2] }, nil, etcd.True, -9},
		"two of three configured, both down": {func(o *etcd.Observation) {
			o.Endpoints = o.Endpoints[:2]
			etcdtest.Fail(&o.Endpoints[0], etcd.ReasonRefused)
			etcdtest.Fail(&o.Endpoints[1], etcd.ReasonRefused)
		}, last, etcd.False, -9},
		"one exporter per host, its member is down": {func(o *etcd.Observation) {
			o.Endpoints = o.Endpoints[:1]
			etcdtest.Fail(&o.Endpoints[0], etcd.ReasonRefused)
		}, last, etcd.Unknown, -9},
	} {
		o := etcdtest.Cluster(3)
		test.change(o)
		o.Join(test.last, nil)
		if got := o.HasQuorum(); got.Status != test.quorum || got.Status != etcd.True && got.Reason == "" {
			t.Errorf("%s: quorum %v", name, got)
		}
		n, unknown := o.FailureTolerance()
		if unknown != "" {
			n = -9
		}
		if n != test.tolerance {
			t.Errorf("%s: tolerance %d %s", name, n, unknown)
		}
	}
}

// A name that disappears is a fault of the member. Other DNS errors say nothing about it.
func TestNamesDisappear(t *testing.T) {
	answered := map[string]uint64{"https://m2:2379": 2, "https://m3:2379": 3}

	for name, test := range map[string]struct {
		err    *net.DNSError
		served map[string]uint64
		quorum etcd.ConditionStatus
	}{
		"the names have worked":   {err: &net.DNSError{IsNotFound: true}, served: answered, quorum: etcd.False},
		"they have never worked":  {err: &net.DNSError{IsNotFound: true}, quorum: etcd.Unknown},
		"the name server is down": {err: &net.DNSError{IsTimeout: true}, served: answered, quorum: etcd.Unknown},
	} {
		o := etcdtest.Cluster(3)
		o.Endpoints[0].ReadErr = context.DeadlineExceeded
		for i := 1; i <= 2; i++ {
			etcdtest.Fail(&o.Endpoints[i], etcd.ReasonDNS)
			o.Endpoints[i].StatusErr = test.err
		}

		o.Join(nil, test.served)
		if got := o.HasQuorum(); got.Status != test.quorum {
			t.Errorf("%s: quorum %v, want %v", name, got, test.quorum)
		}
	}
}

func TestDisagreements(t *testing.T) {
	other := etcd.MemberList{ClusterID: 0xd, Members: []etcd.Member{{ID: 3, Name: "m3"}}}
	for name, test := range map[string]struct {
		change func(o *etcd.Observation)
		want   []string
	}{
		"healthy":     {func(*etcd.Observation) {}, nil},
		"other list":  {func(o *etcd.Observation) { o.Endpoints[2].List = &other }, []string{"https://m1:2379 and https://m3:2379 report a different membership"}},
		"not in list": {func(o *etcd.Observation) { o.Endpoints[2].Status.MemberID = 9 }, []string{"https://m3:2379 is served by member 9, which is not in the member list"}},
		"no list":     {func(o *etcd.Observation) { o.Endpoints[2].List, o.Endpoints[2].ListErr = nil, errors.New("no answer") }, []string{"https://m3:2379 does not report its member list: no answer"}},
		"a learner may lag behind": {func(o *etcd.Observation) {
			o.Endpoints[2].Status.Learner, o.Endpoints[2].Status.Leader, o.Endpoints[2].List = true, 7, nil
		}, nil},
	} {
		o := etcdtest.Cluster(3)
		test.change(o)
		o.Join(nil, nil)
		if got := o.Disagreements(); !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
