// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
)

// maxListedClusters is the maximum number of cluster names in an error message.
const maxListedClusters = 10

// Target selects the cluster for the status, top, and report commands.
type Target struct {
	ConfigFile string
	Name       string         // value of --cluster, if any
	Flags      config.Cluster // cluster settings from flags, used if ConfigFile is empty
	Args       []string       // the --etcd.* flags that the user set, which suggested commands repeat
	Getenv     func(string) string
}

// Find returns the selected clusters and a description of where their endpoints came from. It returns an
// error if no cluster matches, a matching cluster is invalid, or the number of matches exceeds limit.
func (t Target) Find(limit int) (found []config.Cluster, source string, err error) {
	var cfg *config.Config
	if t.ConfigFile != "" {
		source = t.ConfigFile
		cfg, err = config.NewLoader(t.ConfigFile).Load()
	} else {
		cfg, source, err = config.Find(t.Flags, t.Getenv)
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
		if t.Name == "" || t.Name == c.Name {
			found = append(found, c)
		}
	}

	configured := display.List(names, maxListedClusters)
	switch {
	case len(names) == 0:
		return nil, "", fmt.Errorf("%s lists no clusters", source)
	case len(found) == 0:
		return nil, "", fmt.Errorf("unknown cluster %q; the configured clusters are %s", t.Name, configured)
	case len(found) > limit:
		return nil, "", fmt.Errorf("several clusters are configured (%s): choose one with --cluster", configured)
	}
	return found, source, nil
}

// Command returns a shell command that consists of words and the flags that make it act on cluster c, whose
// endpoints came from source, and not on some other cluster.
func (t Target) Command(c config.Cluster, source string, words ...string) string {
	return display.Command(slices.Concat(t.sudoPrefix(), words, t.clusterFlags(c, source))...)
}

// clusterFlags returns the flags that select cluster c, whose endpoints came from source.
func (t Target) clusterFlags(c config.Cluster, source string) []string {
	switch {
	case t.ConfigFile != "":
		return []string{"--config.file=" + t.ConfigFile, "--cluster=" + c.Name}
	case source == "ETCDCTL_ENDPOINTS": // the variable may not be set when the suggested command runs
		return append(slices.Clone(t.Args), "--etcd.endpoints="+strings.Join(c.Endpoints, ","))
	default:
		return t.Args
	}
}

// sudoPrefix returns the sudo invocation for a suggested command, or nil if this process was not run with sudo.
func (t Target) sudoPrefix() []string {
	isSet := func(variable string) bool { return t.Getenv(variable) != "" }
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
