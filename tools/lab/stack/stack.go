// SPDX-License-Identifier: Apache-2.0

// Package stack runs the whole system on one host: etcd members, the exporter, Prometheus with the
// alerting rules, Alertmanager, the remediator, and a receiver for notifications. Prometheus and
// Alertmanager use the files in deploy/, with different addresses and shorter intervals.
package stack

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
)

// These timeouts are generous because the machine may be busy.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = time.Minute
)

// Options describes a stack. Only Root is required.
type Options struct {
	Root           string            // root directory of the repository
	Programs       string            // directory with the etcdops binaries; defaults to Root/bin
	Lab            lab.Options       // defaults to three 3.6.16 members with mutual TLS and a 64 MiB quota
	Scale          float64           // factor by which the durations in the alerting rules are divided
	MixinConfig    map[string]string // overrides for mixin/config.libsonnet, as Jsonnet expressions
	ScrapeInterval time.Duration     // scrape and evaluation interval; defaults to 1s
	Mode           string            // the remediator's --mode; defaults to enforce
	Log            func(format string, args ...any)

	// Shipped keeps the scrape and route intervals from deploy/ and uses the actions from the
	// packaged configuration file. Do not combine it with Scale or ScrapeInterval.
	Shipped bool
	// Config, if set, edits the configuration file that the exporter and the remediator share.
	Config func(string) string
	// Prepare, if set, is called once etcd is running and before anything else is started.
	Prepare func(context.Context, *lab.Lab) error
}

func (o Options) withDefaults() Options {
	if o.Shipped {
		o.ScrapeInterval = 30 * time.Second
	}

	o.Programs = cmp.Or(o.Programs, filepath.Join(o.Root, "bin"))
	o.Lab.Version = cmp.Or(o.Lab.Version, "3.6.16")
	o.Lab.QuotaBytes = cmp.Or(o.Lab.QuotaBytes, 64<<20)
	o.Scale = cmp.Or(o.Scale, 1)
	o.Mode = cmp.Or(o.Mode, "enforce")
	o.ScrapeInterval = cmp.Or(o.ScrapeInterval, time.Second)
	if o.Log == nil {
		o.Log = func(string, ...any) {}
	}
	return o
}

// Stack is a running etcd cluster, along with the programs that monitor and remediate it.
type Stack struct {
	Lab          *lab.Lab
	Exporter     *Program
	Remediator   *Program
	Alertmanager *Program
	Prometheus   *Program
	Receiver     *Receiver

	options Options
	dir     string
}

// Start starts a stack and waits until Prometheus has scraped every target. Canceling ctx afterward
// does not stop the stack. If a tool has not been built, the error wraps a *NoToolError.
func Start(ctx context.Context, o Options) (_ *Stack, err error) {
	o = o.withDefaults()

	s := &Stack{options: o, Receiver: startReceiver()}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("start the stack: %w", err), s.Close())
		}
	}()

	if s.dir, err = os.MkdirTemp("", "etcdops-stack-"); err != nil {
		return nil, err
	}

	o.Log("starting etcd")
	if s.Lab, err = lab.Start(ctx, o.Lab); err != nil {
		return nil, err
	}
	if o.Prepare != nil {
		if err := o.Prepare(ctx, s.Lab); err != nil {
			return nil, err
		}
	}

	steps := []func(context.Context) error{
		s.configure,
		s.TakeBackup,
		s.StartExporter,
		s.StartRemediator,
		s.startAlertmanager,
		s.startPrometheus,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}

	// Allow for a few scrape intervals, since targets are first scraped some time after they are discovered.
	timeout := startTimeout + 4*o.ScrapeInterval
	return s, Await(ctx, timeout, "Prometheus has scraped every target", func() error { return s.checkScraped(ctx) })
}

// Programs returns the running programs.
func (s *Stack) Programs() []*Program {
	all := []*Program{s.Exporter, s.Remediator, s.Alertmanager, s.Prometheus}
	return slices.DeleteFunc(all, func(p *Program) bool { return p == nil })
}

// Close stops all processes and removes the stack's files.
func (s *Stack) Close() error {
	var errs []error
	for _, p := range slices.Backward(s.Programs()) {
		errs = append(errs, p.Stop())
	}
	if s.Lab != nil {
		errs = append(errs, s.Lab.Close())
	}
	s.Receiver.server.Close()
	errs = append(errs, os.RemoveAll(s.dir))
	return errors.Join(errs...)
}

// Dir returns the directory that holds the stack's files.
func (s *Stack) Dir() string { return s.dir }

// BackupDir returns the directory of the backup store named "local".
func (s *Stack) BackupDir() string { return s.path("backups") }

func (s *Stack) path(name string) string { return filepath.Join(s.dir, name) }

