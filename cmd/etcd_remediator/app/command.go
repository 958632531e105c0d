// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/remediate/state"
)

// Exit statuses of etcd_remediator.
const (
	ExitDone    = 0 // the command succeeded, or there was nothing to do
	ExitFailed  = 1 // the command failed
	ExitUsage   = 2 // the flags, configuration, or request are invalid, or the operator did not confirm
	ExitRefused = 3 // a guard refused the run, or another process is using the state file
)

const (
	// pollInterval is how often a command checks on its run.
	pollInterval = 250 * time.Millisecond
	// progressInterval is how often progress is printed if the output is not a terminal.
	progressInterval = 30 * time.Second
	// maxProgressLength keeps the progress line from wrapping on an 80-column terminal.
	maxProgressLength = 78
)

// Command describes a plan, run, or approve command.
type Command struct {
	dispatch.Request

	// ConfigFile is the path to the configuration file. If it is empty, the cluster is discovered from the
	// Etcd field, the environment, and well-known files on this host.
	ConfigFile string
	// Etcd holds the values of the --etcd.* and --backup.path flags.
	Etcd config.Cluster
	// ApproveRunID is the ID of the run to approve. It is empty for plan and run.
	ApproveRunID string
	// JSON selects output in the API's JSON format instead of text.
	JSON bool
	// Confirm asks the operator a yes-or-no question. If it is nil, the run needs no confirmation.
	Confirm func(question string) bool
	// Terminal is true if Stderr is a terminal.
	Terminal bool

	Stdout io.Writer
	Stderr io.Writer
	Logger *slog.Logger
}

// Run executes the command, prints its result, and returns the exit status.
func (c Command) Run(ctx context.Context) int {
	run, err := c.run(ctx)
	if err != nil {
		fmt.Fprintf(c.Stderr, "etcd_remediator: %v\n", err)
		return errorExitStatus(err)
	}

	if c.JSON {
		encoder := json.NewEncoder(c.Stdout)
		encoder.SetIndent("", "  ")
		if err := encoder.Encode(run); err != nil {
			return ExitFailed
		}
	} else {
		printRun(c.Stdout, run)
	}

	switch run.Outcome {
	case remediate.Succeeded, remediate.Planned, remediate.NothingToDo:
		return ExitDone
	case remediate.Refused:
		return ExitRefused
	default:
		return ExitFailed
	}
}

func errorExitStatus(err error) int {
	switch {
	case IsUsageError(err):
		return ExitUsage
	case errors.Is(err, state.ErrInUse):
		return ExitRefused
	default:
		return ExitFailed
	}
}

// run sends the command to the API and returns the finished run. It returns a dry run instead if the
// command is plan, or if the dry run that precedes the confirmation prompt fails, is refused, or has
// nothing to do.
func (c Command) run(ctx context.Context) (*remediate.Run, error) {
	cfg, source, err := c.load()
	if err != nil {
		return nil, usageError{err}
	}

	if c.ApproveRunID == "" {
		if c.Cluster, err = chooseCluster(cfg, c.Cluster); err != nil {
			return nil, usageError{err}
		}
		c.printCluster(cfg, source)
	}

	api, cleanup, err := c.connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer cleanup()

	if c.Confirm != nil {
		var planned *remediate.Run
		planned, c.Request, err = c.confirm(ctx, api)
		if err != nil {
			return nil, err
		}
		if c.ConfirmedPlan == nil { // there is nothing to run
			return planned, nil
		}
	}

	path := "/api/v1/runs"
	if c.ApproveRunID != "" {
		path += "/" + c.ApproveRunID + "/approve"
	}
	run, err := api.requestRun(ctx, http.MethodPost, path, c.Request)
	if err != nil {
		return nil, err
	}

	if c.DryRun { // a dry run has already finished
		return run, nil
	}
	return c.follow(ctx, api, run.ID)
}

// printCluster shows the operator which cluster the command will act on.
func (c Command) printCluster(cfg *config.Config, source string) {
	for _, cluster := range cfg.Clusters {
		if cluster.Name == c.Cluster {
			endpoints := strings.Join(cluster.Endpoints, ", ")
			fmt.Fprintf(c.Stderr, "Using cluster %s at %s (from %s)\n", cluster.Name, endpoints, source)
		}
	}
}

