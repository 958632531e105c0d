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
	"strconv"
)

// startRelay starts a proxy that listens on the member's peer URL and forwards requests to the etcd
// process at targetURL. The relay does not support TLS.
func (m *Member) startRelay(targetURL string) error {
	advertised, err := url.Parse(m.peerURL)
	if err != nil {
		return err
	}
	target, err := url.Parse(targetURL)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", advertised.Host)
	if err != nil {
		return err
	}

	m.listenPeerURL = targetURL
	m.link, m.unlink = context.WithCancel(context.Background())

	discard := log.New(io.Discard, "", 0)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{}
	proxy.FlushInterval = -1 // flush after every write, since Raft messages are streamed
	proxy.ErrorLog = discard
	proxy.ModifyResponse = m.lab.delayResponse

	m.relay = &http.Server{ErrorLog: discard, Handler: m.whileConnected(proxy)}
	go func() { _ = m.relay.Serve(listener) }()
	return nil
}

// whileConnected passes peer requests to next. It rejects or cancels a request if the sender or receiver
// is isolated or the link between them is cut.
func (m *Member) whileConnected(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		senderID := r.Header.Get("X-Server-From") // set by etcd
		links := []context.Context{m.currentLink(), m.routeFrom(senderID).open}
		if sender := m.lab.memberByID(senderID); sender != nil {
			links = append(links, sender.currentLink())
		}

		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		for _, link := range links {
			if link.Err() != nil {
				http.Error(w, "the link is down", http.StatusBadGateway)
				return
			}
			stop := context.AfterFunc(link, cancel)
			defer stop()
		}

		next.ServeHTTP(w, r.WithContext(ctx))
	}
}

// memberByID returns the member with the given hexadecimal ID, or nil if there is none.
func (l *Lab) memberByID(id string) *Member {
	for _, m := range l.Members() {
		if strconv.FormatUint(m.ID(), 16) == id {
			return m
		}
	}
	return nil
}

func (m *Member) currentLink() context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.link
}

// Isolate disconnects the member from all of its peers until Rejoin is called. Clients can still
// reach the member. Isolate requires Options.Relay.
func (m *Member) Isolate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unlink()
}

// Rejoin reconnects an isolated member to its peers.
func (m *Member) Rejoin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.link, m.unlink = context.WithCancel(context.Background())
}
