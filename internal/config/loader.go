// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/internal/disk"
)

// RefreshInterval is how often a server calls Loader.Refresh. Unlike inotify, polling works on network file
// systems and with the symbolic links that the kubelet uses to update a volume.
const RefreshInterval = 5 * time.Second

// Failure describes a cluster with an invalid file or missing credentials.
type Failure struct {
	// Name is the cluster's name. If the cluster's file has never been readable, Name is the file name without
	// its extension. A problem that affects no known cluster, such as a missing directory, gets a name too.
	Name   string
	Labels map[string]string // may be missing or incomplete
	Err    error             // includes the file name and line number
}

// Err joins the errors of all failed clusters. It returns nil if no cluster has failed.
func (c *Config) Err() error {
	var errs []error
	for _, f := range c.FailedClusters {
		for line := range strings.SplitSeq(f.Err.Error(), "\n") {
			errs = append(errs, fmt.Errorf("%s (cluster %s)", line, f.Name))
		}
	}
	return errors.Join(errs...)
}

// Loader reads a configuration file and its cluster files. If a cluster becomes invalid, the cluster keeps its last
// valid settings. A Loader is not safe for concurrent use.
type Loader struct {
	file  string
	guard *disk.Guard

	main        *Config                // the content of the main file
	inline      []*definition          // the clusters in the main file
	files       map[string]*definition // the clusters in the cluster files, by path
	directories map[string]fs.FileInfo // the directories of the cluster files, by path
	current     map[string]*definition // the settings in use, by cluster name
}

// NewLoader returns a Loader for a configuration file. It does not read the file yet.
func NewLoader(file string) *Loader { return &Loader{file: file, guard: &disk.Guard{}} }

// Load reads all files. If the main configuration file is invalid, Load returns an error and leaves the Loader
// unchanged. Errors in cluster files are returned in Config.FailedClusters. So are errors in the files that a cluster
// refers to, such as certificates, unless there is only one cluster and cluster_files is not set.
func (l *Loader) Load() (*Config, error) {
	data, err := l.readFile(l.file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.file, err)
	}

	main, diag, err := decodeConfig(l.file, data)
	if err != nil {
		return nil, err
	}
	return l.load(main, diag)
}

// decodeConfig decodes a configuration file without validating it. Values that cannot be decoded are recorded in the
// returned diagnostics.
func decodeConfig(file string, data []byte) (*Config, *diagnostics, error) {
	diag := newDiagnostics(file)
	root, err := parseYAML(data)
	if err != nil {
		return nil, nil, diag.yamlError(err)
	}

	main := &Config{}
	at := location{diagnostics: diag}
	if err := at.decode(root, reflect.ValueOf(main).Elem()); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", file, err)
	}
	return main, diag, nil
}

// load validates a decoded configuration and applies it if it is valid. If there were decoding problems, load skips
// validation, which would only add misleading follow-up errors.
func (l *Loader) load(main *Config, diag *diagnostics) (*Config, error) {
	if err := diag.err(); err != nil {
		return nil, err
	}

	at := location{diagnostics: diag}

	// Work on a copy so that l stays unchanged if the configuration is invalid.
	next := *l
	next.main = main
	next.checkInline(at)
	const reparse = true // a reload also revalidates the clusters in unchanged files
	next.readFiles(reparse)

	if main.Remediation == nil {
		main.Remediation = new(Default[Remediation]())
	}

	main.Remediation.check(at.field("remediation"), main)
	if err := diag.err(); err != nil {
		return nil, err
	}

	main.Warnings = diag.warnings
	*l = next
	return l.resolve(), nil
}

