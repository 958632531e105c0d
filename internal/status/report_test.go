// SPDX-License-Identifier: Apache-2.0

package status

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/etcd"
)

// These tests cover the thresholds. test/e2e covers the verdicts on real members.

func TestCertificateThresholds(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()

	for _, test := range []struct {
		role           string
		left, lifetime time.Duration
		want           Level
	}{
		{role: "server", left: 100 * day, lifetime: 3650 * day, want: Healthy},
		{role: "issuer", left: 100 * day, lifetime: 3650 * day, want: Warning},
		{role: "server", left: 20 * day, lifetime: 365 * day, want: Warning},
		{role: "apiserver", left: -time.Hour, lifetime: 365 * day, want: Critical},
		{role: "server", left: 8 * time.Hour, lifetime: day, want: Healthy},
		{role: "server", left: 4 * time.Hour, lifetime: day, want: Warning},
		{role: "server", left: 2 * time.Hour, lifetime: day, want: Critical},
	} {
		cert := &x509.Certificate{NotBefore: now.Add(test.left - test.lifetime), NotAfter: now.Add(test.left)}
		if got := certificateLevel(etcd.Certificate{Certificate: cert, Role: test.role}, now); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestDiskThresholds(t *testing.T) {
	for name, test := range map[string]struct {
		inUse int64
		space disk.Space
		wal   bool
		want  Level
	}{
		// A 1 GB disk needs a reserve of 100 MB.
		"small volume":      {inUse: 1e5, space: disk.Space{FreeBytes: 110e6, TotalBytes: 1e9}},
		"small full volume": {inUse: 1e5, space: disk.Space{FreeBytes: 90e6, TotalBytes: 1e9}, want: Warning},
		"no inodes":         {inUse: 1e5, space: disk.Space{FreeBytes: 900e6, TotalBytes: 1e9, TotalInodes: 1}, want: Warning},

		// A 1 TB disk needs the maximum reserve of 1 GB, plus 1.2 GB to copy 1 GB of data.
		"large volume":       {inUse: 1e9, space: disk.Space{FreeBytes: 2.3e9, TotalBytes: 1e12}},
		"no room for a copy": {inUse: 1e9, space: disk.Space{FreeBytes: 2.1e9, TotalBytes: 1e12}, want: Warning},

		// A WAL disk needs only the reserve, which is at least 64 MB.
		"WAL needs no copy":      {inUse: 1e9, wal: true, space: disk.Space{FreeBytes: 200e6, TotalBytes: 1e9}},
		"no room for a WAL file": {inUse: 1e9, wal: true, space: disk.Space{FreeBytes: 60e6, TotalBytes: 500e6}, want: Warning},
	} {
		var r Report
		e := etcd.EndpointState{Endpoint: etcd.Endpoint{URL: "https://m1:2379"}, Status: etcd.Status{DBInUse: test.inUse}}
		r.checkDisk(e, etcd.Disk{Space: test.space, WAL: test.wal})
		if r.State != test.want {
			t.Errorf("%s: got %s, want %s", name, r.State, test.want)
		}
	}
}

func TestQuotaThresholds(t *testing.T) {
	for size, want := range map[int64]Level{74: Healthy, 75: Warning, 89: Warning, 90: Critical} {
		if got := (&Response{DBSizeBytes: size, DBQuotaBytes: 100}).QuotaLevel(); got != want {
			t.Errorf("%d%% of the quota: got %s, want %s", size, got, want)
		}
	}
}
