// SPDX-License-Identifier: Apache-2.0

package app

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/config"
)

// Target selects the cluster of the commands status, top and report.
type Target struct {
	ConfigFile string
	Name       string         // of a cluster; may be empty
	Flags      config.Cluster // what the flags set, without a ConfigFile
	Args       []string       // the --etcd.* flags that the user has set
	Getenv     func(string) string
}

// find returns between one and most clusters, and where their endpoints come from.
func (t Target) find(most int) (found []config.Cluster, source string, err error) {
	var all *config.Config
	if t.ConfigFile != "" {
		source = t.ConfigFile
		all, err = config.NewLoader(t.ConfigFile).Load()
	} else {
		all, source, err = config.Find(t.Flags, t.Getenv)
	}
	if err != nil {
		return nil, "", err
	}

	for _, failed := range all.Failed {
		switch t.Name {
		case failed.Name:
			return nil, "", failed.Err
		case "": // it may be the one that is meant
			return nil, "", fmt.Errorf("cluster %s is invalid: correct it, or choose another one with --cluster: %w", failed.Name, failed.Err)
		}
	}

	var names []string
	for _, c := range all.Clusters {
		names = append(names, c.Name)
		if t.Name == "" || t.Name == c.Name {
			found = append(found, c)
		}
	}

	switch {
	case len(names) == 0:
		return nil, "", fmt.Errorf("%s has no cluster", source)
	case len(found) == 0:
		return nil, "", fmt.Errorf("unknown cluster %q, the configured clusters are %s", t.Name, firstOf(names, 10))
	case len(found) > most:
		return nil, "", fmt.Errorf("several clusters are configured: choose one with --cluster: %s", firstOf(names, 10))
	}
	return found, source, nil
}

// complete makes a command of etcd_remediator select the cluster that was found: without flags it
// might act on another one. It returns "" if the command cannot be known to work.
func (t Target) complete(command string, c config.Cluster, source string) string {
	needsStore := command == snapshotCommand && t.ConfigFile != "" // the file may have none to write to
	if command == "" || needsStore {
		return ""
	}

	args := slices.Clone(t.Args)
	switch {
	case t.ConfigFile != "":
		args = []string{"--config.file=" + t.ConfigFile, "--cluster=" + c.Name}
	case source == "ETCDCTL_ENDPOINTS": // it may have been set for one command only
		args = append(args, "--etcd.endpoints="+strings.Join(c.Endpoints, ","))
	}
	for _, arg := range args {
		command += " " + shellWord(arg)
	}

	isSet := func(variable string) bool { return t.Getenv(variable) != "" }
	switch {
	case !isSet("SUDO_USER"):
		return command
	case slices.ContainsFunc([]string{"ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_USER", "ETCDCTL_PASSWORD", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY"}, isSet):
		return "sudo -E " + command
	default:
		return "sudo " + command
	}
}

var plainWord = regexp.MustCompile(`^[\w./:,=-]+$`)

// shellWord quotes an argument of a command that a person may paste.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// firstOf joins at most n items, and counts the others.
func firstOf(items []string, n int) string {
	if len(items) <= n {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:n], ", "), len(items)-n)
}
