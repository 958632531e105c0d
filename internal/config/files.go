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

// RefreshInterval is how often a server calls Loader.Refresh. Unlike inotify, polling works on network file
// systems and with the symbolic links that the kubelet uses to update a volume.
const RefreshInterval = 5 * time.Second

// readTimeout limits the wait for one cluster's credential files so that an unresponsive file system cannot block
// the other clusters.
const readTimeout = 5 * time.Second

// Failure describes a cluster with an invalid file or missing credentials.
type Failure struct {
	// Name is the cluster's name. If the cluster's file has never been readable, Name is the file name without
	// its extension.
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

// Select returns the named cluster or, if name is empty, the only one. Errors in other clusters do not matter.
func (c *Config) Select(name string) (Cluster, error) {
	for _, f := range c.FailedClusters {
		isOnlyCluster := name == "" && len(c.Clusters)+len(c.FailedClusters) == 1
		if f.Name == name || isOnlyCluster {
			return Cluster{}, fmt.Errorf("the configuration of cluster %s is invalid: %w", f.Name, f.Err)
		}
	}

	i := slices.IndexFunc(c.Clusters, func(cluster Cluster) bool { return name == "" || cluster.Name == name })
	switch {
	case name == "" && len(c.Clusters)+len(c.FailedClusters) > 1:
		return Cluster{}, errors.New("several clusters are configured: choose one with --cluster")
	case name == "" && i < 0:
		return Cluster{}, errors.New("none of the files in cluster_files defines a cluster")
	case i < 0:
		return Cluster{}, fmt.Errorf("there is no cluster %q", name)
	}
	return c.Clusters[i], nil
}

// CheckClusterName returns an error if name is invalid, or if file can be loaded and has no such cluster.
func CheckClusterName(file, name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid cluster name %q", name)
	}

	if c, err := NewLoader(file).Load(); err == nil {
		isValid := slices.ContainsFunc(c.Clusters, func(cluster Cluster) bool { return cluster.Name == name })
		isFailed := slices.ContainsFunc(c.FailedClusters, func(f Failure) bool { return f.Name == name })
		if !isValid && !isFailed {
			return fmt.Errorf("there is no cluster %q in %s", name, file)
		}
	}
	return nil
}

// Loader reads a configuration file and its cluster files. If a cluster becomes invalid, the cluster keeps its last
// valid settings. A Loader is not safe for concurrent use.
type Loader struct {
	file string

	main    *Config                 // the content of the main file
	inline  []*definition           // the clusters in the main file
	files   map[string]*clusterFile // by path
	current map[string]definition   // the settings in use, by cluster name
}

// NewLoader returns a Loader for a configuration file. It does not read the file yet.
func NewLoader(file string) *Loader { return &Loader{file: file} }

// Load reads all files. If the main configuration file is invalid, Load returns an error and leaves the Loader
// unchanged. Errors in cluster files are returned in Config.FailedClusters. So are errors in the files that a cluster
// refers to, such as certificates, unless there is only one cluster and cluster_files is not set.
func (l *Loader) Load() (*Config, error) {
	data, err := readFile(l.file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.file, err)
	}
	return l.parse(data)
}

