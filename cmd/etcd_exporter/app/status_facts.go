// SPDX-License-Identifier: Apache-2.0

package app

import (
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/etcd"
)

// clusterFacts is the part of the status output that the report command also publishes. No field may contain
// a secret or any part of a key or value. Unknown values are omitted rather than reported as zero.
type clusterFacts struct {
	Cluster  string         `json:"cluster"`
	State    string         `json:"state"`
	Time     time.Time      `json:"time"`
	Source   string         `json:"source"`
	Problems []problemFacts `json:"problems"`

	ClusterID        string    `json:"cluster_id,omitempty"`
	Quorum           condition `json:"quorum"`
	FailureTolerance *int      `json:"failure_tolerance,omitempty"`
	Revision         int64     `json:"revision,omitempty"`
	CompactRevision  *int64    `json:"compact_revision,omitempty"`

	Members      []memberFacts      `json:"members"`
	Endpoints    []endpointFacts    `json:"endpoints"`
	Alarms       []alarmFacts       `json:"alarms"`
	AlarmsError  string             `json:"alarms_error,omitempty"`
	Certificates []certificateFacts `json:"certificates"`
	Backups      []storeFacts       `json:"backups"`

	level         Level
	unmatchedURLs []string // URLs of the endpoints that belong to no known member
}

type problemFacts struct {
	Level   Level    `json:"level"`
	Alert   string   `json:"alert"`
	Summary string   `json:"summary"`
	Details []string `json:"details"`
	Next    string   `json:"next_step"`
	Command string   `json:"command,omitempty"`
	Runbook string   `json:"runbook"`
}

type memberFacts struct {
	Name       string    `json:"name"`
	ID         string    `json:"id"`
	Learner    bool      `json:"learner"`
	Healthy    condition `json:"healthy"`
	Endpoint   string    `json:"endpoint,omitempty"`
	PeerURLs   []string  `json:"peer_urls"`
	ClientURLs []string  `json:"client_urls,omitempty"`
}

type endpointFacts struct {
	URL        string         `json:"url"`
	Discovered bool           `json:"discovered"`
	Up         bool           `json:"up"`
	Failure    string         `json:"failure,omitempty"`
	Error      string         `json:"error,omitempty"`
	Status     *responseFacts `json:"status,omitempty"`
	Disks      []diskFacts    `json:"disks,omitempty"`
}

// responseFacts holds what an endpoint reports when it is up.
type responseFacts struct {
	MemberID         string   `json:"member_id"`
	ClusterID        string   `json:"cluster_id"`
	LeaderID         string   `json:"leader_id,omitempty"`
	Version          string   `json:"version"`
	StorageVersion   string   `json:"storage_version,omitempty"`
	KnownIssues      []string `json:"known_issues,omitempty"`
	DBSizeBytes      int64    `json:"db_size_bytes"`
	DBInUseBytes     int64    `json:"db_in_use_bytes"`
	DBQuotaBytes     int64    `json:"db_quota_bytes,omitempty"`
	Revision         int64    `json:"revision"`
	RaftTerm         uint64   `json:"raft_term"`
	RaftIndex        uint64   `json:"raft_index"`
	RaftAppliedIndex uint64   `json:"raft_applied_index"`
	ReadSeconds      float64  `json:"read_seconds"`
	ReadError        string   `json:"read_error,omitempty"`
	MemberListError  string   `json:"member_list_error,omitempty"`

	ClockSkewSeconds      *float64 `json:"clock_skew_seconds,omitempty"`
	ClockSkewErrorSeconds *float64 `json:"clock_skew_error_seconds,omitempty"`
}

type diskFacts struct {
	Disk      string `json:"disk"`
	FreeBytes int64  `json:"free_bytes"`
	SizeBytes int64  `json:"size_bytes"`
}

type alarmFacts struct {
	Alarm    string `json:"alarm"`
	Member   string `json:"member,omitempty"`
	MemberID string `json:"member_id"`
}

type certificateFacts struct {
	Role      string    `json:"role"`
	URL       string    `json:"url,omitempty"`
	Subject   string    `json:"subject"`
	Issuer    string    `json:"issuer"`
	Hosts     []string  `json:"hosts,omitempty"`
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
}

