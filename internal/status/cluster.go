// SPDX-License-Identifier: Apache-2.0

package status

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// These thresholds match the defaults of the alerting rules.
const (
	quotaWarning     = 0.75
	quotaCritical    = 0.9
	overdueIntervals = 2 // a backup or restore drill is stale after this many intervals

	// A certificate is reported once the time until it expires is less than both a fixed duration and a
	// fraction of its lifetime. The fraction keeps short-lived certificates from being reported constantly.
	caExpiryWarning     = 180 * 24 * time.Hour
	certificateWarning  = 30 * 24 * time.Hour
	certificateCritical = 7 * 24 * time.Hour
	lifetimeWarning     = 0.2
	lifetimeCritical    = 0.1

	// A data disk needs room for a copy of the data in use, and every disk needs a reserve.
	diskCopyFactor   = 1.2  // room for the copy, relative to the data in use
	diskReserveShare = 0.1  // fraction of the disk's size
	minDiskReserve   = 64e6 // bytes
	maxDiskReserve   = 1e9  // bytes
	minFreeInodes    = 1000
)

// Summaries of problems that several checks can find.
const (
	summaryInconsistent = "Members have different data"
	summaryNoResponse   = "No endpoint is responding"
	summaryUnchecked    = "Not all members could be checked"
	summaryFile         = "A local file or directory could not be read"
)

func (r *Report) checkQuorum(o *etcd.Observation) {
	switch outage := o.Unavailable(); {
	case outage != "":
		p := r.add(Critical, "EtcdQuorumLost", summaryNoResponse, "%s", outage)
		p.NextStep = "Check --etcd.endpoints (endpoints in a configuration file) and whether etcd is running. " +
			"Do not restart a running member before you have checked the others."
	case r.Quorum.Status == etcd.False:
		p := r.add(Critical, "EtcdQuorumLost", "The cluster has lost quorum, so writes are failing", "%s", r.Quorum.Reason)
		p.action = config.ActionSnapshot
	case o.AnyUp() && o.MemberListErr != nil:
		r.AddUnknown(summaryUnchecked, "%v", o.MemberListErr)
	}
}

// checkAgreement checks that all responding voters report the same cluster ID, members, leader, and hash.
func (r *Report) checkAgreement(result collector.Result) {
	for _, subject := range []string{etcd.ViewClusterID, etcd.ViewMembership, etcd.ViewLeader} {
		if distinct := result.DistinctViews(subject); len(distinct) > 1 {
			r.add(Critical, "EtcdMembersDisagree", "Members disagree",
				"the endpoints report %d different values for the %s", len(distinct), strings.ReplaceAll(subject, "_", " "))
		}
	}

	if result.Hash != nil && !result.Hash.Consistent {
		r.add(Critical, "EtcdDataInconsistent", summaryInconsistent, "different hashes at revision %d", result.Hash.Revision)
	}
	if result.HashErr != nil {
		r.AddUnknown("The members' hashes could not be compared", "%v", result.HashErr)
	}
}

func (r *Report) addAlarms(o *etcd.Observation) {
	for _, a := range o.Alarms {
		alarm := Alarm{Alarm: a.Type, Member: o.MemberName(a.MemberID), MemberID: etcd.FormatID(a.MemberID)}
		r.Alarms = append(r.Alarms, alarm)

		name := cmp.Or(alarm.Member, alarm.MemberID)
		if a.Type == etcd.AlarmNoSpace {
			p := r.add(Critical, "EtcdAlarmNoSpace",
				"The database is full: etcd rejects writes until space is freed and the alarm is disarmed", "%s", name)
			p.action = config.ActionRecoverSpace
		} else {
			r.add(Critical, "EtcdDataInconsistent", summaryInconsistent, "%s alarm on %s", a.Type, name)
		}
	}

	if o.AlarmsErr != nil && o.HasLeader().Status == etcd.True { // otherwise, another problem explains the error
		r.AddUnknown("The alarms could not be read", "%v", o.AlarmsErr)
	}
}

