// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/coreos/go-semver/semver"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/usage"
)

const (
	uint64Size   = 8                // etcd stores integers as 8 big-endian bytes
	revisionSize = 2*uint64Size + 1 // the main revision, an underscore, and the sub-revision
)

// These limits bound the memory used for a damaged or malicious file.
const (
	maxEntrySize      = 2 << 20  // outside the key bucket; a decoded list can take 100 times its size
	maxMemberBytes    = 64 << 10 // for all members together, which are about 200 bytes each
	maxRemovedMembers = 1000
)

// minorVersion matches the cluster and storage versions that etcd stores. Their patch number is always 0.
var minorVersion = regexp.MustCompile(`^[1-9]\.(0|[1-9]\d?)\.0$`)

// schema decodes the entries that etcd reads at startup. Most malformed entries would make etcd
// panic. The formats come from etcd's server/storage/schema package. Errors never contain keys,
// values, or usernames.
type schema struct {
	*Contents

	scheduledRevision int64 // revision of the most recently started compaction
	memberBytes       int   // total size of the entries in the members bucket
	hasTerm           bool  // whether the Raft term is stored, as it is in etcd 3.5 and later
	hasDowngrade      bool  // whether a downgrade was ever enabled
	authEnabled       bool
	hasRoot           bool // whether the root user exists and has the root role
}

// bucketDecoder decodes the entries of one bucket.
type bucketDecoder struct {
	name  string
	visit func(key, value []byte) error
}

// buckets returns decoders for the buckets that every member creates, except for the key bucket.
func (s *schema) buckets() []bucketDecoder {
	return []bucketDecoder{
		{name: "meta", visit: s.addMeta},
		{name: "cluster", visit: s.addCluster},
		{name: "members", visit: s.addMember},
		{name: "members_removed", visit: s.addRemovedMember},
		{name: "alarm", visit: s.addAlarm},
		{name: "lease", visit: checkLease},
		{name: "auth", visit: s.addAuth},
		{name: "authUsers", visit: s.addUser},
		{name: "authRoles", visit: checkRole},
	}
}

// decode visits an entry unless it is too large to decode safely.
func (b bucketDecoder) decode(key, value []byte) error {
	if len(value) > maxEntrySize {
		return problem(ReasonWalkFailed, "bucket %s has an entry that is larger than %d MiB", b.name, maxEntrySize>>20)
	}
	return b.visit(key, value)
}

func (s *schema) addMeta(key, value []byte) error {
	ok := true
	switch string(key) {
	case "consistent_index":
		ok = len(value) == uint64Size
	case "term":
		ok = len(value) == uint64Size
		s.hasTerm = true
	case "finishedCompactRev":
		s.CompactRevision, ok = parseRevision(value)
	case "scheduledCompactRev":
		s.scheduledRevision, ok = parseRevision(value)
	case "storageVersion":
		ok = len(value) == 0 || minorVersion.Match(value)
		s.StorageVersion = string(value)
	case "confState":
		var state struct {
			Voters   []uint64 `json:"voters"`
			Learners []uint64 `json:"learners"`
		}
		ok = json.Unmarshal(value, &state) == nil
	}
	return malformedUnless(ok, string(key))
}

func (s *schema) addCluster(key, value []byte) error {
	ok := true
	switch string(key) {
	case "clusterVersion":
		ok = minorVersion.Match(value)
		s.ClusterVersion = string(value)
	case "downgrade":
		var downgrade struct {
			Enabled bool   `json:"enabled"`
			Target  string `json:"target-version"`
		}
		ok = json.Unmarshal(value, &downgrade) == nil
		if ok && downgrade.Enabled {
			ok = minorVersion.MatchString(downgrade.Target)
		}
		s.hasDowngrade = true
	}
	return malformedUnless(ok, string(key))
}

func (s *schema) addMember(key, value []byte) error {
	var member struct {
		ID       uint64   `json:"id"`
		Name     string   `json:"name"`
		PeerURLs []string `json:"peerURLs"`
	}
	// The key is the member ID in hexadecimal.
	ok := json.Unmarshal(value, &member) == nil && strconv.FormatUint(member.ID, 16) == string(key)

	s.memberBytes += len(value)
	if s.memberBytes <= maxMemberBytes {
		s.Members = append(s.Members, etcd.Member{ID: member.ID, Name: member.Name, PeerURLs: member.PeerURLs})
	}
	return malformedUnless(ok, "a member")
}

func (s *schema) addRemovedMember(key, _ []byte) error {
	id, err := strconv.ParseUint(string(key), 16, 64)
	if len(s.RemovedMembers) < maxRemovedMembers {
		s.RemovedMembers = append(s.RemovedMembers, id)
	}
	return malformedUnless(err == nil, "a member ID")
}

func (s *schema) addAlarm(key, _ []byte) error {
	var alarm etcdserverpb.AlarmMember
	if !tryUnmarshal(key, &alarm) {
		return malformed("an alarm")
	}

	kind := alarm.GetAlarm().String()
	stopsRequests := kind == etcd.AlarmNoSpace || kind == etcd.AlarmCorrupt
	if stopsRequests && !slices.Contains(s.Alarms, kind) {
		s.Alarms = append(s.Alarms, kind)
		slices.Sort(s.Alarms)
	}
	return nil
}

