// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Observation holds the responses of a cluster's endpoints at one point in time. The metrics, the status
// page, and the remediator's safety checks all interpret these responses through the same methods.
type Observation struct {
	At        time.Time       // when the first request was sent
	Took      time.Duration   // time until the last response
	Endpoints []EndpointState // configured endpoints first

	// CPUStarved is true if requests timed out while this process spent most of its time waiting for a CPU.
	// In that case, the timeouts do not imply that the members are unhealthy.
	CPUStarved bool

	// ClusterID is the ID of the cluster that the configuration refers to, or 0 if no endpoint responded. It
	// matters if the endpoints belong to different clusters.
	ClusterID uint64
	// Members is the member list that most endpoints report, sorted by ID. If MemberListErr is set, Members holds
	// the last known list, or nil if no list was ever received.
	Members       []MemberState
	MemberListErr error // why Members is not current

	Alarms    []Alarm // the alarms that are in effect for the cluster
	AlarmsErr error   // why Alarms may be incomplete

	// CompactRevision is the revision of the last compaction, or 0 if the cluster has never been compacted.
	// It requires WithCompactRevision.
	CompactRevision int64
	CompactErr      error

	// Certificates requires WithCertificates, and is sorted by expiration date.
	Certificates    []Certificate
	CertificatesErr error // why a certificate or credential file could not be read

	RPCErrors map[RPCErrorKey]uint64 // number of unexpected request failures since startup
}

// EndpointState holds the responses of one endpoint. Each request has its own error field.
type EndpointState struct {
	Endpoint
	Status        Status
	StatusErr     error
	FailureReason Reason // why Status failed; empty if the endpoint is up
	// Stalled is true if Status timed out but the member served a request that does not need the
	// database. This happens during a defragmentation or when the disk is slow.
	Stalled bool

	MemberList    *MemberList // as the endpoint sees it
	MemberListErr error

	// Results of reading the probe key. The linearizable read involves the leader and a quorum, whereas the
	// serializable read is served locally. "Permission denied" counts as success.
	ReadErr          error
	ReadTook         time.Duration
	SerializableErr  error
	SerializableTook time.Duration

	Quota int64 // database size limit in bytes; 0 if unknown, and negative if the quota is disabled

	// DivergedRevisions is a lower bound for how far the member's revision is from the others' after applying the
	// same raft entries. It is 0 unless the member's data has diverged.
	DivergedRevisions int64

	Disks    []Disk // requires WithDisks
	DisksErr error

	Process    ProcessInfo // requires WithProcessInfo
	ProcessErr error

	serverChain chain  // requires WithCertificates
	doubt       string // why the endpoint's failures may not be the member's fault; empty if there is no such reason
}

// ProcessInfo holds the information that is only available from a member's /metrics.
type ProcessInfo struct {
	StartTime      time.Time // according to the member's clock
	DefragInflight bool      // etcd_disk_defrag_inflight (since etcd 3.4.18)
	SlowWatchers   int       // watchers that have not been sent the newest revision

	// SkewMin is a lower bound for the clock skew (member time minus local time), from a single Date header.
	SkewMin time.Duration
}

// MemberState combines an entry in the member list with the responses from one of the member's
// endpoints. URL is empty if no endpoint is known for the member.
type MemberState struct {
	Member
	EndpointState
}

var (
	// ErrNoMemberList means that no endpoint has returned a member list yet.
	ErrNoMemberList = errors.New("no endpoint has reported a member list")
	errStaleList    = errors.New("no endpoint is reporting a member list; using the last known list")
	errNeverStarted = errors.New("the member has never started")
	errNoEndpoint   = errors.New("no endpoint is known for the member")
)

// Up reports whether the endpoint responded to Maintenance.Status.
func (e *EndpointState) Up() bool { return e.URL != "" && e.StatusErr == nil }

