// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package alerts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// action changes a running stack.
type action = func(context.Context, *stack.Stack) error

// fault describes a fault and the alerts that must fire for it.
type fault struct {
	name   string
	want   []string      // Alerts that must fire with the exporter.
	direct []string      // Alerts that must fire without the exporter.
	also   []string      // Other alerts that may fire.
	quiet  bool          // This is a healthy state, so none of our alerts may fire.
	within time.Duration // The deadline for the wanted alerts, if any. Without the exporter, it is a minute later.

	// The durations below are divided by scale.
	scale  int           // The default is 1, which is real time.
	before time.Duration // How long the cluster is healthy first. The default is defaultBefore.
	lasts  time.Duration // How long the fault is observed. The default is defaultLasts.

	lab   lab.Options
	setup func(*testing.T, *stack.Options)

	// standIn returns the metrics of a component that is not running in the test.
	standIn func(caused bool) string
	managed bool // The stand-in is an API server.

	cause  action
	repair action // If nil, the fault is not repaired.
}

// fast is the speedup for faults that would take more than half an hour in real time.
const fast = 10

// Each fault starts with three members unless its lab field is set. The first member is the leader.
var faults = []fault{
	{
		name:   "A member is stopped",
		want:   []string{"EtcdMemberDown"},
		direct: []string{"EtcdMemberDown"},
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Lab.Member(1).Stop(ctx) },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.Member(1).Restart(ctx) },
	},
	{
		name:   "A follower loses power (simulated by freezing it, so its connections stay open)",
		want:   []string{"EtcdMemberDown"},
		direct: []string{"EtcdMemberDown"},
		within: 6 * time.Minute,
		cause:  func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(1).Pause() },
		repair: func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(1).Resume() },
	},
	{
		name:   "The leader loses power",
		want:   []string{"EtcdMemberDown"},
		direct: []string{"EtcdMemberDown"},
		within: 6 * time.Minute,
		cause:  func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(0).Pause() },
		repair: func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(0).Resume() },
	},
	{
		name:   "A member is in a crash loop",
		want:   []string{"EtcdMemberDown"},
		direct: []string{"EtcdMemberDown"},
		scale:  fast,
		lasts:  60 * time.Minute,
		cause:  crashLoop,
		repair: nothing,
	},
	{
		name:  "A member was added and never started",
		want:  []string{"EtcdMemberNotJoined"},
		scale: fast,
		lasts: 45 * time.Minute,
		cause: func(ctx context.Context, s *stack.Stack) error {
			_, _, err := s.Lab.AddUnstarted(ctx)
			return err
		},
		repair: func(ctx context.Context, s *stack.Stack) error {
			return removeMembers(ctx, s, func(m *etcdserverpb.Member) bool { return m.Name == "" })
		},
	},
	{
		name:   "The leader changes every two minutes",
		want:   []string{"EtcdLeaderChanges"},
		direct: []string{"EtcdLeaderChanges"},
		cause:  moveLeader,
		repair: nothing,
	},
	{
		name:   "The newest backup is three intervals old",
		lab:    single,
		want:   []string{"EtcdBackupStale"},
		cause:  ageBackups,
		repair: func(ctx context.Context, s *stack.Stack) error { return s.TakeBackup(ctx) },
	},
	{
		name:  "One byte in the newest backup is corrupted",
		lab:   single,
		want:  []string{"EtcdBackupInvalid"},
		cause: addFlippedBackup,
		repair: func(_ context.Context, s *stack.Stack) error {
			return os.Remove(filepath.Join(s.BackupDir(), "flipped.db"))
		},
	},
	{
		name:   "A flood of 110,000 events",
		lab:    large,
		want:   []string{"EtcdKeysFlood"},
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Flood(ctx, floodKeys) },
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/registry/events/") },
	},
	{
		name:   "A flood of 110,000 policy reports",
		lab:    large,
		want:   []string{"EtcdKeysFlood"},
		cause:  floodReports,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, reports) },
	},
	{
		name:   "The history is never compacted",
		lab:    single,
		want:   []string{"EtcdCompactionStalled"},
		direct: []string{"EtcdCompactionStalled"},
		scale:  fast,
		lasts:  130 * time.Minute,
		cause:  writeWithoutCompacting,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/gallery/") },
	},
	{
		name:   "Two-thirds of the database file is unused",
		lab:    single,
		want:   []string{"EtcdFragmented"},
		scale:  fast,
		lasts:  140 * time.Minute,
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Fragment(ctx, 32) },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.RecoverSpace(ctx) },
	},
	{
		name:   "A member has inconsistent data",
		want:   []string{"EtcdDataInconsistent"},
		cause:  alterMember,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/gallery/") },
	},
	{
		name:   "The exporter is stopped",
		lab:    single,
		want:   []string{"EtcdExporterDown"},
		cause:  func(_ context.Context, s *stack.Stack) error { return s.StopExporter() },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.StartExporter(ctx) },
	},
	{
		name:  "etcd does not trust the exporter's certificate",
		lab:   single,
		want:  []string{"EtcdMonitoringDegraded"},
		cause: useForeignClientCert,
		repair: func(_ context.Context, s *stack.Stack) error {
			return s.UseClient(s.Lab.ClientCert(), s.Lab.ClientKey())
		},
	},
	{
		name: "A member's server certificate has expired",
		want: []string{"EtcdCertificateExpiring"},
		cause: func(ctx context.Context, s *stack.Stack) error {
			return replaceServerCert(ctx, s, time.Now().Add(-time.Hour))
		},
		repair: func(ctx context.Context, s *stack.Stack) error { return replaceServerCert(ctx, s, time.Time{}) },
	},
	{
		name:  "A learner is not promoted",
		want:  []string{"EtcdMemberNotJoined"},
		scale: fast,
		lasts: 45 * time.Minute,
		cause: func(ctx context.Context, s *stack.Stack) error {
			_, err := s.Lab.AddLearner(ctx)
			return err
		},
		repair: func(ctx context.Context, s *stack.Stack) error {
			err := removeMembers(ctx, s, func(m *etcdserverpb.Member) bool { return m.IsLearner })
			learner := s.Lab.Members()[len(s.Lab.Members())-1]
			return errors.Join(err, learner.Stop(ctx))
		},
	},
	{
		name:   "Two of three members are stopped",
		want:   []string{"EtcdQuorumLost"},
		direct: []string{"EtcdQuorumLost"},
		cause: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.Lab.Member(0).Stop(ctx), s.Lab.Member(1).Stop(ctx))
		},
		repair: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.Lab.Member(0).Restart(ctx), s.Lab.Member(1).Restart(ctx))
		},
	},
	{
		name:   "Two members and the only exporter are stopped",
		want:   []string{"EtcdExporterDown"},
		direct: []string{"EtcdQuorumLost"},
		also:   []string{"EtcdQuorumLost"},
		cause: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.StopExporter(), s.Lab.Member(0).Stop(ctx), s.Lab.Member(1).Stop(ctx))
		},
	},
	{
		name:   "A member's disk is slow (0.4 s per fsync)",
		want:   []string{"EtcdDiskSlow"},
		direct: []string{"EtcdDiskSlow"},
		lab:    lab.Options{Fsync: true},
		also:   []string{"EtcdPeerUnreachable"}, // strace stops the member at every system call.
		cause:  delayFsync,
		repair: func(context.Context, *stack.Stack) error {
			err := tracer.Process.Signal(syscall.SIGTERM)
			_ = tracer.Wait() // The error only reports the signal.
			return err
		},
	},
	{
		name:   "A member's disk stalls for 3 s every five minutes",
		want:   []string{"EtcdDiskSlow"},
		direct: []string{"EtcdDiskSlow"},
		lab:    lab.Options{Fsync: true},
		cause:  stallDisk,
	},
	{
		name:   "The database is full",
		lab:    single,
		want:   []string{"EtcdAlarmNoSpace"},
		direct: []string{"EtcdAlarmNoSpace"},
		also:   []string{"EtcdQuotaLow"}, // It can fire while the database is filling up.
		cause: func(ctx context.Context, s *stack.Stack) error { // Backups keep running.
			return errors.Join(s.Lab.FillToNoSpace(ctx), s.TakeBackup(ctx))
		},
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.RecoverSpace(ctx) },
	},
	{
		name: "A member's clock is 30 s ahead",
		want: []string{"EtcdClockSkew"},
		lab:  lab.Options{Member: map[int]lab.MemberOptions{1: {ClockSkew: time.Millisecond}}},
		cause: func(ctx context.Context, s *stack.Stack) error {
			s.Lab.Member(1).SetClock(30 * time.Second)
			return s.Lab.Member(1).Restart(ctx)
		},
	},
	{
		name:   "The cluster was restored without a revision bump",
		lab:    single,
		want:   []string{"EtcdRevisionRegressed"},
		direct: []string{"EtcdRevisionRegressed"},
		also:   []string{"EtcdQuorumLost", "EtcdRequestsFailing"}, // These can fire during the restore.
		cause: func(ctx context.Context, s *stack.Stack) error {
			return s.Lab.Restore(ctx, filepath.Join(s.BackupDir(), "script.db"))
		},
	},
}

