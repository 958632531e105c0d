// SPDX-License-Identifier: Apache-2.0

// Package verifysnapshot implements the verify-snapshot command.
package verifysnapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"text/tabwriter"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/usage"
)

// maxRows is the maximum number of rows per table.
const maxRows = 10

// Result is what --output=json prints for each file.
type Result struct {
	File          string `json:"file"`
	Valid         bool   `json:"valid"`
	SizeBytes     int64  `json:"size_bytes"`     // size of the file
	SnapshotBytes int64  `json:"snapshot_bytes"` // decompressed size, or 0 if unknown
	Compression   string `json:"compression"`    // see backup.Reader
	SHA256        string `json:"sha256"`         // empty if the file was not read to the end

	// ContentsRead is true if the contents were read. Otherwise, the other fields in this block are not set.
	ContentsRead    bool                     `json:"walked"`
	Revision        int64                    `json:"revision"`
	CompactRevision int64                    `json:"compact_revision"`
	Keys            int64                    `json:"keys"`
	Contents        []usage.Table            `json:"contents"`
	Secrets         map[string]int64         `json:"secrets"` // number of Kubernetes Secrets, by encryption method
	Buckets         map[string]backup.Bucket `json:"buckets"`
	FreeBytes       int64                    `json:"free_bytes"`
	Members         []string                 `json:"members"` // member names

	Reason   string    `json:"reason"`  // why the file is not valid
	Problem  string    `json:"problem"` // the error message for Reason
	Unknown  bool      `json:"unknown"` // the file could not be verified but may be valid
	Warnings []Warning `json:"warnings"`

	contents *backup.Contents
}

// Warning is a condition that would keep a restored cluster from working until an operator intervenes.
type Warning struct {
	Reason  string `json:"reason"`
	Problem string `json:"problem"`
}

// verdict returns the text for the VERDICT column.
func (r Result) verdict() string {
	details := r.Reason + ": " + display.Printable(r.Problem)

	switch {
	case r.Valid:
		return "valid"
	case r.Unknown:
		return "UNKNOWN: " + details
	default:
		return "INVALID: " + details
	}
}

// Run verifies the files, prints the results as text or JSON, and reports whether all files are valid. If
// contents is set, the text output also shows what takes up space.
func Run(ctx context.Context, files []string, ageIdentityFile, output string, contents bool, out io.Writer) (bool, error) {
	if contents && len(files) > 2 {
		return false, errors.New("--contents takes one snapshot, or two to compare")
	}

	valid := true
	var results []Result
	for _, name := range files {
		r := verify(ctx, name, ageIdentityFile)
		if ctx.Err() != nil {
			return false, fmt.Errorf("interrupted while reading %s", name)
		}
		valid = valid && r.Valid
		results = append(results, r)
	}

	if output == "json" {
		return valid, display.JSON(out, results)
	}

	if err := writeResults(out, results); err != nil {
		return valid, err
	}
	if !contents {
		return valid, nil
	}
	return valid, writeContents(out, results)
}

// writeResults prints a table with one row per file, followed by any warnings.
func writeResults(out io.Writer, results []Result) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "FILE\tSIZE\tREVISION\tKEYS\tSHA256\tVERDICT")

	for _, r := range results {
		revision := "-"
		keys := "-"
		if r.ContentsRead {
			revision = strconv.FormatInt(r.Revision, 10)
			keys = strconv.FormatInt(r.Keys, 10)
		}

		size := display.Size(max(r.SnapshotBytes, r.SizeBytes)) // SnapshotBytes is 0 if unknown
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%.12s\t%s\n",
			display.Printable(r.File), size, revision, keys, cmp.Or(r.SHA256, "-"), r.verdict())
	}
	if err := w.Flush(); err != nil {
		return err
	}

	for _, r := range results {
		for _, warning := range r.Warnings {
			fmt.Fprintf(out, "Warning: %s: %s\n", display.Printable(r.File), warning.Problem)
		}
	}
	return nil
}

// verify verifies one file.
func verify(ctx context.Context, name, ageIdentityFile string) Result {
	v, err := backup.VerifyFile(ctx, name, ageIdentityFile)

	r := Result{File: name, Valid: err == nil && v.Valid(), SnapshotBytes: v.Size, Compression: v.Compression}
	if info, err := os.Stat(name); err == nil { // otherwise, the verification has failed too
		r.SizeBytes = info.Size()
	}
	if v.SHA256 != [32]byte{} {
		r.SHA256 = fmt.Sprintf("%x", v.SHA256)
	}

	if v.Contents != nil {
		r.addContents(v.Contents)
	}
	for _, w := range v.Warnings(backup.DefaultQuota) {
		r.Warnings = append(r.Warnings, Warning{Reason: w.Reason, Problem: w.Err.Error()})
	}

	switch {
	case err != nil:
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
			err = pathErr.Err // the file name has its own column
		}
		r.setProblem(&backup.Problem{Reason: backup.ReasonUnreadable, Err: err})
		r.Unknown = true
	case v.Problem != nil:
		r.setProblem(v.Problem)
	case v.SkipReason != nil:
		r.setProblem(v.SkipReason)
		r.Unknown = true
	}
	return r
}

func (r *Result) setProblem(p *backup.Problem) {
	r.Reason = p.Reason
	r.Problem = p.Err.Error()
}

func (r *Result) addContents(c *backup.Contents) {
	r.contents = c
	r.ContentsRead = true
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
