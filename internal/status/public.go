// SPDX-License-Identifier: Apache-2.0

package status

import (
	"context"
	"io"
	"regexp"
	"runtime"

	"github.com/prometheus/common/version"
	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/usage"
)

const (
	// maxReportClusters is the maximum number of clusters in a report, all of which are inspected
	// concurrently.
	maxReportClusters = 4
	// redacted replaces private text in a report.
	redacted = "(redacted)"

	reportContains = "addresses; names of clusters, members, backup stores, and files; error messages; " +
		"certificate subjects, issuers, and hosts; key counts and sizes; " +
		"names of built-in Kubernetes resources and the default prefixes"
	reportLeavesOut = "passwords, tokens, and private keys; values stored in etcd; " +
		"all other parts of keys, including prefixes, namespaces, and custom resources; fields whose value is unknown"
)

// publicReports is the output of the report command.
type publicReports struct {
	Version  string         `json:"version"`
	Platform string         `json:"platform"`
	Contains string         `json:"contains"`
	LeftOut  string         `json:"left_out"`
	Clusters []publicReport `json:"clusters"`
}

// publicReport is a Report without private data.
type publicReport struct {
	*Report
	BackupContents []backupContents `json:"backup_contents,omitempty"`
}

// backupContents lists the largest resources in a store's newest valid snapshot.
type backupContents struct {
	Store     string      `json:"store"`
	Resources []usage.Row `json:"resources"`
}

// PrintPublic inspects the target's clusters and writes the results as JSON that is safe to attach to a public
// issue. A cluster that is down does not cause an error.
func PrintPublic(ctx context.Context, o Options, out io.Writer) error {
	found, source, err := o.Target.Find(maxReportClusters)
	if err != nil {
		return err
	}

	all := publicReports{
		Version:  version.Info(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Contains: reportContains,
		LeftOut:  reportLeavesOut,
		Clusters: make([]publicReport, len(found.Clusters)),
	}

	group, ctx := errgroup.WithContext(ctx)
	for i, cfg := range found.Clusters {
		group.Go(func() error {
			r, err := inspect(ctx, o, cfg, source)
			if err != nil {
				return err
			}

			all.Clusters[i] = redact(r)
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}

	return display.JSON(out, all)
}

// redact removes the private data from r. The parts that can contain keys are copied field by field, so that a new
// field stays private by default.
func redact(r *Report) publicReport {
	public := publicReport{Report: r}

	for i, p := range r.Problems {
		r.Problems[i].Details = redactBuckets(p.Details)
	}
	for i, c := range r.KeyCounts {
		r.KeyCounts[i] = publicKeyCount(c)
	}
	if r.Estimate != nil {
		r.Estimate = publicEstimate(r.Estimate)
	}

	for i, store := range r.Backups {
		r.Backups[i].Problems = redactBuckets(store.Problems)
		if store.Usage == nil {
			continue
		}

		resources := store.Usage.Tables(maxListedGroups)[0].Rows
		for i := range resources {
			resources[i].Name = publicName(resources[i].Name)
		}
		public.BackupContents = append(public.BackupContents, backupContents{Store: store.Name, Resources: resources})
	}
	return public
}

// publicKeyCount returns a copy with private names redacted. Errors contain no keys, so they are kept.
func publicKeyCount(c KeyCount) KeyCount {
	public := KeyCount{Prefix: publicName(c.Prefix), Keys: c.Keys, Time: c.Time, Hint: c.Hint, Error: c.Error}

	// Group names are resource names only under the default Kubernetes prefixes. Elsewhere, even
	// "secrets" may be a private name, such as a namespace.
	hasResources := kubernetes.IsKnownRoot(c.Prefix)
	for _, g := range c.Groups {
		group := GroupCount{Name: redacted, Keys: g.Keys}
		if hasResources {
			group.Name = publicName(g.Name)
		}
		public.Groups = append(public.Groups, group)
	}
	return public
}

// publicEstimate returns a copy that omits namespaces and individual keys and redacts private names.
func publicEstimate(private *Estimate) *Estimate {
	public := &Estimate{
		Keys:             private.Keys,
		Bytes:            private.Bytes,
		UnexplainedBytes: private.UnexplainedBytes,
		Error:            private.Error,
	}
	if private.Prefix != "" {
		public.Prefix = publicName(private.Prefix)
	}

	for _, g := range private.Groups {
		public.Groups = append(public.Groups, keyspace.Usage{
			Resource: publicName(g.Resource),
			Keys:     g.Keys,
			Bytes:    g.Bytes,
			Share:    g.Share,
		})
	}
	return public
}

// publicName redacts a key segment unless it is a well-known Kubernetes name. A segment's position does not
// make it safe: other applications may store keys under /registry/ and put tokens or addresses in any
// segment.
func publicName(name string) string {
	if kubernetes.IsWellKnown(name) {
		return name
	}
	return redacted
}

// bucketName matches a bbolt bucket name in a snapshot error. In a damaged file, the name can contain
// arbitrary data.
var bucketName = regexp.MustCompile(`bucket "(?:[^"\\]|\\.)*"`)

// redactBuckets redacts the bucket names in error messages.
func redactBuckets(messages []string) []string {
	var public []string
	for _, message := range messages {
		public = append(public, bucketName.ReplaceAllLiteralString(message, "bucket "+redacted))
	}
	return public
}
