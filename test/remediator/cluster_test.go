// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab"
)

// Entries for the actions section of a configuration.
const (
	// defragAction defragments even small databases, however slowly, and does not wait between members or runs.
	defragAction = "defrag: {min_reclaimable: 1MiB, max_pause: 5m, settle: 0s, cooldown: 0s}"
	pruneAction  = "prune_events: {cooldown: 0s}"
	rescueAction = "rescue: {}"

	recoverAction         = "recover_space: {}"
	recoverAndPruneAction = "recover_space: {prune_events: true}"
)

const (
	eventsPrefix     = "/registry/events/"
	remediatorPrefix = "/etcdops/remediator/" // holds the keys of the election and the lock
	quota            = 16 << 20               // bytes, for tests that fill the database
)

// dataDirs matches the data_dirs setting, which configure removes so that the tests do not depend on this
// machine's free disk space.
var dataDirs = regexp.MustCompile(`    data_dirs:\n(      .*\n)*`)

// cluster is a running etcd cluster and a remediator configuration for it.
type cluster struct {
	*lab.Lab
	t    *testing.T
	file string // path of the configuration file
}

// start starts a cluster and writes a configuration with the given actions.
func start(t *testing.T, o lab.Options, actions ...string) *cluster {
	t.Helper()
	o.Version = cmp.Or(o.Version, "3.6.16")
	if o.Members != 1 { // many tests depend on who leads, so a busy machine must not cause an election
		o.Args = append(o.Args, "--election-timeout=3000")
	}

	l, err := lab.Start(t.Context(), o)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	c := &cluster{Lab: l, t: t}
	c.configure(nil, actions...)
	return c
}

// startSingle starts a single-member cluster with a small quota.
func startSingle(t *testing.T, actions ...string) *cluster {
	t.Helper()
	return start(t, lab.Options{Members: 1, TLS: lab.Plain, QuotaBytes: quota}, actions...)
}

// startFragmented starts a cluster that needs defragmenting.
func startFragmented(t *testing.T, members int) *cluster {
	t.Helper()
	c := start(t, lab.Options{Members: members, TLS: lab.Plain}, defragAction)
	c.fragment()
	return c
}

// startFull starts a cluster without TLS and fills it with history.
func startFull(t *testing.T, o lab.Options) *cluster {
	t.Helper()
	o.TLS = lab.Plain
	o.QuotaBytes = quota
	c := start(t, o, recoverAction)
	c.fillWithHistory()
	return c
}

// startFlooded starts a cluster without TLS that has 20 old events.
func startFlooded(t *testing.T, o lab.Options) *cluster {
	t.Helper()
	o.TLS = lab.Plain
	c := start(t, o, pruneAction)
	c.writeOldEvents(20, "BackOff")
	return c
}

// configure writes a new configuration with its own state directory and snapshot store.
func (c *cluster) configure(user *lab.User, actions ...string) {
	c.t.Helper()
	base, err := c.WriteConfig(user)
	must(c.t, err)
	text, err := os.ReadFile(base)
	must(c.t, err)

	clusters := dataDirs.ReplaceAllString(string(text), "")
	c.file = writeConfig(c.t, clusters+"    backups: [{name: local, path: .}]\n", actions...)
}

