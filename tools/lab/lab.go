// SPDX-License-Identifier: Apache-2.0

// Package lab runs etcd clusters for tests and experiments. Members are real etcd processes of any
// version. They can be paused, killed, filled to their quota, or given a wrong clock or a bad
// certificate.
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

	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// startTimeout is how long new members may take to elect a leader, even on a busy machine.
const startTimeout = 2 * time.Minute

// DefaultVersion is the etcd version to run if the options do not specify a version.
const DefaultVersion = "3.7.3"

// TLSMode selects how the members' ports are secured.
type TLSMode int

// The TLS modes. Peers use mutual TLS in every mode except Plain.
const (
	MTLS      TLSMode = iota // clients need a certificate
	ServerTLS                // clients need no certificate
	Plain                    // no TLS
)

// Options describes a cluster. The zero value starts three members that use mutual TLS, listen on
// free ports, and store their data in a temporary directory.
type Options struct {
	Members    int    // number of voters; defaults to 3
	Version    string // defaults to DefaultVersion
	TLS        TLSMode
	QuotaBytes int64    // --quota-backend-bytes; 0 keeps etcd's default
	Fsync      bool     // sync writes to disk; etcd 3.4 always does
	Args       []string // additional flags for every member
	Socket     bool     // also listen on a Unix socket and advertise it

	// Dir holds certificates, data, and logs. By default, it is a temporary directory that Close removes.
	Dir string
	// BasePort selects fixed ports. Member i listens for clients on BasePort+10*i and uses the next
	// three ports for peers, HTTP, and the relay. By default, members use free ports.
	BasePort int
	// Relay sends peer traffic through a proxy, as required by Isolate, Cut, and Delay. TLS must be Plain.
	Relay bool
	// Member holds per-member options, keyed by member index.
	Member map[int]MemberOptions
}

// MemberOptions holds the options of one member.
type MemberOptions struct {
	Version    string
	Args       []string      // additional flags
	ClockSkew  time.Duration // added to the member's wall clock
	OpenFiles  int           // file descriptor limit; 0 inherits the limit of this process
	GRPCOnly   bool          // serve /metrics, /health, and /version on a separate port; requires etcd 3.5 or later
	Advertise  []string      // client URLs to advertise instead of the real URL
	ServerCert *ServerCert   // certificate for the client port
}

// ServerCert describes the certificate for a member's client port.
type ServerCert struct {
	pki.Spec      // Hosts defaults to the loopback addresses
	Foreign  bool // issued by a CA that clients do not trust
}

// Lab is a running cluster.
type Lab struct {
	options Options
	dir     string
	token   string // unique cluster token, which makes members reject peers from another lab
	pki     *certificates
	ports   portLocks
	delay   atomic.Int64 // one-way delay of the relays, in nanoseconds

	mu       sync.Mutex
	members  []*Member
	created  int                         // number of members ever created, including removed members
	clients  map[string]*clientv3.Client // by comma-separated client URLs
	user     string                      // the administrator's name, once authentication is enabled
	password string
	closed   bool
}

// Start starts a cluster and waits until it is ready. Canceling ctx afterward does not stop the cluster.
func Start(ctx context.Context, options Options) (*Lab, error) {
	options.Members = cmp.Or(options.Members, 3)
	options.Version = cmp.Or(options.Version, DefaultVersion)

	// Build the binaries first so that the build does not count toward startTimeout.
	for i := range options.Members {
		if _, err := etcdbin.Path(ctx, options.binaryVersion(i), etcdbin.Etcd); err != nil {
			return nil, fmt.Errorf("start lab: %w", err)
		}
	}

	// Another process may take a free port before etcd listens on it, so retry with new ports.
	const maxAttempts = 5
	for attempt := 1; ; attempt++ {
		l, err := start(ctx, options)
		if err == nil {
			return l, nil
		}

		lostFreePort := options.BasePort == 0 && strings.Contains(err.Error(), "address already in use")
		if !lostFreePort || attempt == maxAttempts || ctx.Err() != nil {
			return nil, fmt.Errorf("start lab: %w", err)
		}
	}
}

// binaryVersion returns the version of member i in the form that etcdbin expects.
func (o Options) binaryVersion(i int) string {
	version := cmp.Or(o.Member[i].Version, o.Version)
	if o.Member[i].ClockSkew != 0 {
		version += etcdbin.SkewSuffix
	}
	return version
}

// start makes one attempt to start a cluster and cleans up if the attempt fails.
func start(ctx context.Context, options Options) (_ *Lab, err error) {
	l := &Lab{
		options: options,
		clients: map[string]*clientv3.Client{},
		token:   fmt.Sprintf("lab-%d-%d", os.Getpid(), time.Now().UnixNano()),
	}

	if options.Dir == "" {
		l.dir, err = os.MkdirTemp("", "etcd-lab-")
	} else {
		l.dir, err = filepath.Abs(options.Dir)
	}
	if err != nil {
		return nil, err
	}

	if _, err := os.Stat(l.path("members")); err == nil {
		return nil, fmt.Errorf("%s contains the data of an earlier lab", l.dir)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.Close(), os.RemoveAll(l.path("members")))
		}
	}()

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

// Close kills all members and removes the temporary directory. It is safe to call more than once.
func (l *Lab) Close() error {
	l.mu.Lock()
	members := l.members
	clients := l.clients
	closed := l.closed
	l.clients = nil
	l.closed = true
	l.mu.Unlock()
	if closed {
		return nil
	}

	for _, client := range clients {
		client.Close()
	}

	var errs []error
	for _, m := range members {
		errs = append(errs, m.close())
	}
	l.ports.release()

	if l.options.Dir == "" {
		errs = append(errs, os.RemoveAll(l.dir))
	}
	return errors.Join(errs...)
}

// Dir returns the directory that holds certificates, data, and logs.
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

// Member returns the member at index i in Members.
func (l *Lab) Member(i int) *Member { return l.Members()[i] }

// Endpoints returns the client URLs of all members, whether or not they are running.
func (l *Lab) Endpoints() []string {
	var urls []string
	for _, m := range l.Members() {
		urls = append(urls, m.ClientURL())
	}
	return urls
}
