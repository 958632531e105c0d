// SPDX-License-Identifier: Apache-2.0

// Package drill checks that the newest valid snapshot of a store can be restored: it
// copies the snapshot, starts a member on it and, if wanted, a kube-apiserver, and compares
// revision, keys and objects.
package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"
	"go.etcd.io/etcd/api/v3/version"

	"github.com/etcdops/etcdops/drill/internal/member"
	"github.com/etcdops/etcdops/drill/internal/workdir"
	"github.com/etcdops/etcdops/internal/backup"
)

// Options select what to restore, and where.
type Options struct {
	Store     *backup.Store
	Name      string // of the store
	Directory string // where the working directory is made
	Timeout   time.Duration
	Log       *slog.Logger
	APIServer *member.APIServer // or nil
	Output    io.Writer         // for the object that APIServer.Get names
}

// drill is one drill. Tests replace its functions.
type drill struct {
	Options
	work    *workdir.Dir
	free    func() (int64, error)
	restore func(ctx context.Context, dir string, lock *os.File, r member.Request, began func(member.Stage)) (member.Found, error)
	result  backup.Drill

	stage member.Stage
	since time.Time
}

// begin ends the current stage of the recovery.
func (d *drill) begin(s member.Stage) {
	now := time.Now()
	if d.stage != "" && d.stage != member.StageRead && d.stage != member.StageObjects { // a recovery does not need these
		d.result.Recovery[string(d.stage)] = now.Sub(d.since).Seconds()
	}
	d.stage, d.since = s, now
	d.Log.Debug("drill continues", "stage", s)
}

// Run runs one drill. An error means that the drill could not run: then there is no
// result, and nothing is known about the snapshot. The data is removed in any case.
func Run(ctx context.Context, o Options) (backup.Drill, error) {
	return run(ctx, &drill{Options: o, restore: member.Run})
}

func run(ctx context.Context, d *drill) (_ backup.Drill, err error) {
	began := time.Now()
	d.result = backup.Drill{Store: d.Name, Recovery: map[string]float64{}, Failures: map[string]int64{}}
	ctx, cancel := context.WithTimeoutCause(ctx, d.Timeout, member.ErrTimeout)
	defer cancel()
	if d.work, err = workdir.New(d.Directory, d.Log); err != nil {
		return backup.Drill{}, err
	}
	defer func() {
		if err := d.work.Remove(); err != nil {
			d.Log.Error("removing the working directory failed", "err", err)
		}
	}()
	if d.free == nil {
		d.free = d.work.Free
	}
	err = d.run(ctx)
	d.result.Success, d.result.Time, d.result.Seconds = err == nil, time.Now(), time.Since(began).Seconds()
	if f, ok := errors.AsType[*member.FailedError](err); ok {
		d.result.Reason, d.result.Recovery = f.Error(), nil
	} else if err != nil {
		return backup.Drill{}, cmp.Or(context.Cause(ctx), err)
	}
	return d.result, nil
}

// run fills the result with what is known about the snapshot, also if it returns an error.
func (d *drill) run(ctx context.Context) error {
	file, err := d.choose(ctx)
	if err != nil {
		return err
	}
	v := file.Verdict
	if err := d.prepare(v); err != nil {
		return err
	}
	d.Log.Info("restoring", "file", file.Name, "size", v.Size, "revision", v.Contents.Revision, "keys", v.Contents.Keys)
	if err := d.copySnapshot(ctx, file); err != nil {
		return err
	}
	found, err := d.restore(ctx, d.work.Path, d.work.Lock, member.Request{Snapshot: copyName, Size: v.Size, APIServer: d.APIServer}, d.begin)
	if err != nil {
		return err
	}
	d.warnOfAlarms(found.Alarms)
	d.result.Revision, d.result.Keys = found.Revision, found.Keys
	d.result.Resources, d.result.Objects = found.Resources, found.Objects
	if found.Object != "" {
		_, err := io.WriteString(d.Output, found.Object)
		return err
	}
	return d.compare(v.Contents, found)
}

// warnOfAlarms logs the alarms of the snapshot. They do not fail the drill, because an operator
// can disarm them as the drill did.
func (d *drill) warnOfAlarms(alarms []string) {
	for _, alarm := range alarms {
		d.Log.Warn("the snapshot contains an alarm: after a restore, etcd refuses requests until you run etcdctl alarm disarm", "alarm", alarm)
	}

	if slices.Contains(alarms, "CORRUPT") {
		d.Log.Warn("the members had different data when the snapshot was taken, and the drill cannot tell whether this member had the correct data")
	}
}

