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

	"github.com/etcdops/etcdops/test/child"
	"github.com/etcdops/etcdops/test/etcdbin"
)

// Member is one member of a lab.
type Member struct {
	lab                  *Lab
	options              MemberOptions
	name, version        string
	binary               string
	clientURL, httpURL   string // equal unless the client port serves gRPC only
	peerURL              string
	listenPeerURL        string // differs from peerURL with a relay
	cluster, state       string // --initial-cluster and --initial-cluster-state
	serverCert, peerCert string // without the file extension
	learner              bool

	mu      sync.Mutex
	process *child.Process
	up      bool // started, and neither stopped nor killed
	paused  bool
	id      uint64

	// Of the relay.
	server *http.Server
	link   context.Context // ends when the member is isolated
	unlink func()
	routes map[string]route // by the id of the sender
}

func (l *Lab) newMember(ctx context.Context) (*Member, error) {
	l.mu.Lock()
	i := l.created
	l.created++
	l.mu.Unlock()
	m := &Member{lab: l, options: l.options.Member[i], name: fmt.Sprintf("m%d", i), version: l.options.binaryVersion(i), state: "new"}
	var err error
	if m.binary, err = etcdbin.Path(ctx, m.version, etcdbin.Etcd); err != nil {
		return nil, err
	}
	urls := make([]string, 4)
	for n := range urls {
		port := l.options.BasePort + 10*i + n
		if l.options.BasePort == 0 {
			if port, err = l.ports.free(); err != nil {
				return nil, err
			}
		}
		urls[n] = l.url(port)
	}
	m.clientURL, m.peerURL, m.httpURL = urls[0], urls[1], urls[0]
	m.listenPeerURL = m.peerURL
	if m.options.GRPCOnly {
		m.httpURL = urls[2]
	}
	if l.options.Relay {
		if err := m.relay(urls[3]); err != nil {
			return nil, err
		}
	}
	if l.pki != nil {
		err = l.pki.issueMember(m)
	}
	return m, err
}

