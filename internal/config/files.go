// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// RefreshInterval is how often a server calls Loader.Refresh. Unlike inotify, polling also works
// on network file systems, and with the links by which the kubelet updates a volume.
const RefreshInterval = 5 * time.Second

// readTimeout is how long the credentials of one cluster can delay the others.
const readTimeout = 5 * time.Second

// Failure is a cluster with a bad file or missing credentials.
type Failure struct {
	// Name is that of the cluster. If no version of its file could be read, it is the name of the
	// file without the extension.
	Name   string
	Labels map[string]string // as far as they are known
	Err    error             // names the file and the line
}

// Err joins the errors of all failed clusters. It is nil if there are none.
func (c *Config) Err() error {
	var errs []error
	for _, f := range c.Failed {
		for line := range strings.SplitSeq(f.Err.Error(), "\n") {
			errs = append(errs, fmt.Errorf("%s (cluster %s)", line, f.Name))
		}
	}
	return errors.Join(errs...)
}

// Loader reads a configuration file and its cluster files. A cluster that fails keeps its last
// valid settings, if it had any. A Loader is not safe for concurrent use.
type Loader struct {
	file string

	main    *Config                 // as the configuration file has it
	inline  []*definition           // its clusters
	files   map[string]*clusterFile // by path
	current map[string]definition   // by name: the settings in use
}

// NewLoader returns a Loader that has read nothing yet.
func NewLoader(file string) *Loader { return &Loader{file: file} }

// Load reads all files. An error is one of the configuration file itself, and leaves the Loader
// unchanged. Errors of single clusters are in Config.Failed.
func (l *Loader) Load() (*Config, error) {
	data, err := readFile(l.file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.file, err)
	}
	return l.parse(data)
}

func (l *Loader) parse(data []byte) (*Config, error) {
	main, r, err := decodeConfig(l.file, data)
	if err != nil {
		return nil, err
	}
	return l.load(main, r)
}

// decodeConfig decodes a configuration file without validating it. The report has the bad values.
func decodeConfig(file string, data []byte) (*Config, *report, error) {
	r := &report{file: file, lines: map[string]int{}}
	root, err := parseYAML(data)
	if err != nil {
		return nil, nil, r.yamlError(err)
	}

	main := &Config{}
	if err := (place{report: r}).decode(root, reflect.ValueOf(main).Elem()); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", file, err)
	}
	return main, r, nil
}

// StateDir returns remediation.state_dir of a configuration file. It reads no other file, and
// ignores errors in other fields.
func StateDir(file string) (string, error) {
	data, err := readFile(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}

	main, _, err := decodeConfig(file, data)
	switch {
	case err != nil:
		return "", err
	case main.Remediation == nil:
		return Default[Remediation]().StateDir, nil
	default:
		return main.Remediation.StateDir, nil
	}
}

// load validates what was decoded. A problem with a value is reported before any that could follow
// from it.
func (l *Loader) load(main *Config, r *report) (*Config, error) {
	if err := r.err(); err != nil {
		return nil, err
	}

	at := place{report: r}
	next := &Loader{file: l.file, main: main, inline: main.checkClusters(at), current: l.current}
	next.files = maps.Clone(l.files)
	next.readFiles(true)

	if main.Remediation == nil {
		main.Remediation = new(Default[Remediation]())
	}
	validated := &Config{ClusterFiles: main.ClusterFiles}
	for _, d := range next.inline {
		validated.Clusters = append(validated.Clusters, d.cluster)
	}
	main.Remediation.check(at.field("remediation"), validated)
	if err := r.err(); err != nil {
		return nil, err
	}

	main.Warnings = r.warnings
	*l = *next
	return l.config(), nil
}

// checkClusters validates the clusters of the configuration file. Only what is wrong with other
// files, such as a missing certificate, fails a cluster alone, unless it is the only one.
func (c *Config) checkClusters(at place) []*definition {
	if len(c.Clusters) == 0 && len(c.ClusterFiles) == 0 {
		at.field("clusters").errorf("at least one cluster is needed, here or in cluster_files")
	}
	for i, pattern := range c.ClusterFiles {
		if _, err := filepath.Match(pattern, ""); err != nil || pattern == "" {
			at.field("cluster_files").item(i).errorf("invalid pattern: use one such as clusters/*.yml")
		}
	}

	isOnly := len(c.Clusters) == 1 && len(c.ClusterFiles) == 0
	var all []*definition
	names := unique{}
	for i, cluster := range c.Clusters {
		d := &definition{at: at.field("clusters").item(i), decoded: &cluster}
		problems := d.check()
		if isOnly || slices.ContainsFunc(problems, func(p problem) bool { return !p.external }) {
			at.problems = append(at.problems, problems...)
		}

		names.add(d.at.field("name"), cluster.Name)
		all = append(all, d)
	}
	return all
}

