// SPDX-License-Identifier: Apache-2.0

// Package lab runs etcd clusters for tests and for trying things out. Members are real
// etcd processes of any version. They can be paused, killed, filled up, and given a wrong
// clock or a bad certificate.
package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/pki"
)

// startTimeout is how long new members may take to elect a leader.
const startTimeout = time.Minute

// DefaultVersion is the etcd version of members without one.
const DefaultVersion = "3.7.3"

// TLSMode says how the members' ports are secured.
type TLSMode int

// The TLS modes. Peers always use mutual TLS, except in Plain.
const (
	MTLS      TLSMode = iota // clients need a certificate
	ServerTLS                // clients need no certificate
	Plain                    // http
)

// Options describe a cluster. The zero value is three members over mutual TLS on free
// ports in a temporary directory.
type Options struct {
	Members    int // voters; 0: three
	Version    string
	TLS        TLSMode
	Dir        string   // for certificates, data and logs; empty: a temporary one, removed by Close
	BasePort   int      // member i listens on BasePort+10*i (clients), +1 (peers), +2 (HTTP), +3 (relay); 0: free ports
	QuotaBytes int64    // of each database; 0: etcd's default
	Fsync      bool     // sync to disk, as 3.4 always does
	Args       []string // additional flags
	Relay      bool     // between the members, for Isolate, Cut and Delay; needs Plain
	Socket     bool     // members also listen on a unix socket, and advertise it
	Member     map[int]MemberOptions
}

// MemberOptions are the options of one member.
type MemberOptions struct {
	Version    string
	Args       []string      // additional flags
	ClockSkew  time.Duration // added to the member's wall clock
	OpenFiles  int           // limit of file descriptors; 0: that of this process
	GRPCOnly   bool          // /metrics, /health and /version get their own port; not in 3.4
	Advertise  []string      // advertised client URLs, instead of the real one
	ServerCert *ServerCert   // of the client port
}

// ServerCert describes the certificate of a member's client port.
type ServerCert struct {
	pki.Spec      // without Hosts: for the loopback addresses
	Foreign  bool // issued by a CA that clients do not trust
}

// Lab is a running cluster.
type Lab struct {
	options Options
	dir     string
	token   string // differs between labs, so that members reject peers of another lab
	pki     *certificates
	ports   portLocks
	delay   atomic.Int64 // of the relays, in nanoseconds

	mu       sync.Mutex
	members  []*Member
	created  int                         // members, also those that were removed
	clients  map[string]*clientv3.Client // by client URLs
	user     string                      // administrator, with authentication enabled
	password string
	closed   bool
}

// Start starts a cluster and waits until it is ready. The context bounds the start only.
func Start(ctx context.Context, options Options) (*Lab, error) {
	options.Members = cmp.Or(options.Members, 3)
	options.Version = cmp.Or(options.Version, DefaultVersion)
	for i := range options.Members { // build the binaries before the timeout starts
		if _, err := etcdbin.Path(ctx, options.binaryVersion(i), etcdbin.Etcd); err != nil {
			return nil, fmt.Errorf("start lab: %w", err)
		}
	}
	// Another process may take a free port before etcd listens on it.
	for attempt := 1; ; attempt++ {
		l, err := start(ctx, options)
		if err == nil {
			return l, nil
		}
		if options.BasePort != 0 || attempt == 5 || ctx.Err() != nil || !strings.Contains(err.Error(), "address already in use") {
			return nil, fmt.Errorf("start lab: %w", err)
		}
	}
}

// binaryVersion is the version of member i as etcdbin names it.
func (o Options) binaryVersion(i int) string {
	version := cmp.Or(o.Member[i].Version, o.Version)
	if o.Member[i].ClockSkew != 0 {
		version += etcdbin.SkewSuffix
	}
	return version
}

func start(ctx context.Context, options Options) (_ *Lab, err error) {
	l := &Lab{options: options, clients: map[string]*clientv3.Client{}, token: fmt.Sprintf("lab-%d-%d", os.Getpid(), time.Now().UnixNano())}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.Close(), os.RemoveAll(l.path("members")))
		}
	}()
	if l.dir, err = filepath.Abs(options.Dir); options.Dir == "" {
		l.dir, err = os.MkdirTemp("", "etcd-lab-")
	}
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(l.path("members")); err == nil {
		return nil, fmt.Errorf("%s contains the data of an earlier lab", l.dir)
	}
	if err := errors.Join(os.MkdirAll(l.path("members"), 0o700), os.MkdirAll(l.path("logs"), 0o700)); err != nil {
		return nil, err
	}
	if options.TLS != Plain {
		if l.pki, err = newCertificates(l.path("pki")); err != nil {
			return nil, err
		}
	}
	var cluster []string
	for range options.Members {
		m, err := l.newMember(ctx)
		if err != nil {
			return nil, err
		}
		l.members = append(l.members, m)
		cluster = append(cluster, m.name+"="+m.peerURL)
	}
	for _, m := range l.members {
		m.cluster = strings.Join(cluster, ",")
		if err := m.start(); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return l, l.WaitReady(ctx)
}

// Close kills all members and removes the temporary directory. It may be called twice.
func (l *Lab) Close() error {
	l.mu.Lock()
	members, clients, closed := l.members, l.clients, l.closed
	l.clients, l.closed = nil, true
	l.mu.Unlock()
	if closed {
		return nil
	}
	for _, client := range clients {
		client.Close()
	}
	var failed error
	for _, m := range members {
		failed = errors.Join(failed, m.close())
	}
	l.ports.release()
	if l.options.Dir == "" && l.dir != "" {
		failed = errors.Join(failed, os.RemoveAll(l.dir))
	}
	return failed
}

// Dir is the directory of certificates, data and logs.
func (l *Lab) Dir() string { return l.dir }

func (l *Lab) path(elements ...string) string {
	return filepath.Join(append([]string{l.dir}, elements...)...)
}

// Members returns all members in the order in which they were started.
func (l *Lab) Members() []*Member {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]*Member(nil), l.members...)
}

// Member returns member i of Members.
func (l *Lab) Member(i int) *Member { return l.Members()[i] }

// Endpoints returns the client URLs of all members, whether they run or not.
func (l *Lab) Endpoints() []string {
	var urls []string
	for _, m := range l.Members() {
		urls = append(urls, m.ClientURL())
	}
	return urls
}
