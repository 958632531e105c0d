// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Find configures a cluster without a configuration file. Each setting comes from the --etcd.*
// flags or, failing that, from etcdctl's environment variables. If neither specifies endpoints, Find
// looks for kubeadm, k3s, or RKE2 files on this host, and then falls back to etcd's default address.
//
// The source result describes where the endpoints came from, such as "ETCDCTL_ENDPOINTS". Errors name
// the flag, variable, or file at fault and never contain a password.
func Find(flags Cluster, getenv func(string) string) (c *Config, source string, err error) {
	return findUnder("/", flags, getenv)
}

// DefaultSource is the source that Find returns if nothing says where etcd is.
const DefaultSource = "etcd's default address"

// In these files, relative to the root directory, kubeadm, k3s, and RKE2 describe the local member.
const (
	kubeadmFile = "etc/kubernetes/manifests/etcd.yaml"
	k3sFile     = "var/lib/rancher/k3s/server/db/etcd/config"
	rke2File    = "var/lib/rancher/rke2/server/db/etcd/config"
)

// Searched describes where Find has looked before it falls back to DefaultSource.
const Searched = "--etcd.endpoints and ETCDCTL_ENDPOINTS are not set, and none of these files exists: /" +
	kubeadmFile + " (kubeadm), /" + k3sFile + " (k3s), /" + rke2File + " (RKE2)"

// findUnder is like Find, but looks for the host's files under root.
func findUnder(root string, flags Cluster, getenv func(string) string) (*Config, string, error) {
	f := &finder{cluster: flags, getenv: getenv, origins: maps.Clone(flagByField)}
	if err := f.readUser(); err != nil {
		return nil, "", err
	}

	if flags.KubeadmManifest == "" { // with a manifest, the default TLS files come from the manifest
		if err := f.readTLS(); err != nil {
			return nil, "", err
		}
	}

	source, err := f.findEndpoints(root)
	if err != nil {
		return nil, "", suggestSudo(fmt.Errorf("%s: %w", source, err))
	}

	if !f.cluster.mayUseTLS() { // like etcdctl, ignore the TLS variables for http:// endpoints
		f.cluster.TLS = flags.TLS
	}

	if err := f.checkPermissions(); err != nil {
		return nil, "", suggestSudo(err)
	}

	c, err := FromCluster(f.cluster, f.origins)
	return c, source, err
}

// finder fills in the settings that were not set by flags.
type finder struct {
	cluster Cluster
	getenv  func(string) string
	origins map[string]string // the flag, variable, or file that set each field, by path
}

// clusterFieldPrefix is the prefix of all field paths in finder.origins.
const clusterFieldPrefix = "clusters[0]."

// readUser fills in the credentials from etcdctl's environment variables. ETCDCTL_USER has the form
// USER:PASSWORD unless ETCDCTL_PASSWORD is set.
func (f *finder) readUser() error {
	user := f.getenv("ETCDCTL_USER")
	password := f.getenv("ETCDCTL_PASSWORD")
	if password == "" {
		user, password, _ = strings.Cut(user, ":")
	}

	auth := &f.cluster.Auth
	origin := "--etcd.username"
	if auth.Username == "" {
		auth.Username = user
		origin = "ETCDCTL_USER"
	}
	needsPassword := auth.Username != "" && auth.PasswordFile == ""
	if !needsPassword {
		return nil
	}

	if user != "" && user != auth.Username {
		return errors.New("--etcd.username: ETCDCTL_USER names another user, so its password is not used: set --etcd.password-file")
	}
	if password == "" {
		return fmt.Errorf("%s: a username requires a password: set --etcd.password-file or ETCDCTL_PASSWORD", origin)
	}

	auth.Password = Raw(password)
	return nil
}

// tlsFile is a TLS setting that holds a file name, along with the environment variable that can set it.
type tlsFile struct {
	field    string
	variable string
	name     *string
}

func (f *finder) tlsFiles() []tlsFile {
	t := &f.cluster.TLS
	return []tlsFile{
		{field: clusterFieldPrefix + "tls.ca_file", variable: "ETCDCTL_CACERT", name: &t.CAFile},
		{field: clusterFieldPrefix + "tls.cert_file", variable: "ETCDCTL_CERT", name: &t.CertFile},
		{field: clusterFieldPrefix + "tls.key_file", variable: "ETCDCTL_KEY", name: &t.KeyFile},
	}
}

