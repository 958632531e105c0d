// SPDX-License-Identifier: Apache-2.0

// Package app implements the commands of etcd_remediator. The serve command provides an HTTP API, which
// the other commands call, either in a running serve process or in-process.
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

// Options holds the flags of the serve command.
type Options struct {
	ConfigFile string
	// Mode is the most permissive mode that any policy may use. In plan mode, the process also stays out
	// of elections because campaigning writes to etcd.
	Mode                 string
	AllowUnauthenticated bool
	Web                  *toolkit.FlagConfig
	Logger               *slog.Logger
}

const (
	// socketName is the name of the Unix socket in the state directory.
	socketName = "api.sock"
	// shutdownTimeout is how long open requests may take to complete after all runs have finished.
	shutdownTimeout = 5 * time.Second
)

// usageError marks an error that results in ExitUsage, such as an invalid flag or configuration.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// IsUsageError reports whether an error from Serve or SetPaused was caused by the flags or the configuration.
func IsUsageError(err error) bool {
	_, ok := errors.AsType[usageError](err)
	return ok
}

// engine ties together the state, the dispatcher, and the clusters. It is used by both serve and the
// manual commands.
type engine struct {
	Options

	// runCtx is canceled at shutdown, which stops runs after their current step. watchCtx outlives runCtx
	// because the clusters must be observed until those steps have finished.
	runCtx   context.Context //nolint:containedctx // HTTP handlers start runs that outlive the request
	watchCtx context.Context //nolint:containedctx // a reload starts watching new clusters

	state      *state.State
	dispatcher *dispatch.Dispatcher
	metrics    *metrics
	config     atomic.Pointer[config.Config]
	router     atomic.Pointer[webhook.Router]
	replica    string // this process's name in elections
	requestLog *limitedLog

	staggerSlot chan struct{} // semaphore for runStaggered

	reloadMu sync.Mutex
	loader   config.Loader // guarded by reloadMu; only used by serve

	mu       sync.Mutex
	clusters []*cluster // guarded by mu
}

// newEngine applies cfg and starts watching its clusters. The caller must close the engine even if
// newEngine returns an error.
func newEngine(watchCtx, runCtx context.Context, o Options, cfg *config.Config, s *state.State) (*engine, error) {
	e := &engine{
		Options:     o,
		runCtx:      runCtx,
		watchCtx:    watchCtx,
		state:       s,
		replica:     replicaName(),
		requestLog:  newLimitedLog(o.Logger),
		staggerSlot: make(chan struct{}, 1),
	}

	e.metrics = newMetrics(e)
	e.dispatcher = dispatch.New(dispatch.Options{
		State:                 s,
		NewAction:             action.New,
		Lock:                  e.lock,
		MaxConcurrentClusters: cfg.Remediation.MaxConcurrentClusters,
		OnRunFinished:         e.metrics.recordRun,
		Log:                   o.Logger,
	})
	return e, e.apply(cfg)
}

// serving reports whether the engine belongs to the serve command rather than to a manual command.
func (e *engine) serving() bool { return e.Web != nil }

// guardLabelValues returns all possible values of the guard label, sorted.
func guardLabelValues() []string {
	names := slices.Concat(guard.Names(), action.Refusals())
	slices.Sort(names)
	return slices.Compact(names)
}

// close waits for the runs to finish and then disconnects from the clusters.
func (e *engine) close(stopWatching func()) {
	e.dispatcher.Shutdown()
	stopWatching()
	for _, c := range e.currentClusters() {
		c.close()
	}
}