type storeFacts struct {
	Store           string      `json:"store"`
	IntervalSeconds float64     `json:"interval_seconds"`
	Error           string      `json:"error,omitempty"`
	Problems        []string    `json:"problems,omitempty"`
	Newest          *fileFacts  `json:"newest,omitempty"`
	LastValid       time.Time   `json:"last_valid,omitzero"`
	Drill           *drillFacts `json:"restore_drill,omitempty"`
}

type fileFacts struct {
	Name        string    `json:"name"`
	Time        time.Time `json:"time"`
	SizeBytes   *int64    `json:"size_bytes,omitempty"`
	Valid       condition `json:"valid"`
	SameCluster condition `json:"same_cluster"`
	Revision    *int64    `json:"revision,omitempty"`
	Keys        *int64    `json:"keys,omitempty"`
}

// drillFacts is the result of the last restore drill. It omits the failure reason, which can contain key names.
type drillFacts struct {
	Time    time.Time `json:"time"`
	Success bool      `json:"success"`
}

// facts converts an inspection to its JSON form. source describes where the endpoints came from.
func (in *inspection) facts(source string, now time.Time) clusterFacts {
	f := clusterFacts{
		Cluster:     in.config.Name,
		State:       "healthy",
		Time:        now.UTC().Truncate(time.Second),
		Source:      source,
		Quorum:      conditionOf(in.quorum()),
		Revision:    in.Revision(),
		AlarmsError: errorText(in.AlarmsErr),

		// Encode empty lists as [] rather than null.
		Problems:     []problemFacts{},
		Members:      []memberFacts{},
		Alarms:       []alarmFacts{},
		Certificates: []certificateFacts{},
		Backups:      []storeFacts{},
	}

	for _, p := range in.problems(now) {
		f.level = max(f.level, p.Level)
		f.State = f.level.String()
		f.Problems = append(f.Problems, problemFactsOf(p))
	}

	tolerance, whyUnknown := in.FailureTolerance()
	isToleranceKnown := whyUnknown == "" && len(in.Members) > 0 && !in.CPUStarved
	if isToleranceKnown {
		f.FailureTolerance = new(max(tolerance, 0))
	}
	if in.ClusterID != 0 {
		f.ClusterID = etcd.FormatID(in.ClusterID)
	}
	if in.CompactErr == nil {
		f.CompactRevision = new(in.CompactRevision)
	}

	for _, m := range in.Members {
		f.Members = append(f.Members, in.memberFacts(m))
	}
	for _, e := range in.Endpoints {
		f.Endpoints = append(f.Endpoints, in.endpointFacts(e))
	}

	for _, e := range in.unmatchedEndpoints() {
		f.unmatchedURLs = append(f.unmatchedURLs, e.URL)
	}
	for _, a := range in.Alarms {
		f.Alarms = append(f.Alarms, alarmFacts{
			Alarm:    a.Type,
			Member:   in.MemberName(a.MemberID),
			MemberID: etcd.FormatID(a.MemberID),
		})
	}

	for _, c := range in.Certificates {
		f.Certificates = append(f.Certificates, certificateFactsOf(c))
	}
	for _, s := range in.stores {
		f.Backups = append(f.Backups, in.storeFacts(s))
	}
	return f
}

// quorum is like HasQuorum but returns an unknown condition if the evidence that quorum is lost is
// unreliable.
func (in *inspection) quorum() etcd.Condition {
	quorum := in.HasQuorum()

	switch {
	case quorum.Status == etcd.True:
		return quorum
	case in.CPUStarved:
		return etcd.Condition{Reason: starvedReason}
	case len(in.Members) == 0: // members at other addresses may still have a quorum
		return etcd.Condition{Reason: etcd.ErrNoMemberList.Error()}
	}
	return quorum
}

func problemFactsOf(d Diagnosis) problemFacts {
	return problemFacts{
		Level:   d.Level,
		Alert:   d.Alert,
		Summary: d.Summary,
		Details: d.Details,
		Next:    d.NextStep,
		Command: d.Command,
		Runbook: d.Runbook(),
	}
}

// memberFacts converts a member to its JSON form. If this process was starved of CPU time, a failed health
// check proves nothing, so the member's health is reported as unknown.
func (in *inspection) memberFacts(m etcd.MemberState) memberFacts {
	health := m.Healthy()
	if in.CPUStarved && health.Status == etcd.False {
		health = etcd.Condition{Reason: starvedReason}
	}

	return memberFacts{
		Name:       m.Name,
		ID:         etcd.FormatID(m.ID),
		Learner:    m.Learner,
		Healthy:    conditionOf(health),
		Endpoint:   m.URL,
		PeerURLs:   m.PeerURLs,
		ClientURLs: m.ClientURLs,
	}
}