// chooseCluster returns the cluster that plan or run should act on: the named cluster or, if name is
// empty, the only one configured. It ignores configuration errors in other clusters.
func chooseCluster(cfg *config.Config, name string) (string, error) {
	if name == "" {
		switch count := len(cfg.Clusters) + len(cfg.FailedClusters); {
		case count == 0:
			return "", errors.New("none of the files in cluster_files defines a cluster")
		case count > 1:
			return "", errors.New("several clusters are configured: choose one with --cluster")
		case len(cfg.FailedClusters) == 1:
			name = cfg.FailedClusters[0].Name
		default:
			name = cfg.Clusters[0].Name
		}
	}

	if err := configError(cfg, name); err != nil {
		return "", fmt.Errorf("the configuration of cluster %s is invalid: %w", name, err)
	}
	return name, nil
}

// load returns the configuration and a description of where it came from.
func (c Command) load() (cfg *config.Config, source string, err error) {
	if c.ConfigFile != "" {
		cfg, err = load(c.ConfigFile, config.NewLoader(c.ConfigFile))
		return cfg, c.ConfigFile, err
	}

	cfg, source, err = config.Find(c.Etcd, os.Getenv)
	if err != nil {
		return nil, "", err
	}

	cfg.Remediation.StateDir = "" // without a configuration file, the state is kept in memory
	return cfg, source, nil
}

// confirm shows the plan and its risks and asks a single yes-or-no question. It returns the dry run and
// the request to send. The request's ConfirmedPlan field is nil if there is nothing to run.
func (c Command) confirm(ctx context.Context, api client) (*remediate.Run, dispatch.Request, error) {
	request := c.Request
	run, err := api.dryRun(ctx, request)
	if err != nil {
		return nil, request, err
	}

	cluster := display.Printable(c.Cluster)
	question := fmt.Sprintf("Run this plan on cluster %s? [y/N] ", cluster)

	// If the free disk space is unknown, include that risk in the question and plan again as if the
	// operator had accepted it.
	if refusedForUnknownDisk(run) && request.Overrides.AcceptUnknownDisk == nil {
		question = fmt.Sprintf("Run this plan on cluster %s, even though the free disk space is unknown? [y/N] ", cluster)
		request.Overrides.AcceptUnknownDisk = new(true)
		if run, err = api.dryRun(ctx, request); err != nil {
			return nil, request, err
		}
	}

	maxWait := time.Duration(c.WaitSeconds) * time.Second
	willWait := refusalsClearWithin(run, maxWait)
	if run.Outcome != remediate.Planned && !willWait {
		return run, request, nil
	}

	printPlan(c.Stderr, run)
	fmt.Fprintln(c.Stderr)
	if willWait {
		fmt.Fprintf(c.Stderr, "The run will first wait up to %s for the refusals above to clear.\n", maxWait)
	}
	if !includesSnapshot(run.Plan) {
		fmt.Fprintln(c.Stderr, "No snapshot will be taken.")
	}

	if !c.Confirm(question) {
		return nil, request, usageError{errors.New("not confirmed; nothing was changed")}
	}

	request.ConfirmedPlan = run.Plan
	return run, request, nil
}

// refusedForUnknownDisk reports whether a guard refused a run because the free disk space is unknown.
func refusedForUnknownDisk(run *remediate.Run) bool {
	return slices.ContainsFunc(run.Verdicts, func(v remediate.Verdict) bool {
		return strings.HasSuffix(v.Reason, guard.UnknownDiskHint)
	})
}

// refusalsClearWithin reports whether a refused dry run has a plan that the guards are expected to allow
// within maxWait.
func refusalsClearWithin(run *remediate.Run, maxWait time.Duration) bool {
	if run.Outcome != remediate.Refused || run.Plan == nil {
		return false
	}

	outlastsWait := func(v remediate.Verdict) bool { return v.IsPersistentRefusal() || v.RetryAfter > maxWait }
	return !slices.ContainsFunc(run.Verdicts, outlastsWait)
}

func includesSnapshot(plan *remediate.Plan) bool {
	return slices.ContainsFunc(plan.Phases, func(p remediate.Phase) bool { return p.Action == remediate.StepSnapshot })
}

