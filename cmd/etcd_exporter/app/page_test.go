// SPDX-License-Identifier: Apache-2.0

package app

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

var now = time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC)

func TestProblems(t *testing.T) {
	const day = 24 * time.Hour
	expires := func(role string, left, lifetime time.Duration) func(*collector.Results) {
		cert := &x509.Certificate{NotBefore: now.Add(left - lifetime), NotAfter: now.Add(left)}
		return func(r *collector.Results) {
			r.Certificates = []collector.Certificate{{Certificate: cert, Role: role}}
		}
	}

	disk := func(inUse int64, d collector.Disk) func(*collector.Results) {
		return func(r *collector.Results) {
			r.Endpoints[0].Status.DBInUse = inUse
			r.Disks = map[string][]collector.Disk{r.Endpoints[0].URL: {d}}
		}
	}

	failAll := func(reason etcd.Reason) func(*collector.Results) {
		return func(r *collector.Results) {
			for i := range r.Endpoints {
				etcdtest.Fail(&r.Endpoints[i], reason)
			}
		}
	}

	tests := map[string]struct {
		change func(r *collector.Results)
		want   string // level and alert of each problem
	}{
		"healthy": {change: func(*collector.Results) {}},
		"member down": {
			change: func(r *collector.Results) { etcdtest.Fail(&r.Endpoints[2], etcd.ReasonRefused) },
			want:   "warning EtcdMemberDown",
		},
		"all down": {
			change: failAll(etcd.ReasonRefused),
			want:   "critical EtcdQuorumLost, warning EtcdMemberDown",
		},
		"wrong certificate": {
			change: failAll(etcd.ReasonTLS),
			want:   "warning EtcdMonitoringDegraded",
		},
		"different leaders": {
			change: func(r *collector.Results) { r.Endpoints[1].Status.Leader = 2 },
			want:   "critical EtcdMembersDisagree",
		},
		"NOSPACE alarm": {
			change: func(r *collector.Results) { r.Alarms = []etcd.Alarm{{MemberID: 1, Type: "NOSPACE"}} },
			want:   "critical EtcdAlarmNoSpace",
		},
		"CORRUPT alarm": {
			change: func(r *collector.Results) { r.Alarms = []etcd.Alarm{{Type: "CORRUPT"}} },
			want:   "critical EtcdDataInconsistent",
		},
		"different hashes": {
			change: func(r *collector.Results) { r.Hash = &collector.HashResult{} },
			want:   "critical EtcdDataInconsistent",
		},
		"database is approaching the quota": {
			change: func(r *collector.Results) { r.Endpoints[1].Status.DBSize = 6500 }, // the quota is 8000
			want:   "warning EtcdQuotaLow",
		},
		"nearly full": {
			change: func(r *collector.Results) {
				r.Endpoints[1].Status.DBSize = 7900
				r.Endpoints[2].Status.DBSize = 6500
			},
			want: "critical EtcdQuotaLow",
		},
		"clock skew": {
			change: func(r *collector.Results) { r.Clocks["https://m1:2379"] = collector.ClockSkew{Skew: -3 * time.Second} },
			want:   "warning EtcdClockSkew",
		},
		"never joined": {
			change: func(r *collector.Results) {
				r.Endpoints[0].MemberList.Members = append(r.Endpoints[0].MemberList.Members, etcd.Member{ID: 9})
			},
			want: "warning EtcdMemberNotJoined",
		},

		"certificate expires in 20 days": {
			change: expires("server", 20*day, 365*day),
			want:   "warning EtcdCertificateExpiring",
		},
		"expired certificate": {
			change: expires("apiserver", -time.Hour, 365*day),
			want:   "critical EtcdCertificateExpiring",
		},
		"certificate with months left": {
			change: expires("server", 100*day, 3650*day),
		},
		"CA with months left": {
			change: expires("issuer", 100*day, 3650*day),
			want:   "warning EtcdCertificateExpiring",
		},
		"one-day certificate with 8 hours left": {
			change: expires("server", 8*time.Hour, day),
		},
		"one-day certificate with 4 hours left": {
			change: expires("server", 4*time.Hour, day),
			want:   "warning EtcdCertificateExpiring",
		},
		"one-day certificate with 2 hours left": {
			change: expires("server", 2*time.Hour, day),
			want:   "critical EtcdCertificateExpiring",
		},

		// A 1 GB disk needs a reserve of 100 MB.
		"small volume": {
			change: disk(1e5, collector.Disk{Free: 110e6, Size: 1e9}),
		},
		"small full volume": {
			change: disk(1e5, collector.Disk{Free: 90e6, Size: 1e9}),
			want:   "warning EtcdDiskLow",
		},
		"no inodes": {
			change: disk(1e5, collector.Disk{Free: 900e6, Size: 1e9, HasInodeLimit: true}),
			want:   "warning EtcdDiskLow",
		},

		// A 1 TB disk needs the maximum reserve of 1 GB, plus 1.2 GB to copy 1 GB of data.
		"large volume": {
			change: disk(1e9, collector.Disk{Free: 2.3e9, Size: 1e12}),
		},
		"no room for a copy": {
			change: disk(1e9, collector.Disk{Free: 2.1e9, Size: 1e12}),
			want:   "warning EtcdDiskLow",
		},

		// A WAL disk needs only the reserve, which is at least 64 MB.
		"WAL needs no copy": {
			change: disk(1e9, collector.Disk{WAL: true, Free: 200e6, Size: 1e9}),
		},
		"no room for a WAL file": {
			change: disk(1e9, collector.Disk{WAL: true, Free: 60e6, Size: 500e6}),
			want:   "warning EtcdDiskLow",
		},
	}

	for name, test := range tests {
		r := &collector.Results{Observation: etcdtest.Cluster(3), Clocks: map[string]collector.ClockSkew{}}
		lastKnownMembers := *r.Endpoints[0].MemberList
		test.change(r)
		r.DeriveMembers(&lastKnownMembers, nil)

		var got []string
		for _, p := range Diagnose(r, now) {
			got = append(got, fmt.Sprint(p.Level, " ", p.Alert))
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// TestPage checks that untrusted names are escaped and that a cluster is shown before its first scrape.
func TestPage(t *testing.T) {
	o := etcdtest.Cluster(3)
	o.Endpoints[0].MemberList.Members[0].Name = "<script>\x1b\u202e"
	o.Endpoints[1].Status.Version = "3.5.5" // a version with known issues
	etcdtest.Fail(&o.Endpoints[2], etcd.ReasonTimeout)
	o.DeriveMembers(nil, nil)
	o.At = now.Add(-12 * time.Second)
	r := &collector.Results{
		Observation: o,
		Keyspaces:   []*collector.Keyspace{{Keyspace: config.Keyspace{Prefix: "/registry/"}}},
	}

	var text strings.Builder
	clusters := []scrapedCluster{{Name: "prod", LastResults: r}, {Name: "new"}}
	if err := (page{Now: now, IsFleet: true}).write(&text, clusters); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		"&lt;script&gt;",
		"Last scrape 12s ago",
		"EtcdMemberDown.md",
		"known issues: ",
		"not scraped yet",
		"2 of 3",
		"probe?cluster=prod",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the page does not contain %q", want)
		}
	}

	if strings.ContainsAny(text.String(), "\x1b\u202e") || strings.Contains(text.String(), "<script") {
		t.Error("the page contains control characters or scripts")
	}
}

// TestPageFormats checks how the page renders joined errors, backup intervals, and quota usage.
func TestPageFormats(t *testing.T) {
	r := &collector.Results{
		Observation:     etcdtest.Cluster(3),
		CollectorErrors: map[string]error{"status": errors.Join(errors.New("first"), errors.New("second"))},
		Backups:         []*backup.Store{{Config: backup.Config{Interval: 6 * time.Hour}}},
	}
	r.Endpoints[1].Status.DBSize = r.Endpoints[1].Quota * 97 / 100

	var text strings.Builder
	if err := (page{Now: now}).write(&text, []scrapedCluster{{Name: "prod", LastResults: r}}); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		">status: first<",
		">status: second<",
		"due every 6h<",
		`<progress class="critical"`,
		`<progress class="ok"`,
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the page does not contain %q", want)
		}
	}
}