// writeConfig writes a configuration file to a new directory, which also holds the state directory.
func writeConfig(t *testing.T, clusters string, actions ...string) (file string) {
	t.Helper()
	text := clusters + `remediation:
  state_dir: state
  stable_for: 0s
  allow_small_cluster: true
  actions: {` + strings.Join(actions, ", ") + "}\n"

	file = filepath.Join(t.TempDir(), "etcdops.yml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// addSetting adds a field to the remediation section of the configuration.
func (c *cluster) addSetting(field string) {
	c.t.Helper()
	edit(c.t, c.file, "  actions:", "  "+field+"\n  actions:")
}

// useShipped switches to the configuration that is packaged with the systemd unit. It changes only the
// state directory and the cluster's name, endpoints, and credentials.
func (c *cluster) useShipped(endpoints ...string) {
	c.t.Helper()
	text, err := os.ReadFile("../../deploy/systemd/etcd_remediator.yml")
	must(c.t, err)

	var shipped struct {
		Clusters    []map[string]any `json:"clusters"`
		Remediation map[string]any   `json:"remediation"`
	}
	must(c.t, yaml.Unmarshal([]byte(strings.ReplaceAll(string(text), "default", "lab")), &shipped))
	shipped.Clusters[0]["endpoints"] = endpoints
	shipped.Remediation["state_dir"] = "state"
	if c.CAFile() != "" {
		shipped.Clusters[0]["tls"] = map[string]string{
			"ca_file":   c.CAFile(),
			"cert_file": c.ClientCert(),
			"key_file":  c.ClientKey(),
		}
	}

	c.file = filepath.Join(c.t.TempDir(), "etcd_remediator.yml")
	text, err = yaml.Marshal(shipped)
	must(c.t, err, os.WriteFile(c.file, text, 0o600))
}

// stateDir returns the state directory of the current configuration.
func (c *cluster) stateDir() string { return filepath.Join(filepath.Dir(c.file), "state") }

// snapshots returns the files in the backup store.
func (c *cluster) snapshots() []string { return glob(c.t, filepath.Dir(c.file), "*.db") }

func (c *cluster) client() *clientv3.Client {
	c.t.Helper()
	client, err := c.Client()
	must(c.t, err)
	return client
}

func (c *cluster) put(key, value string) {
	c.t.Helper()
	_, err := c.client().Put(c.t.Context(), key, value)
	must(c.t, err)
}

// status returns the first member's status.
func (c *cluster) status() *clientv3.StatusResponse {
	c.t.Helper()
	s, err := c.client().Status(c.t.Context(), c.Endpoints()[0])
	must(c.t, err)
	return s
}

// leader returns the leader's index, waiting for an election if necessary.
func (c *cluster) leader() int {
	c.t.Helper()
	i, err := c.Leader(c.t.Context())
	must(c.t, err)
	return i
}

// follower returns the follower with the lowest ID, which is the first member to be defragmented.
func (c *cluster) follower() *lab.Member {
	c.t.Helper()
	leader := c.leader()
	return slices.MinFunc(slices.Concat(c.Members()[:leader], c.Members()[leader+1:]), byID)
}

func byID(a, b *lab.Member) int { return cmp.Compare(a.ID(), b.ID()) }

// keys returns the keys under a prefix and their values.
func (c *cluster) keys(prefix string) map[string]string {
	c.t.Helper()
	var got *clientv3.GetResponse
	retry(c.t, "list keys", func(ctx context.Context) (err error) {
		got, err = c.client().Get(ctx, prefix, clientv3.WithPrefix())
		return err
	})

	all := map[string]string{}
	for _, kv := range got.Kvs {
		all[string(kv.Key)] = string(kv.Value)
	}
	return all
}

// count returns the number of keys under a prefix.
func (c *cluster) count(prefix string) int64 {
	c.t.Helper()
	got, err := c.client().Get(c.t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	must(c.t, err)
	return got.Count
}

// expectCount checks the number of keys under a prefix.
func (c *cluster) expectCount(prefix string, want int64) {
	c.t.Helper()
	if got := c.count(prefix); got != want {
		c.t.Fatalf("%s%d keys under %s, want %d", violation, got, prefix, want)
	}
}

// alarms returns the number of active alarms.
func (c *cluster) alarms() int {
	c.t.Helper()
	var got *clientv3.AlarmResponse
	retry(c.t, "list alarms", func(ctx context.Context) (err error) {
		got, err = c.client().AlarmList(ctx)
		return err
	})
	return len(got.Alarms)
}

// Messages in etcd's log.
const (
	logDefragStarted      = "starting defragment"
	logCompactionFinished = "finished scheduled compaction"
)

// countLogged returns the number of times that the members have logged a message.
func (c *cluster) countLogged(message string, members ...*lab.Member) (count int) {
	c.t.Helper()
	for _, m := range members {
		log, err := os.ReadFile(m.LogFile())
		must(c.t, err)
		count += strings.Count(string(log), `"`+message+`"`)
	}
	return count
}

// defrags returns how many defragmentations all members together have begun.
func (c *cluster) defrags() int { return c.countLogged(logDefragStarted, c.Members()...) }

// expectDefrags checks how many defragmentations each of the members has begun.
func (c *cluster) expectDefrags(want int, members ...*lab.Member) {
	c.t.Helper()
	for _, m := range members {
		if got := c.countLogged(logDefragStarted, m); got != want {
			c.t.Fatalf("%s%s was defragmented %d times, want %d", violation, m.Name(), got, want)
		}
	}
}

// expectNoChange returns a function that fails the test if the cluster has changed since this call.
// The check relies on etcd's data and logs, not on what the remediator reports.
func (c *cluster) expectNoChange() (check func()) {
	c.t.Helper()
	measure := func() map[string]int {
		return map[string]int{
			"defragmentations": c.defrags(),
			"compactions":      c.countLogged(logCompactionFinished, c.Members()...),
			"alarms":           c.alarms(),
			"keys":             len(c.keys("/registry/")),
			"snapshot files":   len(c.snapshots()),
		}
	}

	before := measure()
	return func() {
		c.t.Helper()
		for what, now := range measure() {
			if now != before[what] {
				c.t.Fatalf("%s%s went from %d to %d", violation, what, before[what], now)
			}
		}
	}
}
