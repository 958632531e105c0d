// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// changeTimeout limits one attempt to transfer leadership or remove a member.
const changeTimeout = 5 * time.Second

// AddLearner adds a learner, starts it, and waits until the lab is ready. The learner is appended
// to Members. Its index in Options.Member is the number of members that were created before it.
func (l *Lab) AddLearner(ctx context.Context) (*Member, error) {
	m, err := l.newMember(ctx)
	if err != nil {
		return nil, fmt.Errorf("add learner: %w", err)
	}

	client, err := l.Client()
	if err != nil {
		return nil, fmt.Errorf("add learner: %w", err)
	}
	added, err := client.MemberAddAsLearner(ctx, []string{m.peerURL})
	if err != nil {
		return nil, fmt.Errorf("add learner: %w", err)
	}
	m.learner = true
	m.id = added.Member.ID
	m.state = "existing"
	m.cluster = m.initialClusterOf(added.Members)

	// The learner may contact any member, so every member must have applied the change first.
	if err := l.WaitReady(ctx); err != nil {
		return nil, err
	}
	if err := m.start(); err != nil {
		return nil, err
	}

	l.mu.Lock()
	l.members = append(l.members, m)
	l.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return m, l.WaitReady(ctx)
}

// initialClusterOf returns the --initial-cluster value with which m joins the given members.
func (m *Member) initialClusterOf(members []*pb.Member) string {
	var entries []string
	for _, member := range members {
		// An unstarted member has no name yet, and etcd accepts any placeholder.
		name := cmp.Or(member.Name, fmt.Sprintf("unstarted-%x", member.ID))
		if member.ID == m.id {
			name = m.name
		}
		entries = append(entries, name+"="+member.PeerURLs[0])
	}
	return strings.Join(entries, ",")
}

// Promote promotes a learner to a voter, waiting for it to catch up if necessary.
func (l *Lab) Promote(ctx context.Context, m *Member) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	return l.poll(ctx, "promote "+m.name, func() error {
		_, err := client.MemberPromote(ctx, m.ID())
		if err == nil {
			m.learner = false
		}
		return err
	})
}

// MoveLeader transfers leadership to Member(i). It retries because a transfer can time out on a busy
// machine.
func (l *Lab) MoveLeader(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()

	return l.poll(ctx, "move the leader", func() error {
		leader, err := l.Leader(ctx)
		if err != nil {
			return err
		}
		client, err := l.client(l.Member(leader)) // only the leader accepts this request
		if err != nil {
			return err
		}

		attempt, cancel := context.WithTimeout(ctx, changeTimeout)
		defer cancel()
		_, err = client.MoveLeader(attempt, l.Member(i).ID())
		return err
	})
}

// Remove removes a member from the cluster, kills it, and deletes its data.
func (l *Lab) Remove(ctx context.Context, m *Member) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	err = l.poll(ctx, "remove "+m.name, func() error {
		attempt, cancel := context.WithTimeout(ctx, changeTimeout) // the next attempt goes to another member
		defer cancel()

		_, err := client.MemberRemove(attempt, m.ID())
		if errors.Is(err, rpctypes.ErrMemberNotFound) { // an earlier attempt may have succeeded
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}

	l.mu.Lock()
	l.members = slices.DeleteFunc(slices.Clone(l.members), func(o *Member) bool { return o == m })
	l.mu.Unlock()
	return errors.Join(m.close(), os.RemoveAll(m.DataDir()))
}

// AddUnstarted adds a voter that is never started. The voter still counts toward the cluster size, so a
// single-member cluster loses quorum.
func (l *Lab) AddUnstarted(ctx context.Context) (id uint64, peerURL string, err error) {
	port, err := l.ports.reserve()
	if err != nil {
		return 0, "", err
	}

	client, err := l.Client()
	if err != nil {
		return 0, "", err
	}
	added, err := client.MemberAdd(ctx, []string{l.url(port)})
	if err != nil {
		return 0, "", fmt.Errorf("add unstarted member: %w", err)
	}
	return added.Member.ID, l.url(port), nil
}

// waitForStorageVersion waits until the members of a new 3.7 cluster have recorded their storage version.
// A snapshot taken earlier fails verification because its cluster and storage versions disagree.
func (l *Lab) waitForStorageVersion(ctx context.Context) error {
	isOlder := func(m *Member) bool { return !strings.HasPrefix(m.version, "3.7.") }
	if slices.ContainsFunc(l.Members(), isOlder) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	return l.poll(ctx, "wait for the storage version", func() error {
		for _, m := range l.Members() {
			if !m.running() {
				continue
			}

			status, err := l.status(ctx, m)
			if err != nil {
				return err
			}
			if status.StorageVersion != "3.7.0" {
				return fmt.Errorf("member %s has the storage version %q", m.name, status.StorageVersion)
			}
		}
		return nil
	})
}

// Snapshot writes a snapshot to a file, as `etcdctl snapshot save` does.
func (l *Lab) Snapshot(ctx context.Context, file string) error {
	if err := l.waitForStorageVersion(ctx); err != nil {
		return err
	}

	client, err := l.Client()
	if err != nil {
		return err
	}

	stream, err := client.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	defer stream.Close()

	target, err := os.Create(file)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, stream)
	return errors.Join(err, target.Close())
}

