// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/display"
)

// Command describes how to start etcd_remediator for a cluster, so that a suggested command works when it is
// pasted. Each flag is one word, such as --cluster=prod.
type Command struct {
	Sudo         []string // sudo and its flags, if the operator used it
	Program      string   // such as ./etcd_remediator
	ClusterFlags []string // select the cluster
	ActionFlags  []string // apply only to the run's own action
}

// Format returns the command with the given arguments and the cluster's flags, in backquotes.
func (c Command) Format(args ...string) string {
	return formatCommand(slices.Concat(c.Sudo, []string{c.Program}, args, c.ClusterFlags)...)
}

// suggest returns the command that runs an action on this run's cluster. It keeps the operator's other flags if
// the action is the same.
func (r *run) suggest(action string, flags ...string) string {
	flagName := func(flag string) string {
		name, _, _ := strings.Cut(flag, "=")
		return strings.Replace(name, "--no-", "--", 1)
	}

	args := append([]string{"run", action}, flags...)
	for _, earlier := range r.Command.ActionFlags {
		isReplaced := slices.ContainsFunc(flags, func(flag string) bool { return flagName(flag) == flagName(earlier) })
		if action == r.Action && !isReplaced {
			args = append(args, earlier)
		}
	}
	return r.Command.Format(args...)
}

// suggestEtcdctl returns an etcdctl command for the member at url, with this cluster's credentials.
func (r *run) suggestEtcdctl(url string, args ...string) string {
	tls := r.cluster.Config.TLS
	auth := r.cluster.Config.Auth

	// Omit sudo's -E, because etcdctl rejects a flag whose variable is also set.
	sudo := r.Command.Sudo[:min(len(r.Command.Sudo), 1)]

	words := slices.Concat(sudo, []string{"etcdctl"}, args, []string{"--endpoints=" + url})
	for _, flag := range []string{"--cacert=" + tls.CAFile, "--cert=" + tls.CertFile, "--key=" + tls.KeyFile, "--user=" + auth.Username} {
		if !strings.HasSuffix(flag, "=") {
			words = append(words, flag)
		}
	}
	return formatCommand(words...)
}

// formatCommand returns a shell command in backquotes.
func formatCommand(words ...string) string { return "`" + display.Command(words...) + "`" }
