// SPDX-License-Identifier: Apache-2.0

// Package etcdtest builds observations of etcd clusters for tests.
package etcdtest

import (
	"errors"
	"fmt"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Cluster returns an observation of a healthy cluster with the given number of voters. The members are
// named m1, m2, and so on, and have client URLs such as https://m1:2379. The leader is m1.
//
// Call the observation's DeriveMembers method before use and after every change.
func Cluster(voters int) *etcd.Observation {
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

// Fail marks all requests to an endpoint as failed for the given reason.
func Fail(e *etcd.EndpointState, reason etcd.Reason) {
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
