// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/metric"
)

// overdueIntervals is how many backup intervals may pass before EtcdBackupStale fires by default.
const overdueIntervals = 2

// checkBackups checks the backups and the restore drill of every configured store.
func (r *report) checkBackups(exporters []*process) {
	var stores []string
	for _, p := range exporters {
		for _, s := range p.all(collector.BackupInterval) {
			stores = append(stores, s.labels["store"])
		}
	}
	slices.Sort(stores)
	stores = slices.Compact(stores)

	if len(stores) == 0 {
		r.add(notMonitored, "backups", "no store is configured", "set backups.directory")
		r.add(notMonitored, "restore drill", "backups are not tested by restoring them",
			"set backups.directory, drill.enabled=true, and drill.node")
	}
	for _, store := range stores {
		r.checkStore(exporters, store)
		r.checkDrill(exporters, store)
	}
}

// checkStore checks a store across all nodes. It is normal for some nodes to have no backups.
func (r *report) checkStore(exporters []*process, store string) {
	var anyBroken, anyReading bool
	for _, p := range exporters {
		isBroken, isReading := r.checkStoreFiles(p, store)
		anyBroken = anyBroken || isBroken
		anyReading = anyReading || isReading
	}

	p, timestamp := newest(exporters, collector.BackupValidTimestamp, store)
	switch {
	case p != nil:
		r.checkBackupAge(p, store, p.age(timestamp), anyReading)
	case anyBroken: // already reported
	case anyReading:
		r.add(pending, "backups",
			"no file in store "+store+" has been verified (the store is still being read, or verification is disabled)", "")
	default:
		r.add(unknown, "backups", "no node has a backup in store "+store,
			"take a backup, or correct backups.directory and backups.pattern")
	}
}

// checkStoreFiles reports unreadable, invalid, and unverifiable files on one node. isBroken is true if a
// check failed, and isReading is true if the exporter has not finished reading the store or verification is
// disabled.
func (r *report) checkStoreFiles(p *process, store string) (isBroken, isReading bool) {
	const advice = "find the file in the exporter's log, and look up the reason in docs/backups.md"

	// equals reports whether the store's series has the given value. A missing series does not equal 0.
	equals := func(def *metric.Definition, value float64) bool {
		return p.has(def, "store", store) && p.first(def, "store", store).value == value
	}
	isListed := p.has(collector.BackupStoreUp, "store", store)
	hasFile := p.has(collector.BackupTimestamp, "store", store)

	var reasons []string
	for _, s := range p.all(collector.BackupProblem, "store", store) {
		reasons = append(reasons, s.labels["reason"])
	}
	details := strings.Join(reasons, ", ")

	switch {
	case equals(collector.BackupStoreUp, 0) || slices.Contains(reasons, "unreadable"):
		isBroken = true
		r.add(failed, "backups", "store "+store+" or a file in it cannot be read", adviceCheckLog, p.name())
	case equals(collector.BackupVerified, 0):
		isBroken = true
		r.add(failed, "backups", "the newest file in store "+store+" is invalid: "+details, advice, p.name())
	case equals(collector.BackupVerified, 1): // nothing to report
	case len(reasons) > 0:
		r.add(unknown, "backups", "store "+store+" has files that could not be verified: "+details, advice, p.name())
	case hasFile || !isListed: // verification or the first listing is still in progress
		isReading = true
	}
	return isBroken, isReading
}

// checkBackupAge checks the age of the newest valid backup, which exporter p found. isReading is true if any
// exporter is still reading the store and might find a newer backup.
func (r *report) checkBackupAge(p *process, store string, age time.Duration, isReading bool) {
	interval := time.Duration(p.first(collector.BackupInterval, "store", store).value) * time.Second
	text := fmt.Sprintf("the newest valid file in store %s is %s old", store, display.Duration(age))

	switch {
	case age <= overdueIntervals*interval:
		r.add(ok, "backups", text, "", p.name())
	case isReading:
		r.add(pending, "backups", text+", and another file has not been verified yet", "", p.name())
	default:
		r.add(failed, "backups", text+", but a backup is due every "+display.Duration(interval),
			"fix the backup job, or correct backups.interval", p.name())
	}
}

// checkDrill checks the latest restore drill result for a store.
func (r *report) checkDrill(exporters []*process, store string) {
	var isConfigured, isListed bool
	for _, p := range exporters {
		isConfigured = isConfigured || p.has(collector.DrillInterval, "store", store)
		isListed = isListed || p.has(collector.BackupStoreUp, "store", store)
	}

	p, timestamp := newest(exporters, collector.DrillTimestamp, store)
	switch {
	case !isListed:
		r.add(pending, "restore drill", "store "+store+" has not been read yet", "")
	case !isConfigured:
		r.add(notMonitored, "restore drill", "backups in store "+store+" are not tested by restoring them",
			"set drill.enabled=true and drill.node")
	case p == nil:
		r.add(unknown, "restore drill", "no result for store "+store+" yet",
			"to start the drill now, use the command shown by helm get notes")
	case p.first(collector.DrillSuccess, "store", store).value == 1:
		text := fmt.Sprintf("restored a backup from store %s %s ago", store, display.Duration(p.age(timestamp)))
		r.add(ok, "restore drill", text, "", p.name())
	default:
		text := fmt.Sprintf("failed for store %s %s ago", store, display.Duration(p.age(timestamp)))
		r.add(failed, "restore drill", text, "check the log of the drill's Job", p.name())
	}
}

// newest finds the latest value of a timestamp metric for a store. It returns the exporter that
// reports the value, along with the value itself, or nil if no exporter reports the metric.
func newest(exporters []*process, def *metric.Definition, store string) (*process, float64) {
	timestamp := func(p *process) float64 { return p.first(def, "store", store).value }

	latest := slices.MaxFunc(exporters, func(a, b *process) int { return cmp.Compare(timestamp(a), timestamp(b)) })
	if timestamp(latest) == 0 {
		return nil, 0
	}
	return latest, timestamp(latest)
}