// Serve runs the webhook server until ctx is canceled and all runs have finished their current step.
// It reloads the configuration whenever a signal arrives on reload.
func Serve(ctx context.Context, o Options, reload <-chan os.Signal) error {
	loader := config.NewLoader(o.ConfigFile)
	cfg, err := loadForServe(o, loader)
	if err != nil {
		return usageError{err}
	}

	o.Logger.Info("starting etcd_remediator",
		"version", version.Version,
		"revision", version.GetRevision(),
		"mode", o.Mode,
		"clusters", len(cfg.Clusters),
		"policies", len(cfg.Remediation.Policies))

	s, err := state.Open(cfg.Remediation.StateDir, o.Logger)
	if err != nil {
		return err
	}
	defer s.Close()

	watchCtx, stopWatching := context.WithCancel(context.WithoutCancel(ctx))
	defer stopWatching()
	runCtx, stopRuns := context.WithCancel(ctx)
	defer stopRuns()

	e, err := newEngine(watchCtx, runCtx, o, cfg, s)
	defer e.close(stopWatching)
	if err != nil {
		return err
	}
	e.loader = *loader

	if ledger := s.Ledger(); !ledger.PausedAt.IsZero() {
		o.Logger.Warn("paused: no runs will start until the remediator is resumed",
			"since", ledger.PausedAt, "by", ledger.PausedBy)
	}
	if err := s.Err(); err != nil {
		o.Logger.Error("only dry runs are allowed", "err", err)
	}
	return e.serve(stopRuns, reload) //nolint:contextcheck // the engine holds the contexts
}

// limitModes returns a copy of policies in which no mode is more permissive than limit. Policies without a
// mode get limit as their mode.
func limitModes(policies []config.Policy, limit string) []config.Policy {
	limited := slices.Clone(policies)
	for i, p := range limited {
		// config.Modes is ordered from least to most permissive.
		exceedsLimit := slices.Index(config.Modes, p.Mode) > slices.Index(config.Modes, limit)
		if p.Mode == "" || exceedsLimit {
			limited[i].Mode = limit
		}
	}
	return limited
}

// serve runs the HTTP servers and the dispatcher until runCtx is canceled or a server fails.
func (e *engine) serve(stopRuns func(), reload <-chan os.Signal) error {
	var group run.Group
	addServer := func(server *http.Server, listen func() error) {
		group.Add(listen, func(error) {
			stopRuns()
			e.dispatcher.Shutdown() // keep serving so that clients can follow runs to the end

			ctx, cancel := context.WithTimeout(e.watchCtx, shutdownTimeout)
			defer cancel()

			if err := server.Shutdown(ctx); err != nil {
				_ = server.Close()
			}
		})
	}

	server := e.newServer(false)
	addServer(server, func() error { return toolkit.ListenAndServe(server, e.Web, e.Logger) })

	if socket, err := e.listenSocket(); err != nil {
		e.Logger.Warn("cannot open the Unix socket, so commands such as run, approve, and pause cannot reach this process",
			"err", err)
	} else {
		local := e.newServer(true)
		addServer(local, func() error { return local.Serve(socket) })
	}

	group.Add(func() error {
		e.dispatcher.Run(e.runCtx)
		e.Logger.Info("stopped after all runs finished")
		return nil
	}, func(error) { stopRuns() })

	group.Add(func() error {
		e.watchConfig(reload)
		return nil
	}, func(error) { stopRuns() })

	if err := group.Run(); err != nil && !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// watchConfig polls the cluster files and handles reload signals until runCtx is canceled.
func (e *engine) watchConfig(reload <-chan os.Signal) {
	ticker := time.NewTicker(config.RefreshInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
			e.refresh()
		case <-reload:
			_, _ = e.reload() // logs its own errors
		case <-e.runCtx.Done():
			return
		}
	}
}

func (e *engine) newServer(local bool) *http.Server {
	// Log at debug level because most server errors are failed TLS handshakes, such as from port scanners.
	errorLog := slog.NewLogLogger(e.Logger.Handler(), slog.LevelDebug)

	return &http.Server{
		Handler:           e.handler(local),
		ErrorLog:          errorLog,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    64 << 10,
	}
}

// listenSocket opens the Unix socket for local commands. Only this process's user and root can connect.
func (e *engine) listenSocket() (net.Listener, error) {
	name := filepath.Join(e.config.Load().Remediation.StateDir, socketName)

	// This process holds the lock on the state file, so an existing socket is left over from a crash.
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	// Other users may have access to the directory. On Linux, the socket file inherits the mode of the
	// unbound socket, so setting the mode before binding keeps those users from connecting between Listen
	// and Chmod.
	makePrivate := func(_, _ string, conn syscall.RawConn) error {
		return conn.Control(func(fd uintptr) { _ = syscall.Fchmod(int(fd), 0o600) })
	}
	listenConfig := net.ListenConfig{Control: makePrivate}

	socket, err := listenConfig.Listen(e.runCtx, "unix", name)
	if err != nil {
		return nil, err
	}
	return socket, os.Chmod(name, 0o600)
}
