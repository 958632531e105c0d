// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"errors"
	"maps"
	"regexp"

	"github.com/etcdops/etcdops/collector"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/keyspace/kubernetes"
	"github.com/etcdops/etcdops/internal/usage"
)

const (
	// redacted replaces private text in a report.
	redacted = "(redacted)"
	// reportResources is how many of the largest resources of a backup a report lists.
	reportResources = 10
)

// quoted matches what the verb %q prints.
var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// publicName returns a part of a key only if it is the same in every Kubernetes cluster. The
// position in the key proves nothing: applications put tokens and addresses in any segment,
// and some use /registry/ as well.
func publicName(name string) string {
	if kubernetes.WellKnown(name) {
		return name
	}
	return redacted
}

// publicUsage returns the largest resources, without namespaces and objects.
func publicUsage(u *usage.Usage) usage.Table {
	resources := u.Tables(reportResources)[0]
	for i, row := range resources.Rows {
		resources.Rows[i].Name = publicName(row.Name)
	}
	return resources
}

// publicCount redacts the prefix of a count. plain redacts its groups.
func publicCount(c collector.KeyCount) collector.KeyCount {
	c.Prefix = publicName(c.Prefix)
	c.Err = publicScanError(c.Err)
	return c
}

// publicBackups redacts why a restore drill failed: the reason can name keys and objects.
func publicBackups(r backup.Report) backup.Report {
	if r.Drill.Reason != "" {
		r.Drill.Reason = redacted
	}
	return r
}

// withoutPrefixes returns a copy of the results in which the error of the keyspace collector
// names no prefix.
func withoutPrefixes(r *collector.Results) *collector.Results {
	public := *r
	if err := r.Failing["keyspace"]; err != nil {
		public.Failing = maps.Clone(r.Failing)
		public.Failing["keyspace"] = publicScanError(err)
	}
	return &public
}

// publicScanError redacts the prefix that the error of a scan quotes. err may be nil.
func publicScanError(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(quoted.ReplaceAllString(err.Error(), redacted))
}
