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

	// Like etcdctl, ignore the TLS variables for http:// endpoints.
	if f.cluster.KubeadmManifest == "" && !f.cluster.mayUseTLS() {
		f.cluster.TLS = flags.TLS
	}

	c, err := FromCluster(f.cluster, f.origins)
	return c, source, suggestSudo(err)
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

	readFileName := func(variable, field string, name *string) {
		if *name == "" && f.getenv(variable) != "" {
			*name = f.getenv(variable)
			f.origins[clusterFieldPrefix+field] = variable
		}
	}
	readFileName("ETCDCTL_CACERT", "tls.ca_file", &f.cluster.TLS.CAFile)
	readFileName("ETCDCTL_CERT", "tls.cert_file", &f.cluster.TLS.CertFile)
	readFileName("ETCDCTL_KEY", "tls.key_file", &f.cluster.TLS.KeyFile)
	return nil
}

// findEndpoints sets the endpoints and returns where they came from. The source is set even on error.
func (f *finder) findEndpoints(root string) (source string, err error) {
	c := &f.cluster
	switch {
	case len(c.Endpoints) > 0:
		return "--etcd.endpoints", nil
	case c.KubeadmManifest != "":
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
	distributions := []struct{ name, file string }{{"kubeadm", kubeadmFile}, {"k3s", k3sFile}, {"RKE2", rke2File}}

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

		if distribution.file == kubeadmFile {
			c.KubeadmManifest = file // validation reads the manifest
			return source, nil
		}
		return source, c.applyK3s(file)
	}
	return "", nil
}

// suggestSudo adds a hint to permission errors. Other errors are returned unchanged.
func suggestSudo(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run the command with sudo (sudo -E keeps the ETCDCTL_* variables)", err)
	}
	return err
}

// flagByField maps field paths to the flags that set them so that errors can name the flag.
var flagByField = map[string]string{
	"clusters[0].endpoints":          "--etcd.endpoints",
	"clusters[0].discover":           "--etcd.discover",
	"clusters[0].kubeadm_manifest":   "--etcd.kubeadm-manifest",
	"clusters[0].tls":                "TLS flags",
	"clusters[0].tls.ca_file":        "--etcd.ca-file",
	"clusters[0].tls.cert_file":      "--etcd.cert-file",
	"clusters[0].tls.key_file":       "--etcd.key-file",
	"clusters[0].auth.username":      "--etcd.username",
	"clusters[0].auth.password_file": "--etcd.password-file",
	"clusters[0].backups":            "--backup.path",
}

// FromFlags validates the cluster that is configured with the --etcd.* and --backup.* flags.
func FromFlags(c Cluster) (*Config, error) { return FromCluster(c, flagByField) }

// FromCluster validates a single cluster that does not come from a file. The names map gives the flag or
// option that errors should name in place of a field path such as clusters[0].endpoints.
func FromCluster(c Cluster, names map[string]string) (*Config, error) {
	c.Name = "default"
	return NewLoader("").load(&Config{Clusters: []Cluster{c}}, &diagnostics{originByPath: names})
}
