// SPDX-License-Identifier: Apache-2.0

// Package verifysnapshot implements the command verify-snapshot.
package verifysnapshot

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/usage"
)

const maxRows = 10 // per table

// Result is what --output=json prints for each file.
type Result struct {
	File            string                   `json:"file"`
	Valid           bool                     `json:"valid"`
	SizeBytes       int64                    `json:"size_bytes"`     // of the file
	SnapshotBytes   int64                    `json:"snapshot_bytes"` // decompressed; 0 if unknown
	Compression     string                   `json:"compression"`    // empty, gzip, zstd or zip
	SHA256          string                   `json:"sha256"`         // of the database; empty if the file was not read completely
	Walked          bool                     `json:"walked"`         // whether the contents were read, which the next eight fields need
	Revision        int64                    `json:"revision"`
	CompactRevision int64                    `json:"compact_revision"`
	Keys            int64                    `json:"keys"`
	Contents        []usage.Table            `json:"contents"`
	Secrets         map[string]int64         `json:"secrets"` // of Kubernetes, by the way they are encrypted
	Buckets         map[string]backup.Bucket `json:"buckets"`
	FreeBytes       int64                    `json:"free_bytes"`
	Members         []string                 `json:"members"` // their names
	Reason          string                   `json:"reason"`  // why it is not valid
	Problem         string                   `json:"problem"` // details of the reason
	Unknown         bool                     `json:"unknown"` // it could not be verified, and may be valid
	Warnings        []Warning                `json:"warnings"`

	contents *backup.Contents
}

// Warning is something that would stop the restored cluster until an operator undoes it.
type Warning struct {
	Reason  string `json:"reason"`
	Problem string `json:"problem"`
}

func (r Result) verdict() string {
	switch details := r.Reason + ": " + display.Clean(r.Problem, 300); {
	case r.Valid:
		return "valid"
	case r.Unknown:
		return "UNKNOWN: " + details
	default:
		return "INVALID: " + details
	}
}

// Run verifies the files, prints a line or a JSON object for each, and reports whether all are
// valid. It writes the progress to terminal, which may be nil.
func Run(ctx context.Context, files []string, output string, contents bool, out, terminal io.Writer) (valid bool, err error) {
	if contents && len(files) > 2 {
		return false, errors.New("--contents takes one snapshot, or two to compare")
	}
	valid = true
	var results []Result
	for _, name := range files {
		r := verify(ctx, name, terminal)
		if ctx.Err() != nil {
			return false, fmt.Errorf("interrupted while reading %s", name)
		}
		valid = valid && r.Valid
		results = append(results, r)
	}
	if output == "json" {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return valid, encoder.Encode(results)
	}
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "FILE\tSIZE\tREVISION\tKEYS\tSHA256\tVERDICT")
	for _, r := range results {
		revision, keys := "-", "-"
		if r.Walked {
			revision, keys = strconv.FormatInt(r.Revision, 10), strconv.FormatInt(r.Keys, 10)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%.12s\t%s\n", display.Clean(r.File, 300), display.Size(max(r.SnapshotBytes, r.SizeBytes)), revision, keys, cmp.Or(r.SHA256, "-"), r.verdict())
	}
	if err := w.Flush(); err != nil {
		return valid, err
	}

	for _, r := range results {
		for _, warning := range r.Warnings {
			fmt.Fprintf(out, "Warning: %s: %s\n", display.Clean(r.File, 300), warning.Problem)
		}
	}
	if !contents {
		return valid, nil
	}
	return valid, writeContents(out, results)
}

func verify(ctx context.Context, name string, terminal io.Writer) Result {
	var size int64
	if info, err := os.Stat(name); err == nil {
		size = info.Size()
	}
	var shown time.Time
	v, err := backup.VerifyFile(ctx, name, "", func(read int64) {
		if terminal != nil && time.Since(shown) > 100*time.Millisecond {
			shown = time.Now()
			fmt.Fprintf(terminal, "\r\x1b[K%3d%% %s", 100*read/max(size, read, 1), display.Clean(filepath.Base(name), 60))
		}
	})
	if terminal != nil {
		fmt.Fprint(terminal, "\r\x1b[K")
	}

	r := Result{File: name, Valid: err == nil && v.Valid(), SizeBytes: size, SnapshotBytes: v.Size, Compression: v.Compression}
	if v.SHA256 != [32]byte{} {
		r.SHA256 = fmt.Sprintf("%x", v.SHA256)
	}
	if v.Contents != nil {
		r.addContents(v.Contents)
	}
	for _, w := range v.Warnings(backup.DefaultQuota) {
		r.Warnings = append(r.Warnings, Warning{Reason: w.Reason, Problem: w.Err.Error()})
	}

	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err // the name is printed in another column
	}
	problem := cmp.Or(v.Problem, v.Skipped)
	if err != nil {
		problem = &backup.Problem{Reason: backup.ReasonUnreadable, Err: err}
	}
	if problem != nil {
		r.Reason = problem.Reason
		r.Problem = problem.Err.Error()
		r.Unknown = problem != v.Problem
	}
	return r
}

func (r *Result) addContents(c *backup.Contents) {
	r.contents = c
	r.Walked = true
	r.Revision = c.Revision
	r.CompactRevision = c.CompactRevision
	r.Keys = c.Keys
	r.Contents = c.Usage.Tables(maxRows)
	r.Secrets = c.Usage.Secrets
	r.Buckets = c.Buckets
	r.FreeBytes = c.FreeBytes

	for _, m := range c.Members {
		r.Members = append(r.Members, m.Name)
	}
	slices.Sort(r.Members)
}
