// SPDX-License-Identifier: Apache-2.0

// Package app is etcd_remediator: serve with its HTTP API, and the commands that
// use the same API.
package app

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/oklog/run"
	"github.com/prometheus/common/version"
	toolkit "github.com/prometheus/exporter-toolkit/web"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/action"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/remediate/state"
	"github.com/etcdops/etcdops/remediate/webhook"
)

// Options are the flags of serve.
type Options struct {
	ConfigFile           string
	Mode                 string // no policy's mode goes beyond it; plan takes part in no election, which writes to etcd
	AllowUnauthenticated bool
	Web                  *toolkit.FlagConfig
	Logger               *slog.Logger
}

const (
	socketName   = "api.sock"      // in the state directory
	shutdownTime = 5 * time.Second // for requests, when all runs have ended
)

// usageError is an error in flags or configuration.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// IsUsage says whether Serve or SetPaused failed because of its flags or configuration.
func IsUsage(err error) bool {
	_, usage := errors.AsType[usageError](err)
	return usage
}

// app is what serve and a run by hand have in common.
type app struct {
	Options
	life       context.Context //nolint:containedctx // of the program: clusters are watched until runs have ended
	working    context.Context //nolint:containedctx // ends with SIGTERM, and stops the runs
	state      *state.State
	dispatcher *dispatch.Dispatcher
	metrics    *metrics
	config     atomic.Pointer[config.Config]
	router     atomic.Pointer[webhook.Router]
	replica    string // name in elections
	requestLog *limitedLog
	turn       chan struct{} // see inTurn

	reloading sync.Mutex
	loader    config.Loader // guarded by reloading; only serve has one

	mu       sync.Mutex
	clusters []*cluster
}

// newApp connects to the clusters.
func newApp(life, working context.Context, o Options, v *config.Config, s *state.State) (*app, error) {
	a := &app{Options: o, life: life, working: working, state: s, replica: replicaName(), requestLog: newLimitedLog(o.Logger)}
	a.turn = make(chan struct{}, 1)
	a.metrics = newMetrics(a)
	a.dispatcher = dispatch.New(dispatch.Options{
		State: s, Action: action.New, Lock: a.lock, Concurrent: v.Remediation.MaxConcurrentClusters, Finished: a.metrics.finished, Log: o.Logger,
	})
	return a, a.apply(v)
}

// serving reports whether this process is serve, and not a single command.
func (a *app) serving() bool { return a.Web != nil }

// refusalNames returns the values of the label guard.
func refusalNames() []string {
	names := slices.Concat(guard.Names(), action.Refusals())
	slices.Sort(names)
	return slices.Compact(names)
}

// close waits for the runs, and disconnects from the clusters.
func (a *app) close(stop func()) {
	a.dispatcher.Wait()
	stop()
	for _, c := range a.present() {
		c.close()
	}
}

// Serve serves until ctx ends, and then until the current step is done. Each signal from
// reload reloads the configuration.
func Serve(ctx context.Context, o Options, reload <-chan os.Signal) error {
	loader := config.NewLoader(o.ConfigFile)
	v, err := loadServe(o, loader)
	if err != nil {
		return usageError{err}
	}
	o.Logger.Info("starting etcd_remediator", "version", version.Version, "revision", version.GetRevision(),
		"mode", o.Mode, "clusters", len(v.Clusters), "policies", len(v.Remediation.Policies))
	s, err := state.Open(v.Remediation.StateDir, o.Logger)
	if err != nil {
		return err
	}
	defer s.Close()
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	working, end := context.WithCancel(ctx)
	defer end()
	a, err := newApp(life, working, o, v, s)
	defer a.close(stop)
	if err != nil {
		return err
	}
	a.loader = *loader
	if l := s.Ledger(); !l.Paused.IsZero() {
		o.Logger.Warn("paused: no run starts until it is resumed", "since", l.Paused, "by", l.PausedBy)
	}
	if err := s.Fit(); err != nil {
		o.Logger.Error("only dry runs are allowed", "err", err)
	}
	return a.serve(end, reload) //nolint:contextcheck // it has the contexts
}

// limitModes returns the policies with the modes that --mode allows.
func limitModes(policies []config.Policy, most string) []config.Policy {
	limited := slices.Clone(policies)
	for i, p := range limited {
		if p.Mode == "" || slices.Index(config.Modes, p.Mode) > slices.Index(config.Modes, most) {
			limited[i].Mode = most
		}
	}
	return limited
}

// serve runs the servers and the dispatcher until SIGTERM.
func (a *app) serve(end func(), reload <-chan os.Signal) error {
	var group run.Group
	serve := func(server *http.Server, listen func() error) {
		group.Add(listen, func(error) {
			end()
			a.dispatcher.Wait() // runs can be seen until they have ended
			ctx, cancel := context.WithTimeout(a.life, shutdownTime)
			defer cancel()
			if err := server.Shutdown(ctx); err != nil {
				_ = server.Close()
			}
		})
	}
	server := a.server(false)
	serve(server, func() error { return toolkit.ListenAndServe(server, a.Web, a.Logger) })
	if socket, err := a.listenSocket(); err != nil {
		a.Logger.Warn("commands such as run, approve and pause cannot reach this process", "err", err)
	} else {
		local := a.server(true)
		serve(local, func() error { return local.Serve(socket) })
	}
	group.Add(func() error {
		a.dispatcher.Run(a.working)
		a.Logger.Info("stopped: all runs have ended")
		return nil
	}, func(error) { end() })
	group.Add(func() error {
		tick := time.NewTicker(config.RefreshInterval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				a.refresh()
			case <-reload:
				_, _ = a.reload() // it has logged the reason
			case <-a.working.Done():
				return nil
			}
		}
	}, func(error) { end() })
	if err := group.Run(); err != nil && !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (a *app) server(local bool) *http.Server {
	return &http.Server{
		Handler:           a.handler(local),
		ErrorLog:          slog.NewLogLogger(a.Logger.Handler(), slog.LevelDebug), // such as the handshakes of port scanners
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    64 << 10,
	}
}

// listenSocket listens for commands. Only the owner of the state directory, and root, can
// connect.
func (a *app) listenSocket() (net.Listener, error) {
	name := filepath.Join(a.config.Load().Remediation.StateDir, socketName)
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) { // of a process that was killed: the state file is locked by this one
		return nil, err
	}

	// Others may be able to enter the directory. On Linux, the file is created with the mode of the
	// socket, so that they cannot connect before Chmod either, whatever the umask is.
	private := func(_, _ string, conn syscall.RawConn) error {
		return conn.Control(func(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) })
	}
	socket, err := (&net.ListenConfig{Control: private}).Listen(a.working, "unix", name)
	if err != nil {
		return nil, err
	}
	return socket, os.Chmod(name, 0o600)
}
