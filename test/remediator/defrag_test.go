// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

// TestDefrag checks that nothing runs right after a leader change. Once the cluster is stable, an alert
// defragments the followers first and the leader last. The learner is skipped.
func TestDefrag(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	changes := strings.NewReplacer("stable_for: 1ms", "stable_for: 3s", "settle: 0s", "settle: 0s, move_leader: true")
	c.configure(nil, changes.Replace(defragPolicy))
	c.fragment()

	id, _, err := c.AddUnstarted(t.Context())
	must(t, err)
	c.expectRefusal("members", fmt.Sprintf("member %x was added but has never started", id), "defrag")
	_, err = c.client().MemberRemove(t.Context(), id)
	must(t, err)

	newLeader := c.follower()
	s := c.startEnforcing()
	stable := func() error { return c.plan("defrag") }
	await(t, "the cluster is stable", stable)

	await(t, "leadership is transferred", func() error { // the client tries the members in turn
		_, err := c.client().MoveLeader(t.Context(), newLeader.ID())
		return err
	})
	s.awaitLog("the leader changed from")
	c.expectRefusal("stable", "the leader changed from", "defrag", "--stable-for=1h")
	await(t, "the cluster is stable again", stable)

	before := c.sizes()
	s.fire("EtcdFragmented")
	run := s.retryUntil(remediate.Succeeded)

	members := defragmentedMembers(run)
	if len(members) != 3 || members[2] != newLeader.Name() || slices.Contains(members, learner.Name()) {
		t.Fatalf("defragmented %v, want the three voters with %s last", members, newLeader.Name())
	}
	if got := run.Steps[2].Action; got != remediate.StepMoveLeader {
		t.Errorf("the step before the leader's defragmentation is %s, want %s", got, remediate.StepMoveLeader)
	}

	for i, size := range c.sizes() {
		isVoter := i < 3
		if shrunk := size < before[i]/2; shrunk != isVoter {
			t.Errorf("m%d went from %d to %d bytes", i, before[i], size)
		}
	}
}

// TestMixedVersions checks that nothing is defragmented during an upgrade.
func TestMixedVersions(t *testing.T) {
	t.Parallel()
	members := map[int]lab.MemberOptions{1: {Version: "3.5.35"}}
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, Member: members}, defragPolicy)
	c.fragment()
	c.expectRefusal("version", "finish the upgrade", "defrag")
}

// TestFullDisk checks that a run is refused before its first step if any member's disk is full,
// even if that member would be defragmented last.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	policy := strings.Replace(defragPolicy, "accept_unknown_disk: true", "accept_unknown_disk: false", 1) +
		", require_queries: ['node_filesystem_avail_bytes > 3e9']"
	c := start(t, lab.Options{TLS: lab.Plain}, policy)
	c.fragment()

	leader := c.leader()
	last := c.Member(leader)

	// Prometheus reports free space for the followers only.
	url := startFakePrometheus(t, c.Member((leader+1)%3).Name(), c.Member((leader+2)%3).Name())
	c.addSetting("prometheus: {url: '" + url + "'}")
	c.expectRefusal("disk", "returns no positive value for "+last.Name(), "defrag")

	// /proc is a file system without free space.
	edit(t, c.file, "    backups:", fmt.Sprintf("    data_dirs: {%q: /proc}\n    backups:", last.ClientURL()))
	c.expectRefusal("disk", last.Name()+" has 0 B free in /proc", "defrag")
}

// startFakePrometheus starts a fake Prometheus that answers every query by reporting 1 TB of free disk
// space for each of the given members.
func startFakePrometheus(t *testing.T, members ...string) (url string) {
	t.Helper()
	var series []string
	for _, name := range members {
		labels := `{"__name__":"node_filesystem_avail_bytes","instance":"` + name + `:9100"}`
		series = append(series, `{"metric":`+labels+`,"value":[1,"1e12"]}`)
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, strings.Join(series, ","))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// TestOneURL checks that each member is defragmented exactly once when all members are behind one load balancer.
func TestOneURL(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()
	url, _ := startLoadBalancer(t, c.Endpoints()...)
	c.file = writeConfig(t, "clusters:\n  - {name: lab, discover: true, endpoints: ['"+url+"']}\n", defragPolicy)

	if members := defragmentedMembers(c.expectSuccess("defrag")); len(members) != 3 {
		t.Errorf("defragmented %v, want three members", members)
	}
	for _, m := range c.Members() {
		if n := c.countLogged(logDefragStarted, m); n != 1 {
			t.Errorf("%s was defragmented %d times", m.Name(), n)
		}
	}
}

// TestSockets checks that all steps work over Unix sockets.
func TestSockets(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Socket: true})
	c.fragment()

	var sockets []string
	for _, m := range c.Members() {
		sockets = append(sockets, m.SocketURL())
	}

	tls := fmt.Sprintf("{ca_file: %q, cert_file: %q, key_file: %q}", c.CAFile(), c.ClientCert(), c.ClientKey())
	endpoints := "['" + strings.Join(sockets, "', '") + "']"
	c.file = writeConfig(t, "clusters:\n  - {name: lab, tls: "+tls+", endpoints: "+endpoints+"}\n", defragPolicy)

	if members := defragmentedMembers(c.expectSuccess("defrag")); len(members) != 3 {
		t.Errorf("defragmented %v, want three members", members)
	}
}

// TestDefragThresholds checks that a member is skipped unless it meets both thresholds.
func TestDefragThresholds(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, "1MiB", "1GiB, min_fragmentation: 1")

	for _, lowered := range []string{"--min-reclaimable=1MiB", "--min-fragmentation=0.5"} {
		if _, run := c.run("run", "defrag", "--yes", lowered); run.Outcome != remediate.NothingToDo {
			t.Errorf("with only %s: %s: %s", lowered, run.Outcome, run.Reason)
		}
	}
	c.expectSuccess("defrag", "--min-reclaimable=1MiB", "--min-fragmentation=0.5")
}

// TestDefragStopsAtFailure checks that the leader is not defragmented after a follower has failed.
func TestDefragStopsAtFailure(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain}, defragPolicy)
	c.fragment()

	follower := c.Member(1 - c.leader())
	proxy := startStallingProxy(t, follower, "/Defragment")
	proxy.reject.Store(true)
	edit(t, c.file, follower.ClientURL(), proxy.url)

	defer c.expectNoChange()()
	c.expectFailure("defrag")
}
