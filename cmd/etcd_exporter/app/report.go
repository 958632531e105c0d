// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"io"
	"regexp"
	"runtime"
	"slices"
	"time"

	"github.com/prometheus/common/version"
	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/internal/kubernetes"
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

// report is the output of the report command. The output is meant to be published, so every field is copied
// explicitly to keep private data out.
type report struct {
	Version  string          `json:"version"`
	Platform string          `json:"platform"`
	Contains string          `json:"contains"`
	LeftOut  string          `json:"left_out"`
	Clusters []clusterReport `json:"clusters"`
}

type clusterReport struct {
	clusterFacts
	keyFacts
	BackupContents []backupContents `json:"backup_contents,omitempty"`
}

// backupContents lists the largest resources in a store's newest valid snapshot.
type backupContents struct {
	Store     string          `json:"store"`
	Resources []resourceUsage `json:"resources"`
}

type resourceUsage struct {
	Name     string `json:"name"`
	Keys     int64  `json:"keys"`
	Bytes    int64  `json:"bytes"`
	OldBytes int64  `json:"old_bytes"`
}

// Report inspects the target's clusters and writes the results as JSON that is safe to attach to a public
// issue. The inspection ends after timeout. A cluster that is down does not cause an error.
func Report(ctx context.Context, o Options, target Target, timeout time.Duration, out io.Writer) error {
	found, source, err := target.find(maxReportClusters)
	if err != nil {
		return err
	}

	r := report{
		Version:  version.Info(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Contains: reportContains,
		LeftOut:  reportLeavesOut,
		Clusters: make([]clusterReport, len(found)),
	}

	group, ctx := errgroup.WithContext(ctx)
	for i, cfg := range found {
		group.Go(func() error {
			in, err := inspect(ctx, o, cfg, timeout)
			if err != nil {
				return err
			}

			r.Clusters[i] = in.report(source)
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}

	return printJSON(out, r)
}

// report returns the results of the inspection without any private data.
func (in *inspection) report(source string) clusterReport {
	r := clusterReport{clusterFacts: in.facts(source, time.Now()), keyFacts: publicKeyFacts(in.keyFacts())}

	for i, p := range r.Problems {
		r.Problems[i].Command = "" // the command would need flags that reveal user and file names
		r.Problems[i].Details = redactBuckets(p.Details)
	}

	for i, b := range r.Backups {
		r.Backups[i].Problems = redactBuckets(b.Problems)
	}

	for _, s := range in.stores {
		if s.Usage == nil {
			continue
		}

		contents := backupContents{Store: s.config.Name, Resources: []resourceUsage{}}
		byResource := s.Usage.Tables(maxListedGroups)[0]
		for _, row := range byResource.Rows {
			contents.Resources = append(contents.Resources, resourceUsage{
				Name:     publicName(row.Name),
				Keys:     row.Keys,
				Bytes:    row.Bytes,
				OldBytes: row.OldBytes,
			})
		}
		r.BackupContents = append(r.BackupContents, contents)
	}
	return r
}

// publicKeyFacts returns a copy with private names redacted. Errors contain no keys, so they are kept.
func publicKeyFacts(private keyFacts) keyFacts {
	public := keyFacts{KeyCounts: []keyCountFacts{}}
	for _, c := range private.KeyCounts {
		count := keyCountFacts{Prefix: publicName(c.Prefix), Keys: c.Keys, Hint: c.Hint, Error: c.Error}

		// Group names are resource names only under the default Kubernetes prefixes. Elsewhere, even
		// "secrets" may be a private name, such as a namespace.
		hasResources := slices.Contains(kubernetes.DefaultRoots(), c.Prefix)
		for _, g := range c.Groups {
			group := groupCount{Name: redacted, Keys: g.Keys}
			if hasResources {
				group.Name = publicName(g.Name)
			}
			count.Groups = append(count.Groups, group)
		}
		public.KeyCounts = append(public.KeyCounts, count)
	}

	if private.Estimate != nil {
		public.Estimate = publicEstimate(private.Estimate)
	}
	return public
}

// publicEstimate returns a copy that omits namespaces and individual keys and redacts private names.
func publicEstimate(private *estimateFacts) *estimateFacts {
	public := &estimateFacts{
		Keys:             private.Keys,
		Bytes:            private.Bytes,
		UnexplainedBytes: private.UnexplainedBytes,
		Error:            private.Error,
	}
	if private.Prefix != "" {
		public.Prefix = publicName(private.Prefix)
	}

	for _, g := range private.Groups {
		public.Groups = append(public.Groups, groupSize{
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
