// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
)

// maxListedClusters is the maximum number of cluster names in an error message.
const maxListedClusters = 10

// Target selects the cluster for a command that runs once, such as status or plan.
type Target struct {
	ConfigFile string
	Name       string         // value of --cluster, if any
	Flags      config.Cluster // cluster settings from flags, used if ConfigFile is empty
	Args       []string       // the --etcd.* flags that the user set, which suggested commands repeat
}

// Find returns a configuration with only the selected clusters, and where their endpoints came from. It returns an
// error if no cluster matches, a matching cluster is invalid, or the number of matches exceeds limit.
func (t Target) Find(limit int) (cfg *config.Config, source string, err error) {
	if t.ConfigFile != "" {
		source = t.ConfigFile
		cfg, err = config.NewLoader(t.ConfigFile).Load()
	} else {
		cfg, source, err = config.Find(t.Flags, os.Getenv)
	}
	if err != nil {
		return nil, "", err
	}

	for _, failed := range cfg.FailedClusters {
		switch t.Name {
		case failed.Name:
			return nil, "", failed.Err
		case "": // the user may have meant this cluster
			return nil, "", fmt.Errorf("cluster %s has an invalid configuration (use --cluster to choose another one): %w",
				failed.Name, failed.Err)
		}
	}

	var names []string
	for _, c := range cfg.Clusters {
		names = append(names, c.Name)
	}
	configured := display.List(names, maxListedClusters)

	cfg.Clusters = slices.DeleteFunc(cfg.Clusters, func(c config.Cluster) bool { return t.Name != "" && t.Name != c.Name })
	switch {
	case len(cfg.Clusters) == 0:
		return nil, "", fmt.Errorf("unknown cluster %q; the configured clusters are %s", t.Name, configured)
	case len(cfg.Clusters) > limit:
		return nil, "", fmt.Errorf("several clusters are configured (%s): choose one with --cluster", configured)
	}
	return cfg, source, nil
}

// Command returns a shell command that consists of words and the flags that make it act on cluster c, whose
// endpoints came from source, and not on some other cluster.
func (t Target) Command(c config.Cluster, source string, words ...string) string {
	return display.Command(slices.Concat(Sudo(), words, t.ClusterFlags(c, source))...)
}

// ClusterFlags returns the flags that select cluster c, whose endpoints came from source.
func (t Target) ClusterFlags(c config.Cluster, source string) []string {
	switch {
	case t.ConfigFile != "":
		return []string{"--config.file=" + t.ConfigFile, "--cluster=" + c.Name}
	case source == "ETCDCTL_ENDPOINTS": // the variable may not be set when the suggested command runs
		return append(slices.Clone(t.Args), "--etcd.endpoints="+strings.Join(c.Endpoints, ","))
	default:
		return t.Args
	}
}

// Sudo returns the sudo invocation for a suggested command, or nil if this process was not run with sudo.
func Sudo() []string {
	isSet := func(variable string) bool { return os.Getenv(variable) != "" }
	if !isSet("SUDO_USER") {
		return nil
	}

	credentials := []string{
		"ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_USER", "ETCDCTL_PASSWORD", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY",
	}
	if slices.ContainsFunc(credentials, isSet) {
		return []string{"sudo", "-E"} // -E preserves the credentials in the environment
	}
	return []string{"sudo"}
}