// Refresh reads the cluster files again, and checks whether missing credentials have arrived. It
// returns nil and false if nothing has changed. Load must have succeeded before.
func (l *Loader) Refresh() (c *Config, changed bool) {
	changed = l.readFiles(false)

	for _, d := range l.definitions() {
		if d.err != nil && d.decoded != nil {
			before := d.err.Error()
			d.check()
			changed = changed || d.err == nil || d.err.Error() != before
		}
	}

	if !changed {
		return nil, false
	}
	return l.config(), true
}

// definitions returns the clusters of the configuration file, then those of the cluster files.
func (l *Loader) definitions() []*definition {
	all := slices.Clone(l.inline)
	for _, path := range slices.Sorted(maps.Keys(l.files)) {
		all = append(all, l.files[path].clusters...)
	}
	return all
}

// config chooses the settings of each cluster, and remembers them.
func (l *Loader) config() *Config {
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
	current := map[string]definition{}
	for _, name := range names {
		previous, wasInUse := l.current[name]
		preferred := l.file
		if wasInUse {
			preferred = previous.at.file
		}

		d, isAmbiguous, err := choose(byName[name], preferred)
		if err != nil {
			c.Failed = append(c.Failed, Failure{Name: name, Labels: d.cluster.Labels, Err: err})
		}

		switch {
		case d.err == nil && !isAmbiguous:
			current[name] = *d
		case wasInUse:
			current[name] = previous
		default:
			continue
		}
		c.Clusters = append(c.Clusters, current[name].cluster)
		c.Warnings = append(c.Warnings, current[name].warnings...)
	}

	if len(names) == 0 {
		c.Warnings = append(c.Warnings, l.file+": cluster_files: no file with a cluster matches "+strings.Join(c.ClusterFiles, " or "))
	}
	l.current = current
	return &c
}

// choose returns one of the definitions of a name, and what is wrong with any of them. The preferred
// file wins, so that a second one cannot take over a cluster. Among others, it is ambiguous which
// etcd the name stands for, and none may be used.
func choose(all []*definition, preferred string) (chosen *definition, isAmbiguous bool, err error) {
	candidates := slices.DeleteFunc(slices.Clone(all), func(d *definition) bool { return d.at.file != preferred })
	if len(candidates) == 0 {
		candidates = slices.DeleteFunc(slices.Clone(all), func(d *definition) bool { return d.nameIsGuessed })
	}
	chosen = all[0]
	if len(candidates) > 0 {
		chosen = candidates[0]
	}

	var errs []error
	for _, d := range all {
		errs = append(errs, d.err)
		if d != chosen && !d.nameIsGuessed {
			_, text := d.at.field("name").message("the name is already used in %s: rename or remove one of the two", chosen.at.file)
			errs = append(errs, errors.New(text))
		}
	}
	return chosen, len(candidates) > 1, errors.Join(errs...)
}

// definition is a cluster as one file has it.
type definition struct {
	at      place
	decoded *Cluster // before the validation; nil if it could not be decoded

	cluster  Cluster // validated; with an error, only its name and labels can be used
	err      error
	warnings []string

	nameIsGuessed bool         // from the name of a bad file
	checking      chan checked // of a validation that hangs, or nil
}

// checked is the result of a validation.
type checked struct {
	cluster Cluster
	report  *report
}

// check validates the cluster and reads its credentials. If those are on a dead file system, it
// fails after readTimeout, and later calls only look whether that attempt has ended.
func (d *definition) check() []problem {
	newPlace := func() place {
		return place{report: &report{file: d.at.file, lines: d.at.lines, flags: d.at.flags}, path: d.at.path}
	}
	if d.checking != nil && len(d.checking) == 0 {
		return nil
	}

	if d.checking == nil {
		// The validation changes lists, and an earlier result may still be in use.
		c := *d.decoded
		c.Endpoints = slices.Clone(c.Endpoints)
		c.Backups = slices.Clone(c.Backups)

		at := newPlace()
		done := make(chan checked, 1)
		d.checking = done
		go func() {
			c.check(at)
			done <- checked{cluster: c, report: at.report}
		}()
	}

	var result checked
	select {
	case result = <-d.checking:
		d.checking = nil
	case <-time.After(readTimeout):
		at := newPlace()
		at.fileErrorf("reading its certificates or its password takes more than %s: check the file system", readTimeout)
		result = checked{cluster: *d.decoded, report: at.report}
		result.cluster.Labels = nil // not validated
	}

	d.cluster = result.cluster
	d.err = result.report.err()
	d.warnings = result.report.warnings
	return result.report.problems
}

// clusterFile is a file that matches cluster_files.
type clusterFile struct {
	data     []byte
	readErr  string
	clusters []*definition
}

