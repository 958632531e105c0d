// SPDX-License-Identifier: Apache-2.0

//go:build slow

package alerts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdops/etcdops/test/pki"
	"github.com/etcdops/etcdops/test/stack"
)

// fault is a fault and the alerts that must fire.
type fault struct {
	name string
	want []string
	also []string // other critical alerts that are correct
	// repair is nil if the fault cannot be repaired.
	cause, repair func(ctx context.Context, s *stack.Stack) error
}

// faults of one cluster, each repaired before the next. Faults that fail requests come last,
// because EtcdErrorBudgetBurn looks at the last hours.
var faults = []fault{
	{
		name:   "A member is stopped",
		want:   []string{"EtcdMemberDown"},
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Lab.Member(1).Stop(ctx) },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.Member(1).Restart(ctx) },
	},
	{
		name:   "A member hangs",
		want:   []string{"EtcdMemberDown"},
		cause:  func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(1).Pause() },
		repair: func(_ context.Context, s *stack.Stack) error { return s.Lab.Member(1).Resume() },
	},
	{
		name:   "A member is in a crash loop",
		want:   []string{"EtcdMemberDown"},
		cause:  crashLoop,
		repair: nothing,
	},
	{
		name: "A member was added and never started",
		want: []string{"EtcdMemberNotJoined"},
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
		cause:  moveLeader,
		repair: nothing,
	},
	{
		name:   "The newest backup is three intervals old",
		want:   []string{"EtcdBackupStale"},
		cause:  staleBackup.cause,
		repair: func(ctx context.Context, s *stack.Stack) error { return s.TakeBackup(ctx) },
	},
	{
		name:  "A byte of the newest backup is flipped",
		want:  []string{"EtcdBackupInvalid"},
		cause: flippedBackup,
		repair: func(_ context.Context, s *stack.Stack) error {
			return os.Remove(filepath.Join(s.BackupDir(), "flipped.db"))
		},
	},
	{
		name:   "A flood of events",
		want:   []string{"EtcdKeysFlood"},
		cause:  flood.cause,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/registry/events/") },
	},
	{
		name:   "A flood of policy reports",
		want:   []string{"EtcdKeysFlood"},
		cause:  floodReports,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, reports) },
	},
	{
		name:   "Nobody compacts the history",
		want:   []string{"EtcdCompactionStalled"},
		cause:  overwrite,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/gallery/") },
	},
	{
		name:   "Two thirds of the database file are unused",
		want:   []string{"EtcdFragmented"},
		cause:  func(ctx context.Context, s *stack.Stack) error { return s.Fragment(ctx, 32) },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.RecoverSpace(ctx) },
	},
	{
		name:   "A member holds different data",
		want:   []string{"EtcdDataInconsistent"},
		cause:  alterMember,
		repair: func(ctx context.Context, s *stack.Stack) error { return deletePrefix(ctx, s, "/gallery/") },
	},
	{
		name:   "The exporter is stopped",
		want:   []string{"EtcdExporterDown"},
		cause:  func(_ context.Context, s *stack.Stack) error { return s.StopExporter() },
		repair: func(ctx context.Context, s *stack.Stack) error { return s.StartExporter(ctx) },
	},
	{
		name:  "etcd does not trust the certificate of the exporter",
		want:  []string{"EtcdMonitoringDegraded"},
		cause: foreignClient,
		repair: func(_ context.Context, s *stack.Stack) error {
			return s.UseClient(s.Lab.ClientCert(), s.Lab.ClientKey())
		},
	},
	{
		name:   "The server certificate of a member has expired",
		want:   []string{"EtcdCertificateExpiring"},
		cause:  func(ctx context.Context, s *stack.Stack) error { return serverCert(ctx, s, time.Now().Add(-time.Hour)) },
		repair: func(ctx context.Context, s *stack.Stack) error { return serverCert(ctx, s, time.Time{}) },
	},
	{
		name: "A learner is not promoted",
		want: []string{"EtcdMemberNotJoined"},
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
		name: "Two of three members are stopped",
		want: []string{"EtcdQuorumLost"},
		cause: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.Lab.Member(0).Stop(ctx), s.Lab.Member(1).Stop(ctx))
		},
		repair: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.Lab.Member(0).Restart(ctx), s.Lab.Member(1).Restart(ctx))
		},
	},
	{
		name:  "The disk of a member is slow (0.4 s for each fsync)",
		want:  []string{"EtcdDiskSlow"},
		also:  []string{"EtcdErrorBudgetBurn"}, // if clients wait no longer than a second
		cause: delayFsync,
		repair: func(context.Context, *stack.Stack) error {
			err := tracer.Process.Signal(syscall.SIGTERM)
			_ = tracer.Wait() // it reports the signal
			return err
		},
	},
	{
		name: "The database is full",
		want: []string{"EtcdAlarmNoSpace"},
		also: []string{"EtcdQuotaLow"}, // while it fills
		cause: func(ctx context.Context, s *stack.Stack) error { // backups continue
			return errors.Join(s.Lab.FillToNoSpace(ctx), s.TakeBackup(ctx))
		},
		repair: func(ctx context.Context, s *stack.Stack) error { return s.Lab.RecoverSpace(ctx) },
	},
}