// IsRunning reports whether the endpoint's member is up, or is merely too busy to respond to Maintenance.Status.
func (e *EndpointState) IsRunning() bool {
	return e.Up() || e.Stalled || e.FailureReason == ReasonDefragmenting
}

// StateUnknown reports whether Status failed for a reason that is unrelated to the member's health,
// such as a TLS or DNS error. In that case, the member's state is unknown.
func (e *EndpointState) StateUnknown() bool {
	return slices.Contains([]Reason{ReasonTLS, ReasonAuth, ReasonDNS, ReasonNotEtcd}, e.FailureReason)
}

// QuotaUsedRatio returns the database size as a fraction of the quota. etcd raises the NOSPACE alarm when the
// fraction reaches 1. ok is false if the endpoint is down or the quota is unknown.
func (e *EndpointState) QuotaUsedRatio() (fraction float64, ok bool) {
	if !e.Up() || e.Quota <= 0 {
		return 0, false
	}
	return float64(e.Status.DBSize) / float64(e.Quota), true
}

// ReclaimableBytes returns the number of bytes that a defragmentation would free.
func (e *EndpointState) ReclaimableBytes() int64 { return max(e.Status.DBSize-e.Status.DBInUse, 0) }

// Fragmentation returns the reclaimable fraction of the database, from 0 to 1.
func (e *EndpointState) Fragmentation() float64 {
	if e.Status.DBSize <= 0 {
		return 0
	}
	return float64(e.ReclaimableBytes()) / float64(e.Status.DBSize)
}

// Defragmenting reports whether a defragmentation may be in progress, in which case the remediator must
// wait. If Process is not available, a stalled member is assumed to be defragmenting. For a definite
// result, use FailureReason or Process.DefragInflight.
func (e *EndpointState) Defragmenting() bool {
	if e.Process.StartTime.IsZero() {
		return e.FailureReason == ReasonDefragmenting || e.Stalled
	}
	return e.Process.DefragInflight
}

// DisplayName returns the member's name, or its ID if the name is empty.
func (m *MemberState) DisplayName() string { return cmp.Or(m.Name, FormatID(m.ID)) }

// AnyUp reports whether at least one endpoint responded to Maintenance.Status.
func (o *Observation) AnyUp() bool {
	return slices.ContainsFunc(o.Endpoints, func(e EndpointState) bool { return e.Up() })
}

// ownEndpoints returns the endpoints that are up and belong to the configured cluster.
func (o *Observation) ownEndpoints() []EndpointState { return o.endpointsOf(o.ClusterID) }

// endpointsOf returns the endpoints that are up and report the given cluster ID.
func (o *Observation) endpointsOf(clusterID uint64) []EndpointState {
	return slices.DeleteFunc(slices.Clone(o.Endpoints), func(e EndpointState) bool {
		return !e.Up() || e.Status.ClusterID != clusterID
	})
}

// Voters returns the voting members, including those that have never started.
func (o *Observation) Voters() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return m.Learner })
}

// Properties of a cluster on which voters can disagree. See Observation.Views.
const (
	ViewMembership = "membership"
	ViewLeader     = "leader"
	ViewClusterID  = "cluster_id"
)

// Views returns the value that each voter's endpoint reports for a property, keyed by URL. Endpoints that
// report no value are omitted, as are learners, which refuse to list members and lag behind by design.
func (o *Observation) Views(property string) map[string]string {
	views := map[string]string{}
	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() || e.Status.Learner {
			continue
		}

		switch {
		case property == ViewMembership && e.MemberList != nil:
			views[e.URL] = e.MemberList.Fingerprint()
		case property == ViewLeader && e.Status.Leader != 0:
			views[e.URL] = FormatID(e.Status.Leader)
		case property == ViewClusterID:
			views[e.URL] = FormatID(e.Status.ClusterID)
		}
	}
	return views
}

