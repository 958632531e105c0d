// SPDX-License-Identifier: Apache-2.0

// Package drill checks that the newest valid snapshot in a backup store can be restored. It copies the
// snapshot, starts an etcd member (and optionally a kube-apiserver) on the copy, and checks the revision,
// the keys, and the Kubernetes objects.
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

// Options selects what to restore and where to restore it.
type Options struct {
	// Store holds the snapshots.
	Store *backup.Store
	// Name is the store's name in the result.
	Name string
	// Directory is the parent of the temporary working directory.
	Directory string
	// Timeout limits the duration of the whole drill.
	Timeout time.Duration
	// APIServer configures the kube-apiserver to start. If it is nil, none is started.
	APIServer *member.APIServer
	// Output receives the object that APIServer.Get selects.
	Output io.Writer
	Log    *slog.Logger
}

// restoreFunc is the type of member.Run.
type restoreFunc func(
	ctx context.Context, dir string, lock *os.File, r member.Request, onStage func(member.Stage),
) (member.Result, error)

// drill holds the state of one drill.
type drill struct {
	Options
	work   *workdir.Dir
	result backup.DrillResult

	stage      member.Stage
	stageStart time.Time

	// Tests replace these functions.
	freeSpace func() (int64, error)
	restore   restoreFunc
}

// beginStage records how long the current stage took and starts stage s.
func (d *drill) beginStage(s member.Stage) {
	now := time.Now()

	// A real recovery does not read every key and object, so the stages that do so are not counted as
	// recovery time.
	isCheckStage := d.stage == member.StageRead || d.stage == member.StageObjects
	if d.stage != "" && !isCheckStage {
		d.result.RecoverySeconds[string(d.stage)] = now.Sub(d.stageStart).Seconds()
	}

	d.stage = s
	d.stageStart = now
	d.Log.Debug("starting stage", "stage", s)
}

// Run runs a drill and removes its temporary data. A snapshot that cannot be restored is reported in
// the result. An error means that the drill could not run, so nothing is known about the snapshot.
func Run(ctx context.Context, o Options) (backup.DrillResult, error) {
	return run(ctx, &drill{Options: o, restore: member.Run})
}

// run implements Run. It takes a drill so that tests can replace the drill's functions.
func run(ctx context.Context, d *drill) (_ backup.DrillResult, err error) {
	began := time.Now()
	d.result = backup.DrillResult{Store: d.Name, RecoverySeconds: map[string]float64{}, Failures: map[string]int64{}}
	ctx, cancel := context.WithTimeoutCause(ctx, d.Timeout, member.ErrTimeout)
	defer cancel()

	if d.work, err = workdir.New(d.Directory, d.Log); err != nil {
		return backup.DrillResult{}, err
	}
	defer func() {
		if err := d.work.Remove(); err != nil {
			d.Log.Error("cannot remove the working directory", "err", err)
		}
	}()
	if d.freeSpace == nil {
		d.freeSpace = d.work.FreeBytes
	}

	err = d.restoreAndCheck(ctx)
	d.result.Success = err == nil
	d.result.Time = time.Now()
	d.result.Seconds = time.Since(began).Seconds()

	if failed, ok := errors.AsType[*member.FailedError](err); ok {
		d.result.Reason = failed.Error()
		d.result.RecoverySeconds = nil
	} else if err != nil {
		return backup.DrillResult{}, cmp.Or(context.Cause(ctx), err)
	}
	return d.result, nil
}