func (r *Report) addMember(m etcd.MemberState) {
	health := m.Healthy()
	r.Members = append(r.Members, Member{
		Name:       m.Name,
		ID:         etcd.FormatID(m.ID),
		Learner:    m.Learner,
		Healthy:    health,
		Endpoint:   m.URL,
		PeerURLs:   m.PeerURLs,
		ClientURLs: m.ClientURLs,
	})

	switch {
	case !m.Started():
		r.add(Warning, "EtcdMemberNotJoined", "A member was added but has never started", "%s", m.DisplayName())
	case m.DivergedRevisions > 0:
		r.add(Critical, "EtcdDataInconsistent", summaryInconsistent, "%s: %s", m.DisplayName(), health.Reason)
	case m.Learner:
		r.add(Warning, "EtcdMemberNotJoined", "A learner has not been promoted", "%s", m.DisplayName())
	case health.Status == etcd.False:
		r.add(Warning, "EtcdMemberDown", "A member is down or unhealthy", "%s: %s", m.DisplayName(), health.Reason)
	case m.URL == "":
		p := r.AddUnknown("Not all members are monitored", "%s: %s", m.DisplayName(), health.Reason)
		p.NextStep = "Configure one endpoint per member, or enable --etcd.discover (discover in a configuration file)."
	case health.Status == etcd.Unknown:
		r.AddUnknown(summaryUnchecked, "%s: %s", m.DisplayName(), health.Reason)
	}
}

// addEndpoint adds an endpoint and checks its quota and disks. It also checks the connection, unless addMember has
// done so.
func (r *Report) addEndpoint(o *etcd.Observation, e etcd.EndpointState) {
	endpoint := Endpoint{
		URL:        e.URL,
		Discovered: e.Discovered,
		Up:         e.Up(),
		Failure:    string(e.FailureReason),
		Error:      errorText(e.StatusErr),
	}
	if e.Up() {
		endpoint.Status = newResponse(e)
	}
	for _, d := range e.Disks {
		endpoint.Disks = append(endpoint.Disks, Disk{Disk: d.Name(), FreeBytes: d.FreeBytes, SizeBytes: d.TotalBytes})
		r.checkDisk(e, d)
	}
	r.Endpoints = append(r.Endpoints, endpoint)

	_, isListed := o.Member(e.Status.MemberID)
	representsMember := slices.ContainsFunc(o.Members, func(m etcd.MemberState) bool { return m.URL == e.URL })
	switch health := e.Serves(nil); {
	case e.Up() && !isListed && len(o.Members) > 0:
		r.AddUnknown(summaryUnchecked, "%s: its member %s is not in the member list", e.URL, endpoint.Status.MemberID)
	case e.Up() && e.MemberListErr != nil && !e.Status.Learner: // learners reject the request
		r.AddUnknown(summaryUnchecked, "%s: %v", e.URL, e.MemberListErr)
	case e.Up() || representsMember:
	case health.Status == etcd.False && len(o.Members) == 0 && !o.AnyUp():
		r.add(Critical, "EtcdQuorumLost", summaryNoResponse, "%s: %s", e.URL, health.Reason)
	case !e.Discovered || e.StateUnknown(): // a member need not be reachable at every URL that it advertises
		r.AddUnknown(summaryUnchecked, "%s: %s", e.URL, health.Reason)
	}

	if !e.Up() {
		return
	}
	if e.DisksErr != nil {
		r.AddUnknown(summaryFile, "%v", e.DisksErr)
	}

	level := endpoint.Status.QuotaLevel()
	if isCutOff := e.Status.Leader == 0; isCutOff {
		level = min(level, Warning) // the member cannot raise an alarm until it is back
	}
	if level > Healthy && !o.NoSpace() {
		r.add(level, "EtcdQuotaLow", "The database is close to its quota",
			"%s: %s of %s", e.URL, display.Size(e.Status.DBSize), display.Size(e.Quota))
	}
}

// QuotaLevel rates the database size against the quota. It returns Healthy if the quota is unknown or disabled.
func (s *Response) QuotaLevel() Level {
	switch used := float64(s.DBSizeBytes) / float64(s.DBQuotaBytes); {
	case s.DBQuotaBytes <= 0 || used < quotaWarning:
		return Healthy
	case used < quotaCritical:
		return Warning
	default:
		return Critical
	}
}

