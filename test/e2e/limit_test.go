// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/tools/lab"
)

// acceptOnce forwards a single connection to a member. Like etcd at its connection limit, it leaves
// all later connections in the kernel's queue, where they are established but never served.
func acceptOnce(t *testing.T, to string) (url string) {
	t.Helper()
	listener := listen(t)
	member, err := new(net.Dialer).DialContext(t.Context(), "tcp", strings.TrimPrefix(to, "http://"))
	must(t, err)

	go func() {
		defer member.Close()
		client, err := listener.Accept()
		if err != nil {
			return
		}
		defer client.Close()

		go func() { _, _ = io.Copy(client, member) }()
		_, _ = io.Copy(member, client)
	}()
	return "http://" + listener.Addr().String()
}

// TestConnectionLimit sends concurrent scrapes for a member that accepts no new connections. Only the
// member's own metrics reveal this problem, so the exporter must still be able to fetch them.
func TestConnectionLimit(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	url := acceptOnce(t, l.Endpoints()[0])
	e := startExporter(t, "--etcd.endpoints="+url, "--collector.disable-defaults")

	path := "/native?cluster=default&url=" + url
	must(t, e.get(t, path).has(http.StatusOK))

	var scrapes errgroup.Group
	for range 8 {
		scrapes.Go(func() error {
			r, err := e.request(t.Context(), http.MethodGet, path)
			if err != nil {
				return err
			}
			return r.has(http.StatusOK, "etcd_server_has_leader")
		})
	}
	check(t, scrapes.Wait())
}
