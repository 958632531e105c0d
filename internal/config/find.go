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
// flags, or else from etcdctl's environment variables. If neither names endpoints, Find looks for
// the files of kubeadm, k3s and RKE2 on this host, and finally uses etcd's default address.
//
// source says where the endpoints come from, such as "ETCDCTL_ENDPOINTS". Errors name the flag,
// variable or file, and never contain a password.
func Find(flags Cluster, getenv func(string) string) (c *Config, source string, err error) {
	return findBelow("/", flags, getenv)
}

// findBelow is Find on a host whose file system begins at root.
func findBelow(root string, flags Cluster, getenv func(string) string) (*Config, string, error) {
	f := &finder{cluster: flags, getenv: getenv, origins: maps.Clone(flagOf)}
	if err := f.readUser(); err != nil {
		return nil, "", err
	}

	if flags.KubeadmManifest == "" { // that flag sets the TLS files too
		if err := f.readTLS(); err != nil {
			return nil, "", err
		}
	}

	source, err := f.findEndpoints(root)
	if err != nil {
		return nil, "", suggestSudo(fmt.Errorf("%s: %w", source, err))
	}

	usesTLS := slices.ContainsFunc(f.cluster.Endpoints, func(e string) bool { return !strings.HasPrefix(e, "http://") })
	if !usesTLS { // like etcdctl, ignore the variables for TLS
		f.cluster.TLS = flags.TLS
	}

	if err := f.checkPermissions(); err != nil {
		return nil, "", suggestSudo(err)
	}

	c, err := FromCluster(f.cluster, f.origins)
	return c, source, err
}

// finder fills in the settings that the flags have left empty.
type finder struct {
	cluster Cluster
	getenv  func(string) string
	origins map[string]string // the flag, variable or file behind each field
}

// onlyCluster begins the paths of all fields in finder.origins.
const onlyCluster = "clusters[0]."

// readUser reads ETCDCTL_USER, which is USER:PASSWORD unless ETCDCTL_PASSWORD is set.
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
	if auth.Username == "" || auth.PasswordFile != "" {
		return nil
	}

	if user != "" && user != auth.Username {
		return errors.New("--etcd.username: ETCDCTL_USER names another user, so its password is not used: set --etcd.password-file")
	}
	if password == "" {
		return fmt.Errorf("%s: a user needs a password: set --etcd.password-file or ETCDCTL_PASSWORD", origin)
	}

	auth.Password = Raw(password)
	return nil
}

// tlsFile is a field of TLS that names a file.
type tlsFile struct {
	field    string
	variable string
	name     *string
}

func (f *finder) tlsFiles() []tlsFile {
	t := &f.cluster.TLS
	return []tlsFile{
		{field: onlyCluster + "tls.ca_file", variable: "ETCDCTL_CACERT", name: &t.CAFile},
		{field: onlyCluster + "tls.cert_file", variable: "ETCDCTL_CERT", name: &t.CertFile},
		{field: onlyCluster + "tls.key_file", variable: "ETCDCTL_KEY", name: &t.KeyFile},
	}
}

// readTLS reads etcdctl's variables for TLS.
func (f *finder) readTLS() error {
	const skipVerify = "ETCDCTL_INSECURE_SKIP_TLS_VERIFY"
	flagAsksToVerify := f.cluster.TLS.CAFile != ""
	if text := f.getenv(skipVerify); text != "" && !flagAsksToVerify {
		skip, err := strconv.ParseBool(text)
		if err != nil {
			return fmt.Errorf("%s: invalid value %.40q: use true or false", skipVerify, text)
		}
		f.cluster.TLS.InsecureSkipVerify = skip
		f.origins[onlyCluster+"tls.insecure_skip_verify"] = skipVerify
	}

	for _, file := range f.tlsFiles() {
		if *file.name == "" {
			*file.name = f.getenv(file.variable)
			f.origins[file.field] = file.variable
		}
	}
	return nil
}

// findEndpoints sets the endpoints. It returns their source, also with an error.
func (f *finder) findEndpoints(root string) (source string, err error) {
	c := &f.cluster
	switch hasEndpoints := len(c.Endpoints) > 0; {
	case c.KubeadmManifest != "":
		if err := c.applyKubeadm(); err != nil || !hasEndpoints {
			return "--etcd.kubeadm-manifest", err
		}
		return "--etcd.endpoints", nil
	case hasEndpoints:
		return "--etcd.endpoints", nil
	}

	const variable = "ETCDCTL_ENDPOINTS"
	if text := f.getenv(variable); text != "" {
		c.Endpoints = AppendEndpoints(nil, text)
		f.origins[onlyCluster+"endpoints"] = variable
		return variable, nil
	}

	if f.getenv("ETCDCTL_DISCOVERY_SRV") != "" { // any other cluster would be the wrong one
		return "ETCDCTL_DISCOVERY_SRV", errors.New("SRV records are not supported: name a member with --etcd.endpoints")
	}

	if source, err := f.readHost(root); source != "" {
		return source, err
	}

	c.Endpoints = []string{"127.0.0.1:2379"}
	return "etcd's default address", nil
}

// AppendEndpoints appends those of a flag or variable, which are separated by commas. Like etcdctl,
// it accepts quotes, and empty and repeated entries.
func AppendEndpoints(endpoints []string, text string) []string {
	for endpoint := range strings.SplitSeq(text, ",") {
		endpoint = strings.Trim(endpoint, " \t\"")
		if endpoint != "" && !slices.Contains(endpoints, endpoint) {
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}

// readHost reads the files of a Kubernetes distribution. source is empty if there is none.
func (f *finder) readHost(root string) (source string, err error) {
	c := &f.cluster
	applyKubeadm := func(file string) error {
		c.KubeadmManifest = file
		return c.applyKubeadm()
	}

	for _, distribution := range []struct {
		name  string
		file  string
		apply func(file string) error
	}{
		{name: "kubeadm", file: "etc/kubernetes/manifests/etcd.yaml", apply: applyKubeadm},
		{name: "k3s", file: "var/lib/rancher/k3s/server/db/etcd/config", apply: c.applyK3s},
		{name: "RKE2", file: "var/lib/rancher/rke2/server/db/etcd/config", apply: c.applyK3s},
	} {
		file := filepath.Join(root, distribution.file)
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			continue
		}

		source = distribution.name + "'s " + file
		for _, field := range []string{"endpoints", "kubeadm_manifest", "data_dirs", "wal_dirs", "metrics_urls"} {
			f.origins[onlyCluster+field] = source
		}
		for _, file := range f.tlsFiles() {
			if *file.name == "" {
				f.origins[file.field] = source
			}
		}
		return source, distribution.apply(file)
	}
	return "", nil
}

// checkPermissions returns an error for the first file that this user may not read.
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

func suggestSudo(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run the command with sudo (sudo -E keeps the ETCDCTL_* variables)", err)
	}
	return err
}
