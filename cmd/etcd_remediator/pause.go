// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"os"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/server"
)

// runPause runs the pause and resume commands. Without --cluster, they work even if the rest of the file is invalid.
func (f *flags) runPause() int {
	stateDir := config.Default[config.Remediation]().StateDir
	if f.configFile != "" {
		var err error
		if stateDir, err = config.StateDir(f.configFile); err != nil {
			return f.fail(exitUsage, err)
		}

		// serve may never have run. The default directory is not created, since it may be the wrong one.
		_ = os.MkdirAll(stateDir, 0o700) // Pause and Resume report an unusable directory
	}

	subject := "all clusters"
	if f.cluster != "" {
		subject = "cluster " + f.cluster
		if err := config.CheckClusterName(f.configFile, f.cluster); err != nil { // a typo would pause nothing
			return f.fail(exitUsage, err)
		}
	}

	change, result := server.Resume, "resumed %s on %s (state directory %s)\n"
	if f.command == pauseCommand {
		change, result = server.Pause, "paused %s on %s (state directory %s). This affects only this replica, which keeps its leadership "+
			"and still takes rescue snapshots. Other replicas can still act, so pause each of them.\n"
	}
	if err := change(stateDir, f.cluster); err != nil {
		return f.fail(exitFailed, fmt.Errorf("cannot %s: %w", f.command, err))
	}

	host, _ := os.Hostname()
	fmt.Fprintf(f.stdout, result, subject, cmp.Or(host, "this host"), stateDir)
	return exitDone
}