// TestSlowReads checks that slow reads are reported only if they persist.
func TestSlowReads(t *testing.T) {
	scraper := collector.NewScraper([]string{"health"}, collector.Deps{})
	for _, scrape := range []struct {
		at   time.Duration
		took time.Duration
		want bool
	}{
		{at: 0, took: time.Second},
		{at: 5 * time.Second, took: time.Second},
		{at: 10 * time.Second, took: time.Second}, // three slow reads, but in less than a minute
		{at: time.Minute, took: time.Second, want: true},
		{at: 2 * time.Minute, took: 200 * time.Millisecond}, // a fast read resets the count
		{at: 3 * time.Minute, took: time.Second},
		{at: 4 * time.Minute, took: time.Second}, // a full minute, but only two slow reads
		{at: 5 * time.Minute, took: time.Second, want: true},
	} {
		o := etcdtest.Cluster(3)
		o.At = now.Add(scrape.at)
		o.Endpoints[1].ReadTook = scrape.took

		if _, err := scraper.Collect(o, nil); err != nil {
			t.Fatal(err)
		}

		problems := fmt.Sprint(Diagnose(scraper.Last(), o.At))
		if strings.Contains(problems, "EtcdRequestsSlow") != scrape.want {
			t.Errorf("scrape %+v: got problems %s", scrape, problems)
		}
	}
}
