// SPDX-License-Identifier: Apache-2.0

// Package server implements etcd_remediator serve: one loop per cluster, the webhook that tells the loops which alerts
// are firing, the metrics, and the status page.
package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/common/version"
	toolkit "github.com/prometheus/exporter-toolkit/web"
	"golang.org/x/time/rate"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
)

// maxRecentRuns is how many runs the status page shows.
const maxRecentRuns = 50

// ErrConfig is wrapped by the errors that an invalid configuration or flag causes.
var ErrConfig = errors.New("invalid configuration")

// Options holds the flags of the serve command.
type Options struct {
	ConfigFile           string
	Enforce              bool // if false, every action is a dry run
	AllowUnauthenticated bool
	Web                  *toolkit.FlagConfig
	Logger               *slog.Logger
}

type server struct {
	Options
	replica string // this process's name in elections
	state   *remediate.StateFile
	metrics *metrics
	loader  config.Loader // only used by Serve's goroutine

	maintenance     sync.Mutex     // held by the one maintenance action that may run across all clusters
	snapshots       sync.Mutex     // held by the one snapshot action that may run across all clusters
	running         sync.WaitGroup // the loops, including those that are stopping
	authenticates   atomic.Bool
	requestLogLimit *rate.Limiter // keeps a client from flooding the log

	mu     sync.Mutex
	config *config.Config
	loops  map[string]*loop    // by cluster name
	recent []*remediate.Report // newest first
}

