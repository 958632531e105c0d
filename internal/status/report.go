// SPDX-License-Identifier: Apache-2.0

// Package status diagnoses an etcd cluster from a single scrape. A Report holds the facts, the problems, and the
// verdict. The status page, both formats of the status command, and the report command are views of it.
//
// The problems correspond to the alerts that need no history, with their default thresholds.
package status

import (
	"slices"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// Report describes a cluster. docs/exporter.md documents its JSON form, in which unknown values are omitted
// rather than reported as zero. Only KeyCounts and Estimate may contain parts of keys.
type Report struct {
	Cluster  string    `json:"cluster"`
	State    Level     `json:"state"` // the level of the first problem
	Time     time.Time `json:"time"`
	Source   string    `json:"source"`   // where the endpoints came from
	Problems []Problem `json:"problems"` // most severe first

	ClusterID        string         `json:"cluster_id,omitempty"`
	Quorum           etcd.Condition `json:"quorum"`
	FailureTolerance *int           `json:"failure_tolerance,omitempty"`
	Revision         int64          `json:"revision,omitempty"`
	CompactRevision  *int64         `json:"compact_revision,omitempty"`

	Members      []Member      `json:"members"`
	Endpoints    []Endpoint    `json:"endpoints"`
	Alarms       []Alarm       `json:"alarms"`
	AlarmsError  string        `json:"alarms_error,omitempty"`
	Certificates []Certificate `json:"certificates"` // sorted by expiration date
	Backups      []Store       `json:"backups"`

	KeyCounts []KeyCount `json:"key_counts"`
	Estimate  *Estimate  `json:"size_estimate,omitempty"` // only the commands estimate sizes

	isPending bool // whether a key count or a clock has no result yet
}

// Member is an entry in the member list.
type Member struct {
	Name       string         `json:"name"`
	ID         string         `json:"id"`
	Learner    bool           `json:"learner"`
	Healthy    etcd.Condition `json:"healthy"`
	Endpoint   string         `json:"endpoint,omitempty"`
	PeerURLs   []string       `json:"peer_urls"`
	ClientURLs []string       `json:"client_urls,omitempty"`
}

// Endpoint is a configured or discovered client URL.
type Endpoint struct {
	URL        string    `json:"url"`
	Discovered bool      `json:"discovered"`
	Up         bool      `json:"up"`
	Failure    string    `json:"failure,omitempty"`
	Error      string    `json:"error,omitempty"`
	Status     *Response `json:"status,omitempty"`
	Disks      []Disk    `json:"disks,omitempty"`
}

// Response holds what an endpoint reports when it is up.
type Response struct {
	MemberID         string   `json:"member_id"`
	ClusterID        string   `json:"cluster_id"`
	LeaderID         string   `json:"leader_id,omitempty"`
	Version          string   `json:"version"`
	StorageVersion   string   `json:"storage_version,omitempty"`
	KnownIssues      []string `json:"known_issues,omitempty"`
	DBSizeBytes      int64    `json:"db_size_bytes"`
	DBInUseBytes     int64    `json:"db_in_use_bytes"`
	DBQuotaBytes     int64    `json:"db_quota_bytes,omitempty"` // -1 if the quota is disabled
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

// Disk is a file system that a member writes to.
type Disk struct {
	Disk      string `json:"disk"`
	FreeBytes uint64 `json:"free_bytes"`
	SizeBytes uint64 `json:"size_bytes"`
}

// Alarm is an alarm that is in effect.
type Alarm struct {
	Alarm    string `json:"alarm"`
	Member   string `json:"member,omitempty"`
	MemberID string `json:"member_id"`
}

// Certificate is a certificate that the cluster depends on. See etcd.Certificate for Role and URL.
type Certificate struct {
	Role      string    `json:"role"`
	URL       string    `json:"url,omitempty"`
	Subject   string    `json:"subject"`
	Issuer    string    `json:"issuer"`
	Hosts     []string  `json:"hosts,omitempty"`
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
}

// New diagnoses the result of a scrape of the cluster that cfg describes. It does no I/O.
func New(cfg config.Cluster, result collector.Result, now time.Time) *Report {
	o := result.Observation
	r := &Report{
		Cluster:     cfg.Name,
		Time:        now.UTC().Truncate(time.Second),
		Quorum:      o.HasQuorum(),
		Revision:    o.Revision(),
		AlarmsError: errorText(o.AlarmsErr),

		// Encode empty lists as [] rather than null.
		Problems:     []Problem{},
		Members:      []Member{},
		Alarms:       []Alarm{},
		Certificates: []Certificate{},
		Backups:      []Store{},
		KeyCounts:    []KeyCount{},
	}

	if tolerance, ok := o.FailureTolerance(); ok {
		r.FailureTolerance = new(max(tolerance, 0))
	}
	if o.ClusterID != 0 {
		r.ClusterID = etcd.FormatID(o.ClusterID)
	}
	if o.CompactErr == nil {
		r.CompactRevision = new(o.CompactRevision)
	}

	r.checkQuorum(o)
	r.checkAgreement(result)
	r.addAlarms(o)
	for _, m := range o.Members {
		r.addMember(m)
	}
	for _, e := range o.Endpoints {
		r.addEndpoint(o, e)
	}
	r.addClocks(result.Clocks)
	r.addCertificates(o)

	for _, store := range result.Backups {
		r.addStore(store.Config, store.Status(), cfg.ExporterPerMember)
	}
	for _, k := range result.Keyspaces {
		r.addKeyCount(k.Count(), o.AnyUp())
	}
	return r
}

// endpoint returns the endpoint with the given URL, or the zero value if there is none.
func (r *Report) endpoint(url string) Endpoint {
	i := slices.IndexFunc(r.Endpoints, func(e Endpoint) bool { return e.URL == url })
	if i < 0 {
		return Endpoint{}
	}
	return r.Endpoints[i]
}

func newResponse(e etcd.EndpointState) *Response {
	s := e.Status
	response := &Response{
		MemberID:         etcd.FormatID(s.MemberID),
		ClusterID:        etcd.FormatID(s.ClusterID),
		Version:          s.Version,
		StorageVersion:   s.StorageVersion,
		DBSizeBytes:      s.DBSize,
		DBInUseBytes:     s.DBInUse,
		DBQuotaBytes:     max(e.Quota, -1),
		Revision:         s.Revision,
		RaftTerm:         s.RaftTerm,
		RaftIndex:        s.RaftIndex,
		RaftAppliedIndex: s.RaftAppliedIndex,
		ReadSeconds:      e.ReadTook.Seconds(),
		ReadError:        errorText(e.ReadErr),
		MemberListError:  errorText(e.MemberListErr),
	}

	if s.Leader != 0 {
		response.LeaderID = etcd.FormatID(s.Leader)
	}
	for _, issue := range etcd.KnownIssues(s.Version) {
		response.KnownIssues = append(response.KnownIssues, issue.ID)
	}
	return response
}

func newCertificate(c etcd.Certificate) Certificate {
	hosts := slices.Clone(c.DNSNames)
	for _, address := range c.IPAddresses {
		hosts = append(hosts, address.String())
	}

	return Certificate{
		Role:      c.Role,
		URL:       c.URL,
		Subject:   c.Subject.String(),
		Issuer:    c.Issuer.String(),
		Hosts:     hosts,
		NotBefore: c.NotBefore,
		NotAfter:  c.NotAfter,
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// firstN returns the first n items, or all items if there are fewer than n.
func firstN[T any](items []T, n int) []T { return items[:min(len(items), n)] }
