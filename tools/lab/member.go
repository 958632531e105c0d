// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// Member is one member of a lab.
type Member struct {
	lab           *Lab
	options       MemberOptions
	name          string
	version       string
	binary        string
	clientURL     string
	httpURL       string // equals clientURL unless the client port serves only gRPC
	peerURL       string
	listenPeerURL string // equals peerURL unless there is a relay
	cluster       string // --initial-cluster
	state         string // --initial-cluster-state
	serverCert    string // path without the file extension
	peerCert      string // path without the file extension
	learner       bool

	mu      sync.Mutex
	process *child.Process
	up      bool // whether the member was started and has not been stopped or killed since
	paused  bool
	id      uint64

	// These fields are used only with Options.Relay.
	relay  *http.Server
	link   context.Context // canceled while the member is isolated
	unlink func()
	routes map[string]route // by the sender's member ID
}

func (l *Lab) newMember(ctx context.Context) (*Member, error) {
	l.mu.Lock()
	i := l.created
	l.created++
	l.mu.Unlock()

	m := &Member{
		lab:     l,
		options: l.options.Member[i],
		name:    fmt.Sprintf("m%d", i),
		version: l.options.binaryVersion(i),
		state:   "new",
	}
	var err error
	if m.binary, err = etcdbin.Path(ctx, m.version, etcdbin.Etcd); err != nil {
		return nil, err
	}

	urls, err := l.reserveURLs(i)
	if err != nil {
		return nil, err
	}
	m.clientURL = urls.client
	m.httpURL = urls.client
	m.peerURL = urls.peer
	m.listenPeerURL = m.peerURL
	if m.options.GRPCOnly {
		m.httpURL = urls.http
	}

	if l.options.Relay {
		if err := m.startRelay(urls.behindRelay); err != nil {
			return nil, err
		}
	}
	if l.pki != nil {
		err = l.pki.issueMember(m)
	}
	return m, err
}

// memberURLs holds the URLs reserved for one member.
type memberURLs struct {
	client      string
	peer        string
	http        string
	behindRelay string
}

// reserveURLs returns the URLs of member i, on free ports unless Options.BasePort is set.
func (l *Lab) reserveURLs(i int) (memberURLs, error) {
	const portsPerMember = 10 // see Options.BasePort

	var urls memberURLs
	for offset, url := range []*string{&urls.client, &urls.peer, &urls.http, &urls.behindRelay} {
		if l.options.BasePort != 0 {
			*url = l.url(l.options.BasePort + portsPerMember*i + offset)
			continue
		}

		port, err := l.ports.reserve()
		if err != nil {
			return memberURLs{}, err
		}
		*url = l.url(port)
	}
	return urls, nil
}

