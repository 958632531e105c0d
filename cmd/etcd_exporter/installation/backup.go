// SPDX-License-Identifier: Apache-2.0

package installation

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/display"
)

// overdue is the age, in intervals, at which EtcdBackupStale fires by default.
const overdue = 2

func (r *report) backups(exporters []*process) {
	var stores []string
	for _, p := range exporters {
		for _, s := range p.all("etcdops_backup_interval_seconds") {
			stores = append(stores, s.labels["store"])
		}
	}
	slices.Sort(stores)
	stores = slices.Compact(stores)

	if len(stores) == 0 {
		r.add(notWatched, "backups", "no store is configured", "set backups.directory")
		r.add(notWatched, "restore drill", "no backup is restored as a test", "set backups.directory, drill.enabled=true and drill.node")
	}
	for _, store := range stores {
		r.store(exporters, store)
		r.drill(exporters, store)
	}
}

// store checks a store that every node has. Most nodes may have no file in it.
func (r *report) store(exporters []*process, store string) {
	const advice = "the exporter's log names the file, and docs/backups.md explains the reason"

	var isBroken, isReading bool
	for _, p := range exporters {
		is := func(name string, value float64) bool {
			return p.has(name, "store", store) && p.first(name, "store", store).value == value
		}
		var reasons []string
		for _, s := range p.all("etcdops_backup_problem", "store", store) {
			reasons = append(reasons, s.labels["reason"])
		}

		isUnreadable := is("etcdops_backup_store_up", 0) || slices.Contains(reasons, "unreadable")
		isListed := p.has("etcdops_backup_store_up", "store", store)
		hasFile := p.has("etcdops_backup_timestamp_seconds", "store", store)
		switch {
		case isUnreadable:
			isBroken = true
			r.add(failed, "backups", "store "+store+" cannot be read", seeLog, p.name())
		case is("etcdops_backup_verified", 0):
			isBroken = true
			r.add(failed, "backups", "the newest file of store "+store+" is invalid: "+strings.Join(reasons, ", "), advice, p.name())
		case is("etcdops_backup_verified", 1):
		case len(reasons) > 0:
			r.add(unknown, "backups", "store "+store+" has files that are not verified: "+strings.Join(reasons, ", "), advice, p.name())
		case hasFile || !isListed:
			isReading = true
		}
	}

	p, at := newest(exporters, "etcdops_backup_valid_timestamp_seconds", store)
	switch {
	case p != nil:
		interval := time.Duration(p.first("etcdops_backup_interval_seconds", "store", store).value) * time.Second
		text := "the newest valid file of store " + store + " is " + display.Whole(p.age(at)) + " old"
		switch {
		case p.age(at) <= overdue*interval:
			r.add(ok, "backups", text, "", p.name())
		case isReading:
			r.add(pending, "backups", text+", and another file is not verified yet", "", p.name())
		default:
			r.add(failed, "backups", text+", but one is due every "+display.Whole(interval), "repair the job that takes backups, or correct backups.interval", p.name())
		}
	case isBroken:
	case isReading:
		r.add(pending, "backups", "no file of store "+store+" is verified: it is still being read, or the store has verify: false", "")
	default:
		r.add(unknown, "backups", "no node has a backup in store "+store, "take one, or correct backups.directory and backups.pattern")
	}
}

func (r *report) drill(exporters []*process, store string) {
	var isConfigured, isListed bool
	for _, p := range exporters {
		isConfigured = isConfigured || p.has("etcdops_backup_restore_drill_interval_seconds", "store", store)
		isListed = isListed || p.has("etcdops_backup_store_up", "store", store)
	}

	p, at := newest(exporters, "etcdops_backup_restore_drill_timestamp_seconds", store)
	switch {
	case !isListed:
		r.add(pending, "restore drill", "store "+store+" has not been read yet", "")
	case !isConfigured:
		r.add(notWatched, "restore drill", "no backup of store "+store+" is restored as a test", "set drill.enabled=true and drill.node")
	case p == nil:
		r.add(unknown, "restore drill", "no result for store "+store+" yet", "start the drill now: helm get notes prints the command")
	case p.first("etcdops_backup_restore_drill_success", "store", store).value == 1:
		r.add(ok, "restore drill", "restored a backup of store "+store+" "+display.Whole(p.age(at))+" ago", "", p.name())
	default:
		r.add(failed, "restore drill", "failed for store "+store+" "+display.Whole(p.age(at))+" ago", "the log of the drill's Job has the reason", p.name())
	}
}

// newest returns the exporter with the highest timestamp of a store, or nil if none has one.
func newest(exporters []*process, name, store string) (*process, float64) {
	at := func(p *process) float64 { return p.first(name, "store", store).value }

	p := slices.MaxFunc(exporters, func(a, b *process) int { return cmp.Compare(at(a), at(b)) })
	if at(p) == 0 {
		return nil, 0
	}
	return p, at(p)
}