// start starts the member and does not wait until it serves.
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

	words := slices.Concat([]string{m.binary}, m.flags(), m.lab.options.Args, m.options.Args)
	if limit := m.options.OpenFiles; limit > 0 {
		words = append([]string{"sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$@"`, limit), "sh"}, words...)
	}
	cmd := exec.CommandContext(context.Background(), words[0], words[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.lab.path("members"), log, log
	for _, entry := range os.Environ() {
		if !strings.HasPrefix(entry, "ETCD_") { // etcd reads its configuration from these
			cmd.Env = append(cmd.Env, entry)
		}
	}
	// etcd 3.4 requires this on other architectures than amd64.
	cmd.Env = append(cmd.Env, "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH, fmt.Sprintf("%s=%.9f", etcdbin.SkewEnv, m.options.ClockSkew.Seconds()))
	if m.process, err = child.Start(cmd); err != nil {
		return fmt.Errorf("start member %s: %w", m.name, err)
	}
	m.up, m.paused = true, false
	return nil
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
		"--strict-reconfig-check=false", // otherwise a new cluster rejects new members for 5 s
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
		flags = append(flags, "--cert-file="+m.ServerCert(), "--key-file="+m.ServerKey(),
			"--peer-cert-file="+m.peerCert+".crt", "--peer-key-file="+m.peerCert+".key",
			"--peer-trusted-ca-file="+m.lab.CAFile(), "--peer-client-cert-auth")
	}
	if o.TLS == MTLS {
		flags = append(flags, "--trusted-ca-file="+m.lab.CAFile(), "--client-cert-auth")
	}
	return flags
}

// Name is the member's name in the cluster.
func (m *Member) Name() string { return m.name }

// SocketURL is the URL of the member's socket, if Options.Socket is set. The name of the file is
// one that the member's certificate has.
func (m *Member) SocketURL() string {
	scheme := "unixs"
	if m.lab.options.TLS == Plain {
		scheme = "unix"
	}
	return scheme + "://" + m.lab.path("members", "localhost:"+strings.TrimPrefix(m.name, "m"))
}

// ClientURL is the member's client URL.
func (m *Member) ClientURL() string { return m.clientURL }

// HTTPURL serves /metrics, /health and /version.
func (m *Member) HTTPURL() string { return m.httpURL }

// PeerURL is the member's peer URL.
func (m *Member) PeerURL() string { return m.peerURL }

// DataDir is the member's data directory.
func (m *Member) DataDir() string { return m.lab.path("members", m.name) }

// LogFile is the member's log, across restarts.
func (m *Member) LogFile() string { return m.lab.path("logs", m.name+".log") }

// ServerCert is the certificate file of the client port. etcd reads it at every handshake.
func (m *Member) ServerCert() string { return m.serverCert + ".crt" }

// ServerKey is the key file of ServerCert.
func (m *Member) ServerKey() string { return m.serverCert + ".key" }

// ID is the member's id, known once the lab was ready.
func (m *Member) ID() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.id
}

// PID is the id of the member's process.
func (m *Member) PID() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process.Process.Pid
}

// Pause stops the process (SIGSTOP): its ports accept connections, but nothing answers.
func (m *Member) Pause() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	m.paused = true
	// The signal takes effect a moment after it was sent.
	for deadline := time.Now().Add(5 * time.Second); runtime.GOOS == "linux" && time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.process.Process.Pid))
		if err != nil {
			return err
		}
		if strings.Contains(string(stat), ") T ") {
			break
		}
	}
	return nil
}

// Resume resumes a paused member.
func (m *Member) Resume() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.paused = false
	return m.process.Signal(syscall.SIGCONT)
}

// Kill kills the member (SIGKILL) and waits for its end.
func (m *Member) Kill() error {
	return m.end((*child.Process).Kill)
}

// Stop terminates the member (SIGTERM), waits for its end, and kills it when ctx ends.
func (m *Member) Stop(ctx context.Context) error {
	return m.end(func(p *child.Process) error {
		grace := time.Minute
		if deadline, ok := ctx.Deadline(); ok {
			grace = time.Until(deadline)
		}
		return p.Stop(grace)
	})
}

func (m *Member) end(how func(*child.Process) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.up {
		return nil
	}
	m.up, m.paused = false, false
	return how(m.process)
}

// close ends the member for good.
func (m *Member) close() error {
	if m.server != nil {
		m.server.Close()
	}
	return m.Kill()
}

// Restart stops the member if it is running, and starts it with its ports and data. It
// does not wait until the member serves, which may need other members: see WaitReady.
func (m *Member) Restart(ctx context.Context) error {
	if err := m.Stop(ctx); err != nil {
		return err
	}
	return m.start()
}

// running returns whether the member should answer.
func (m *Member) running() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.up && !m.paused
}

// Serves returns whether the member's process runs and is connected to the other members.
func (m *Member) Serves() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.up && !m.paused && !m.process.Ended() && (m.link == nil || m.link.Err() == nil)
}

// SetClock changes the difference between the member's wall clock and the right time, from the next
// Restart on. It needs a version that ends with etcdbin.SkewSuffix.
func (m *Member) SetClock(skew time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.options.ClockSkew = skew
}

// AddArgs adds flags from the next Restart on. They override earlier ones.
func (m *Member) AddArgs(args ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.options.Args = slices.Concat(m.options.Args, args)
}

var problem = regexp.MustCompile(`(?m)^.*("level":"(error|fatal)"|panic:|not defined|error verifying flags).*$`)

// crashed returns an error with the last errors in the log if the member ended by itself.
func (m *Member) crashed() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.up || !m.process.Ended() {
		return nil
	}
	text, err := os.ReadFile(m.LogFile())
	lines := problem.FindAllString(string(text), -1)
	return errors.Join(fmt.Errorf("member %s has ended:\n%s", m.name, strings.Join(lines[max(0, len(lines)-5):], "\n")), err)
}

// database is the file name of the member's database.
func (m *Member) database() string { return filepath.Join(m.DataDir(), "member", "snap", "db") }