// Restore replaces every member's data with a snapshot, without bumping the revision, and waits
// until the lab is ready. The cluster ID and member IDs stay the same.
func (l *Lab) Restore(ctx context.Context, snapshot string) error {
	etcdutl, err := etcdbin.Path(ctx, strings.TrimSuffix(l.options.Version, etcdbin.SkewSuffix), etcdbin.Etcdutl)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}

	var cluster []string
	for _, m := range l.Members() {
		cluster = append(cluster, m.name+"="+m.peerURL)
	}

	for _, m := range l.Members() {
		if err := errors.Join(m.Stop(ctx), os.RemoveAll(m.DataDir())); err != nil {
			return fmt.Errorf("restore: %w", err)
		}

		m.cluster = strings.Join(cluster, ",")
		cmd := exec.CommandContext(ctx, etcdutl, "snapshot", "restore", snapshot,
			"--name="+m.name,
			"--data-dir="+m.DataDir(),
			"--initial-cluster="+m.cluster,
			"--initial-advertise-peer-urls="+m.peerURL,
			"--initial-cluster-token="+l.token,
		)
		if output, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("restore %s: %w\n%s", m.name, err, output)
		}
	}

	for _, m := range slices.Backward(l.Members()) {
		if err := m.start(); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}
	return l.WaitReady(ctx)
}

// User is an etcd user that may read the keys under one prefix.
type User struct {
	Name     string
	Password string // if empty, the user can authenticate only with a certificate for Name
	Prefix   string // if empty, the user may read nothing
}

// EnableAuth creates root and the given users, each with a role of the same name, and enables
// authentication. From then on, the lab's own clients act as root.
func (l *Lab) EnableAuth(ctx context.Context, rootPassword string, users ...User) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	for _, user := range append([]User{{Name: "root", Password: rootPassword}}, users...) {
		if err := addUser(ctx, client, user); err != nil {
			return err
		}
	}

	if _, err := client.AuthEnable(ctx); err != nil {
		return fmt.Errorf("enable auth: %w", err)
	}

	if l.options.TLS != MTLS { // with mutual TLS, the certificate identifies the user
		l.mu.Lock()
		for _, client := range l.clients {
			client.Close()
		}
		l.clients = map[string]*clientv3.Client{}
		l.user = "root"
		l.password = rootPassword
		l.mu.Unlock()
	}

	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return l.WaitReady(ctx)
}

func addUser(ctx context.Context, client *clientv3.Client, user User) error {
	if _, err := client.RoleAdd(ctx, user.Name); err != nil && !errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
		return fmt.Errorf("add role %s: %w", user.Name, err)
	}

	if user.Prefix != "" {
		end := clientv3.GetPrefixRangeEnd(user.Prefix)
		read := clientv3.PermissionType(clientv3.PermRead)
		if _, err := client.RoleGrantPermission(ctx, user.Name, user.Prefix, end, read); err != nil {
			return fmt.Errorf("grant permission to %s: %w", user.Name, err)
		}
	}

	options := &clientv3.UserAddOptions{NoPassword: user.Password == ""}
	if _, err := client.UserAddWithOptions(ctx, user.Name, user.Password, options); err != nil {
		return fmt.Errorf("add user %s: %w", user.Name, err)
	}
	if _, err := client.UserGrantRole(ctx, user.Name, user.Name); err != nil {
		return fmt.Errorf("grant role to %s: %w", user.Name, err)
	}
	return nil
}

const (
	fillPrefix = "/lab/fill/"
	fillBytes  = 256 << 10
)