func (l *Loader) parse(data []byte) (*Config, error) {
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

// StateDir returns the value of remediation.state_dir in a configuration file. It reads no other files and ignores
// errors in other fields.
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

// load validates a decoded configuration and applies it if it is valid. If there were decoding problems, load skips
// validation, which would only add misleading follow-up errors.
func (l *Loader) load(main *Config, diag *diagnostics) (*Config, error) {
	if err := diag.err(); err != nil {
		return nil, err
	}

	at := location{diagnostics: diag}

	// Work on a copy so that l stays unchanged if the configuration is invalid.
	next := &Loader{
		file:    l.file,
		main:    main,
		inline:  main.checkClusters(at),
		files:   maps.Clone(l.files),
		current: l.current,
	}
	const reparse = true // a reload also revalidates the clusters in unchanged files
	next.readFiles(reparse)

	if main.Remediation == nil {
		main.Remediation = new(Default[Remediation]())
	}

	// Cluster files can change at any time, so remediation.clusters is validated only against the clusters in the main file.
	validated := &Config{ClusterFiles: main.ClusterFiles}
	for _, d := range next.inline {
		validated.Clusters = append(validated.Clusters, d.cluster)
	}
	main.Remediation.check(at.field("remediation"), validated)
	if err := diag.err(); err != nil {
		return nil, err
	}

	main.Warnings = diag.warnings
	*l = *next
	return l.resolve(), nil
}

// checkClusters validates the clusters in the main file. If there are several clusters, or cluster_files is set, a
// problem in a referenced file, such as a missing certificate, fails only the affected cluster. Any other problem
// fails the whole configuration.
func (c *Config) checkClusters(at location) []*definition {
	if len(c.Clusters) == 0 && len(c.ClusterFiles) == 0 {
		at.field("clusters").errorf("at least one cluster is required, either here or in cluster_files")
	}
	for i, pattern := range c.ClusterFiles {
		if _, err := filepath.Match(pattern, ""); err != nil || pattern == "" {
			at.field("cluster_files").item(i).errorf("invalid pattern: use a glob such as clusters/*.yml")
		}
	}

	isOnlyCluster := len(c.Clusters) == 1 && len(c.ClusterFiles) == 0
	var definitions []*definition
	names := uniqueValues{}
	for i, cluster := range c.Clusters {
		d := &definition{at: at.field("clusters").item(i), decoded: &cluster}
		problems := d.check()
		hasProblemInMainFile := slices.ContainsFunc(problems, func(p problem) bool { return !p.external })
		if isOnlyCluster || hasProblemInMainFile {
			at.problems = append(at.problems, problems...)
		}

		names.add(d.at.field("name"), cluster.Name)
		definitions = append(definitions, d)
	}
	return definitions
}

// Refresh rereads the cluster files and checks whether missing credentials have appeared. It returns nil and false
// if nothing has changed. Call it only after Load has succeeded.
func (l *Loader) Refresh() (c *Config, changed bool) {
	changed = l.readFiles(false)

	for _, d := range l.definitions() {
		failedValidation := d.err != nil && d.decoded != nil
		if !failedValidation {
			continue
		}

		previousErr := d.err.Error()
		d.check()
		if d.err == nil || d.err.Error() != previousErr {
			changed = true
		}
	}

	if !changed {
		return nil, false
	}
	return l.resolve(), true
}

// definitions returns the clusters from the main file, followed by those from the cluster files.
func (l *Loader) definitions() []*definition {
	definitions := slices.Clone(l.inline)
	for _, path := range slices.Sorted(maps.Keys(l.files)) {
		definitions = append(definitions, l.files[path].clusters...)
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

	current := map[string]definition{}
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
		patterns := strings.Join(c.ClusterFiles, " or ")
		c.Warnings = append(c.Warnings, l.file+": cluster_files: no clusters found in "+patterns)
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
			_, text := d.at.field("name").message(
				"the name is already used in %s: rename or remove one of the two clusters", chosen.at.file)
			errs = append(errs, errors.New(text))
		}
	}
	return chosen, len(candidates) > 1, errors.Join(errs...)
}

// definition is a cluster as it is defined in one file.
type definition struct {
	at      location
	decoded *Cluster // before validation; nil if the cluster could not be decoded

	cluster  Cluster // after validation; if err is set, only the name and labels are usable
	err      error
	warnings []string

	nameIsGuessed bool             // whether the name was derived from the name of an invalid file
	pendingCheck  chan checkResult // delivers the result of the running validation; nil if none is running
}

// checkResult is the result of validating a cluster.
type checkResult struct {
	cluster     Cluster
	diagnostics *diagnostics
}

// check validates the cluster, reads its credentials, and stores the result in d. If the file system is
// unresponsive, the cluster fails after readTimeout, and later calls return nil until the stuck attempt finishes.
func (d *definition) check() []problem {
	if d.pendingCheck == nil {
		d.pendingCheck = d.startCheck()
	} else if len(d.pendingCheck) == 0 { // the previous attempt is still running
		return nil
	}

	var result checkResult
	select {
	case result = <-d.pendingCheck:
		d.pendingCheck = nil
	case <-time.After(readTimeout):
		at := d.newLocation()
		at.fileErrorf("reading the certificates or the password took more than %s: check the file system", readTimeout)
		result = checkResult{cluster: *d.decoded, diagnostics: at.diagnostics}
		result.cluster.Labels = nil // not validated
	}

	d.cluster = result.cluster
	d.err = result.diagnostics.err()
	d.warnings = result.diagnostics.warnings
	return result.diagnostics.problems
}

// startCheck validates a copy of the cluster in the background. The returned channel delivers the result.
func (d *definition) startCheck() chan checkResult {
	// Validation modifies these slices, and an earlier result may still be in use.
	c := *d.decoded
	c.Endpoints = slices.Clone(c.Endpoints)
	c.Backups = slices.Clone(c.Backups)

	at := d.newLocation()
	done := make(chan checkResult, 1)
	go func() {
		c.check(at)
		done <- checkResult{cluster: c, diagnostics: at.diagnostics}
	}()
	return done
}

// newLocation returns the cluster's location with no problems or warnings recorded.
func (d *definition) newLocation() location {
	return location{
		diagnostics: &diagnostics{file: d.at.file, lines: d.at.lines, originByPath: d.at.originByPath, settingNameByPath: d.at.settingNameByPath},
		path:        d.at.path,
	}
}

// clusterFile is a file that matches cluster_files.
type clusterFile struct {
	data     []byte
	readErr  string // the formatted read error, used only to detect changes
	clusters []*definition
}

