// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"

	"github.com/etcdops/etcdops/internal/disk"
)

// DrillResult is the result of a restore drill, which etcd_restore_drill writes to a file.
type DrillResult struct {
	Success  bool      `json:"success"`
	Time     time.Time `json:"time"`            // when the drill finished
	Store    string    `json:"store,omitempty"` // store that the snapshot came from
	Snapshot string    `json:"snapshot,omitempty"`
	Revision int64     `json:"revision,omitempty"` // revision of the restored member
	Keys     int64     `json:"keys,omitempty"`     // number of keys in the restored member
	Seconds  float64   `json:"seconds,omitempty"`  // duration of the drill
	Reason   string    `json:"reason,omitempty"`   // why the drill failed

	// RecoverySeconds maps each phase of a successful restore to its duration in seconds.
	RecoverySeconds map[string]float64 `json:"recovery_seconds,omitempty"`
	// Resources is the number of resource types that kube-apiserver listed.
	Resources int `json:"resources,omitempty"`
	// Objects is the number of objects that kube-apiserver returned.
	Objects int64 `json:"objects,omitempty"`
	// Failures is the number of objects that kube-apiserver did not return, by reason.
	Failures map[string]int64 `json:"failures,omitempty"`
}

// ReadDrillResult reads a drill result file. The error wraps fs.ErrNotExist if no drill has run yet.
func ReadDrillResult(name string) (DrillResult, error) {
	text, err := disk.ReadFile(name)
	if err != nil {
		return DrillResult{}, err
	}

	var d DrillResult
	if err := json.Unmarshal(text, &d); err != nil {
		return DrillResult{}, fmt.Errorf("%s: %w", name, err)
	}
	if d.Time.IsZero() {
		return DrillResult{}, fmt.Errorf("%s: the drill result has no time field", name)
	}
	return d, nil
}

// WriteDrillResult atomically replaces a drill result file.
func WriteDrillResult(name string, d DrillResult) error {
	text, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return err
	}

	// The exporter runs as a different user and must be able to read the file.
	return renameio.WriteFile(name, append(text, '\n'), 0o644, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(name)))
}