// FillToNoSpace writes keys until a database reaches its quota, then waits until all voters report the
// NOSPACE alarm. Options.QuotaBytes must be set.
func (l *Lab) FillToNoSpace(ctx context.Context) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	value := make([]byte, fillBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	for i := 0; ; i++ {
		_, err := client.Put(ctx, fmt.Sprintf("%s%06d", fillPrefix, i), string(value))
		if errors.Is(err, rpctypes.ErrNoSpace) {
			return l.waitForAlarmState(ctx, true)
		}
		if err != nil {
			return fmt.Errorf("fill the database: %w", err)
		}
	}
}

// RecoverSpace undoes FillToNoSpace: it deletes the keys, compacts, defragments all voters, and
// disarms the alarms.
func (l *Lab) RecoverSpace(ctx context.Context) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	deleted, err := client.Delete(ctx, fillPrefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	if _, err := client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		return fmt.Errorf("compact: %w", err)
	}

	for _, m := range l.Members() {
		if m.Serves() && !m.learner {
			if _, err := client.Defragment(ctx, m.clientURL); err != nil {
				return fmt.Errorf("defragment %s: %w", m.name, err)
			}
		}
	}
	return l.Disarm(ctx)
}

// Disarm disarms all alarms and waits until no voter reports an alarm.
func (l *Lab) Disarm(ctx context.Context) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	// An empty AlarmMember matches all alarms.
	if _, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{}); err != nil {
		return fmt.Errorf("disarm: %w", err)
	}
	return l.waitForAlarmState(ctx, false)
}

// waitForAlarmState waits until all running voters report an alarm or, if wantAlarm is false, until none
// does. It uses Status, which reports alarms without writing to the Raft log.
func (l *Lab) waitForAlarmState(ctx context.Context, wantAlarm bool) error {
	return l.poll(ctx, "wait for alarms", func() error {
		for _, m := range l.Members() {
			if !m.Serves() || m.learner {
				continue
			}

			status, err := l.status(ctx, m)
			if err != nil {
				return err
			}

			hasAlarm := strings.Contains(strings.Join(status.Errors, " "), "alarm:")
			if hasAlarm != wantAlarm {
				return fmt.Errorf("member %s reports the errors %q", m.name, status.Errors)
			}
		}
		return nil
	})
}

// AlterValue flips a bit in the last byte of a key's newest value, as a bad disk or a bug might. It edits
// the database file directly, so the member must be stopped.
func (m *Member) AlterValue(key string) error {
	db, err := bbolt.Open(m.databasePath(), 0o600, &bbolt.Options{Timeout: 5 * time.Second, NoFreelistSync: true})
	if err != nil {
		return fmt.Errorf("alter %s of member %s: %w", key, m.name, err)
	}
	defer db.Close()

	return db.Update(func(tx *bbolt.Tx) error {
		revisions := tx.Bucket([]byte("key"))
		cursor := revisions.Cursor()
		for revision, stored := cursor.Last(); revision != nil; revision, stored = cursor.Prev() {
			var kv mvccpb.KeyValue
			if err := proto.Unmarshal(stored, &kv); err != nil {
				return fmt.Errorf("revision %x: %w", revision, err)
			}

			if string(kv.Key) != key || len(kv.Value) == 0 {
				continue
			}

			kv.Value[len(kv.Value)-1] ^= 1
			changed, err := proto.Marshal(&kv)
			if err != nil {
				return fmt.Errorf("revision %x: %w", revision, err)
			}
			return revisions.Put(bytes.Clone(revision), changed)
		}
		return fmt.Errorf("key %s has no value", key)
	})
}

// LoseRevisions deletes the newest n revisions, as a bug in etcd's crash recovery might. It edits the database file
// directly, so the member must be stopped.
func (m *Member) LoseRevisions(n int) error {
	db, err := bbolt.Open(m.databasePath(), 0o600, &bbolt.Options{Timeout: 5 * time.Second, NoFreelistSync: true})
	if err != nil {
		return fmt.Errorf("delete revisions of member %s: %w", m.name, err)
	}
	defer db.Close()

	return db.Update(func(tx *bbolt.Tx) error {
		revisions := tx.Bucket([]byte("key"))
		for range n {
			newest, _ := revisions.Cursor().Last()
			if err := revisions.Delete(newest); err != nil {
				return err
			}
		}
		return nil
	})
}
