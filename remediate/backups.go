// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	// listInterval is how often serve lists the store of the snapshot action.
	listInterval = time.Minute
	// maxClockOffset is how far another replica's clock may be ahead. A later backup is from the future.
	maxClockOffset = time.Minute
)

// backupFile is a snapshot that the snapshot action has written. Its name contains everything that the schedule and
// retain need, so both work without any state and without the key for encrypted files.
type backupFile struct {
	name      string
	time      time.Time
	clusterID uint64 // tells apart clusters that share a store and have kept the default name
	keys      int64
}

func (s *snapshot) backupName(takenAt time.Time, keys int64) string {
	return fmt.Sprintf("%s-%s-%s-%dkeys%s",
		s.cluster.Config.Name, takenAt.UTC().Format(timeLayout), etcd.FormatID(s.clusterID), keys, s.writer.extension())
}

// backupNamePattern captures the cluster name, time, cluster ID, and number of keys from a file name.
var backupNamePattern = regexp.MustCompile(`^(.*)-(\w+)-([0-9a-f]+)-(\d+)keys\.db(?:\.zst|\.zst\.age)?$`)

// listBackups returns and remembers the backups that have the cluster's name, newest first. After a clock was set
// back, those from the future would hold off the next backups, so they are left out even once their time has come.
func (c *Cluster) listBackups(ctx context.Context, store store) (files []backupFile, err error) {
	names, err := store.list(ctx)
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		parts := backupNamePattern.FindStringSubmatch(name)
		if parts == nil || parts[1] != c.Config.Name {
			continue
		}

		takenAt, timeErr := time.Parse(timeLayout, parts[2])
		clusterID, idErr := strconv.ParseUint(parts[3], 16, 64)
		keys, keysErr := strconv.ParseInt(parts[4], 10, 64)
		if time.Until(takenAt) > maxClockOffset {
			c.futureBackups.Store(name, true)
		}

		if _, isFromFuture := c.futureBackups.Load(name); !isFromFuture && errors.Join(timeErr, idErr, keysErr) == nil {
			files = append(files, backupFile{name: name, time: takenAt, clusterID: clusterID, keys: keys})
		}
	}

	slices.SortFunc(files, func(a, b backupFile) int { return b.time.Compare(a.time) })
	c.backups.Store(&files)
	return files, nil
}

// WatchStore lists the store of the snapshot action once a minute until ctx is done.
func (c *Cluster) WatchStore(ctx context.Context, settings config.Snapshot) {
	for {
		if cfg, err := settings.StoreOf(c.Config); err == nil {
			_ = c.runTransfer(ctx, destination{Backup: cfg}, func(string) {}, func(ctx context.Context, store store, _ *transfer) error {
				_, err := c.listBackups(ctx, store)
				return err
			})
		}

		// After an error, the last listing stands. If there is none, a backup is due, and its run reports the error.
		c.backups.CompareAndSwap(nil, &[]backupFile{})

		if timeutil.Sleep(ctx, listInterval) != nil {
			return
		}
	}
}

// NeedsBackup reports whether all backups of the observed cluster in the last listing are now older than every. It
// returns false until the first listing has ended, and if no member has responded.
func (c *Cluster) NeedsBackup(settings config.Snapshot, o *etcd.Observation) bool {
	store, _ := settings.StoreOf(c.Config) // the run reports the error
	isRecent := func(f backupFile) bool {
		return f.clusterID == o.ClusterID && time.Since(f.time) < cmp.Or(settings.Every, store.Interval)
	}

	files := c.backups.Load()
	return files != nil && o.ClusterID != 0 && !slices.ContainsFunc(*files, isRecent)
}

// deleteOldBackups applies retain once the newest backup is in place. A failure is only a warning.
func (s *snapshot) deleteOldBackups(ctx context.Context, newest backupFile) {
	var files []backupFile
	err := s.access(ctx, func(ctx context.Context, store store, _ *transfer) (err error) {
		files, err = s.cluster.listBackups(ctx, store)
		return err
	})
	if err != nil {
		s.warn("retain", "cannot delete old backups: "+err.Error())
		return
	}

	for _, f := range s.selectExpired(files, newest) {
		err := s.access(ctx, func(ctx context.Context, store store, t *transfer) error {
			t.begin("deleting " + f.name)
			return store.remove(ctx, f.name)
		})
		if err == nil {
			s.log.Info("old backup deleted", "file", f.name)
			s.tell("deleted " + f.name)
			continue
		}

		s.warn("retain", fmt.Sprintf("cannot delete the old backup %s: %v", f.name, err))
		if errors.Is(err, errStalled) || ctx.Err() != nil {
			return
		}
	}
}

// selectExpired returns the backups that retain allows deleting, and warns about those that stay for another reason.
func (s *snapshot) selectExpired(files []backupFile, newest backupFile) (expired []backupFile) {
	const maxNames = 3
	var otherCluster, larger []string
	kept := 1 // the newest

	for _, f := range files {
		switch {
		case f.clusterID != newest.clusterID:
			otherCluster = append(otherCluster, f.name)
		case !f.time.Before(newest.time): // so that two writers cannot delete each other's new file
		case f.keys > 2*newest.keys:
			larger = append(larger, f.name)
		case kept < s.Settings.Actions.Snapshot.Retain:
			kept++
		default:
			expired = append(expired, f)
		}
	}

	if len(otherCluster) > 0 {
		s.warn("retain", "these backups are from before a restore, or from another cluster with this name, "+
			"and are kept until you delete them: "+display.List(otherCluster, maxNames))
	}
	if len(larger) > 0 {
		s.warn("retain", fmt.Sprintf("the cluster may have been wiped, so the backups with more than twice its number of keys (%d) "+
			"are kept until you delete them: %s", newest.keys, display.List(larger, maxNames)))
	}
	return expired
}
