// SPDX-License-Identifier: Apache-2.0

// Package drill checks that the newest valid snapshot in a backup store can be restored. It copies the
// snapshot, starts an etcd member (and optionally a kube-apiserver) on the copy, and checks the revision,
// the keys, and the Kubernetes objects.
//
// The member runs in a child process of the same binary, because etcd exits on many errors and the parent
// must survive to report the error and remove the data.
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
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"
	"go.etcd.io/etcd/api/v3/version"
	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
)

// Options holds the flags of etcd_restore_drill.
type Options struct {
	// Either ConfigFile, Cluster, and Store select a backup store, or Snapshot is the path of a single file.
	ConfigFile string
	Cluster    string
	Store      string
	Snapshot   string

	AgeIdentityFile string // by default the store's age_identity_file

	Directory  string        // parent of the temporary working directory
	ResultFile string        // by default the store's drill_result_file
	Timeout    time.Duration // for the whole drill
	APIServer  APIServer
}

// Drill holds the state of one drill.
type Drill struct {
	Options
	store  *backup.Store
	output io.Writer
	log    *slog.Logger

	work   *workDir
	result backup.DrillResult

	stage      Stage
	stageStart time.Time
}

// New checks the options and opens the backup store. The object that APIServer.Get selects is written to
// output.
func New(o Options, output io.Writer, log *slog.Logger) (*Drill, error) {
	if err := o.APIServer.check(); err != nil {
		return nil, err
	}
	cfg, err := selectStore(o)
	if err != nil {
		return nil, err
	}

	o.ResultFile = cmp.Or(o.ResultFile, cfg.DrillResultFile)
	if o.APIServer.Get != nil {
		o.ResultFile = "" // reading one object is not a complete drill
	}
	if err := checkWritable(o.ResultFile); err != nil {
		return nil, err
	}

	cfg.Verify = true
	cfg.ScratchDirectory = o.Directory
	cfg.AgeIdentityFile = cmp.Or(o.AgeIdentityFile, cfg.AgeIdentityFile)
	store, err := backup.New(cfg, log)
	if err != nil {
		return nil, fmt.Errorf("backup store %s: %w", cfg.Name, err)
	}
	store.AssumeComplete = o.Snapshot != ""

	result := backup.DrillResult{Store: cfg.Name, RecoverySeconds: map[string]float64{}, Failures: map[string]int64{}}
	return &Drill{Options: o, store: store, output: output, log: log, result: result}, nil
}

// checkWritable checks that the result file's directory is writable so that a drill that could not record
// its result fails before doing any work.
func checkWritable(name string) error {
	if name == "" {
		return nil
	}

	directory := filepath.Dir(name)
	if err := unix.Access(directory, unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("cannot write result file %s: directory %s: %w", name, directory, err)
	}
	return nil
}

// Run runs the drill, removes its temporary data, records the result, and reports whether the snapshot could
// be restored. An error means that the drill could not run, and the result file is then unchanged.
func (d *Drill) Run(ctx context.Context) (succeeded bool, err error) {
	began := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, d.Timeout, errors.New("exceeded --timeout"))
	defer cancel()

	err = d.restoreAndCheck(ctx)
	d.result.Success = err == nil
	d.result.Time = time.Now()
	d.result.Seconds = time.Since(began).Seconds()

	if failed, ok := errors.AsType[*failedError](err); ok {
		d.result.Reason = failed.Error()
		d.result.RecoverySeconds = nil
	} else if err != nil {
		return false, cmp.Or(context.Cause(ctx), err)
	}
	return d.result.Success, d.record()
}

// beginStage records how long the current stage took and starts stage s.
func (d *Drill) beginStage(s Stage) {
	now := time.Now()

	// A real recovery does not read every key and object, so the stages that do so are not counted as
	// recovery time.
	isCheckStage := d.stage == stageRead || d.stage == stageObjects
	if d.stage != "" && !isCheckStage {
		d.result.RecoverySeconds[string(d.stage)] = now.Sub(d.stageStart).Seconds()
	}

	d.stage = s
	d.stageStart = now
	d.log.Debug("starting stage", "stage", s)
}

// record logs the result and writes it to the result file.
func (d *Drill) record() error {
	r := d.result
	log := d.log.With("file", r.Snapshot, "revision", r.Revision, "keys", r.Keys, "seconds", fmt.Sprintf("%.1f", r.Seconds))
	if r.Success {
		log.Info("drill succeeded")
	} else {
		log.Error("drill failed", "reason", r.Reason)
	}

	if d.ResultFile == "" {
		return nil
	}
	return backup.WriteDrillResult(d.ResultFile, r)
}

// restoreAndCheck restores the newest valid snapshot and checks the restored data. It records its findings
// in d.result even if it returns an error.
func (d *Drill) restoreAndCheck(ctx context.Context) (err error) {
	if d.work, err = newWorkDir(d.Directory, d.log); err != nil {
		return err
	}
	defer func() {
		if err := d.work.remove(); err != nil {
			d.log.Error("cannot remove the working directory", "err", err)
		}
	}()

	file, err := d.selectSnapshot(ctx)
	if err != nil {
		return err
	}
	v := file.Verification
	if err := d.checkPrerequisites(v); err != nil {
		return err
	}

	d.log.Info("restoring snapshot",
		"file", file.Name, "size", v.Size, "revision", v.Contents.Revision, "keys", v.Contents.Keys)
	if err := d.copySnapshot(ctx, file); err != nil {
		return err
	}

	found, err := runChild(ctx, d.work, d.APIServer, d.beginStage)
	if err != nil {
		return err
	}

	d.result.Revision = found.Revision
	d.result.Keys = found.Keys
	d.result.Resources = found.Resources
	d.result.Objects = found.Objects

	if found.Object != "" { // the get command prints an object instead of comparing the data
		_, err := io.WriteString(d.output, found.Object)
		return err
	}
	return d.compare(v.Contents, found)
}

