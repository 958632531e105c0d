// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcdops/etcdops/remediate"
)

// pauseFile returns the file whose existence pauses a cluster, or all clusters if cluster is empty.
func pauseFile(stateDir, cluster string) string {
	if cluster == "" {
		return filepath.Join(stateDir, "paused")
	}
	return filepath.Join(stateDir, "paused-"+cluster)
}

// Pause keeps the replica that uses stateDir from changing a cluster, or all clusters if cluster is empty.
func Pause(stateDir, cluster string) error {
	// O_EXCL does not follow a symbolic link, which the service's user may have left for root.
	file, err := os.OpenFile(pauseFile(stateDir, cluster), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return file.Close()
}

// Resume ends the pause of a cluster, or every pause if cluster is empty.
func Resume(stateDir, cluster string) error {
	entries, err := os.ReadDir(stateDir)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		file := filepath.Join(stateDir, entry.Name())
		isAnyPause := file == pauseFile(stateDir, "") || strings.HasPrefix(entry.Name(), "paused-")
		if file == pauseFile(stateDir, cluster) || (cluster == "" && isAnyPause) {
			if err := os.Remove(file); err != nil {
				return err
			}
		}
	}

	if exists(pauseFile(stateDir, "")) {
		return fmt.Errorf("cluster %s is still paused because all clusters are; resume without --cluster", cluster)
	}
	return nil
}

// checkPaused returns a *remediate.Refusal if a cluster is paused in stateDir.
func checkPaused(stateDir, cluster string, command remediate.Command) error {
	if exists(pauseFile(stateDir, "")) {
		command.ClusterFlags = command.ClusterFlags[:1] // without --cluster; see newCommand
	} else if !exists(pauseFile(stateDir, cluster)) {
		return nil
	}
	return remediate.Refuse("paused", "this replica is paused; to continue, run %s on its host", command.Format("resume"))
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func (l *loop) checkPaused() error {
	if l.pausedInMemory.Load() {
		return remediate.Refuse("paused", "this replica has paused itself and cannot write to its state directory; restart it to continue")
	}
	return checkPaused(l.settings.StateDir, l.name, l.command)
}

// pauseItself pauses the cluster until a person has looked at it.
func (l *loop) pauseItself() {
	if err := Pause(l.settings.StateDir, l.name); err != nil {
		l.pausedInMemory.Store(true)
	}
	l.log.Error("pausing because a member died during its defragmentation", "reason", l.checkPaused())
}
