// SPDX-License-Identifier: Apache-2.0

package stack

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

const (
	eventPrefix  = "/registry/events/"
	valueBytes   = 256 << 10
	maxBatchPuts = 100 // etcd accepts up to 128 operations in a transaction
)

// Flood writes n Kubernetes events.
func (s *Stack) Flood(ctx context.Context, n int) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	const namespaces = 7

	var batch []clientv3.Op
	for i := range n {
		namespace := fmt.Sprintf("team-%02d", i%namespaces)
		name := fmt.Sprintf("web-%07d", i)
		value, err := kubernetestest.Event(kubernetes.Event{
			Namespace:     namespace,
			Name:          name,
			Reason:        "BackOff",
			Component:     "kubelet",
			LastTimestamp: time.Now(),
		})
		if err != nil {
			return err
		}

		batch = append(batch, clientv3.OpPut(eventPrefix+namespace+"/"+name, string(value)))
		isFull := len(batch) == maxBatchPuts
		isLast := i == n-1
		if !isFull && !isLast {
			continue
		}

		if _, err := client.Txn(ctx).Then(batch...).Commit(); err != nil {
			return fmt.Errorf("flood: %w", err)
		}
		batch = nil
	}
	return nil
}

// Events returns the number of Kubernetes events in etcd.
func (s *Stack) Events(ctx context.Context) (int64, error) {
	client, err := s.Lab.Client()
	if err != nil {
		return 0, err
	}

	got, err := client.Get(ctx, eventPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, err
	}
	return got.Count, nil
}

// Fragment writes the given amount of data, deletes it, and compacts. It then waits until every member
// that responds reports that at most a third of its database is in use.
func (s *Stack) Fragment(ctx context.Context, mebibytes int) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	value := strings.Repeat("x", valueBytes)
	keys := (mebibytes << 20) / valueBytes
	for i := range keys {
		if _, err := client.Put(ctx, fmt.Sprintf("/stack/fill/%06d", i), value); err != nil {
			return fmt.Errorf("fragment: %w", err)
		}
	}

	deleted, err := client.Delete(ctx, "/stack/fill/", clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("fragment: %w", err)
	}
	if _, err := client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		return fmt.Errorf("fragment: %w", err)
	}

	return Await(ctx, time.Minute, "all databases have free space", func() error {
		if err := s.Write(ctx); err != nil { // a follower updates DbSizeInUse only on the next write
			return err
		}

		for _, m := range s.Lab.Members() {
			statusCtx, cancel := context.WithTimeout(ctx, time.Second)
			status, err := client.Status(statusCtx, m.ClientURL())
			cancel()
			if err == nil && status.DbSizeInUse > status.DbSize/3 {
				return fmt.Errorf("%s: %d of %d bytes in use", m.Name(), status.DbSizeInUse, status.DbSize)
			}
		}
		return nil
	})
}

// Fill overwrites one key until a database reaches its quota. A compaction can then free every value
// but the last.
func (s *Stack) Fill(ctx context.Context) error {
	client, err := s.Lab.Client()
	if err != nil {
		return err
	}

	value := strings.Repeat("x", valueBytes)
	for err == nil {
		_, err = client.Put(ctx, "/stack/busy", value)
	}
	if errors.Is(err, rpctypes.ErrNoSpace) {
		return nil
	}
	return fmt.Errorf("fill: %w", err)
}

// Write writes a single key. It fails if the cluster does not accept the write within 5 seconds.
func (s *Stack) Write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	client, err := s.Lab.Client()
	if err != nil {
		return err
	}
	_, err = client.Put(ctx, "/stack/last", time.Now().String())
	return err
}

// TakeBackup writes a snapshot to the backup store.
func (s *Stack) TakeBackup(ctx context.Context) error {
	return errors.Join(os.MkdirAll(s.BackupDir(), 0o700), s.Lab.Snapshot(ctx, filepath.Join(s.BackupDir(), "script.db")))
}

// AgeBackups backdates all backups so that they have the given age.
func (s *Stack) AgeBackups(age time.Duration) error {
	files, err := filepath.Glob(filepath.Join(s.BackupDir(), "*.db"))
	then := time.Now().Add(-age)
	for _, file := range files {
		err = errors.Join(err, os.Chtimes(file, then, then))
	}
	return err
}