// checkInline validates the clusters in the main file. If there are several clusters, or cluster_files is set, a
// problem in a referenced file, such as a missing certificate, fails only the affected cluster. Any other problem
// fails the whole configuration.
func (l *Loader) checkInline(at location) {
	c := l.main
	if len(c.Clusters) == 0 && len(c.ClusterFiles) == 0 {
		at.field("clusters").errorf("at least one cluster is required, either here or in cluster_files")
	}
	for i, pattern := range c.ClusterFiles {
		if _, err := filepath.Match(pattern, ""); err != nil || pattern == "" {
			at.field("cluster_files").item(i).errorf("invalid pattern: use a glob such as clusters/*.yml")
		}
	}

	var unchecked []*definition
	names := uniqueValues{}
	for i, cluster := range c.Clusters {
		d := &definition{at: at.field("clusters").item(i), decoded: &cluster}
		names.add(d.at.field("name"), cluster.Name)
		unchecked = append(unchecked, d)
	}
	l.inline = concurrently(unchecked, l.check)

	isOnlyCluster := len(c.Clusters) == 1 && len(c.ClusterFiles) == 0
	for _, d := range l.inline {
		hasProblemInMainFile := slices.ContainsFunc(d.at.problems, func(p problem) bool { return !p.external })
		if isOnlyCluster || hasProblemInMainFile {
			at.problems = append(at.problems, d.at.problems...)
		}
	}
}

// Refresh rereads the cluster files and checks whether missing credentials have appeared. It returns nil and false
// if nothing has changed. Call it only after Load has succeeded.
func (l *Loader) Refresh() (c *Config, changed bool) {
	before := l.definitions()

	l.readFiles(false)
	l.inline = concurrently(l.inline, func(d *definition) *definition {
		if d.err == nil {
			return d
		}
		return l.check(d)
	})

	if slices.EqualFunc(before, l.definitions(), (*definition).equal) {
		return nil, false
	}
	return l.resolve(), true
}

// definitions returns the clusters from the main file, followed by those from the cluster files.
func (l *Loader) definitions() []*definition {
	definitions := slices.Clone(l.inline)
	for _, path := range slices.Sorted(maps.Keys(l.files)) {
		definitions = append(definitions, l.files[path])
	}
	return definitions
}

// resolve selects the settings to use for each cluster and remembers them as the cluster's last valid settings.
func (l *Loader) resolve() *Config {
	var names []string
	byName := map[string][]*definition{}
	for _, d := range l.definitions() {
		name := d.cluster.Name
		if byName[name] == nil {
			names = append(names, name)
		}
		byName[name] = append(byName[name], d)
	}

	c := *l.main
	c.Clusters = nil
	c.Warnings = slices.Clone(c.Warnings)

	current := map[string]*definition{}
	for _, name := range names {
		previous, wasInUse := l.current[name]
		preferredFile := l.file
		if wasInUse {
			preferredFile = previous.at.file
		}

		d, isAmbiguous, err := chooseDefinition(byName[name], preferredFile)
		if err != nil {
			c.FailedClusters = append(c.FailedClusters, Failure{Name: name, Labels: d.cluster.Labels, Err: err})
		}

		switch {
		case d.err == nil && !isAmbiguous:
			current[name] = d
		case wasInUse:
			current[name] = previous
		default:
			continue
		}
		c.Clusters = append(c.Clusters, current[name].cluster)
		c.Warnings = append(c.Warnings, current[name].at.warnings...)
	}

	if len(names) == 0 { // a fleet without clusters would look healthy
		err := fmt.Errorf("%s: cluster_files: no file matches %s", l.file, strings.Join(c.ClusterFiles, " or "))
		c.FailedClusters = []Failure{{Name: "cluster_files", Err: err}}
	}
	l.current = current
	return &c
}

