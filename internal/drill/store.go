// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
)

// selectStore returns the configuration of the backup store that the flags select.
func selectStore(o Options) (config.Backup, error) {
	if o.Snapshot != "" {
		return singleFileStore(o.Snapshot)
	}

	cfg, err := config.NewLoader(o.ConfigFile).Load()
	if err != nil {
		return config.Backup{}, err
	}

	// Ignore configuration errors in clusters that --cluster does not select.
	cfg.FailedClusters = slices.DeleteFunc(cfg.FailedClusters, func(failed config.Failure) bool {
		return !selects(o.Cluster, failed.Name)
	})
	if err := cfg.Err(); err != nil {
		return config.Backup{}, err
	}

	var selected []config.Backup
	var names []string
	for _, cluster := range cfg.Clusters {
		for _, store := range cluster.Backups {
			names = append(names, cluster.Name+"/"+store.Name)
			if selects(o.Cluster, cluster.Name) && selects(o.Store, store.Name) {
				selected = append(selected, store)
			}
		}
	}

	if len(selected) != 1 {
		return config.Backup{}, fmt.Errorf("%d backup stores match: use --cluster and --store to select one (configured: %s)",
			len(selected), cmp.Or(strings.Join(names, ", "), "none"))
	}
	return selected[0], nil
}

// singleFileStore returns the configuration of a backup store that contains only the given snapshot.
func singleFileStore(snapshot string) (config.Backup, error) {
	path, err := filepath.EvalSymlinks(snapshot)
	if err != nil {
		return config.Backup{}, fmt.Errorf("--snapshot: %w", err)
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return config.Backup{}, fmt.Errorf("--snapshot: %s is not a regular file", snapshot)
	}
	return config.Backup{Path: path}, nil
}

// selects reports whether a flag's value selects name. An empty value selects every name.
func selects(flagValue, name string) bool { return flagValue == "" || flagValue == name }
