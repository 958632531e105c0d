// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/etcdops/etcdops/test/lab"
)

// acceptOnce relays one connection to a URL. Like etcd at its connection limit, it leaves all
// later ones in the kernel's queue, where they are established but never answered.
func acceptOnce(t *testing.T, to string) (url string) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })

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

// TestConnectionLimit scrapes a member that accepts no new connection from several Prometheus
// servers at once. Only its own metrics can tell what is wrong with it.
func TestConnectionLimit(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	url := acceptOnce(t, l.Endpoints()[0])
	e := startExporter(t, "--etcd.endpoints="+url, "--collector.disable-defaults", "--scrape.timeout="+soon.String())

	path := "/native?cluster=default&url=" + url
	must(t, e.get(t, path).has(200))

	var scrapes errgroup.Group
	for range 8 {
		scrapes.Go(func() error {
			a, err := e.request(t.Context(), http.MethodGet, path)
			if err != nil {
				return err
			}
			return a.has(200, "etcd_server_has_leader")
		})
	}
	check(t, scrapes.Wait())
}