func nothing(context.Context, *stack.Stack) error { return nil }

// removeMembers removes all members for which matches returns true.
func removeMembers(ctx context.Context, s *stack.Stack, matches func(*etcdserverpb.Member) bool) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	list, err := client.MemberList(ctx)
	if err != nil {
		return err
	}

	for _, m := range list.Members {
		if matches(m) {
			_, removeErr := client.MemberRemove(ctx, m.ID)
			err = errors.Join(err, removeErr)
		}
	}
	return err
}

// tracer is the strace process that delayFsync starts.
var tracer *exec.Cmd

// delayFsync delays each fsync of a follower by 400 ms. A slow leader would delay all requests.
func delayFsync(ctx context.Context, s *stack.Stack) error {
	leader, err := s.Lab.Leader(ctx)
	if err != nil {
		return err
	}

	m := s.Lab.Member((leader + 1) % 3)
	tracer = exec.CommandContext(ctx, "strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync,fsync",
		"-e", "inject=fdatasync,fsync:delay_enter=400000", "-p", strconv.Itoa(m.PID()))
	tracer.Stderr = os.Stderr

	if err := tracer.Start(); err != nil {
		return fmt.Errorf("start strace: %w", err)
	}
	return nil
}

// stallDisk delays a WAL fsync of the first member every five minutes. The writes in between keep the
// stalls out of the 99th percentile.
func stallDisk(ctx context.Context, s *stack.Stack) error {
	m := s.Lab.Member(0)
	logs, err := filepath.Glob(filepath.Join(m.DataDir(), "member", "wal", "*.wal"))
	if err != nil {
		return err
	}

	interval := time.Tick(5 * time.Minute)
	for range 4 {
		if err := write(ctx, s, 1000); err != nil {
			return err
		}

		// The test's load writes every two seconds, so at least one fsync falls into this time.
		strace := exec.CommandContext(ctx, "timeout", "5", "strace", "-f", "-qq", "-o", "/dev/null", "-P", logs[0],
			"-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=3000000:when=1", "-p", strconv.Itoa(m.PID()))
		if output, err := strace.CombinedOutput(); len(output) > 0 {
			return fmt.Errorf("strace: %w: %s", err, output)
		}
		<-interval
	}
	return nil
}