// chooseDefinition selects one of the definitions that share a name and joins the errors of all the definitions.
// A definition in preferredFile wins so that another file cannot take over a cluster. If several definitions
// are equally eligible, isAmbiguous is true and the caller must not use any of them.
func chooseDefinition(
	definitions []*definition, preferredFile string,
) (chosen *definition, isAmbiguous bool, err error) {
	var inPreferredFile, explicitlyNamed []*definition
	for _, d := range definitions {
		if d.at.file == preferredFile {
			inPreferredFile = append(inPreferredFile, d)
		}
		if !d.nameIsGuessed {
			explicitlyNamed = append(explicitlyNamed, d)
		}
	}

	candidates := inPreferredFile
	if len(candidates) == 0 {
		candidates = explicitlyNamed
	}
	chosen = definitions[0]
	if len(candidates) > 0 {
		chosen = candidates[0]
	}

	var errs []error
	for _, d := range definitions {
		errs = append(errs, d.err)
		if d != chosen && !d.nameIsGuessed {
			duplicate := d.at.field("name").problemf(
				"the name is already used in %s: rename or remove one of the two clusters", chosen.at.file)
			errs = append(errs, duplicate.err)
		}
	}
	return chosen, len(candidates) > 1, errors.Join(errs...)
}

// definition is a cluster as it is defined in one file. It is not modified once it has been checked.
type definition struct {
	at      location // holds the cluster's problems and warnings
	data    []byte   // the content of the cluster file, if any
	decoded *Cluster // before validation; nil if the cluster could not be decoded

	cluster       Cluster // after validation; if err is set, only the name and labels are usable
	err           error
	nameIsGuessed bool // whether the name was derived from the name of an invalid file
}

func (d *definition) equal(other *definition) bool {
	return d.at.file == other.at.file && bytes.Equal(d.data, other.data) && fmt.Sprint(d.err) == fmt.Sprint(other.err)
}

// check validates a decoded cluster, including the files that it refers to, and returns the result.
func (l *Loader) check(d *definition) *definition {
	// Validation modifies these slices, and an earlier result may still be in use.
	c := *d.decoded
	c.Endpoints = slices.Clone(c.Endpoints)
	c.Backups = slices.Clone(c.Backups)

	// The guard remembers the files rather than the cluster, so that a cluster recovers by naming other files.
	files := []string{c.KubeadmManifest, c.TLS.CAFile, c.TLS.CertFile, c.TLS.KeyFile, c.Auth.PasswordFile}
	for _, b := range c.Backups {
		if b.ObjStore != nil {
			files = append(files, b.ObjStore.ConfigFile)
		}
	}

	checked, err := guarded(l, fmt.Sprint(files), func() (*definition, error) {
		at := d.at.withoutProblems()
		c.check(at)
		return &definition{at: at, cluster: c}, nil
	})
	if err != nil {
		checked = &definition{at: d.at.withoutProblems(), cluster: Cluster{Name: d.decoded.Name}}
		checked.at.fileErrorf("cannot read the files that the cluster refers to: %v", disk.ErrNotResponding)
	}

	checked.data = d.data
	checked.decoded = d.decoded
	checked.err = checked.at.err()
	return checked
}

// guarded returns the result of an operation on path, or an error if the file system hangs.
//
//nolint:contextcheck,forbidigo,nolintlint // the guard has a timeout, and a canceled load would fail valid clusters
func guarded[T any](l *Loader, path string, operation func() (T, error)) (T, error) {
	return disk.Do(context.Background(), l.guard, path, operation)
}

// readFile is like the function readFile, but does not hang.
func (l *Loader) readFile(name string) ([]byte, error) {
	data, err := guarded(l, name, func() ([]byte, error) { return disk.ReadFile(name) })
	return data, withoutFileName(err)
}

// concurrently returns f's result for each item, so that an item whose files hang does not delay the others.
func concurrently[T any](items []T, f func(T) *definition) []*definition {
	const maxConcurrent = 32
	var group errgroup.Group
	group.SetLimit(maxConcurrent)

	results := make([]*definition, len(items))
	for i, item := range items {
		group.Go(func() error {
			results[i] = f(item)
			return nil
		})
	}
	_ = group.Wait() // no function returns an error
	return results
}