func (in *inspection) endpointFacts(e etcd.EndpointState) endpointFacts {
	f := endpointFacts{
		URL:        e.URL,
		Discovered: e.Discovered,
		Up:         e.Up(),
		Failure:    string(e.FailureReason),
		Error:      errorText(e.StatusErr),
	}

	for _, disk := range in.Disks[e.URL] {
		f.Disks = append(f.Disks, diskFacts{Disk: disk.Name(), FreeBytes: int64(disk.Free), SizeBytes: int64(disk.Size)})
	}
	if !e.Up() {
		return f
	}

	s := e.Status
	f.Status = &responseFacts{
		MemberID:         etcd.FormatID(s.MemberID),
		ClusterID:        etcd.FormatID(s.ClusterID),
		Version:          s.Version,
		StorageVersion:   s.StorageVersion,
		DBSizeBytes:      s.DBSize,
		DBInUseBytes:     s.DBInUse,
		DBQuotaBytes:     e.Quota,
		Revision:         s.Revision,
		RaftTerm:         s.RaftTerm,
		RaftIndex:        s.RaftIndex,
		RaftAppliedIndex: s.RaftAppliedIndex,
		ReadSeconds:      e.ReadTook.Seconds(),
		ReadError:        errorText(e.ReadErr),
		MemberListError:  errorText(e.MemberListErr),
	}

	if s.Leader != 0 {
		f.Status.LeaderID = etcd.FormatID(s.Leader)
	}
	for _, issue := range etcd.KnownIssues(s.Version) {
		f.Status.KnownIssues = append(f.Status.KnownIssues, issue.ID)
	}
	if clock, ok := in.Clocks[e.URL]; ok {
		f.Status.ClockSkewSeconds = new(clock.Skew.Seconds())
		f.Status.ClockSkewErrorSeconds = new(clock.MaxError.Seconds())
	}
	return f
}

func certificateFactsOf(c collector.Certificate) certificateFacts {
	f := certificateFacts{
		Role:      c.Role,
		URL:       c.URL,
		Subject:   c.Subject.String(),
		Issuer:    c.Issuer.String(),
		NotBefore: c.NotBefore,
		NotAfter:  c.NotAfter,
	}

	f.Hosts = append(f.Hosts, c.DNSNames...)
	for _, address := range c.IPAddresses {
		f.Hosts = append(f.Hosts, address.String())
	}
	return f
}

func (in *inspection) storeFacts(s storeResult) storeFacts {
	f := storeFacts{Store: s.config.Name, IntervalSeconds: s.config.Interval.Seconds(), Error: errorText(s.Err)}
	if s.ListedAt.IsZero() { // the store was not listed in time
		f.Error = in.timeoutErr.Error()
	}

	for _, p := range s.Problems {
		f.Problems = append(f.Problems, p.Error())
	}
	if s.NewestValid != nil {
		f.LastValid = s.NewestValid.Comparison.DataTime.UTC()
	}
	if !s.Drill.Time.IsZero() {
		f.Drill = &drillFacts{Time: s.Drill.Time.UTC(), Success: s.Drill.Success}
	}

	if s.Newest != nil {
		f.Newest = in.newestFileFacts(s)
	}
	return f
}

// newestFileFacts converts a store's newest backup to its JSON form. s.Newest must not be nil.
func (in *inspection) newestFileFacts(s storeResult) *fileFacts {
	file := s.Newest

	var valid etcd.Condition // unknown unless a case sets the status
	switch {
	case file.Valid():
		valid.Status = etcd.True
	case file.Invalid():
		valid.Status = etcd.False
	case !s.config.Verify:
		valid.Reason = "verification is disabled"
	case !s.done:
		valid.Reason = in.timeoutErr.Error()
	default:
		valid.Reason = "the file could not be read completely"
	}

	f := &fileFacts{
		Name:        file.Name,
		Time:        file.Time.UTC(),
		Valid:       conditionOf(valid),
		SameCluster: conditionOf(file.Comparison.SameCluster),
	}
	if file.Size >= 0 { // negative if unknown
		f.SizeBytes = new(file.Size)
	}
	if v := file.Verification; v != nil && v.Contents != nil {
		f.Revision = new(v.Contents.Revision)
		f.Keys = new(v.Contents.Keys)
	}
	return f
}