// readTLS fills in the TLS settings from etcdctl's environment variables.
func (f *finder) readTLS() error {
	const skipVerify = "ETCDCTL_INSECURE_SKIP_TLS_VERIFY"
	hasCAFlag := f.cluster.TLS.CAFile != "" // --etcd.ca-file takes precedence over skipping verification
	if text := f.getenv(skipVerify); text != "" && !hasCAFlag {
		skip, err := strconv.ParseBool(text)
		if err != nil {
			return fmt.Errorf("%s: invalid value %.40q: use true or false", skipVerify, text)
		}
		f.cluster.TLS.InsecureSkipVerify = skip
		f.origins[clusterFieldPrefix+"tls.insecure_skip_verify"] = skipVerify
	}

	for _, file := range f.tlsFiles() {
		if name := f.getenv(file.variable); *file.name == "" && name != "" {
			*file.name = name
			f.origins[file.field] = file.variable
		}
	}
	return nil
}

// findEndpoints sets the endpoints and returns where they came from. The source is set even on error.
func (f *finder) findEndpoints(root string) (source string, err error) {
	c := &f.cluster
	hasEndpointsFlag := len(c.Endpoints) > 0
	hasManifestFlag := c.KubeadmManifest != ""

	if hasManifestFlag {
		if err := c.applyKubeadm(); err != nil {
			return "--etcd.kubeadm-manifest", err
		}
	}

	switch {
	case hasEndpointsFlag:
		return "--etcd.endpoints", nil
	case hasManifestFlag:
		return "--etcd.kubeadm-manifest", nil
	}

	const variable = "ETCDCTL_ENDPOINTS"
	if text := f.getenv(variable); text != "" {
		c.Endpoints = AppendEndpoints(nil, text)
		f.origins[clusterFieldPrefix+"endpoints"] = variable
		return variable, nil
	}

	if f.getenv("ETCDCTL_DISCOVERY_SRV") != "" { // ignoring the variable could select the wrong cluster
		return "ETCDCTL_DISCOVERY_SRV", errors.New("SRV records are not supported: specify a member with --etcd.endpoints")
	}

	if source, err := f.readHost(root); source != "" {
		return source, err
	}

	c.Endpoints = []string{"127.0.0.1:2379"}
	return DefaultSource, nil
}

// AppendEndpoints appends the comma-separated endpoints in text. Like etcdctl, it tolerates quotes, empty entries,
// and duplicates.
func AppendEndpoints(endpoints []string, text string) []string {
	for endpoint := range strings.SplitSeq(text, ",") {
		endpoint = strings.Trim(endpoint, " \t\"")
		if endpoint != "" && !slices.Contains(endpoints, endpoint) {
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}

// readHost reads the settings from the files that kubeadm, k3s, or RKE2 has written on this host. It returns an
// empty source if there are no such files.
func (f *finder) readHost(root string) (source string, err error) {
	c := &f.cluster
	applyKubeadm := func(file string) error {
		c.KubeadmManifest = file
		return c.applyKubeadm()
	}

	distributions := []struct {
		name  string
		file  string
		apply func(file string) error
	}{
		{name: "kubeadm", file: kubeadmFile, apply: applyKubeadm},
		{name: "k3s", file: k3sFile, apply: c.applyK3s},
		{name: "RKE2", file: rke2File, apply: c.applyK3s},
	}

	for _, distribution := range distributions {
		file := filepath.Join(root, distribution.file)
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			continue
		}

		source = distribution.name + "'s " + file
		for _, field := range []string{"endpoints", "kubeadm_manifest", "data_dirs", "wal_dirs", "metrics_urls"} {
			f.origins[clusterFieldPrefix+field] = source
		}
		if c.TLS.CAFile == "" {
			f.origins[clusterFieldPrefix+"tls.ca_file"] = source
		}
		if c.TLS.CertFile == "" && c.TLS.KeyFile == "" {
			f.origins[clusterFieldPrefix+"tls.cert_file"] = source
			f.origins[clusterFieldPrefix+"tls.key_file"] = source
		}
		return source, distribution.apply(file)
	}
	return "", nil
}

// checkPermissions returns an error for the first credential file that the current user cannot read.
func (f *finder) checkPermissions() error {
	for _, file := range f.tlsFiles() {
		if _, err := readFile(*file.name); errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%s: %w", f.origins[file.field], err)
		}
	}

	if _, err := readFile(f.cluster.Auth.PasswordFile); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("--etcd.password-file: %w", err)
	}
	return nil
}

// suggestSudo adds a hint to permission errors. Other errors are returned unchanged.
func suggestSudo(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run the command with sudo (sudo -E keeps the ETCDCTL_* variables)", err)
	}
	return err
}
