// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
)

// blocks specifies which steps must not start during a fault.
type blocks int

const (
	nothing blocks = iota
	maintenance
	everything
)

// kind is a kind of fault. Its cause function injects the fault, calls target.waitOut, and undoes the fault.
type kind struct {
	blocks blocks
	cause  func(target, context.Context) error
}

// target is what a fault affects.
type target struct {
	*run
	problem problem
	member  *lab.Member
	server  *server // the remediator that sent the request
	waitOut func()  // lets the request continue and returns when it is time to undo the fault
}

const memberIsKilled = "member is killed"

var etcdFaults = map[string]kind{
	"member is frozen":       {blocks: maintenance, cause: target.freezeMember},
	memberIsKilled:           {blocks: maintenance, cause: target.killMember},
	"member is isolated":     {blocks: maintenance, cause: target.isolateMember},
	"member is replaced":     {blocks: maintenance, cause: target.replaceMember},
	"member has a slow disk": {blocks: nothing, cause: target.slowDisk},
	"member has a full disk": {blocks: nothing, cause: target.fillDisk},
	"leader changes":         {blocks: nothing, cause: target.moveLeader},
	"learner is added":       {blocks: nothing, cause: target.addLearner},
	"quorum is lost":         {blocks: everything, cause: target.loseQuorum},
	"CORRUPT alarm":          {blocks: everything, cause: target.raiseCorrupt},
	"cluster is restored":    {blocks: everything, cause: target.restore},
}

var remediatorFaults = map[string]kind{
	"remediator is frozen":       {blocks: nothing, cause: target.freezeRemediator},
	"remediator is killed":       {blocks: nothing, cause: target.killRemediator},
	"remediator is disconnected": {blocks: nothing, cause: target.disconnect},
	"remediator reloads":         {blocks: nothing, cause: target.reload},
	"remediators are paused":     {blocks: everything, cause: target.pause},
}

func (f Fault) kind() kind {
	if k, ok := etcdFaults[f.Kind]; ok {
		return k
	}

	return remediatorFaults[f.Kind]
}

func (t target) freezeMember(context.Context) error {
	err := t.member.Pause()
	t.waitOut()

	return errors.Join(err, t.member.Resume())
}

func (t target) killMember(ctx context.Context) error {
	err := t.member.Kill()
	t.waitOut()

	return errors.Join(err, t.member.Restart(ctx))
}

func (t target) isolateMember(context.Context) error {
	t.member.Isolate()
	t.waitOut()
	t.member.Rejoin()

	return nil
}

// replaceMember kills the member and, at the end of the fault, replaces it with a new member.
func (t target) replaceMember(ctx context.Context) error {
	if err := t.member.Kill(); err != nil {
		return err
	}
	t.waitOut()

	if err := errors.Join(t.lab.Remove(ctx, t.member), t.lab.WaitReady(ctx)); err != nil {
		return err
	}

	learner, err := t.lab.AddLearner(ctx)
	if err != nil {
		return err
	}

	return errors.Join(t.lab.Promote(ctx, learner), t.configure(ctx))
}

// slowDisk delays each fdatasync by 300 ms.
func (t target) slowDisk(ctx context.Context) error {
	tracer, err := child.Start(exec.CommandContext(ctx, "strace", "-f", "-qq", "-o", os.DevNull, "-e", "trace=fdatasync",
		"-e", "inject=fdatasync:delay_enter=300000", "-p", strconv.Itoa(t.member.PID())))
	if err != nil {
		return err
	}
	t.waitOut()

	if tracer.Ended() {
		return errors.New("strace could not trace the member")
	}

	return tracer.Stop(waitTimeout)
}

// fillDisk makes every write beyond the first MiB of a file fail. As with a full disk, the failure
// crashes the member.
func (t target) fillDisk(ctx context.Context) error {
	err := unix.Prlimit(t.member.PID(), unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: 1 << 20, Max: unix.RLIM_INFINITY}, nil)
	t.waitOut()

	return errors.Join(err, t.member.Kill(), t.member.Restart(ctx))
}