// checkDisk checks one of a member's disks. Every disk needs a reserve. The data disk also needs room for the
// copy that defragmentation writes, but the size of that copy is known only while the member is up.
func (r *Report) checkDisk(e etcd.EndpointState, d etcd.Disk) {
	free := float64(d.FreeBytes)
	size := float64(d.TotalBytes)
	need := min(max(diskReserveShare*size, minDiskReserve), maxDiskReserve)
	if !d.WAL && e.Up() {
		need += diskCopyFactor * float64(e.Status.DBInUse)
	}

	if free < need {
		r.add(Warning, "EtcdDiskLow", "A member is running out of disk space",
			"%s: the %s disk has %s of %s free, but needs %s",
			e.URL, d.Name(), display.Size(free), display.Size(size), display.Size(need))
	}
	if d.TotalInodes > 0 && d.FreeInodes < minFreeInodes {
		r.add(Warning, "EtcdDiskLow", "A member is running out of inodes",
			"%s: the %s disk has %d inodes left", e.URL, d.Name(), d.FreeInodes)
	}
}

// addClocks adds the clock skews to the endpoints. Like the alert, it compares each clock with the members' median
// rather than with this host's clock, and allows for the measurement errors.
func (r *Report) addClocks(clocks map[string]*collector.Clock) {
	earliest := map[string]time.Duration{}
	latest := map[string]time.Duration{}

	for _, e := range r.Endpoints {
		if clocks[e.URL] == nil {
			continue
		}

		switch clock, err := clocks[e.URL].Estimate(); {
		case err == nil:
			e.Status.ClockSkewSeconds = new(clock.Skew.Seconds())
			e.Status.ClockSkewErrorSeconds = new(clock.MaxError.Seconds())
			earliest[e.URL] = clock.Skew - clock.MaxError
			latest[e.URL] = clock.Skew + clock.MaxError
		case !errors.Is(err, etcd.ErrNoHTTP):
			r.isPending = r.isPending || errors.Is(err, collector.ErrPending)
			r.AddUnknown("A member's clock could not be read", "%s: %v", e.URL, err)
		}
	}

	for _, url := range slices.Sorted(maps.Keys(earliest)) {
		difference := max(earliest[url]-median(latest), median(earliest)-latest[url])
		if difference > collector.MaxClockSkew {
			r.add(Warning, "EtcdClockSkew", "A member's clock differs from the others'",
				"%s: by at least %s", url, difference.Round(time.Millisecond))
		}
	}
}

// median returns the median of the values, of which there must be at least one.
func median(byURL map[string]time.Duration) time.Duration {
	sorted := slices.Sorted(maps.Values(byURL))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func (r *Report) addCertificates(o *etcd.Observation) {
	for _, c := range o.Certificates {
		certificate := newCertificate(c)
		r.Certificates = append(r.Certificates, certificate)

		if level := certificateLevel(c, r.Time); level > Healthy {
			r.add(level, "EtcdCertificateExpiring", "A certificate is about to expire or has expired", "%s: %s certificate %s (%s)",
				display.Ago(c.NotAfter, r.Time), c.Role, certificate.Subject, cmp.Or(c.URL, "in the exporter's TLS files"))
		}
	}

	if o.CertificatesErr != nil {
		r.AddUnknown(summaryFile, "%v", o.CertificatesErr)
	}
}

// certificateLevel rates how close a certificate is to expiring.
func certificateLevel(c etcd.Certificate, now time.Time) Level {
	warnBefore := certificateWarning
	if c.Role == etcd.RoleIssuer {
		warnBefore = caExpiryWarning
	}

	lifetime := c.NotAfter.Sub(c.NotBefore).Seconds()
	switch left := c.NotAfter.Sub(now).Seconds(); {
	case left < min(certificateCritical.Seconds(), lifetimeCritical*lifetime):
		return Critical
	case left < min(warnBefore.Seconds(), lifetimeWarning*lifetime):
		return Warning
	default:
		return Healthy
	}
}