// readFiles reads the cluster files, and reports whether one has changed. It parses only those,
// or all.
func (l *Loader) readFiles(all bool) (changed bool) {
	files := map[string]*clusterFile{}
	for _, path := range l.paths() {
		data, err := readClusterFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}

		f := &clusterFile{data: data, readErr: fmt.Sprint(err)}
		old := l.files[path]
		if old != nil && !all && bytes.Equal(old.data, f.data) && old.readErr == f.readErr {
			files[path] = old
			continue
		}

		if err != nil {
			err = fmt.Errorf("%s: %w", path, err)
		} else {
			f.clusters, err = parseClusters(path, data)
		}
		if err != nil {
			f.clusters = failAll(path, old, err)
		}
		files[path] = f
		changed = true
	}

	changed = changed || len(files) != len(l.files)
	l.files = files
	return changed
}

// paths returns the files that match cluster_files, without hidden ones, which editors leave.
func (l *Loader) paths() []string {
	var paths []string
	for _, pattern := range l.main.ClusterFiles {
		found, _ := filepath.Glob(pattern) // the pattern is valid
		paths = append(paths, found...)

		// Glob ignores a directory that cannot be read. That is an error, and its clusters were not
		// removed.
		if _, err := os.ReadDir(filepath.Dir(pattern)); errors.Is(err, fs.ErrPermission) {
			paths = append(paths, filepath.Dir(pattern)+"/")
		}
		for known := range l.files {
			if matches, _ := filepath.Match(filepath.Clean(pattern), known); matches && !strings.HasSuffix(known, "/") {
				paths = append(paths, known)
			}
		}
	}

	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool {
		return strings.HasPrefix(filepath.Base(path), ".") || filepath.Clean(path) == filepath.Clean(l.file)
	})
}

// readClusterFile returns fs.ErrNotExist only for what is no mistake: a file that was removed, a
// subdirectory, or a pipe. A path that ends with a slash is a directory that cannot be read.
func readClusterFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	_, linkErr := os.Lstat(path)
	switch {
	case strings.HasSuffix(path, "/"):
		return nil, errors.New("cannot read the directory: permission denied")
	case errors.Is(err, fs.ErrNotExist) && linkErr == nil:
		return nil, errors.New("the target of the link does not exist")
	case err == nil && !info.Mode().IsRegular():
		return nil, fs.ErrNotExist
	}
	return readFile(path)
}

// parseClusters reads a cluster file. It returns an error if the names of its clusters are unknown.
func parseClusters(path string, data []byte) ([]*definition, error) {
	root, err := parseYAML(data)
	if err != nil {
		return nil, (&report{file: path}).yamlError(err)
	}
	nodes, err := clusterNodes(root)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", path, root.Line, err)
	}

	var all []*definition
	for i, node := range nodes {
		at := place{report: &report{file: path, lines: map[string]int{}}}.field("clusters").item(i)
		at.lines[at.path] = node.Line

		var c Cluster
		if err := at.decode(node, reflect.ValueOf(&c).Elem()); err != nil {
			at.errorf("%v", err)
		}
		if !validName.MatchString(c.Name) {
			checkName(at.field("name"), c.Name)
			return nil, at.err()
		}

		d := &definition{at: at, cluster: Cluster{Name: c.Name}, err: at.err()}
		if d.err == nil {
			d.decoded = &c
			d.check()
		}
		all = append(all, d)
	}
	return all, nil
}

// clusterNodes finds the clusters in a file that has the field clusters, only its list, or only
// one cluster.
func clusterNodes(root *yaml.Node) ([]*yaml.Node, error) {
	if root.Kind == yaml.SequenceNode {
		return root.Content, nil
	}

	var fields map[string]yaml.Node
	if root.Decode(&fields) != nil {
		return nil, errors.New("want a cluster, or the field clusters with a list of them")
	}

	list, hasList := fields["clusters"]
	switch {
	case !hasList:
		return []*yaml.Node{root}, nil
	case len(fields) > 1:
		return nil, errors.New("a cluster file has only the field clusters: move the others to the configuration file")
	case list.Kind != yaml.SequenceNode:
		return nil, errors.New("clusters: want a list, or [] for none")
	}
	return list.Content, nil
}

// invalidInName matches what validName does not allow.
var invalidInName = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// failAll returns the clusters of the previous version of a bad file. If there are none, it makes
// up one with the name of the file, so that the error is reported like any other.
func failAll(path string, old *clusterFile, err error) []*definition {
	at := place{report: &report{file: path}}
	if old == nil || len(old.clusters) == 0 {
		name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		return []*definition{{at: at, cluster: Cluster{Name: invalidInName.ReplaceAllString(name, "_")}, err: err, nameIsGuessed: true}}
	}

	var all []*definition
	for _, d := range old.clusters {
		all = append(all, &definition{at: at, cluster: d.cluster, err: err, nameIsGuessed: d.nameIsGuessed})
	}
	return all
}
