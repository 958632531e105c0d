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
		return func(r *collector.Results) { r.Certificates = []collector.Certificate{{Certificate: cert, Role: role}} }
	}
	disk := func(inUse int64, d collector.Disk) func(*collector.Results) {
		return func(r *collector.Results) {
			r.Endpoints[0].Status.DBInUse = inUse
			r.Disks = map[string][]collector.Disk{r.Endpoints[0].URL: {d}}
		}
	}

	for name, test := range map[string]struct {
		change func(r *collector.Results)
		want   string // level and alert of each problem
	}{
		"healthy":     {func(*collector.Results) {}, ""},
		"member down": {func(r *collector.Results) { etcdtest.Fail(&r.Endpoints[2], etcd.ReasonRefused) }, "warning EtcdMemberDown"},
		"all down": {func(r *collector.Results) {
			for i := range r.Endpoints {
				etcdtest.Fail(&r.Endpoints[i], etcd.ReasonRefused)
			}
		}, "critical EtcdQuorumLost, warning EtcdMemberDown"},
		"wrong certificate": {func(r *collector.Results) {
			for i := range r.Endpoints {
				etcdtest.Fail(&r.Endpoints[i], etcd.ReasonTLS)
			}
		}, "warning EtcdMonitoringDegraded"},
		"different leaders": {func(r *collector.Results) { r.Endpoints[1].Status.Leader = 2 }, "critical EtcdMembersDisagree"},
		"full":              {func(r *collector.Results) { r.Alarms = []etcd.Alarm{{MemberID: 1, Type: "NOSPACE"}} }, "critical EtcdAlarmNoSpace"},
		"corrupt":           {func(r *collector.Results) { r.Alarms = []etcd.Alarm{{Type: "CORRUPT"}} }, "critical EtcdDataInconsistent"},
		"different hashes":  {func(r *collector.Results) { r.Hash = &collector.HashResult{} }, "critical EtcdDataInconsistent"},
		"quota":             {func(r *collector.Results) { r.Endpoints[1].Status.DBSize = 6500 }, "warning EtcdQuotaLow"},
		"nearly full": {func(r *collector.Results) {
			r.Endpoints[1].Status.DBSize, r.Endpoints[2].Status.DBSize = 7900, 6500
		}, "critical EtcdQuotaLow"},
		"certificate":            {change: expires("server", 20*day, 365*day), want: "warning EtcdCertificateExpiring"},
		"expired":                {change: expires("apiserver", -time.Hour, 365*day), want: "critical EtcdCertificateExpiring"},
		"months left":            {change: expires("server", 100*day, 3650*day)},
		"CA with months left":    {change: expires("issuer", 100*day, 3650*day), want: "warning EtcdCertificateExpiring"},
		"short-lived":            {change: expires("server", 8*time.Hour, day)},
		"short-lived and late":   {change: expires("server", 4*time.Hour, day), want: "warning EtcdCertificateExpiring"},
		"short-lived at its end": {change: expires("server", 2*time.Hour, day), want: "critical EtcdCertificateExpiring"},
		"small volume":           {change: disk(1e5, collector.Disk{Free: 110e6, Size: 1e9})},
		"small full volume":      {change: disk(1e5, collector.Disk{Free: 90e6, Size: 1e9}), want: "warning EtcdDiskLow"},
		"no inodes":              {change: disk(1e5, collector.Disk{Free: 900e6, Size: 1e9, LimitsInodes: true}), want: "warning EtcdDiskLow"},
		"large volume":           {change: disk(1e9, collector.Disk{Free: 2.3e9, Size: 1e12})},
		"no room for a copy":     {change: disk(1e9, collector.Disk{Free: 2.1e9, Size: 1e12}), want: "warning EtcdDiskLow"},
		"WAL needs no copy":      {change: disk(1e9, collector.Disk{WAL: true, Free: 200e6, Size: 1e9})},
		"no room for a WAL file": {change: disk(1e9, collector.Disk{WAL: true, Free: 60e6, Size: 500e6}), want: "warning EtcdDiskLow"},
		"clock":                  {func(r *collector.Results) { r.Clocks["https://m1:2379"] = collector.ClockSkew{Skew: -3 * time.Second} }, "warning EtcdClockSkew"},
		"never joined": {func(r *collector.Results) {
			r.Endpoints[0].List.Members = append(r.Endpoints[0].List.Members, etcd.Member{ID: 9})
		}, "warning EtcdMemberNotJoined"},
	} {
		r := &collector.Results{Observation: etcdtest.Cluster(3), Clocks: map[string]collector.ClockSkew{}}
		last := *r.Endpoints[0].List
		test.change(r)
		r.Join(&last, nil)
		var got []string
		for _, p := range Problems(r, now) {
			got = append(got, fmt.Sprint(p.Level, " ", p.Alert))
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// The page shows names that come from outside as text, and is complete without a scrape.
func TestPage(t *testing.T) {
	o := etcdtest.Cluster(3)
	o.Endpoints[0].List.Members[0].Name = "<script>\x1b\u202e"
	o.Endpoints[1].Status.Version = "3.5.5"
	etcdtest.Fail(&o.Endpoints[2], etcd.ReasonTimeout)
	o.Join(nil, nil)
	o.At = now.Add(-12 * time.Second)
	r := &collector.Results{Observation: o, Keys: []*collector.Keyspace{{Keyspace: config.Keyspace{Prefix: "/registry/"}}}}
	var text strings.Builder
	if err := (page{Now: now, IsFleet: true}).write(&text, []Cluster{{Name: "prod", Last: r}, {Name: "new"}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"&lt;script&gt;", "Last scrape 12s ago", "EtcdMemberDown.md", "known issues: ", "not scraped yet", "2 of 3", "probe?cluster=prod"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the page does not contain %q", want)
		}
	}
	if strings.ContainsAny(text.String(), "\x1b\u202e") || strings.Contains(text.String(), "<script") {
		t.Error("the page contains control characters or scripts")
	}
}

func TestPageFormats(t *testing.T) {
	r := &collector.Results{
		Observation: etcdtest.Cluster(3),
		Failing:     map[string]error{"status": errors.Join(errors.New("first"), errors.New("second"))},
		Backups:     []*backup.Store{{Config: backup.Config{Interval: 6 * time.Hour}}},
	}
	r.Endpoints[1].Status.DBSize = r.Endpoints[1].Quota * 97 / 100

	var text strings.Builder
	if err := (page{Now: now}).write(&text, []Cluster{{Name: "prod", Last: r}}); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{">status: first<", ">status: second<", "due every 6h<", `<progress class="critical"`, `<progress class="ok"`} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the page does not contain %q", want)
		}
	}
}

// Only reads that stay slow are a problem.
func TestSlowReads(t *testing.T) {
	scraper := collector.NewScraper([]string{"health"}, collector.Deps{})
	for _, scrape := range []struct {
		at   time.Duration
		took time.Duration
		want bool
	}{
		{at: 0, took: time.Second},
		{at: 5 * time.Second, took: time.Second},
		{at: 10 * time.Second, took: time.Second},
		{at: time.Minute, took: time.Second, want: true},
		{at: 2 * time.Minute, took: 200 * time.Millisecond},
		{at: 3 * time.Minute, took: time.Second},
		{at: 4 * time.Minute, took: time.Second},
		{at: 5 * time.Minute, took: time.Second, want: true},
	} {
		o := etcdtest.Cluster(3)
		o.At = now.Add(scrape.at)
		o.Endpoints[1].ReadTook = scrape.took
		if _, err := scraper.Collect(o, nil); err != nil {
			t.Fatal(err)
		}

		problems := fmt.Sprint(Problems(scraper.Last(), o.At))
		if strings.Contains(problems, "EtcdRequestsSlow") != scrape.want {
			t.Errorf("%+v: %s", scrape, problems)
		}
	}
}
