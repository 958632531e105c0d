// SPDX-License-Identifier: Apache-2.0

// Package etcd reads from etcd clusters.
//
// A Cluster has a Client for each endpoint, so that an endpoint that hangs does not delay
// others. Each sends its requests with a clientv3 client of its own, without retries.
// Cluster.Observe asks all of them and returns an Observation, which everything else reads.
// Only the package mutate sends requests that change something.
package etcd

import (
	"net/url"
	"strconv"
	"time"

	"github.com/etcdops/etcdops/internal/config"
)

// Endpoint is one client URL.
type Endpoint struct {
	URL        string // without a trailing slash
	Discovered bool   // learned from the member list, not configured
}

// Address returns HOST:PORT, or the path of a unix socket.
func (e Endpoint) Address() string {
	if path, ok := config.SocketPath(e.URL); ok {
		return path
	}
	if u, err := url.Parse(e.URL); err == nil && u.Host != "" {
		return u.Host
	}
	return e.URL
}

// Member is one row of the member list (Cluster.MemberList).
type Member struct {
	ID         uint64   `json:"id"`
	Name       string   `json:"name"` // empty until the member has started once
	PeerURLs   []string `json:"peer_urls"`
	ClientURLs []string `json:"client_urls"`
	Learner    bool     `json:"learner"`
}

// Started says whether the member ever started: etcd publishes its name then.
func (m Member) Started() bool { return m.Name != "" }

// MemberList is the member list as one member has it.
type MemberList struct {
	ClusterID uint64   `json:"cluster_id"`
	Members   []Member `json:"members"`
}

// Status is one member's answer to Maintenance.Status. Sizes are in bytes.
type Status struct {
	ClusterID        uint64   `json:"cluster_id"`
	MemberID         uint64   `json:"member_id"`
	Version          string   `json:"version"`
	StorageVersion   string   `json:"storage_version"` // since 3.6
	DBSize           int64    `json:"db_size"`
	DBInUse          int64    `json:"db_in_use"`
	DBQuota          int64    `json:"db_quota"` // since 3.6, else 0
	Leader           uint64   `json:"leader"`   // 0: none
	RaftTerm         uint64   `json:"raft_term"`
	RaftIndex        uint64   `json:"raft_index"`
	RaftAppliedIndex uint64   `json:"raft_applied_index"`
	Revision         int64    `json:"revision"`
	Learner          bool     `json:"learner"`
	Errors           []string `json:"errors"` // alarms, and "no leader", as text
}

// Alarm is one raised alarm.
type Alarm struct {
	MemberID uint64 `json:"member_id"`
	Type     string `json:"type"` // AlarmNoSpace or AlarmCorrupt
}

// The two alarms that etcd has.
const (
	AlarmNoSpace = "NOSPACE"
	AlarmCorrupt = "CORRUPT"
)

// ServerTime is the Date header of an HTTP answer, which shows the member's clock, and the local
// time before and after.
type ServerTime struct{ Sent, Received, Date time.Time }

// FormatID formats an id as etcdctl does.
func FormatID(id uint64) string { return strconv.FormatUint(id, 16) }

// Span is the keys from From up to To, without To. An empty To stands for the key From alone.
type Span struct{ From, To []byte }

// NoEnd is the To of a span that ends with the last key.
var NoEnd = []byte{0}

// PrefixSpan is all keys with a prefix.
func PrefixSpan(prefix string) Span {
	if prefix == "" {
		return Span{NoEnd, NoEnd}
	}
	end := []byte(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] < 0xff {
			end[i]++
			return Span{[]byte(prefix), end[:i+1]}
		}
	}
	return Span{[]byte(prefix), NoEnd}
}

// RangeRequest is a request for keys as the member itself has them (serializable). The server
// walks and counts the whole span whatever Limit is, and locks its index against writes
// meanwhile, so spans should be short.
type RangeRequest struct {
	Span
	Revision  int64 // at which the keys are read; 0: the newest
	Limit     int64 // the number of keys to return, in order; 0: all
	CountOnly bool  // return no key
	KeysOnly  bool  // return no value (up to 3.6 the server reads them nevertheless)
}

// KeyValue is one key. Value is empty if only keys were requested, and for a deleted key.
type KeyValue struct {
	Key, Value  []byte
	ModRevision int64
	Size        int  // bytes of the record as etcd stores it (only Range with values)
	Created     bool // this change created the key (only Watch)
	Deleted     bool // this change deleted it (only Watch)

	// Previous is the value before this change (only Watch). It is nil for a new key, and if
	// that revision has been compacted.
	Previous []byte
}

// RangeResponse is the keys of a span.
type RangeResponse struct {
	Keys     []KeyValue
	Count    int64 // of all keys in the span, whatever the limit was
	Revision int64
}

// KVHash is one member's answer to Maintenance.HashKV.
type KVHash struct {
	MemberID, ClusterID uint64
	Hash                uint32
	CompactRevision     int64
	HashRevision        int64 // since 3.6, else 0
}

// WatchBatch is the changes that a watch received at one time, in the order of their revisions.
type WatchBatch struct {
	Keys  []KeyValue
	Bytes int // of the answer
}