// selectSnapshot verifies the store's snapshots and returns the newest valid snapshot. The store logs its
// alarms, which do not fail the drill because an operator can disarm them just as the drill does.
func (d *Drill) selectSnapshot(ctx context.Context) (*backup.File, error) {
	if err := d.store.Refresh(ctx); err != nil {
		return nil, err
	}

	d.store.Verify(ctx)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("verify the snapshots: %w", context.Cause(ctx))
	}

	status := d.store.Status()
	if err := d.checkStore(status); err != nil {
		return nil, err
	}
	if status.NewestValid.Name != status.Newest.Name {
		d.log.Warn("the newest snapshot is invalid or unreadable, using an older one",
			"newest", status.Newest.Name, "used", status.NewestValid.Name)
	}
	d.result.Snapshot = status.NewestValid.Name
	return status.NewestValid, nil
}

// checkStore returns an error if there is nothing to restore. It is a failedError only if the store's snapshots
// are invalid. Missing backups have their own alert, and may be on another node.
func (d *Drill) checkStore(status backup.StoreStatus) error {
	switch unverified := status.NewestUnverified; {
	case unverified != nil && unverified.Verification.Skipped(): // an older file says nothing about this backup
		return fmt.Errorf("cannot verify %s: %w", unverified.Name, unverified.Verification.SkipReason)
	case status.NewestValid != nil:
		return nil
	case status.Err != nil:
		return status.Err
	case status.Newest != nil && status.Newest.Invalid() && !status.Partial():
		d.result.Snapshot = status.Newest.Name
		return failedErrorf("found no valid snapshot in the store; the newest is invalid: %w", status.Newest.Verification.Problem)
	case len(status.Problems) > 0:
		return fmt.Errorf("no usable snapshot in the store: %w", &status.Problems[0])
	}
	return errors.New("no snapshot in the store, or none that has been written completely")
}

// A drill needs enough free space for snapshotCopies times the snapshot's size, plus walBytes.
const (
	snapshotCopies = 3         // the download, the restored database, and room for it to grow
	walBytes       = 256 << 20 // two 64 MB WAL segments, doubled as a safety margin
)

// checkPrerequisites returns an error if this binary or this host cannot restore a valid snapshot.
func (d *Drill) checkPrerequisites(v *backup.Verification) error {
	if err := checkStorageVersion(v.Contents.StorageVersion); err != nil {
		return err
	}

	space, err := disk.Stat(d.Directory)
	if err != nil {
		return fmt.Errorf("read free space of %s: %w", d.Directory, err)
	}
	free := int64(space.FreeBytes)
	if needed := snapshotCopies*v.Size + walBytes; free < needed {
		return fmt.Errorf("not enough disk space: %s are free in %s, but %s are required (%d times the snapshot size plus %s)",
			display.Size(free), d.Directory, display.Size(needed), snapshotCopies, display.Size(walBytes))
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
func (d *Drill) copySnapshot(ctx context.Context, f *backup.File) error {
	d.beginStage("download")
	path := filepath.Join(d.work.path, copyName)
	if err := d.download(ctx, f, path); err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}

	d.beginStage("verify")
	copied, err := backup.VerifyFile(ctx, path, "")
	if err != nil {
		return fmt.Errorf("copy %s: %w", f.Name, err)
	}
	if copied.SHA256 != f.Verification.SHA256 {
		return fmt.Errorf("copy %s: the file has changed", f.Name)
	}
	return nil
}

// download writes the decompressed snapshot to a new file at path.
func (d *Drill) download(ctx context.Context, f *backup.File, path string) error {
	content, err := d.store.Open(ctx, *f)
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

// compare returns a failedError if the restored member differs from the snapshot, or if
// kube-apiserver did not return every object.
func (d *Drill) compare(want *backup.Contents, got childResult) error {
	switch {
	case got.Revision != want.StartRevision:
		return failedErrorf("the restored member has revision %d, but the snapshot has %d",
			got.Revision, want.StartRevision)
	case got.Keys != want.Keys:
		return failedErrorf("the restored member has %d keys, but the snapshot has %d", got.Keys, want.Keys)
	}
	return d.reportUnreadable(got.Unreadable)
}

// reportUnreadable logs and counts the objects that kube-apiserver did not return. Any such object results
// in a failedError, unless reading it would have required a conversion webhook.
func (d *Drill) reportUnreadable(groups []unreadableObjects) error {
	var unreadable []string
	var noKeyErr error
	for _, g := range groups {
		log := d.log.With("resource", g.Resource, "reason", g.Reason, "objects", g.Objects, "example", g.Example)
		if g.Reason == reasonWebhook {
			log.Warn("resource not checked")
			continue
		}
		if g.Reason == reasonEncryption && d.APIServer.EncryptionFile == "" {
			noKeyErr = fmt.Errorf("the %s are encrypted: pass the cluster's --encryption-provider-config", g.Resource)
			continue
		}

		log.Error("kube-apiserver did not return some objects")
		d.result.Failures[g.Reason] += g.Objects
		unreadable = append(unreadable, fmt.Sprintf("%d %s (%s)", g.Objects, g.Resource, g.Reason))
	}

	if len(unreadable) > 0 {
		return failedErrorf("kube-apiserver did not return all objects: %s", strings.Join(unreadable, ", "))
	}
	return noKeyErr
}
