// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

// LoginNeedsQuorum is the explanation given when a login times out during a rescue.
const LoginNeedsQuorum = "a login with a password needs a quorum; " +
	"use a client certificate whose common name is a user with the root role, or copy the member's data directory"

// IsRescue reports whether the run takes a snapshot because the cluster has lost quorum.
func (c *RunContext) IsRescue() bool { return c.Outage && c.Policy.Action == config.ActionSnapshot }

// IsRescueOnly reports whether the run is limited to taking a rescue snapshot and therefore has nothing to do
// while the cluster has quorum.
func (c *RunContext) IsRescueOnly() bool {
	forQuorumLoss := c.Policy.Action == config.ActionSnapshot && c.Run.Trigger.Alert == config.QuorumLostAlert
	return forQuorumLoss || c.Policy.IsRescueOnly()
}

// NeedsRescue reports whether the policy takes snapshots and a member is responding but has lost quorum.
func (c *RunContext) NeedsRescue() bool {
	return c.Policy.Action == config.ActionSnapshot && len(c.Observation.Survivors()) > 0
}

// RescueDirectory returns the directory for rescue snapshots. It prefers the policy's store and falls back to
// c.DefaultRescueDirectory if there is no store or the store is not writable. The directory may not exist yet.
// The result is empty if neither is configured.
func (c *RunContext) RescueDirectory() string {
	store := c.SnapshotStore()
	if store == nil {
		return c.DefaultRescueDirectory
	}

	dir := store.Config.Directory()
	writable := unix.Access(ExistingAncestor(dir), unix.W_OK) == nil
	if !writable && c.DefaultRescueDirectory != "" {
		return c.DefaultRescueDirectory
	}
	return dir
}

// ExistingAncestor returns dir if it exists, and otherwise its nearest existing ancestor.
func ExistingAncestor(dir string) string {
	for errors.Is(unix.Access(dir, unix.F_OK), fs.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}

// noSnapshotSourceError explains why no member can provide a snapshot.
func noSnapshotSourceError(o *etcd.Observation) error {
	for _, e := range o.Endpoints {
		if etcd.IsLoginTimeout(e.StatusErr) {
			return refusePlan("cannot authenticate to %s: %s", e.URL, LoginNeedsQuorum)
		}
	}

	reasons := []string{
		"no member is responding to status requests " +
			"(if a member was restarted without a quorum, stop it and copy its member/snap/db file)",
	}
	for _, e := range o.Endpoints {
		if e.StatusErr != nil {
			reasons = append(reasons, fmt.Sprintf("%s: %v", e.URL, e.StatusErr))
		}
	}
	return refusePlan("%s", strings.Join(reasons, "; "))
}
