// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// tenants is a configuration whose clusters are all defined in cluster files.
type tenants struct {
	t    *testing.T
	file string
}

// newTenants writes a configuration whose actions cover the clusters named tenant-*.
func newTenants(t *testing.T, actions ...string) tenants {
	t.Helper()
	file := writeConfig(t, "cluster_files: ['*.cluster']\n", actions...)
	edit(t, file, "  actions:", "  clusters: [tenant-*]\n  actions:")
	return tenants{t: t, file: file}
}

func (f tenants) path(name string) string {
	return filepath.Join(filepath.Dir(f.file), name+".cluster")
}

// write atomically replaces a cluster's file. Each of fields is an additional line of YAML.
func (f tenants) write(name, endpoint string, fields ...string) {
	f.t.Helper()
	text := fmt.Sprintf("name: %s\nendpoints: [%q]\n%s\n", name, endpoint, strings.Join(fields, "\n"))
	must(f.t, os.WriteFile(f.path(name)+".new", []byte(text), 0o600), os.Rename(f.path(name)+".new", f.path(name)))
}

// awaitListed waits until /metrics has series for the server's cluster or, if want is false, no longer has any.
func (s *server) awaitListed(want bool) {
	s.t.Helper()
	awaitTrue(s.t, fmt.Sprintf("%s has metrics: %t", s.cluster, want), func() bool {
		_, body := s.request("GET", "/metrics", "")
		return strings.Contains(body, `cluster="`+s.cluster+`"`) == want
	})
}

// TestReload checks that an invalid file leaves the previous configuration in effect.
func TestReload(t *testing.T) {
	t.Parallel()
	const customAlert = `"alertname":"Custom"`
	c := startSingle(t, defragAction)
	s := c.startEnforcing()

	edit(t, c.file, defragAction, `defragment: {alerts: ['{alertname="Custom"}']}`)
	s.reload("reload failed")
	s.fire(fragmentedAlert)
	s.expectIdleRun("defrag", remediate.NothingToDo)

	edit(t, c.file, "defragment:", "defrag:")
	edit(t, c.file, "state_dir: state", "state_dir: elsewhere") // requires a restart
	s.reload("reload failed")

	edit(t, c.file, "elsewhere", "state")
	s.reload("configuration reloaded")
	s.fire(fragmentedAlert)
	s.fire(customAlert)
	s.awaitLog("run finished", "trigger=alert Custom")
	s.expectMetric("runs_total", 2)
}

// TestBrokenClusters checks that an invalid cluster is reported by name, does not affect the others, and
// is used as soon as its file is fixed.
func TestBrokenClusters(t *testing.T) {
	t.Parallel()
	url := startSingle(t).Member(0).ClientURL()
	ca := filepath.Join(t.TempDir(), "ca.crt")

	f := newTenants(t, defragAction)
	f.write("tenant-good", url)
	f.write("tenant-typo", url, "discovr: true")
	f.write("tenant-no-ca", "https://127.0.0.1:1", "tls: {ca_file: "+ca+"}")
	f.write("uncovered", url)

	problems := expectCommand(t, exitUsage, "check-config", "--config.file="+f.file)
	expectCommand(t, exitOK, "plan", "defrag", "--config.file="+f.file, "--cluster=tenant-good")
	s := serve(t, f.file)
	s.about("uncovered").awaitListed(false)

	for name, reason := range map[string]string{"tenant-typo": "discovr", "tenant-no-ca": "ca_file"} {
		expectContains(t, problems, name, reason)
		expectContains(t, expectCommand(t, exitUsage, "plan", "defrag", "--config.file="+f.file, "--cluster="+name), reason)
		s.about(name).expectBlocked("defrag", "config", 0)
		s.awaitPage(reason)
	}

	// A rejected reload must not take effect with the next change to a cluster file.
	edit(t, f.file, "  actions:", "  bearer_token_file: missing\n  actions:")
	s.reload("reload failed")

	certificate, err := os.ReadFile(start(t, lab.Options{Members: 1}).CAFile())
	must(t, err, os.WriteFile(ca, certificate, 0o600))
	f.write("tenant-typo", url)
	f.write("tenant-good", url, "not YAML")
	s.about("tenant-no-ca").awaitMetric("blocked", 0, "check=config")
	s.about("tenant-typo").awaitMetric("blocked", 0, "check=config")
	s.awaitLog("invalid cluster configuration", "cluster=tenant-good")

	// tenant-good keeps running with its last valid settings.
	for _, name := range []string{"tenant-typo", "tenant-good"} {
		s.about(name).fire(fragmentedAlert)
		s.about(name).expectIdleRun("defrag", remediate.NothingToDo)
	}
	if n := len(s.logged("invalid cluster configuration", "cluster=tenant-typo")); n != 1 {
		t.Errorf("the bad file was logged %d times", n)
	}
}

// TestClustersComeAndGo checks that a run continues while other clusters change but stops after its current step when
// its own cluster is removed. A cluster that is added back keeps its cooldown.
func TestClustersComeAndGo(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	first := c.follower()
	release := c.stallDefrag(first)

	f := newTenants(t, strings.Replace(defragAction, "cooldown: 0s", "cooldown: 1h", 1))
	s := serve(t, f.file, "--mode=enforce", allowUnauthenticated).about("tenant-a")
	f.write("tenant-a", first.ClientURL(), "discover: true")
	s.awaitListed(true)

	// An alert without a cluster label may be meant for a cluster that has not been added yet.
	s.about("").fire(fragmentedAlert)
	s.awaitLog("alert ignored")

	s.fire(fragmentedAlert)
	c.awaitDefrag(first, 1)
	f.write("tenant-a", first.ClientURL(), "discover: true", "labels: {team: shop}")
	f.write("tenant-b", "http://127.0.0.1:1")
	s.about("tenant-b").awaitListed(true)
	s.expectMetric("in_progress", 1)

	must(t, os.Remove(f.path("tenant-a")))
	s.awaitMetric("in_progress", 0)
	release()
	s.awaitLog("run finished", "check=stopped")
	s.awaitListed(false)

	f.write("tenant-a", first.ClientURL(), "discover: true")
	s.awaitListed(true)
	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "cooldown", 1)
}

// TestOneMaintenanceAtATime checks that maintenance of one cluster holds back maintenance of another, but not a
// recovery. An alert and a pause affect only the cluster that they name.
func TestOneMaintenanceAtATime(t *testing.T) {
	t.Parallel()
	a, b := startFragmented(t, 1), startFragmented(t, 1)
	f := newTenants(t, recoverAction, defragAction)
	f.write("tenant-a", a.Endpoints()[0])
	f.write("tenant-b", b.Endpoints()[0])
	s := serve(t, f.file, "--mode=enforce", allowUnauthenticated)

	release := a.stallDefrag(a.Member(0))
	s.about("tenant-a").fire(fragmentedAlert)
	a.awaitDefrag(a.Member(0), 1)
	s.command("pause", "--cluster=tenant-a")

	b.raiseAlarm(pb.AlarmType_NOSPACE)
	b.awaitRecovery()
	s.about("tenant-b").fire(fragmentedAlert)
	expectThroughout(t, 3*time.Second, "the other cluster waits", func() bool { return b.defrags() == 0 })

	release()
	s.about("tenant-b").awaitRuns(1, "defrag", remediate.Succeeded)
}