// choose returns the newest valid snapshot, verified.
func (d *drill) choose(ctx context.Context) (*backup.File, error) {
	if err := d.Store.Refresh(ctx); err != nil {
		return nil, err
	}
	d.Store.Verify(ctx)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("verify the snapshots: %w", context.Cause(ctx))
	}
	report := d.Store.Report()
	if report.Valid == nil {
		return nil, d.noneValid(report)
	}
	if report.Valid.Name != report.Newest.Name {
		d.Log.Warn("the newest snapshot is not valid or cannot be read, using an older one", "newest", report.Newest.Name, "used", report.Valid.Name)
	}
	d.result.Snapshot = report.Valid.Name
	return report.Valid, nil
}

// noneValid returns the reason why there is nothing to restore. The drill has failed only
// if the snapshots are the reason, not if they could not be verified.
func (d *drill) noneValid(r backup.Report) error {
	for _, p := range r.Problems {
		if p.Reason == backup.ReasonUnreadable {
			return fmt.Errorf("cannot verify all snapshots in the store: %w", &p)
		}
	}
	for _, f := range []*backup.File{r.Newest, r.Unverified} {
		if f != nil && f.Verdict != nil && f.Verdict.Skipped != nil {
			return fmt.Errorf("cannot verify %s: %w", f.Name, f.Verdict.Skipped)
		}
	}

	switch {
	case r.Err != nil:
		return r.Err
	case r.Files == 0 && len(r.Problems) > 0:
		return member.Failed("no snapshot in the store: %w", &r.Problems[0])
	case r.Files == 0:
		return member.Failed("no snapshot in the store")
	case r.Newest == nil:
		return errors.New("every snapshot in the store is still being written")
	}
	d.result.Snapshot = r.Newest.Name
	if v := r.Newest.Verdict; v != nil {
		return member.Failed("no valid snapshot in the store: %w", v.Problem)
	}
	return fmt.Errorf("cannot verify %s: it changed meanwhile", r.Newest.Name)
}

const (
	copies  = 3         // of the snapshot: the copy, the restored database, and its growth
	walRoom = 256 << 20 // bytes for the WAL: two segments of 64 MB, doubled
)

// prepare returns an error if this program cannot restore a valid snapshot.
func (d *drill) prepare(v *backup.Verdict) error {
	if err := restorable(v.Contents.StorageVersion); err != nil {
		return err
	}
	free, err := d.free()
	if err != nil {
		return err
	}
	if needed := copies*v.Size + walRoom; free < needed {
		return fmt.Errorf("not enough disk space: %d MiB are free in %s, %d MiB are required (%d times the snapshot and %d MiB)",
			free>>20, d.Directory, (needed+1<<20-1)>>20, copies, walRoom>>20)
	}
	return nil
}

// restorable returns an error for snapshots of an etcd that is newer than the one in this
// program: they may be valid and still not start here. Snapshots have a storage version
// since 3.6. Those of 3.4 and 3.5 have none and are known to start.
func restorable(storage string) error {
	theirs, err := semver.NewVersion(cmp.Or(storage, "3.5.0"))
	if ours := semver.Must(semver.NewVersion(version.Version)); err != nil || ours.LessThan(*theirs) {
		return fmt.Errorf("unsupported storage version %s: this program contains etcd %s, use a newer etcd_restore_drill", storage, ours)
	}
	return nil
}

const copyName = "snapshot.db" // in the working directory

// copySnapshot unpacks the snapshot into the working directory and checks that it is the
// one that was verified.
func (d *drill) copySnapshot(ctx context.Context, f *backup.File) error {
	d.begin("download")
	content, err := d.Store.Open(ctx, *f)
	if err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	defer content.Close()
	path := filepath.Join(d.work.Path, copyName)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	_, err = io.Copy(file, io.LimitReader(content, f.Verdict.Size+1)) // the free space was checked for this size
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	d.begin("verify")
	copied, err := backup.VerifyFile(ctx, path, "", nil)
	if err == nil && copied.SHA256 != f.Verdict.SHA256 {
		err = errors.New("the file has changed")
	}
	if err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	return nil
}

// compare returns an error if the restored member differs from the snapshot, or if
// kube-apiserver does not return every object.
func (d *drill) compare(c *backup.Contents, f member.Found) error {
	switch {
	case f.Revision != c.StartRevision:
		return member.Failed("the restored member has revision %d, the snapshot has %d", f.Revision, c.StartRevision)
	case f.Keys != c.Keys:
		return member.Failed("the restored member has %d keys, the snapshot has %d", f.Keys, c.Keys)
	}
	var lost []string
	for _, p := range f.Problems {
		log := d.Log.With("resource", p.Resource, "reason", p.Reason, "objects", p.Objects, "example", p.Example)
		if p.Reason == member.ReasonWebhook {
			log.Warn("resource not checked")
			continue
		}
		log.Error("kube-apiserver does not return objects")
		d.result.Failures[p.Reason] += p.Objects
		lost = append(lost, fmt.Sprintf("%d %s (%s)", p.Objects, p.Resource, p.Reason))
	}
	if len(lost) > 0 {
		return member.Failed("kube-apiserver does not return all objects: %s", strings.Join(lost, ", "))
	}
	return nil
}