// Program is one of a stack's processes.
type Program struct {
	*child.Process
	Name string
	URL  string
	log  *output
}

// Log returns what the program has logged.
func (p *Program) Log() string { return p.log.String() }

// Stop stops the program.
func (p *Program) Stop() error {
	if err := p.Process.Stop(stopTimeout); err != nil {
		return fmt.Errorf("stop %s: %w", p.Name, err)
	}
	return nil
}

// output collects a process's output. It is safe for concurrent use.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// listenLine matches the log line in which the exporter-toolkit reports the listen address, and
// listenAddress matches that address. In JSON, it may precede the message.
var (
	listenLine    = regexp.MustCompile(`.*Listening on.*\n`)
	listenAddress = regexp.MustCompile(`address"?[=:]"?([^\s",}]+)`)
)

// Build builds the named commands from cmd/ and writes the binaries to dir.
func Build(root, dir string, programs ...string) error {
	cmd := exec.CommandContext(context.Background(), "go", "build", "-trimpath", "-tags", "disable_grpc_modules", "-o", dir)
	for _, name := range programs {
		cmd.Args = append(cmd.Args, "./cmd/"+name)
	}

	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")

	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %v: %w\n%s", programs, err, output)
	}
	return nil
}

// PanicPattern matches signs of a panic in a log. The binaries recover from panics, so the exit status
// alone would not reveal a panic.
var PanicPattern = regexp.MustCompile(`panic|goroutine \d+ \[|runtime error|nil pointer`)

// RunProgram runs a binary and waits for it to exit. It returns an error if the binary could not be
// run, was interrupted by ctx, or panicked, but not for a nonzero exit status.
func RunProgram(ctx context.Context, binary string, args ...string) (status int, stdout, stderr string, err error) {
	var out, log bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Stdout = &out
	cmd.Stderr = &log

	err = cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		err = ctx.Err() // a nonzero status is an error only if ctx killed the process
	}
	if err == nil && PanicPattern.MatchString(log.String()) {
		err = errors.New("panic")
	}
	if err != nil {
		return -1, "", "", fmt.Errorf("%s %q: %w\n%s%s", binary, args, err, &out, &log)
	}
	return cmd.ProcessState.ExitCode(), out.String(), log.String(), nil
}

// StartProgram starts a binary and waits until it logs its listen address.
func StartProgram(ctx context.Context, binary string, args ...string) (*Program, error) {
	name, _, _ := strings.Cut(filepath.Base(binary), "-") // tool binaries are named NAME-VERSION
	p := &Program{Name: name, log: &output{}}

	cmd := exec.CommandContext(context.WithoutCancel(ctx), binary, args...)
	cmd.Stdout = p.log
	cmd.Stderr = p.log
	// Leave out proxy variables and other settings from the developer's environment.
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.TempDir(), "TMPDIR=" + os.TempDir()}

	var err error
	if p.Process, err = child.Start(cmd); err != nil {
		return nil, err
	}

	err = Await(ctx, startTimeout, p.Name+" is listening", func() error {
		found := listenAddress.FindStringSubmatch(listenLine.FindString(p.Log()))
		if found == nil {
			return errors.New(p.Log())
		}
		p.URL = "http://" + found[1]
		return nil
	})
	if err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return p, nil
}

// Await calls try every 50ms until it succeeds. If the timeout expires or ctx is done first, Await
// returns an error that includes condition and the last error from try.
func Await(ctx context.Context, timeout time.Duration, condition string, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for {
		err := try()
		if err == nil {
			return nil
		}

		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s: not within %s: %w", condition, timeout, err)
		}
	}
}

// Receiver records the notifications that Alertmanager sends to operators.
type Receiver struct {
	server  *httptest.Server
	mu      sync.Mutex
	notices []Notice
}

// Notice is one alert in a notification.
type Notice struct {
	At     time.Time
	To     string            // name of the Alertmanager receiver: critical, warning, or info
	Status string            `json:"status"` // firing or resolved
	Labels map[string]string `json:"labels"`
}

// Name returns the alert's name.
func (n Notice) Name() string { return n.Labels["alertname"] }

func startReceiver() *Receiver {
	r := &Receiver{}
	r.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var message struct {
			Alerts []Notice `json:"alerts"`
		}
		if err := json.NewDecoder(req.Body).Decode(&message); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		r.mu.Lock()
		defer r.mu.Unlock()
		for _, n := range message.Alerts {
			n.At = time.Now()
			n.To = strings.Trim(req.URL.Path, "/")
			r.notices = append(r.notices, n)
		}
	}))
	return r
}

// Notices returns the notices that were received at or after the given time.
func (r *Receiver) Notices(since time.Time) []Notice {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.notices), func(n Notice) bool { return n.At.Before(since) })
}