// Disagreements returns a message for each sign that the endpoints do not form a single cluster. The signs
// are conflicting cluster IDs, conflicting member lists, a voter that returns no list, and a responding
// member that is missing from the list.
func (o *Observation) Disagreements() []string {
	names := map[string]string{ViewClusterID: "cluster IDs", ViewMembership: "member lists"}

	var messages []string
	for _, property := range []string{ViewClusterID, ViewMembership} {
		if urls := o.DistinctViews(property); len(urls) > 1 {
			messages = append(messages, fmt.Sprintf("%s report different %s", strings.Join(urls, " and "), names[property]))
		}
	}

	for i := range o.Endpoints {
		e := &o.Endpoints[i]
		if !e.Up() {
			continue
		}

		_, isListed := o.Member(e.Status.MemberID)
		if len(o.Members) > 0 && !isListed {
			messages = append(messages, fmt.Sprintf("%s is served by member %s, which is not in the member list",
				e.URL, FormatID(e.Status.MemberID)))
		}
		if e.MemberList == nil && !e.Status.Learner {
			messages = append(messages, fmt.Sprintf("%s does not report its member list: %v", e.URL, e.MemberListErr))
		}
	}
	return messages
}

// DistinctViews groups the voters' endpoints by the value they report for a property and returns one URL
// per group, in sorted order. It picks each group's lowest URL so that the result is stable.
func (o *Observation) DistinctViews(property string) []string {
	lowestURL := map[string]string{}
	for url, view := range o.Views(property) {
		if lowestURL[view] == "" || url < lowestURL[view] {
			lowestURL[view] = url
		}
	}
	return slices.Sorted(maps.Values(lowestURL))
}

// Member returns the member with the given ID and reports whether it is in the member list.
func (o *Observation) Member(id uint64) (MemberState, bool) {
	i := slices.IndexFunc(o.Members, func(m MemberState) bool { return m.ID == id })
	if i < 0 {
		return MemberState{}, false
	}
	return o.Members[i], true
}

// MemberName returns the name of the member with the given ID, or "" if it is unknown.
func (o *Observation) MemberName(id uint64) string {
	m, _ := o.Member(id)
	return m.Name
}

// memberList converts o.Members back to a MemberList.
func (o *Observation) memberList() *MemberList {
	list := &MemberList{ClusterID: o.ClusterID}
	for _, m := range o.Members {
		list.Members = append(list.Members, m.Member)
	}
	return list
}

// Leader returns the leader. ok is false if no voter reports a leader, two voters report different leaders, or the
// leader is not in the member list.
func (o *Observation) Leader() (leader MemberState, ok bool) {
	var id uint64
	for _, m := range o.Voters() {
		switch {
		case !m.Up() || m.Status.Leader == 0:
			continue
		case id == 0:
			id = m.Status.Leader
		case m.Status.Leader != id:
			return MemberState{}, false
		}
	}

	if id == 0 {
		return MemberState{}, false
	}
	return o.Member(id)
}

// Revision returns the highest revision that any member of the cluster reports.
func (o *Observation) Revision() int64 {
	var highest int64
	for _, e := range o.ownEndpoints() {
		highest = max(highest, e.Status.Revision)
	}
	return highest
}

// ReachableMembers returns the members that responded to Maintenance.Status, including learners.
func (o *Observation) ReachableMembers() []MemberState {
	return slices.DeleteFunc(slices.Clone(o.Members), func(m MemberState) bool { return !m.Up() })
}

// LowestQuota returns the lowest quota, in bytes, among the reachable members, or 0 if no quota is known.
// Before etcd 3.6, the quota is only available from /metrics, which k3s and RKE2 serve only on loopback.
func (o *Observation) LowestQuota() int64 {
	var lowest int64
	for _, m := range o.ReachableMembers() {
		if m.Quota <= 0 {
			continue
		}
		if lowest == 0 || m.Quota < lowest {
			lowest = m.Quota
		}
	}
	return lowest
}