// restoreAndCheck restores the newest valid snapshot and checks the restored data. It records its findings
// in d.result even if it returns an error.
func (d *drill) restoreAndCheck(ctx context.Context) error {
	file, err := d.selectSnapshot(ctx)
	if err != nil {
		return err
	}
	v := file.Verification
	if err := d.checkPrerequisites(v); err != nil {
		return err
	}

	d.Log.Info("restoring snapshot",
		"file", file.Name, "size", v.Size, "revision", v.Contents.Revision, "keys", v.Contents.Keys)
	if err := d.copySnapshot(ctx, file); err != nil {
		return err
	}

	request := member.Request{Snapshot: copyName, Size: v.Size, APIServer: d.APIServer}
	found, err := d.restore(ctx, d.work.Path, d.work.Lock, request, d.beginStage)
	if err != nil {
		return err
	}

	d.warnAboutAlarms(found.Alarms)
	d.result.Revision = found.Revision
	d.result.Keys = found.Keys
	d.result.Resources = found.Resources
	d.result.Objects = found.Objects

	if found.Object != "" { // the get command prints an object instead of comparing the data
		_, err := io.WriteString(d.Output, found.Object)
		return err
	}
	return d.compare(v.Contents, found)
}

// warnAboutAlarms logs the alarms in the snapshot. Alarms do not fail the drill because an operator can
// disarm them just as the drill did.
func (d *drill) warnAboutAlarms(alarms []string) {
	for _, alarm := range alarms {
		d.Log.Warn("the snapshot contains an alarm: after a restore, etcd rejects writes (and reads, for CORRUPT) "+
			"until you run etcdctl alarm disarm", "alarm", alarm)
	}

	if slices.Contains(alarms, "CORRUPT") {
		d.Log.Warn("etcd had detected inconsistent data before the snapshot was taken, " +
			"and the drill cannot tell whether the snapshot has the correct data")
	}
}

// selectSnapshot verifies the store's snapshots and returns the newest valid snapshot.
func (d *drill) selectSnapshot(ctx context.Context) (*backup.File, error) {
	if err := d.Store.Refresh(ctx); err != nil {
		return nil, err
	}

	d.Store.Verify(ctx)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("verify the snapshots: %w", context.Cause(ctx))
	}

	status := d.Store.Status()
	if status.NewestValid == nil {
		return nil, d.noValidSnapshotError(status)
	}
	if status.NewestValid.Name != status.Newest.Name {
		d.Log.Warn("the newest snapshot is invalid or cannot be verified, using an older one",
			"newest", status.Newest.Name, "used", status.NewestValid.Name)
	}
	d.result.Snapshot = status.NewestValid.Name
	return status.NewestValid, nil
}

// noValidSnapshotError explains why there is nothing to restore. It returns a FailedError if the snapshots
// are missing or invalid, and a plain error if they could not be verified.
func (d *drill) noValidSnapshotError(status backup.StoreStatus) error {
	for _, p := range status.Problems {
		if p.Reason == backup.ReasonUnreadable {
			return fmt.Errorf("cannot verify all snapshots in the store: %w", &p)
		}
	}
	for _, f := range []*backup.File{status.Newest, status.NewestUnverified} {
		if f != nil && f.Verification != nil && f.Verification.SkipReason != nil {
			return fmt.Errorf("cannot verify %s: %w", f.Name, f.Verification.SkipReason)
		}
	}

	switch {
	case status.Err != nil:
		return status.Err
	case status.FileCount == 0 && len(status.Problems) > 0:
		return member.FailedErrorf("no snapshot in the store: %w", &status.Problems[0])
	case status.FileCount == 0:
		return member.FailedErrorf("no snapshot in the store")
	case status.Newest == nil:
		return errors.New("every snapshot in the store was modified recently and may be incomplete")
	}

	d.result.Snapshot = status.Newest.Name
	if v := status.Newest.Verification; v != nil {
		return member.FailedErrorf("found no valid snapshot in the store; the newest is invalid: %w", v.Problem)
	}
	return fmt.Errorf("cannot verify %s: it changed during the verification", status.Newest.Name)
}

const mib = 1 << 20

// A drill needs enough free space for snapshotCopies times the snapshot's size, plus walBytes.
const (
	snapshotCopies = 3         // the download, the restored database, and room for it to grow
	walBytes       = 256 * mib // two 64 MB WAL segments, doubled as a safety margin
)

