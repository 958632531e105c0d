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

// TestDefrag: nothing runs right after a change of the leader. Then an alert defragments the
// followers first and the leader last, and leaves the learner alone.
func TestDefrag(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{})
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.configure(nil, "name: reclaim, "+strings.NewReplacer("stable_for: 1ms", "stable_for: 3s", "settle: 0s", "settle: 0s, move_leader: true").Replace(defrag))
	c.fragment()

	id, _, err := c.AddUnstarted(t.Context())
	must(t, err)
	c.refuses("members", fmt.Sprintf("member %x was added but has never started", id), "defrag")
	_, err = c.client().MemberRemove(t.Context(), id)
	must(t, err)

	follower := c.Member((c.leader() + 1) % 3)
	s := serve(t, c.file, "--mode=enforce", open)
	stable := func() error { return c.plan("defrag") }
	await(t, "the cluster is stable", stable)
	await(t, "the leadership moves", func() error { // the client sends each request to another member
		_, err := c.client().MoveLeader(t.Context(), follower.ID())
		return err
	})
	await(t, "the server notices it", isTrue(func() bool { return strings.Contains(s.Log(), "the leader changed from") }))
	c.refuses("stable", "the leader changed from", "defrag", "--stable-for=1h")
	await(t, "the cluster is stable again", stable)

	before := c.sizes()
	s.fire("EtcdFragmented")
	run := s.ends(remediate.Succeeded)
	if members := done(run); len(members) != 3 || members[2] != follower.Name() || slices.Contains(members, learner.Name()) || run.Steps[2].Action != remediate.StepMoveLeader {
		t.Errorf("defragmented %v; %s was the leader", members, follower.Name())
	}
	for i, size := range c.sizes() {
		if smaller := size < before[i]/2; smaller != (i < 3) {
			t.Errorf("m%d has %d bytes, before %d", i, size, before[i])
		}
	}
}

// leader returns the index of the leader.
func (c *cluster) leader() int {
	c.t.Helper()
	i, err := c.Leader(c.t.Context())
	must(c.t, err)
	return i
}

// TestMixedVersions: nothing is defragmented during an upgrade.
func TestMixedVersions(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain, Member: map[int]lab.MemberOptions{1: {Version: "3.5.35"}}}, "name: reclaim, "+defrag)
	c.fragment()
	c.refuses("version", "finish the upgrade", "defrag")
}

// TestFullDisk: two of three members have enough free space. The disk of the third one, which is the last to
// be defragmented, is full. The run is refused before it begins.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain}, "name: reclaim, require_queries: ['node_filesystem_avail_bytes > 3e9'], "+
		strings.Replace(defrag, "accept_unknown_disk: true", "accept_unknown_disk: false", 1))
	full := c.leader() // it is the last one
	edit(t, c.file, "  policies:", "  prometheus: {url: '"+prometheus(t, c.Member((full+1)%3).Name(), c.Member((full+2)%3).Name())+"'}\n  policies:")
	c.fragment()
	c.refuses("disk", "returns no series for "+c.Member(full).Name(), "defrag")

	edit(t, c.file, "    backups:", fmt.Sprintf("    data_dirs: {%q: /proc}\n    backups:", c.Member(full).ClientURL())) // a file system without free space
	c.refuses("disk", c.Member(full).Name()+" has 0 B free in /proc", "defrag")
}

// prometheus answers each query with the free space of some members.
func prometheus(t *testing.T, members ...string) (url string) {
	t.Helper()
	var series []string
	for _, name := range members {
		series = append(series, `{"metric":{"__name__":"node_filesystem_avail_bytes","instance":"`+name+`:9100"},"value":[1,"1e12"]}`)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, strings.Join(series, ","))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// TestOneURL: all members share a URL, as behind a load balancer. Each one is defragmented once.
func TestOneURL(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()
	url, _ := balance(t, c.Endpoints()...)
	c.file = writeConfig(t, "clusters:\n  - {name: lab, discover: true, endpoints: ['"+url+"']}\n", "name: reclaim, "+defrag)
	if members := done(c.succeeds("defrag")); len(members) != 3 {
		t.Errorf("defragmented %v", members)
	}
	for _, m := range c.Members() {
		if n := c.logged(defragmentation, m); n != 1 {
			t.Errorf("%s was defragmented %d times", m.Name(), n)
		}
	}
}

// TestSockets: the lock and all steps work over unix sockets.
func TestSockets(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Socket: true})
	c.fragment()

	var sockets []string
	for _, m := range c.Members() {
		sockets = append(sockets, m.SocketURL())
	}
	tls := fmt.Sprintf("{ca_file: %q, cert_file: %q, key_file: %q}", c.CAFile(), c.ClientCert(), c.ClientKey())
	c.file = writeConfig(t, "clusters:\n  - {name: lab, tls: "+tls+", endpoints: ['"+strings.Join(sockets, "', '")+"']}\n", "name: reclaim, "+defrag)
	if members := done(c.succeeds("defrag")); len(members) != 3 {
		t.Errorf("defragmented %v", members)
	}
}

// TestDefragThresholds: a member that would free too little is left alone.
func TestDefragThresholds(t *testing.T) {
	t.Parallel()
	c := fragmented(t, "1MiB", "1GiB, min_fragmentation: 1")

	for _, lowered := range []string{"--min-reclaimable=1MiB", "--min-fragmentation=0.5"} {
		if _, run := c.run("run", "defrag", "--yes", lowered); run.Outcome != remediate.NothingToDo {
			t.Errorf("with only %s: %s: %s", lowered, run.Outcome, run.Reason)
		}
	}
	c.succeeds("defrag", "--min-reclaimable=1MiB", "--min-fragmentation=0.5")
}

// TestDefragStopsAtFailure: after a follower has failed, the leader is left alone.
func TestDefragStopsAtFailure(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain}, "name: reclaim, "+defrag)
	c.fragment()

	follower := c.Member(1 - c.leader())
	proxy := startSlow(t, follower, "/Defragment")
	proxy.reject.Store(true)
	edit(t, c.file, follower.ClientURL(), proxy.url)

	defer c.expectNoChange()()
	c.fails("defrag")
}