func nothing(context.Context, *stack.Stack) error { return nil }

// skewedClock and restored have their own clusters.
var (
	skewedClock = fault{
		name:  "The clock of a member is 30 s ahead",
		want:  []string{"EtcdClockSkew"},
		cause: nothing, // the clock is wrong from the start
	}
	restored = fault{
		name: "The cluster was restored without a revision bump",
		want: []string{"EtcdRevisionRegressed"},
		also: []string{"EtcdQuorumLost", "EtcdErrorBudgetBurn"}, // during the restore
		cause: func(ctx context.Context, s *stack.Stack) error {
			return errors.Join(s.TakeBackup(ctx), write(ctx, s, 500), s.Lab.Restore(ctx, filepath.Join(s.BackupDir(), "script.db")))
		},
	}
)

func removeMembers(ctx context.Context, s *stack.Stack, which func(*etcdserverpb.Member) bool) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}
	list, err := client.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, m := range list.Members {
		if which(m) {
			_, removed := client.MemberRemove(ctx, m.ID)
			err = errors.Join(err, removed)
		}
	}
	return err
}

// tracer delays fsync of a follower. A slow leader would delay all requests.
var tracer *exec.Cmd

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
		return fmt.Errorf("strace (apt-get install strace): %w", err)
	}
	return nil
}

// crashLoop has a member up for four minutes and down for six, for an hour.
func crashLoop(ctx context.Context, s *stack.Stack) error {
	m := s.Lab.Member(1)
	for range 6 {
		if err := m.Stop(ctx); err != nil {
			return err
		}
		time.Sleep(6 * time.Minute / scale)
		if err := m.Restart(ctx); err != nil {
			return err
		}
		time.Sleep(4 * time.Minute / scale)
	}
	return nil
}

func moveLeader(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}
	tls, err := s.Lab.TLSConfig()
	if err != nil {
		return err
	}
	for range 8 {
		leader, err := s.Lab.Leader(ctx)
		if err != nil {
			return err
		}
		next, err := client.Status(ctx, s.Lab.Member((leader+1)%3).ClientURL())
		if err != nil {
			return err
		}
		direct, err := clientv3.New(clientv3.Config{Endpoints: []string{s.Lab.Member(leader).ClientURL()}, TLS: tls, Logger: zap.NewNop()})
		if err != nil {
			return err
		}
		_, err = direct.MoveLeader(ctx, next.Header.MemberId)
		if err := errors.Join(err, direct.Close()); err != nil {
			return err
		}
		time.Sleep(2 * time.Minute / scale)
	}
	return nil
}

const reports = "/registry/wgpolicyk8s.io/policyreports/"

func floodReports(ctx context.Context, s *stack.Stack) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}
	for i := range 60 {
		var puts []clientv3.Op
		for j := range 100 {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%sdefault/%04d", reports, 100*i+j), "{}"))
		}
		if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

func flippedBackup(ctx context.Context, s *stack.Stack) error {
	if err := s.TakeBackup(ctx); err != nil {
		return err
	}
	data, err := os.ReadFile(filepath.Join(s.BackupDir(), "script.db"))
	if err != nil {
		return err
	}
	data[len(data)/2] ^= 1
	flipped := filepath.Join(s.BackupDir(), "flipped.db")
	later := time.Now().Add(time.Second) // file systems may have a coarse clock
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

// overwrite writes without compactions for 100 minutes.
func overwrite(ctx context.Context, s *stack.Stack) error {
	for end := time.Now().Add(100 * time.Minute / scale); time.Now().Before(end); {
		if err := write(ctx, s, 100); err != nil {
			return err
		}
	}
	return nil
}

// deletePrefix deletes keys and compacts. Followers update their size in use with the next write.
func deletePrefix(ctx context.Context, s *stack.Stack, prefix string) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}
	gone, err := client.Delete(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	_, err = client.Compact(ctx, gone.Header.Revision, clientv3.WithCompactPhysical())
	return errors.Join(err, s.Write(ctx))
}

func foreignClient(_ context.Context, s *stack.Stack) error {
	pair, err := s.Lab.ForeignCA().Client(pki.Spec{CommonName: "exporter"})
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(s.Dir(), "foreign-")
	if err != nil {
		return err
	}
	cert, key := filepath.Join(dir, "client.crt"), filepath.Join(dir, "client.key")
	return errors.Join(pair.Write(cert, key), s.UseClient(cert, key))
}

// serverCert replaces the certificate of a member. It restarts the member and the exporter,
// which checks certificates every ten minutes.
func serverCert(ctx context.Context, s *stack.Stack, until time.Time) error {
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

// alterMember changes a value in the database of one member. Hashes are compared after compactions.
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
