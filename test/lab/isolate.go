// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
)

// relay listens on the member's peer URL and passes requests on to another port, where the member
// listens. Isolate interrupts it. It needs http.
func (m *Member) relay(to string) error {
	at, err := url.Parse(m.peerURL)
	if err != nil {
		return err
	}
	target, err := url.Parse(to)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", at.Host)
	if err != nil {
		return err
	}
	m.listenPeerURL = to
	m.link, m.unlink = context.WithCancel(context.Background())
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport, proxy.FlushInterval, proxy.ErrorLog = &http.Transport{}, -1, log.New(io.Discard, "", 0)
	proxy.ModifyResponse = m.lab.delayResponse
	m.server = &http.Server{ErrorLog: proxy.ErrorLog, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		for _, end := range []*Member{m, m.lab.byID(r.Header.Get("X-Server-From"))} { // the header is etcd's own
			if end == nil {
				continue
			}
			link := end.linked()
			if link.Err() != nil {
				http.Error(w, "isolated", http.StatusBadGateway)
				return
			}
			defer context.AfterFunc(link, cancel)()
		}

		route := m.routeFrom(r.Header.Get("X-Server-From"))
		if route.open.Err() != nil {
			http.Error(w, "cut", http.StatusBadGateway)
			return
		}
		defer context.AfterFunc(route.open, cancel)()

		proxy.ServeHTTP(w, r.WithContext(ctx))
	})}
	go func() { _ = m.server.Serve(listener) }()
	return nil
}

func (l *Lab) byID(id string) *Member {
	members := l.Members()
	if i := slices.IndexFunc(members, func(m *Member) bool { return strconv.FormatUint(m.ID(), 16) == id }); i >= 0 {
		return members[i]
	}
	return nil
}

func (m *Member) linked() context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.link
}

// Isolate cuts the connections to all other members, but not those of clients, until Rejoin. It
// needs Options.Relay.
func (m *Member) Isolate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unlink()
}

// Rejoin ends Isolate.
func (m *Member) Rejoin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.link, m.unlink = context.WithCancel(context.Background())
}
