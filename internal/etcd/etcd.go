// SPDX-License-Identifier: Apache-2.0

// Package etcd reads from etcd clusters.
//
// A Cluster has a separate Client for each endpoint so that an unresponsive endpoint does not delay the
// others. Each Client uses its own clientv3 client, with retries disabled. Cluster.Observe queries all
// endpoints and returns an Observation, on which metrics and safety checks are based.
//
// Requests that modify a cluster are in package mutate.
package etcd

import (
	"cmp"
	"net/url"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/config"
)

// Endpoint is a client URL of a cluster.
type Endpoint struct {
	URL        string // without a trailing slash
	Discovered bool   // learned from the member list, not configured
	memberName string // name of the member that was last known to serve the URL
}

// MemberLabel returns the name of the endpoint's member, even while that member is down. If the name has never
// been known, it returns the address.
func (e Endpoint) MemberLabel() string { return cmp.Or(e.memberName, e.Address()) }

// Address returns HOST:PORT, or the path of a Unix socket.
func (e Endpoint) Address() string {
	if path, ok := config.SocketPath(e.URL); ok {
		return path
	}
	if u, err := url.Parse(e.URL); err == nil && u.Host != "" {
		return u.Host
	}
	return e.URL
}

// Member is an entry in the response to the Cluster.MemberList RPC.
type Member struct {
	ID         uint64   `json:"id"`
	Name       string   `json:"name"` // empty until the member has started once
	PeerURLs   []string `json:"peer_urls"`
	ClientURLs []string `json:"client_urls"`
	Learner    bool     `json:"learner"`
}

// Started reports whether the member has ever started, which is when it publishes its name.
func (m Member) Started() bool { return m.Name != "" }

// MemberList is the member list as seen by one member.
type MemberList struct {
	ClusterID uint64   `json:"cluster_id"`
	Members   []Member `json:"members"`
}

// Status is a member's response to the Maintenance.Status RPC. Sizes are in bytes.
type Status struct {
	ClusterID        uint64   `json:"cluster_id"`
	MemberID         uint64   `json:"member_id"`
	Version          string   `json:"version"`
	StorageVersion   string   `json:"storage_version"` // since 3.6
	DBSize           int64    `json:"db_size"`
	DBInUse          int64    `json:"db_in_use"`
	DBQuota          int64    `json:"db_quota"` // 0 before 3.6
	Leader           uint64   `json:"leader"`   // 0 if there is no leader
	RaftTerm         uint64   `json:"raft_term"`
	RaftIndex        uint64   `json:"raft_index"`
	RaftAppliedIndex uint64   `json:"raft_applied_index"`
	Revision         int64    `json:"revision"`
	Learner          bool     `json:"learner"`
	Errors           []string `json:"errors"` // active alarms and the "no leader" error, as text
}

// Alarm is an active alarm.
type Alarm struct {
	MemberID uint64 `json:"member_id"`
	Type     string `json:"type"` // AlarmNoSpace or AlarmCorrupt
}

// Alarm types.
const (
	AlarmNoSpace = "NOSPACE"
	AlarmCorrupt = "CORRUPT"
)

// ServerTime is a reading of a member's clock.
type ServerTime struct {
	Sent     time.Time // local time when the HTTP request was sent
	Received time.Time // local time when the response arrived
	Date     time.Time // the Date header, which has a resolution of one second
}

// FormatID formats a member or cluster ID in hexadecimal, as etcdctl does.
func FormatID(id uint64) string { return strconv.FormatUint(id, 16) }

// Span is the key range [From, To). If To is empty, the span consists of the single key From.
type Span struct {
	From []byte
	To   []byte
}

// NoEnd is the value of Span.To for a span without an upper bound.
var NoEnd = []byte{0}

// PrefixSpan returns the span of all keys that start with prefix.
func PrefixSpan(prefix string) Span {
	if prefix == "" {
		return Span{From: NoEnd, To: NoEnd} // "\x00" is also the lowest possible key
	}

	return Span{From: []byte(prefix), To: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

// RangeRequest is a serializable read, which a member serves from its local data. Keep spans short:
// regardless of Limit, the server walks the whole span to count its keys, and writes to the key index are
// blocked in the meantime.
type RangeRequest struct {
	Span
	Revision  int64 // revision to read at; 0 for the newest
	Limit     int64 // maximum number of keys to return, in key order; 0 for no limit
	CountOnly bool  // return only the count
	KeysOnly  bool  // omit the values (etcd 3.6 and earlier still read them)
}

// KeyValue is a key with its value. Value is empty if the key was deleted or only keys were requested.
type KeyValue struct {
	Key         []byte
	Value       []byte
	ModRevision int64
	Size        int  // size of the stored record in bytes (only valid for a Range with values)
	Created     bool // this change created the key (only set by Watch)
	Deleted     bool // this change deleted the key (only set by Watch)

	// Previous is the value before this change (only set by Watch). It is nil if the key is new or the
	// previous revision has been compacted.
	Previous []byte
}

// RangeResponse is the result of a RangeRequest.
type RangeResponse struct {
	Keys     []KeyValue
	Count    int64 // number of keys in the span, regardless of the limit
	Revision int64
}

// KVHash is a member's response to the Maintenance.HashKV RPC.
type KVHash struct {
	MemberID        uint64
	ClusterID       uint64
	Hash            uint32
	CompactRevision int64
	HashRevision    int64 // 0 before 3.6
}

// WatchBatch holds the changes from one watch response, ordered by revision.
type WatchBatch struct {
	Keys  []KeyValue
	Bytes int // size of the response
}