// connect returns a client for the serve process that uses the same state directory. If no such process is
// running, connect starts an engine in this process. The caller must call cleanup when done.
func (c Command) connect(ctx context.Context, cfg *config.Config) (api client, cleanup func(), err error) {
	if c.ConfigFile != "" {
		if api, cleanup, err := dialServe(ctx, cfg.Remediation.StateDir); err == nil {
			return api, cleanup, nil
		}
	}
	if c.ApproveRunID != "" {
		err := fmt.Errorf("cannot reach etcd_remediator serve to approve the run "+
			"(is it running as this user and with the state directory %s?)", cfg.Remediation.StateDir)
		return api, nil, usageError{err}
	}

	// Connect only to the selected cluster.
	single := *cfg
	single.Clusters = filter(cfg.Clusters, func(cluster config.Cluster) bool { return cluster.Name == c.Cluster })
	e, cleanup, err := startEngine(ctx, &single, c.DryRun, c.Logger)
	if err != nil {
		return api, nil, err
	}

	// Do not delay a snapshot, which may be urgent and does not depend on earlier observations.
	if c.Action != config.ActionSnapshot {
		e.awaitObservations(ctx)
	}
	return client{handlerTransport{e.handler(true)}}, cleanup, nil
}

// dialServe returns a client for the serve process that listens on the socket in stateDir.
func dialServe(ctx context.Context, stateDir string) (api client, cleanup func(), err error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		dialer := net.Dialer{Timeout: 5 * time.Second}
		return dialer.DialContext(ctx, "unix", filepath.Join(stateDir, socketName))
	}

	// Check that a process is listening, since the socket file may be left over from a crash.
	conn, err := dial(ctx, "", "")
	if err != nil {
		return api, nil, err
	}
	_ = conn.Close()

	transport := &http.Transport{DialContext: dial}
	return client{transport}, transport.CloseIdleConnections, nil
}

// startEngine starts an engine without HTTP servers. The caller must call cleanup when done.
func startEngine(
	ctx context.Context, cfg *config.Config, dryRun bool, log *slog.Logger,
) (e *engine, cleanup func(), err error) {
	var s *state.State
	switch {
	case cfg.Remediation.StateDir == "":
		s = state.InMemory(log)
	case dryRun: // a dry run must not create or modify any files
		s = state.Read(cfg.Remediation.StateDir, log)
	default:
		if s, err = state.Open(cfg.Remediation.StateDir, log); err != nil {
			return nil, nil, err
		}
	}

	// The engine ignores the cancellation of ctx so that follow can stop the run and report its outcome.
	engineCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	e, err = newEngine(engineCtx, engineCtx, Options{Mode: config.ModeEnforce, Logger: log}, cfg, s)
	cleanup = func() {
		e.close(stop)
		_ = s.Close()
	}
	if err != nil {
		cleanup()
		return nil, nil, err
	}
	return e, cleanup, nil
}

// Preflight connects to the clusters and checks their policies against the guards, without changing
// anything. It returns one line for each refusal that will not clear on its own.
func Preflight(ctx context.Context, cfg *config.Config, log *slog.Logger) (problems []string, err error) {
	e, cleanup, err := startEngine(ctx, cfg, true, log)
	if err != nil {
		return nil, err
	}
	defer cleanup()
	e.awaitObservations(ctx)

	refusals := make([][]dispatch.Refusal, len(cfg.Clusters))
	var checking sync.WaitGroup
	for i, c := range cfg.Clusters {
		checking.Go(func() {
			e.runStaggered(ctx, func() { refusals[i] = e.dispatcher.Preflight(ctx, c.Name) })
		})
	}
	checking.Wait()

	for _, refusal := range slices.Concat(refusals...) {
		problems = append(problems, refusal.String())
	}
	return problems, nil
}

// follow prints a run's progress until the run finishes. If ctx is canceled, follow asks the run to stop
// after the current step and waits for it to do so.
func (c Command) follow(ctx context.Context, api client, id string) (*remediate.Run, error) {
	path := "/api/v1/runs/" + id
	requestCtx := context.WithoutCancel(ctx)
	canceled := ctx.Done()
	progress := progressPrinter{out: c.Stderr, terminal: c.Terminal, quiet: c.JSON}

	for {
		run, err := api.requestRun(requestCtx, http.MethodGet, path, nil)
		if err != nil {
			return nil, fmt.Errorf("cannot follow run %s: %w", id, err)
		}

		progress.update(run)
		if run.Outcome != "" {
			return run, nil
		}

		select {
		case <-canceled:
			canceled = nil // request the stop only once
			if _, err := api.requestRun(requestCtx, http.MethodPost, path+"/stop", nil); err != nil {
				c.Logger.Warn("cannot stop the run", "run", id, "err", err)
			}
		case <-time.After(pollInterval):
		}
	}
}