// checkPrerequisites returns an error if this binary or this host cannot restore a valid snapshot.
func (d *drill) checkPrerequisites(v *backup.Verification) error {
	if err := checkStorageVersion(v.Contents.StorageVersion); err != nil {
		return err
	}

	free, err := d.freeSpace()
	if err != nil {
		return err
	}
	if needed := snapshotCopies*v.Size + walBytes; free < needed {
		neededMiB := (needed + mib - 1) / mib // rounded up
		return fmt.Errorf("not enough disk space: %d MiB are free in %s, but %d MiB are required "+
			"(%d times the snapshot size plus %d MiB)",
			free/mib, d.Directory, neededMiB, snapshotCopies, walBytes/mib)
	}
	return nil
}

// checkStorageVersion returns an error if a snapshot's storage version is newer than the embedded etcd,
// which may then fail to start even from a valid snapshot. Snapshots from etcd 3.4 and 3.5 have no storage
// version and are known to work.
func checkStorageVersion(storage string) error {
	embedded := semver.Must(semver.NewVersion(version.Version))
	required, err := semver.NewVersion(cmp.Or(storage, "3.5.0"))
	if err != nil || embedded.LessThan(*required) {
		return fmt.Errorf("storage version %s is not supported by the embedded etcd %s: upgrade etcd_restore_drill",
			storage, embedded)
	}
	return nil
}

// copyName is the name of the snapshot's copy in the working directory.
const copyName = "snapshot.db"

// copySnapshot downloads and decompresses the snapshot into the working directory, and then checks that
// the snapshot has not changed since it was verified.
func (d *drill) copySnapshot(ctx context.Context, f *backup.File) error {
	d.beginStage("download")
	path := filepath.Join(d.work.Path, copyName)
	if err := d.download(ctx, f, path); err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}

	d.beginStage("verify")
	copied, err := backup.VerifyFile(ctx, path, "", nil)
	if err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	if copied.SHA256 != f.Verification.SHA256 {
		return fmt.Errorf("copy %s: the file has changed", f.Name)
	}
	return nil
}

// download writes the decompressed snapshot to a new file at path.
func (d *drill) download(ctx context.Context, f *backup.File, path string) error {
	content, err := d.Store.Open(ctx, *f)
	if err != nil {
		return err
	}
	defer content.Close()

	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	// Copy no more than the size that the free space check allowed for. One extra byte is enough to reveal
	// that the file has grown.
	_, err = io.Copy(file, io.LimitReader(content, f.Verification.Size+1))
	return errors.Join(err, file.Close())
}

// compare returns a FailedError if the restored member differs from the snapshot, or if
// kube-apiserver did not return every object.
func (d *drill) compare(want *backup.Contents, got member.Result) error {
	switch {
	case got.Revision != want.StartRevision:
		return member.FailedErrorf("the restored member has revision %d, but the snapshot has %d",
			got.Revision, want.StartRevision)
	case got.Keys != want.Keys:
		return member.FailedErrorf("the restored member has %d keys, but the snapshot has %d", got.Keys, want.Keys)
	}
	return d.reportUnreadable(got.Unreadable)
}

// reportUnreadable logs and counts the objects that kube-apiserver did not return. Any such object results
// in a FailedError, unless reading it would have required a conversion webhook.
func (d *drill) reportUnreadable(groups []member.UnreadableObjects) error {
	var unreadable []string
	for _, g := range groups {
		log := d.Log.With("resource", g.Resource, "reason", g.Reason, "objects", g.Objects, "example", g.Example)
		if g.Reason == member.ReasonWebhook {
			log.Warn("resource not checked")
			continue
		}

		log.Error("kube-apiserver did not return some objects")
		d.result.Failures[g.Reason] += g.Objects
		unreadable = append(unreadable, fmt.Sprintf("%d %s (%s)", g.Objects, g.Resource, g.Reason))
	}

	if len(unreadable) > 0 {
		return member.FailedErrorf("kube-apiserver did not return all objects: %s", strings.Join(unreadable, ", "))
	}
	return nil
}