// moveLeader transfers leadership at the start and at the end of the fault.
func (t target) moveLeader(ctx context.Context) error {
	move := func(ctx context.Context) error {
		leader, err := t.lab.Leader(ctx)
		if err != nil {
			return err
		}

		return t.lab.MoveLeader(ctx, (leader+1)%len(t.lab.Members()))
	}

	err := await(ctx, move)
	t.waitOut()

	return errors.Join(err, await(ctx, move))
}

func (t target) addLearner(ctx context.Context) error {
	learner, err := t.lab.AddLearner(ctx)
	if err != nil {
		return err
	}
	err = t.configure(ctx)
	t.waitOut()

	return errors.Join(err, t.lab.Remove(ctx, learner), t.configure(ctx))
}

// loseQuorum kills all other members.
func (t target) loseQuorum(ctx context.Context) (err error) {
	others := slices.DeleteFunc(t.lab.Members(), func(m *lab.Member) bool { return m == t.member })
	for _, m := range others {
		err = errors.Join(err, m.Kill())
	}
	t.waitOut()

	for _, m := range others {
		err = errors.Join(err, m.Restart(ctx))
	}

	return err
}

func (t target) raiseCorrupt(ctx context.Context) error {
	client := pb.NewMaintenanceClient(t.load.client.ActiveConnection())
	alarm := func(action pb.AlarmRequest_AlarmAction) error {
		return await(ctx, func(ctx context.Context) error {
			request := &pb.AlarmRequest{Action: action, MemberID: t.member.ID(), Alarm: pb.AlarmType_CORRUPT}
			_, err := client.Alarm(ctx, request)
			return err
		})
	}

	err := alarm(pb.AlarmRequest_ACTIVATE)
	t.waitOut()

	return errors.Join(err, alarm(pb.AlarmRequest_DEACTIVATE))
}

// restore restores the snapshot from the start of the round and causes the problem again. New keys
// then have revisions that the remediator previously recorded as old.
func (t target) restore(ctx context.Context) error {
	err := t.load.endHistory(ctx)
	for _, m := range t.lab.Members() {
		err = errors.Join(err, m.Kill())
	}
	t.waitOut()

	if err := errors.Join(err, t.lab.Restore(ctx, t.path("snapshot.db"))); err != nil {
		return err
	}
	t.load.startHistory(t.snapshotAt)

	return t.load.cause(ctx, t.problem)
}

func (t target) freezeRemediator(context.Context) error {
	err := t.server.signal(syscall.SIGSTOP)
	t.waitOut()

	return errors.Join(err, t.server.signal(syscall.SIGCONT))
}

func (t target) killRemediator(ctx context.Context) error {
	err := t.server.kill()
	t.waitOut()

	return errors.Join(err, t.server.start(ctx))
}

// disconnect drops all gRPC connections, including the request or response that the proxy is holding.
func (t target) disconnect(context.Context) error {
	t.server.disconnected.Store(true)
	t.waitOut()
	t.server.disconnected.Store(false)

	return nil
}

// reload changes a setting at the start and at the end of the fault, which restarts the cluster's loop.
func (t target) reload(ctx context.Context) error {
	change := func() error {
		t.server.changes.Add(1)
		return t.configure(ctx)
	}

	err := change()
	t.waitOut()

	return errors.Join(err, change())
}

// pause pauses every remediator for the duration of the fault.
func (t target) pause(ctx context.Context) error {
	t.operator.Lock()
	defer t.operator.Unlock()

	onAll := func(command string) (err error) {
		for _, s := range t.servers {
			err = errors.Join(err, s.command(ctx, command))
		}

		return err
	}

	err := onAll("pause")
	t.waitOut()

	return errors.Join(err, onAll("resume"))
}