// Serve runs the loops and the HTTP server until ctx is canceled and all runs have finished their current step. It
// reloads the configuration whenever a signal arrives on reload.
func Serve(ctx context.Context, o Options, reload <-chan os.Signal) error {
	// The random suffix distinguishes replicas on the same host.
	host, _ := os.Hostname()
	s := &server{
		Options:         o,
		replica:         fmt.Sprintf("%.200s-%s", host, rand.Text()[:6]),
		loader:          *config.NewLoader(o.ConfigFile),
		requestLogLimit: rate.NewLimiter(rate.Every(10*time.Second), 20),
		config:          &config.Config{},
	}
	s.metrics = newMetrics(s)

	cfg, err := s.load()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	o.Logger.Info("starting etcd_remediator", "version", version.Version, "revision", version.GetRevision(),
		"replica", s.replica, "enforce", o.Enforce, "clusters", len(cfg.Clusters))
	if o.Enforce && !s.authenticates.Load() && !o.AllowUnauthenticated {
		o.Logger.Info("the webhook rejects all alerts, but outages and schedules need none", "advice", authenticationAdvice)
	}

	// Keep serving metrics until the last step has finished.
	httpServer := s.newHTTPServer()
	defer httpServer.Close()
	defer s.running.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s.state = remediate.OpenState(cfg.Remediation.StateDir, o.Logger)
	s.apply(ctx, cfg)

	listenErr := make(chan error, 1)
	go func() { listenErr <- toolkit.ListenAndServe(httpServer, o.Web, o.Logger) }()

	refresh := time.NewTicker(config.RefreshInterval)
	defer refresh.Stop()

	for {
		select {
		case <-refresh.C:
			if cfg, changed := s.loader.Refresh(); changed {
				s.apply(ctx, cfg)
			}
		case <-reload:
			s.reload(ctx)
		case err := <-listenErr:
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

// load reads and checks the configuration. After an error, the server is unchanged.
func (s *server) load() (*config.Config, error) {
	loader := s.loader // it remembers the last file that it accepted, so work on a copy

	cfg, err := loader.Load()
	if err != nil {
		return nil, err
	}
	if _, err := readToken(cfg.Remediation.BearerTokenFile); err != nil {
		return nil, fmt.Errorf("%s: %w", s.ConfigFile, err)
	}
	authenticates, err := checkWeb(s.Options, cfg.Remediation)
	if err != nil {
		return nil, err
	}

	if current := s.currentConfig().Remediation; current != nil && current.StateDir != cfg.Remediation.StateDir {
		return nil, errors.New("a change to remediation.state_dir requires a restart")
	}

	s.loader = loader
	s.authenticates.Store(authenticates)
	return cfg, nil
}

func (s *server) reload(ctx context.Context) {
	cfg, err := s.load()
	if err != nil {
		s.Logger.Error("reload failed", "err", err)
		return
	}

	s.apply(ctx, cfg)
	s.Logger.Info("configuration reloaded", "clusters", len(cfg.Clusters))
}

// apply starts, restarts, and stops loops to match a configuration. A loop whose settings are unchanged keeps running.
func (s *server) apply(ctx context.Context, cfg *config.Config) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.logNewProblems(cfg)
	old := s.loops
	s.config = cfg
	s.loops = map[string]*loop{}

	for i, cluster := range cfg.Clusters {
		if !cfg.Remediation.Covers(cluster.Name) {
			continue
		}
		cluster = withoutUnusedSettings(cluster, cfg.Remediation.Actions)

		l := old[cluster.Name]
		if l == nil || !l.cluster.Config.Equal(cluster) || !reflect.DeepEqual(l.settings, *cfg.Remediation) {
			// Spread the clusters over the interval so that they are not all observed at once.
			delay := remediate.ObserveInterval * time.Duration(i) / time.Duration(len(cfg.Clusters))
			l = s.startLoop(ctx, cluster, *cfg.Remediation, l, delay)
		}
		s.loops[cluster.Name] = l
	}

	for name, l := range old {
		if s.loops[name] != l {
			l.stop()
		}
	}
}

// withoutUnusedSettings clears the fields that the actions do not use, so that changing them restarts no loop.
func withoutUnusedSettings(c config.Cluster, actions config.Actions) config.Cluster {
	c.Labels = nil
	c.ExporterPerMember = false
	c.Keyspaces = nil
	c.WALDirs = nil
	c.CertificateFiles = nil
	c.KubeadmCertificates = nil
	if !actions.Lists(config.ActionSnapshot) {
		c.Backups = nil
	}
	return c
}

// startLoop starts a cluster's loop after a delay, once its predecessor, if any, has stopped.
func (s *server) startLoop(
	ctx context.Context, cluster config.Cluster, settings config.Remediation, predecessor *loop, delay time.Duration,
) *loop {
	l := &loop{
		server:   s,
		name:     cluster.Name,
		cluster:  remediate.NewCluster(cluster, s.state, s.Logger),
		settings: settings,
		command:  newCommand(s.ConfigFile, cluster.Name),
		log:      s.Logger.With("cluster", cluster.Name),
		wake:     make(chan struct{}, 1),
		finished: make(chan *remediate.Report),
		stopped:  make(chan struct{}),
	}
	l.election = l.cluster.Client.NewElection(remediate.KeyPrefix, s.replica, remediate.LeaseTTL, l.log)

	var names []string
	for _, trigger := range settings.Actions.Listed {
		trigger.DryRun = trigger.DryRun || !s.Enforce
		l.actions = append(l.actions, &action{Trigger: trigger, firing: map[model.Fingerprint]firingAlert{}})
		names = append(names, trigger.Action)
	}
	s.metrics.initialize(cluster.Name, names)
	l.log.Info("watching cluster", "actions", strings.Join(names, ","))

	// Whatever ends the loop, a run that it interrupts has not failed.
	loopCtx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	l.stop = func() {
		cancel(remediate.Refuse("stopped", "the remediator was stopped, or its configuration has changed"))
	}
	unregister := context.AfterFunc(ctx, l.stop)

	s.running.Go(func() {
		if predecessor != nil {
			<-predecessor.stopped
			l.pausedInMemory.Store(predecessor.pausedInMemory.Load())
		}
		if timeutil.Sleep(loopCtx, delay) == nil {
			l.run(loopCtx)
		}

		unregister()
		l.cluster.Close()
		s.forgetIfRemoved(l.name)
		close(l.stopped)
	})
	return l
}

// forgetIfRemoved deletes the counters of a cluster that no longer has a loop.
func (s *server) forgetIfRemoved(cluster string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.loops[cluster] == nil {
		s.metrics.forget(cluster)
		s.Logger.Info("cluster removed", "cluster", cluster)
	}
}

// newCommand describes how an operator on this host reaches a cluster. The first flag is --config.file.
func newCommand(configFile, cluster string) remediate.Command {
	if absolute, err := filepath.Abs(configFile); err == nil {
		configFile = absolute
	}
	return remediate.Command{Program: os.Args[0], ClusterFlags: []string{"--config.file=" + configFile, "--cluster=" + cluster}}
}

// logNewProblems logs the warnings and errors in cfg that the current configuration does not have.
func (s *server) logNewProblems(cfg *config.Config) {
	for _, warning := range warnings(cfg) {
		if s.config.Remediation == nil || !slices.Contains(warnings(s.config), warning) {
			s.Logger.Warn("possible problem in the configuration", "warning", warning)
		}
	}

	for _, f := range cfg.FailedClusters {
		isSame := func(old config.Failure) bool { return old.Name == f.Name && old.Err.Error() == f.Err.Error() }
		if !slices.ContainsFunc(s.config.FailedClusters, isSame) {
			s.Logger.Error("invalid cluster configuration, keeping its last valid settings if there are any",
				"cluster", f.Name, "err", f.Err)
		}
	}
}

func warnings(cfg *config.Config) []string {
	if len(cfg.Remediation.Actions.Listed) == 0 {
		return append(slices.Clone(cfg.Warnings), "remediation.actions lists no action, so serve does nothing")
	}
	return cfg.Warnings
}

// record logs and counts a finished run. A run that only repeats the previous result is not worth a reader's attention.
func (s *server) record(report *remediate.Report, isRepetition bool) {
	s.metrics.count(report)

	log := s.Logger.With("cluster", report.Cluster, "action", report.Action, "trigger", report.Trigger,
		"outcome", report.Outcome, "reason", report.Reason)
	switch {
	case isRepetition:
		log.Debug("run finished")
		return
	case report.Outcome == remediate.Failed:
		log.Error("run finished")
	case errors.Is(report.Err, remediate.ErrLockIsHeld): // is normal with several replicas
		log.Info("run finished", "check", report.RefusedBy)
	case report.Outcome == remediate.Refused:
		log.Warn("run finished", "check", report.RefusedBy)
	case report.Outcome == remediate.Planned:
		log.Info("run finished", "plan", strings.Join(report.Plan, "; "))
	default:
		log.Info("run finished")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent = append([]*remediate.Report{report}, s.recent[:min(len(s.recent), maxRecentRuns-1)]...)
}

func (s *server) currentConfig() *config.Config {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.config
}
