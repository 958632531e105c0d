// SPDX-License-Identifier: Apache-2.0

// Package stack runs everything on one host: etcd members, the exporter, Prometheus with
// the alerts, Alertmanager, the remediator, and a receiver of notifications. Prometheus
// and Alertmanager use the files of deploy/ with other addresses and times.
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

	"github.com/etcdops/etcdops/test/child"
	"github.com/etcdops/etcdops/test/lab"
)

const startTimeout = 30 * time.Second

// ShippedRepeat is the repeat_interval of the route to the webhook in deploy/.
const ShippedRepeat = 10 * time.Minute

// Options describe a stack. All fields but Root have defaults.
type Options struct {
	Root     string            // of the repository
	Programs string            // directory of our programs; default: Root/bin
	Lab      lab.Options       // default: three members of 3.6.16 over mutual TLS, with a quota of 64 MiB
	Scale    float64           // durations in the alerts are divided by this
	Knobs    map[string]string // for mixin/config.libsonnet, in jsonnet
	Every    time.Duration     // scrape and evaluation interval
	Repeat   time.Duration     // repeat_interval of the route to the webhook
	Mode     string            // of the remediator; default: enforce
	Log      func(format string, args ...any)

	// Shipped keeps the scrape and route timers of deploy/, and uses the policies of its kubeadm
	// overlay. Do not set Scale, Every or Repeat with it.
	Shipped bool
	// Config, if set, edits the configuration file of the exporter and the remediator.
	Config func(string) string
	// Prepare, if set, is called when etcd runs and nothing else has been started.
	Prepare func(context.Context, *lab.Lab) error
}

// Stack is a running stack.
type Stack struct {
	Lab                                            *lab.Lab
	Exporter, Remediator, Alertmanager, Prometheus *Program
	People                                         *People

	options Options
	dir     string
}

// Start starts a stack and waits until Prometheus has scraped every target. The context
// bounds the start only.
func Start(ctx context.Context, o Options) (_ *Stack, err error) {
	if o.Shipped {
		o.Every = 30 * time.Second
		o.Repeat = ShippedRepeat
	}
	o.Programs = cmp.Or(o.Programs, filepath.Join(o.Root, "bin"))
	o.Lab.Version, o.Lab.QuotaBytes = cmp.Or(o.Lab.Version, "3.6.16"), cmp.Or(o.Lab.QuotaBytes, 64<<20)
	o.Scale, o.Mode = cmp.Or(o.Scale, 1), cmp.Or(o.Mode, "enforce")
	o.Every, o.Repeat = cmp.Or(o.Every, time.Second), cmp.Or(o.Repeat, 10*time.Second)
	if o.Log == nil {
		o.Log = func(string, ...any) {}
	}
	s := &Stack{options: o, People: startPeople()}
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
	for _, step := range []func(context.Context) error{s.configure, s.TakeBackup, s.StartExporter, s.startRemediator, s.startAlertmanager, s.startPrometheus} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return s, Await(ctx, startTimeout+4*o.Every, "Prometheus has scraped every target", func() error { return s.scraped(ctx) })
}

// Programs returns the running programs.
func (s *Stack) Programs() []*Program {
	all := []*Program{s.Exporter, s.Remediator, s.Alertmanager, s.Prometheus}
	return slices.DeleteFunc(all, func(p *Program) bool { return p == nil })
}

// Close stops everything and removes all files.
func (s *Stack) Close() error {
	var failed error
	for _, p := range slices.Backward(s.Programs()) {
		failed = errors.Join(failed, p.Stop())
	}
	if s.Lab != nil {
		failed = errors.Join(failed, s.Lab.Close())
	}
	s.People.server.Close()
	return errors.Join(failed, os.RemoveAll(s.dir))
}

// Dir is the directory of all files.
func (s *Stack) Dir() string { return s.dir }

// BackupDir is the directory of the backup store `local`.
func (s *Stack) BackupDir() string { return s.path("backups") }

func (s *Stack) path(name string) string { return filepath.Join(s.dir, name) }

// Program is one of the processes of a stack.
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
	if err := p.Process.Stop(20 * time.Second); err != nil {
		return fmt.Errorf("stop %s: %w", p.Name, err)
	}
	return nil
}

// output collects what a process writes.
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

// listening matches the address that programs with the exporter-toolkit log.
var listening = regexp.MustCompile(`Listening on"?,?.*address"?[=:]"?([^\s",}]+)`)

// Build builds programs of the repository into a directory.
func Build(root, dir string, programs ...string) error {
	cmd := exec.CommandContext(context.Background(), "go", "build", "-trimpath", "-tags", "disable_grpc_modules", "-o", dir)
	for _, name := range programs {
		cmd.Args = append(cmd.Args, "./cmd/"+name)
	}
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %v: %w\n%s", programs, err, output)
	}
	return nil
}

// Failures must never be in a log. The programs turn panics into errors.
var Failures = regexp.MustCompile(`panic|goroutine \d+ \[|runtime error|nil pointer`)

// RunProgram runs a program to its end. An error says that it did not run, or that it has panicked.
func RunProgram(ctx context.Context, binary string, args ...string) (status int, stdout, stderr string, err error) {
	var out, log bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Stdout, cmd.Stderr = &out, &log
	if err = cmd.Run(); errors.As(err, new(*exec.ExitError)) {
		err = ctx.Err()
	}
	if err != nil || Failures.MatchString(log.String()) {
		return -1, "", "", fmt.Errorf("%s %q: %w\n%s%s", binary, args, cmp.Or(err, errors.New("panic")), &out, &log)
	}
	return cmd.ProcessState.ExitCode(), out.String(), log.String(), nil
}

// StartProgram starts a program and waits until it listens.
func StartProgram(ctx context.Context, binary string, args ...string) (*Program, error) {
	p := &Program{Name: strings.Split(filepath.Base(binary), "-")[0], log: &output{}}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), binary, args...)
	cmd.Stdout, cmd.Stderr = p.log, p.log
	// Without proxy variables and other settings of the developer.
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.TempDir(), "TMPDIR=" + os.TempDir()}
	var err error
	if p.Process, err = child.Start(cmd); err != nil {
		return nil, err
	}
	err = Await(ctx, startTimeout, p.Name+" listens", func() error {
		found := listening.FindStringSubmatch(p.Log())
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

// Await calls try until it succeeds.
func Await(ctx context.Context, within time.Duration, what string, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s: not within %s: %w", what, within, err)
		}
	}
}

// People receives the notifications of Alertmanager.
type People struct {
	server *httptest.Server
	mu     sync.Mutex
	heard  []Notice
}

// Notice is one alert of a notification.
type Notice struct {
	At     time.Time
	To     string            // the receiver: critical, warning or info
	Status string            `json:"status"` // firing or resolved
	Labels map[string]string `json:"labels"`
}

// Name is the alert's name.
func (n Notice) Name() string { return n.Labels["alertname"] }

func startPeople() *People {
	p := &People{}
	p.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct {
			Alerts []Notice `json:"alerts"`
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, n := range message.Alerts {
			n.At, n.To = time.Now(), strings.Trim(r.URL.Path, "/")
			p.heard = append(p.heard, n)
		}
	}))
	return p
}

// Heard returns what was received since then.
func (p *People) Heard(since time.Time) []Notice {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.heard), func(n Notice) bool { return n.At.Before(since) })
}