// crashLoop keeps a member down for six minutes and up for four, repeatedly for an hour.
func crashLoop(ctx context.Context, s *stack.Stack) error {
	m := s.Lab.Member(1)
	for range 6 {
		if err := m.Stop(ctx); err != nil {
			return err
		}
		time.Sleep(6 * time.Minute / fast)

		if err := m.Restart(ctx); err != nil {
			return err
		}
		time.Sleep(4 * time.Minute / fast)
	}
	return nil
}

// moveLeader transfers leadership every two minutes.
func moveLeader(ctx context.Context, s *stack.Stack) error {
	for i := range 8 {
		if err := s.Lab.MoveLeader(ctx, (i+1)%3); err != nil {
			return err
		}
		time.Sleep(2 * time.Minute)
	}
	return nil
}

const (
	reports   = "/registry/wgpolicyk8s.io/policyreports/"
	floodKeys = 110_000
)

func floodReports(ctx context.Context, s *stack.Stack) error {
	return putKeys(ctx, s.Lab, reports, floodKeys, 2)
}

// putKeys writes n keys with values of size bytes.
func putKeys(ctx context.Context, l *lab.Lab, prefix string, n, size int) error {
	client, err := l.Client()
	if err != nil {
		return err
	}

	value := strings.Repeat("x", size)
	var puts []clientv3.Op
	for i := range n {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("%sdefault/%06d", prefix, i), value))
	}

	for batch := range slices.Chunk(puts, min(100, mebibyte/size)) {
		if _, err := client.Txn(ctx).Then(batch...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// addFlippedBackup adds a newer copy of the backup with one bit flipped.
func addFlippedBackup(ctx context.Context, s *stack.Stack) error {
	if err := s.TakeBackup(ctx); err != nil {
		return err
	}

	data, err := os.ReadFile(filepath.Join(s.BackupDir(), "script.db"))
	if err != nil {
		return err
	}

	data[len(data)/2] ^= 1

	flipped := filepath.Join(s.BackupDir(), "flipped.db")
	later := time.Now().Add(time.Second) // File systems may have a coarse clock.
	return errors.Join(os.WriteFile(flipped, data, 0o600), os.Chtimes(flipped, later, later))
}

// write creates n revisions of one key.
func write(ctx context.Context, s *stack.Stack, n int) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	for i := range n {
		if _, err := client.Put(ctx, "/gallery/key", fmt.Sprint(i)); err != nil {
			return err
		}
	}
	return nil
}

// writeWithoutCompacting writes without compactions for 100 minutes.
func writeWithoutCompacting(ctx context.Context, s *stack.Stack) error {
	for end := time.Now().Add(100 * time.Minute / fast); time.Now().Before(end); {
		if err := write(ctx, s, 50); err != nil {
			return err
		}
		time.Sleep(time.Minute / fast)
	}
	return nil
}

// useForeignClientCert gives the exporter a client certificate from a CA that etcd does not trust.
func useForeignClientCert(_ context.Context, s *stack.Stack) error {
	pair, err := s.Lab.ForeignCA().Client(pki.Spec{CommonName: "exporter"})
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp(s.Dir(), "foreign-")
	if err != nil {
		return err
	}

	cert := filepath.Join(dir, "client.crt")
	key := filepath.Join(dir, "client.key")
	return errors.Join(pair.Write(cert, key), s.UseClient(cert, key))
}

// replaceServerCert replaces a member's server certificate and restarts the member. It also
// restarts the exporter, which otherwise checks certificates only every ten minutes.
func replaceServerCert(ctx context.Context, s *stack.Stack, until time.Time) error {
	m := s.Lab.Member(1)
	pair, err := s.Lab.CA().Server(pki.Spec{CommonName: m.Name(), Hosts: pki.Loopback(), NotAfter: until})
	if err != nil {
		return err
	}

	if err := errors.Join(pair.Write(m.ServerCert(), m.ServerKey()), m.Restart(ctx), s.StopExporter()); err != nil {
		return err
	}
	return s.StartExporter(ctx)
}

// alterMember changes a value in one member's database. It then compacts, because the exporter
// compares hashes only after a compaction.
func alterMember(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	const altered = "/gallery/altered"
	if _, err := client.Put(ctx, altered, "value"); err != nil {
		return err
	}

	m := s.Lab.Member(1)
	if err := errors.Join(m.Stop(ctx), m.AlterValue(altered), m.Restart(ctx)); err != nil {
		return err
	}
	if err := s.Lab.WaitReady(ctx); err != nil {
		return err
	}

	last, err := client.Put(ctx, "/gallery/last", "")
	if err != nil {
		return err
	}
	_, err = client.Compact(ctx, last.Header.Revision, clientv3.WithCompactPhysical())
	return err
}