// progressPrinter prints a run's warnings and steps as they appear, without repeating any.
type progressPrinter struct {
	out      io.Writer
	terminal bool
	quiet    bool

	printedWarnings int
	printedStarts   int // steps whose start has been printed
	printedResults  int // steps whose result has been printed
	lastProgress    time.Time
}

// update prints what has changed in run since the previous call.
func (p *progressPrinter) update(run *remediate.Run) {
	for ; p.printedWarnings < len(run.Warnings); p.printedWarnings++ {
		p.print("warning", run.Warnings[p.printedWarnings])
	}
	p.printNewSteps(run.Steps)
	p.printProgress(run)
}

// printNewSteps prints one line when a step starts and another when it finishes.
func (p *progressPrinter) printNewSteps(steps []*remediate.Step) {
	for _, s := range steps[p.printedResults:] {
		subject := s.Action + " " + s.Member
		startPrinted := p.printedStarts > p.printedResults
		if !startPrinted {
			p.print(subject, s.Reason)
			p.printedStarts++
		}
		if s.FinishedAt.IsZero() {
			break
		}
		p.print(subject, stepResult(s))
		p.printedResults++
	}
}

// printProgress overwrites the progress line if the output is a terminal. Otherwise, it prints a new line
// every progressInterval.
func (p *progressPrinter) printProgress(run *remediate.Run) {
	switch {
	case run.Outcome != "": // the run has finished
		fmt.Fprint(p.out, p.eraseLine())
	case run.Progress == "" || p.quiet: // nothing to print
	case p.terminal:
		fmt.Fprint(p.out, p.eraseLine(), display.Sanitize(run.Progress, maxProgressLength))
	case time.Since(p.lastProgress) > progressInterval:
		fmt.Fprintln(p.out, display.Printable(run.Progress))
		p.lastProgress = time.Now()
	}
}

func (p *progressPrinter) print(subject, text string) {
	if !p.quiet {
		fmt.Fprintf(p.out, "%s%s: %s\n", p.eraseLine(), display.Printable(subject), display.Printable(text))
	}
}

// eraseLine returns the escape sequence that erases the progress line, or "" if out is not a terminal.
func (p *progressPrinter) eraseLine() string {
	if p.terminal {
		return "\r\x1b[K"
	}
	return ""
}

// client calls the remediator's HTTP API.
type client struct{ http.RoundTripper }

// dryRun sends request as a dry run that does not wait for refusals to clear.
func (c client) dryRun(ctx context.Context, request dispatch.Request) (*remediate.Run, error) {
	request.DryRun = true
	request.WaitSeconds = 0
	return c.requestRun(ctx, http.MethodPost, "/api/v1/runs", request)
}

// requestRun sends a request and decodes the run in the response.
func (c client) requestRun(ctx context.Context, method, path string, body any) (*remediate.Run, error) {
	data, err := c.send(ctx, method, path, body)
	if err != nil {
		return nil, err
	}

	run := &remediate.Run{}
	return run, json.Unmarshal(data, run)
}

// send sends a request and returns the response body. It returns a usageError for a 4xx response.
func (c client) send(ctx context.Context, method, path string, body any) ([]byte, error) {
	data, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://etcd_remediator"+path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}

	request.Header.Set("Content-Type", "application/json")
	if u, err := user.Current(); err == nil {
		request.SetBasicAuth(u.Username, "") // only identifies the caller in logs and run records
	}

	response, err := c.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}

	if response.StatusCode == http.StatusOK {
		return text, nil
	}

	err = errors.New(strings.TrimSpace(string(text)))
	if response.StatusCode < http.StatusInternalServerError {
		return nil, usageError{err}
	}
	return nil, err
}

// handlerTransport is an http.RoundTripper that calls a handler directly, without a connection.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	h.ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body)}, nil
}

// recorder is an http.ResponseWriter that keeps the response in memory.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *recorder) Header() http.Header            { return w.header }
func (w *recorder) WriteHeader(status int)         { w.status = status }
func (w *recorder) Write(data []byte) (int, error) { return w.body.Write(data) }