// start starts the member without waiting for it to serve requests.
func (m *Member) start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.up {
		return fmt.Errorf("start member %s: it is already running", m.name)
	}

	log, err := os.OpenFile(m.LogFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	argv := slices.Concat([]string{m.binary}, m.flags(), m.lab.options.Args, m.options.Args)
	if limit := m.options.OpenFiles; limit > 0 {
		argv = append([]string{"sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$@"`, limit), "sh"}, argv...)
	}
	cmd := exec.CommandContext(context.Background(), argv[0], argv[1:]...)
	cmd.Dir = m.lab.path("members")
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = m.environment()

	if m.process, err = child.Start(cmd); err != nil {
		return fmt.Errorf("start member %s: %w", m.name, err)
	}
	m.up = true
	m.paused = false
	return nil
}

func (m *Member) environment() []string {
	// Drop inherited ETCD_* variables, which etcd would read as configuration.
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "ETCD_") })

	return append(env,
		"ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH, // etcd 3.4 requires this on anything but amd64
		fmt.Sprintf("%s=%.9f", etcdbin.SkewEnv, m.options.ClockSkew.Seconds()),
	)
}

func (m *Member) flags() []string {
	o := m.lab.options
	advertise := m.options.Advertise
	if len(advertise) == 0 {
		advertise = []string{m.clientURL}
	}

	listen := m.clientURL
	if o.Socket {
		socket := strings.Replace(m.SocketURL(), m.lab.path("members")+"/", "", 1) // etcd advertises only NAME:PORT
		listen += "," + socket
		advertise = append(slices.Clone(advertise), socket)
	}

	flags := []string{
		"--name=" + m.name,
		"--data-dir=" + m.DataDir(),
		"--listen-client-urls=" + listen,
		"--advertise-client-urls=" + strings.Join(advertise, ","),
		"--listen-peer-urls=" + m.listenPeerURL,
		"--initial-advertise-peer-urls=" + m.peerURL,
		"--initial-cluster=" + m.cluster,
		"--initial-cluster-state=" + m.state,
		"--initial-cluster-token=" + m.lab.token,
		"--strict-reconfig-check=false", // otherwise a new cluster rejects new members for 5 seconds
		"--bcrypt-cost=4",               // the minimum, for fast authentication
		"--logger=zap",
		"--log-outputs=stderr",
	}

	if m.httpURL != m.clientURL {
		flags = append(flags, "--listen-client-http-urls="+m.httpURL)
	}
	if o.QuotaBytes != 0 {
		flags = append(flags, fmt.Sprintf("--quota-backend-bytes=%d", o.QuotaBytes))
	}
	if !o.Fsync && !strings.HasPrefix(m.version, "3.4.") {
		flags = append(flags, "--unsafe-no-fsync")
	}

	if o.TLS != Plain {
		flags = append(flags,
			"--cert-file="+m.ServerCert(),
			"--key-file="+m.ServerKey(),
			"--peer-cert-file="+m.peerCert+".crt",
			"--peer-key-file="+m.peerCert+".key",
			"--peer-trusted-ca-file="+m.lab.CAFile(),
			"--peer-client-cert-auth",
		)
	}
	if o.TLS == MTLS {
		flags = append(flags, "--trusted-ca-file="+m.lab.CAFile(), "--client-cert-auth")
	}
	return flags
}

// Name returns the member's name in the cluster.
func (m *Member) Name() string { return m.name }

// SocketURL returns the URL of the member's socket, which exists if Options.Socket is set. The
// socket's file name starts with "localhost" so that it matches the member's certificate.
func (m *Member) SocketURL() string {
	scheme := "unixs"
	if m.lab.options.TLS == Plain {
		scheme = "unix"
	}
	return scheme + "://" + m.lab.path("members", "localhost:"+strings.TrimPrefix(m.name, "m"))
}

// ClientURL returns the member's client URL.
func (m *Member) ClientURL() string { return m.clientURL }

// HTTPURL returns the URL that serves /metrics, /health, and /version.
func (m *Member) HTTPURL() string { return m.httpURL }

// PeerURL returns the member's peer URL.
func (m *Member) PeerURL() string { return m.peerURL }

// DataDir returns the member's data directory.
func (m *Member) DataDir() string { return m.lab.path("members", m.name) }

// LogFile returns the path of the member's log, which is kept across restarts.
func (m *Member) LogFile() string { return m.lab.path("logs", m.name+".log") }

// ServerCert returns the path of the client port's certificate. etcd rereads the file on every handshake.
func (m *Member) ServerCert() string { return m.serverCert + ".crt" }

// ServerKey returns the path of the private key for ServerCert.
func (m *Member) ServerKey() string { return m.serverCert + ".key" }

// ID returns the member ID. It may be 0 until the lab has become ready.
func (m *Member) ID() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.id
}

// PID returns the member's process ID.
func (m *Member) PID() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process.Process.Pid
}

// Pause suspends the process with SIGSTOP. Its ports still accept connections, but nothing responds.
func (m *Member) Pause() error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if err := m.process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	m.paused = true
	return waitSuspended(m.process.Process.Pid)
}

// waitSuspended waits for SIGSTOP to take effect, since signal delivery is asynchronous. It works only
// on Linux and returns immediately elsewhere.
func waitSuspended(pid int) error {
	if runtime.GOOS != "linux" {
		return nil
	}

	deadline := time.Now().Add(time.Minute)
	for time.Now().Before(deadline) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			return err
		}
		if strings.Contains(string(stat), ") T ") { // the state, T for stopped, follows the command name
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("process %d is still running after SIGSTOP", pid)
}

// Resume resumes a paused member.
func (m *Member) Resume() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.paused = false
	return m.process.Signal(syscall.SIGCONT)
}

// Kill sends SIGKILL to the member and waits for it to exit.
func (m *Member) Kill() error {
	return m.terminate((*child.Process).Kill)
}

// Stop sends SIGTERM to the member and waits for it to exit. It kills the member when ctx reaches its
// deadline, or after a minute if ctx has no deadline.
func (m *Member) Stop(ctx context.Context) error {
	return m.terminate(func(p *child.Process) error {
		grace := time.Minute
		if deadline, ok := ctx.Deadline(); ok {
			grace = time.Until(deadline)
		}
		return p.Stop(grace)
	})
}

func (m *Member) terminate(stop func(*child.Process) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.up {
		return nil
	}

	m.up = false
	m.paused = false
	return stop(m.process)
}

// close shuts down the member and its relay permanently.
func (m *Member) close() error {
	if m.relay != nil {
		m.relay.Close()
	}
	return m.Kill()
}

// Restart stops the member if it is running and starts it again with the same ports and data. It does
// not wait for the member to serve requests, since that may depend on other members. Use WaitReady to
// wait.
func (m *Member) Restart(ctx context.Context) error {
	if err := m.Stop(ctx); err != nil {
		return err
	}
	return m.start()
}

// running reports whether the member is expected to respond.
func (m *Member) running() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.up && !m.paused
}

// Serves reports whether the member's process is running and is neither paused nor isolated from its peers.
func (m *Member) Serves() bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	isolated := m.link != nil && m.link.Err() != nil
	return m.up && !m.paused && !m.process.Ended() && !isolated
}

// SetClock sets the skew of the member's wall clock, which takes effect at the next Restart. The member's
// version must end in etcdbin.SkewSuffix.
func (m *Member) SetClock(skew time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.options.ClockSkew = skew
}

// AddArgs adds flags that take effect at the next Restart and override earlier flags.
func (m *Member) AddArgs(args ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.options.Args = slices.Concat(m.options.Args, args)
}

// errorLine matches the log lines that may explain why etcd exited.
var errorLine = regexp.MustCompile(`(?m)^.*("level":"(error|fatal)"|panic:|not defined|error verifying flags).*$`)

// crashError returns an error with the last logged errors if the member has exited unexpectedly, or else nil.
func (m *Member) crashError() error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.up || !m.process.Ended() {
		return nil
	}

	const maxLines = 5
	text, err := os.ReadFile(m.LogFile())
	lines := errorLine.FindAllString(string(text), -1)
	last := lines[max(0, len(lines)-maxLines):]
	return errors.Join(fmt.Errorf("member %s has exited:\n%s", m.name, strings.Join(last, "\n")), err)
}

// databasePath returns the path of the member's database file.
func (m *Member) databasePath() string { return filepath.Join(m.DataDir(), "member", "snap", "db") }