// checkLease decodes a lease by hand to avoid importing etcd's server module, which defines the protobuf
// type. A lease has three integer fields: ID, TTL, and remaining TTL.
func checkLease(key, value []byte) error {
	const (
		idField   = 1
		lastField = 3
	)

	var id uint64
	for len(value) > 0 {
		number, kind, length := protowire.ConsumeField(value)
		hasWrongType := number <= lastField && kind != protowire.VarintType
		if length < 0 || hasWrongType || kind == protowire.StartGroupType {
			return malformed("a lease")
		}

		if number == idField {
			id, _ = protowire.ConsumeVarint(value[1:]) // skip the one-byte tag
		}
		value = value[length:]
	}

	keyMatchesID := len(key) == uint64Size && binary.BigEndian.Uint64(key) == id
	return malformedUnless(keyMatchesID, "a lease")
}

func (s *schema) addAuth(key, value []byte) error {
	ok := true
	switch string(key) {
	case "authEnabled":
		ok = len(value) == 1 && value[0] <= 1 // a single byte, 0 or 1
		s.authEnabled = bytes.Equal(value, []byte{1})
	case "authRevision":
		ok = len(value) == uint64Size
	}
	return malformedUnless(ok, string(key))
}

func (s *schema) addUser(name, value []byte) error {
	var user authpb.User
	ok := tryUnmarshal(value, &user) && hasValidWireTypes(user.GetOptions()) && bytes.Equal(user.GetName(), name)

	if string(name) == "root" {
		s.hasRoot = slices.Contains(user.GetRoles(), "root")
	}
	return malformedUnless(ok, "a user")
}

func checkRole(name, value []byte) error {
	var role authpb.Role
	ok := tryUnmarshal(value, &role) && bytes.Equal(role.GetName(), name)

	for _, permission := range role.GetKeyPermission() {
		ok = ok && hasValidWireTypes(permission)
	}
	return malformedUnless(ok, "a role")
}

// checkConsistency returns an error if the decoded entries contradict each other.
func (s *schema) checkConsistency() error {
	if s.authEnabled && !s.hasRoot {
		return errors.New("authentication is enabled, but there is no root user with the root role")
	}
	if s.ClusterVersion == "" {
		return nil
	}

	// etcd refuses to start if the storage or cluster version is newer than its own, so a damaged version
	// prevents a restore. Before 3.6, etcd does not record a storage version, but a stored term implies 3.5.
	impliedStorageVersion := "3.4.0"
	if s.hasTerm {
		impliedStorageVersion = "3.5.0"
	}
	storage := semver.New(cmp.Or(s.StorageVersion, impliedStorageVersion))
	cluster := semver.New(s.ClusterVersion)

	// From 3.6 on, a member raises its storage version some time after the cluster version, which takes seconds in a
	// new cluster. The cluster version can be the older of the two in three cases: the storage version was only
	// inferred, there was a downgrade, or the cluster is new. A new cluster has version 3.0 until all of its
	// members have started.
	awaitsMigration := s.hasTerm && storage.Major == cluster.Major
	clusterMayBeOlder := s.StorageVersion == "" || s.hasDowngrade || s.ClusterVersion == "3.0.0"
	clusterTooNew := storage.LessThan(*cluster) && !awaitsMigration
	clusterTooOld := cluster.LessThan(*storage) && !clusterMayBeOlder
	if clusterTooNew || clusterTooOld {
		return fmt.Errorf("the cluster version %s contradicts the storage version %s", cluster, storage)
	}
	return nil
}

// addRecord decodes an entry in the key bucket. The entry's name is its revision, followed by "t" for
// a tombstone.
func addRecord(records *usage.Records, name, value []byte) error {
	tombstone := len(name) == revisionSize+1 && name[revisionSize] == 't'
	size := int64(len(name) + len(value))
	if tombstone {
		name = name[:revisionSize]
	}
	revision, ok := parseRevision(name)
	if !ok {
		return errors.New("a record's name is not a revision")
	}

	var kv mvccpb.KeyValue
	decoded := tryUnmarshal(value, &kv)
	revisionMatches := tombstone || kv.GetModRevision() == revision
	complete := decoded && len(kv.GetKey()) > 0 && revisionMatches
	isEmpty := len(value) == 0 // etcdutl snapshot restore --bump-revision writes an empty record
	if !complete && !isEmpty {
		return fmt.Errorf("the record at revision %d is malformed", revision)
	}
	return records.Add(revision, &kv, size, tombstone)
}

// parseRevision decodes a revision in etcd's storage format and returns its main part.
func parseRevision(data []byte) (revision int64, ok bool) {
	if len(data) != revisionSize || data[uint64Size] != '_' {
		return 0, false
	}

	main := int64(binary.BigEndian.Uint64(data))
	sub := int64(binary.BigEndian.Uint64(data[uint64Size+1:]))
	return main, main >= 0 && sub >= 0
}

// tryUnmarshal unmarshals a message and reports whether every etcd version would accept it.
func tryUnmarshal(data []byte, into proto.Message) bool {
	return proto.Unmarshal(data, into) == nil && hasValidWireTypes(into)
}

// hasValidWireTypes reports whether all fields of a decoded message had the correct wire type. Our
// decoder keeps a mistyped field as an unknown field, whereas etcd 3.6 and earlier reject the message.
func hasValidWireTypes(message proto.Message) bool {
	m := message.ProtoReflect()
	for unknown := m.GetUnknown(); len(unknown) > 0; {
		number, kind, length := protowire.ConsumeField(unknown)
		isMistyped := m.Descriptor().Fields().ByNumber(number) != nil // a known field that was kept as unknown
		if length < 0 || kind == protowire.StartGroupType || isMistyped {
			return false
		}
		unknown = unknown[length:]
	}
	return true
}

func malformedUnless(ok bool, what string) error {
	if ok {
		return nil
	}
	return malformed(what)
}

func malformed(what string) error {
	return fmt.Errorf("%s is malformed", what)
}