// readFiles reads the cluster files and reports whether any of them has changed. Unchanged files are parsed again
// only if reparse is true.
func (l *Loader) readFiles(reparse bool) (changed bool) {
	files := map[string]*clusterFile{}
	for _, path := range l.paths() {
		data, readErr := readClusterFile(path)
		if errors.Is(readErr, fs.ErrNotExist) {
			continue
		}

		f := &clusterFile{data: data, readErr: fmt.Sprint(readErr)}
		old := l.files[path]
		isUnchanged := old != nil && bytes.Equal(old.data, f.data) && old.readErr == f.readErr
		if isUnchanged && !reparse {
			files[path] = old
			continue
		}

		if readErr != nil {
			f.clusters = failedDefinitions(path, old, fmt.Errorf("%s: %w", path, readErr))
		} else if clusters, parseErr := parseClusters(path, data); parseErr != nil {
			f.clusters = failedDefinitions(path, old, parseErr)
		} else {
			f.clusters = clusters
		}

		files[path] = f
		changed = true
	}

	countChanged := len(files) != len(l.files) // detects removed files
	l.files = files
	return changed || countChanged
}

// paths returns the files that match cluster_files, except the main file and hidden files such as editor swap files.
func (l *Loader) paths() []string {
	var paths []string
	for _, pattern := range l.main.ClusterFiles {
		found, _ := filepath.Glob(pattern) // checkClusters reports invalid patterns
		paths = append(paths, found...)

		// Glob silently skips an unreadable directory. Add the directory with a trailing slash, which makes
		// readClusterFile report an error.
		if _, err := os.ReadDir(filepath.Dir(pattern)); errors.Is(err, fs.ErrPermission) {
			paths = append(paths, filepath.Dir(pattern)+"/")
		}

		// Keep the known files so that the clusters in an unreadable directory do not appear to have been removed.
		for known := range l.files {
			matches, _ := filepath.Match(filepath.Clean(pattern), known)
			if matches && !strings.HasSuffix(known, "/") {
				paths = append(paths, known)
			}
		}
	}

	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool {
		isHidden := strings.HasPrefix(filepath.Base(path), ".")
		isMainFile := filepath.Clean(path) == filepath.Clean(l.file)
		return isHidden || isMainFile
	})
}

// readClusterFile reads a path from Loader.paths, where a trailing slash marks an unreadable directory. It returns
// fs.ErrNotExist for anything that should be ignored: a removed file, a subdirectory, or a pipe.
func readClusterFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	_, lstatErr := os.Lstat(path)
	isDanglingLink := errors.Is(err, fs.ErrNotExist) && lstatErr == nil

	switch {
	case strings.HasSuffix(path, "/"):
		return nil, errors.New("cannot read the directory: permission denied")
	case isDanglingLink:
		return nil, errors.New("the target of the symbolic link does not exist")
	case err == nil && !info.Mode().IsRegular():
		return nil, fs.ErrNotExist
	}
	return readFile(path)
}

// parseClusters parses a cluster file. It returns an error only if the cluster names cannot be determined. Other
// errors are stored in the definitions.
func parseClusters(path string, data []byte) ([]*definition, error) {
	root, err := parseYAML(data)
	if err != nil {
		return nil, newDiagnostics(path).yamlError(err)
	}
	nodes, err := clusterNodes(root)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", path, root.Line, err)
	}

	var definitions []*definition
	for i, node := range nodes {
		at := location{diagnostics: newDiagnostics(path)}.field("clusters").item(i)
		at.setLine(node.Line)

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
		definitions = append(definitions, d)
	}
	return definitions, nil
}

// clusterNodes returns the clusters in a file that contains a clusters field, a list of clusters, or a single
// cluster.
func clusterNodes(root *yaml.Node) ([]*yaml.Node, error) {
	if root.Kind == yaml.SequenceNode {
		return root.Content, nil
	}

	var fields map[string]yaml.Node
	if root.Decode(&fields) != nil {
		return nil, errors.New("expected a cluster, a list of clusters, or a clusters field")
	}

	list, hasList := fields["clusters"]
	switch {
	case !hasList:
		return []*yaml.Node{root}, nil
	case len(fields) > 1:
		return nil, errors.New("a cluster file with a clusters field cannot have other fields: move them to the main configuration file")
	case list.Kind != yaml.SequenceNode:
		return nil, errors.New("clusters: expected a list, which may be empty ([])")
	}
	return list.Content, nil
}

// invalidInName matches the characters that validName does not allow.
var invalidInName = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// failedDefinitions returns the clusters from the previous version of an invalid file, marked as failed. If there
// were none, it returns a placeholder cluster named after the file so that the error appears in Config.FailedClusters.
func failedDefinitions(path string, old *clusterFile, err error) []*definition {
	at := location{diagnostics: &diagnostics{file: path}}
	if old == nil || len(old.clusters) == 0 {
		name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		name = invalidInName.ReplaceAllString(name, "_")
		return []*definition{{at: at, cluster: Cluster{Name: name}, err: err, nameIsGuessed: true}}
	}

	var definitions []*definition
	for _, d := range old.clusters {
		definitions = append(definitions, &definition{at: at, cluster: d.cluster, err: err, nameIsGuessed: d.nameIsGuessed})
	}
	return definitions
}
