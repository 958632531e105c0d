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

// The exit statuses.
const (
	ExitDone    = 0 // or nothing to do
	ExitFailed  = 1
	ExitUsage   = 2 // or configuration
	ExitRefused = 3 // by a guard
)

const pollTime = 250 * time.Millisecond

// Command is plan, run or approve.
type Command struct {
	ConfigFile string         // empty: the cluster is found by Etcd, the environment and the files of this host
	Etcd       config.Cluster // from the --etcd.* flags
	dispatch.Request
	Approve  string // id of the run to approve; empty: plan or run
	JSON     bool   // print the run as the API returns it
	Stdout   io.Writer
	Stderr   io.Writer
	Confirm  func(question string) bool // nil: do not ask
	Terminal bool                       // Stderr is one
	Logger   *slog.Logger
}

// Run carries the command out, and returns the exit status.
func (c Command) Run(ctx context.Context) int {
	run, err := c.run(ctx)
	_, usage := errors.AsType[usageError](err)
	switch {
	case err != nil:
		fmt.Fprintf(c.Stderr, "etcd_remediator: %v\n", err)
	case c.JSON:
		encoder := json.NewEncoder(c.Stdout)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(run)
	default:
		printRun(c.Stdout, run)
	}
	switch {
	case usage:
		return ExitUsage
	case errors.Is(err, state.ErrInUse), err == nil && run.Outcome == remediate.Refused:
		return ExitRefused
	case err == nil && (run.Outcome == remediate.Succeeded || run.Outcome == remediate.Planned || run.Outcome == remediate.NothingToDo):
		return ExitDone
	default:
		return ExitFailed
	}
}

func (c Command) run(ctx context.Context) (*remediate.Run, error) {
	v, source, err := c.load()
	if err != nil {
		return nil, usageError{err}
	}
	if c.Approve == "" {
		if c.Cluster, err = chooseCluster(v, c.Cluster); err != nil {
			return nil, usageError{err}
		}
	}
	for _, cluster := range v.Clusters {
		if cluster.Name == c.Cluster && c.Approve == "" {
			fmt.Fprintf(c.Stderr, "Using cluster %s at %s (from %s)\n", cluster.Name, strings.Join(cluster.Endpoints, ", "), source)
		}
	}

	api, end, err := c.connect(ctx, v)
	if err != nil {
		return nil, err
	}
	defer end()
	path := "/api/v1/runs"
	if c.Approve != "" {
		path += "/" + c.Approve + "/approve"
	}
	if c.Confirm != nil {
		var planned *remediate.Run
		if planned, c.Request, err = c.confirm(ctx, api); err != nil || c.Confirmed == nil {
			return planned, err
		}
	}

	run, err := api.do(ctx, http.MethodPost, path, c.Request)
	if err != nil || c.Plan {
		return run, err
	}
	return c.follow(ctx, api, run.ID)
}

// chooseCluster returns the name of the cluster for plan or run. Other clusters may have failed.
func chooseCluster(v *config.Config, name string) (string, error) {
	if name == "" {
		switch count := len(v.Clusters) + len(v.Failed); {
		case count == 0:
			return "", errors.New("no file in cluster_files has a cluster")
		case count > 1:
			return "", errors.New("several clusters are configured: choose one with --cluster")
		case len(v.Failed) == 1:
			name = v.Failed[0].Name
		default:
			name = v.Clusters[0].Name
		}
	}

	if err := failure(v, name); err != nil {
		return "", fmt.Errorf("the configuration of cluster %s is invalid: %w", name, err)
	}
	return name, nil
}

// load returns the configuration, and where it is from.
func (c Command) load() (v *config.Config, source string, err error) {
	if c.ConfigFile != "" {
		v, err = load(c.ConfigFile, config.NewLoader(c.ConfigFile))
		return v, c.ConfigFile, err
	}

	if v, source, err = config.Find(c.Etcd, os.Getenv); err == nil {
		v.Remediation.StateDir = ""
	}
	return v, source, err
}

// confirm shows the plan with its risks and asks once. The request that it returns has the
// confirmed plan, unless there is nothing to confirm.
func (c Command) confirm(ctx context.Context, api client) (*remediate.Run, dispatch.Request, error) {
	request := c.Request
	plan := func() (*remediate.Run, error) {
		dry := request
		dry.Plan = true
		dry.WaitSeconds = 0
		return api.do(ctx, http.MethodPost, "/api/v1/runs", dry)
	}

	run, err := plan()
	if err != nil {
		return nil, request, err
	}

	question := "Run this plan on cluster " + display.Printable(c.Cluster)
	unknownDisk := slices.ContainsFunc(run.Guards, func(v remediate.Verdict) bool { return strings.HasSuffix(v.Reason, guard.UnknownDisk) })
	if unknownDisk && request.Overrides.AcceptUnknownDisk == nil {
		question += ", although the free disk space is unknown"
		request.Overrides.AcceptUnknownDisk = new(true)
		if run, err = plan(); err != nil {
			return nil, request, err
		}
	}

	maxWait := time.Duration(c.WaitSeconds) * time.Second
	hopeless := slices.ContainsFunc(run.Guards, func(v remediate.Verdict) bool { return v.Lasting() || v.Ends > maxWait })
	waits := run.Outcome == remediate.Refused && run.Plan != nil && !hopeless
	if run.Outcome != remediate.Planned && !waits {
		return run, request, nil
	}

	printPlan(c.Stderr, run)
	fmt.Fprintln(c.Stderr)
	if waits {
		fmt.Fprintf(c.Stderr, "The run first waits for the guards that refuse, for up to %s.\n", maxWait)
	}
	if !slices.ContainsFunc(run.Plan.Phases, func(p remediate.Phase) bool { return p.Action == remediate.StepSnapshot }) {
		fmt.Fprintln(c.Stderr, "No snapshot is taken.")
	}
	if !c.Confirm(question + "? [y/N] ") {
		return nil, request, usageError{errors.New("not confirmed; nothing was changed")}
	}

	request.Confirmed = run.Plan
	return run, request, nil
}

// connect returns the API of the process that serves with the same state, or of this one.
func (c Command) connect(ctx context.Context, v *config.Config) (api client, end func(), err error) {
	if c.ConfigFile != "" {
		if api, end, err := dialServe(ctx, v.Remediation.StateDir); err == nil {
			return api, end, nil
		}
	}
	if c.Approve != "" {
		return api, nil, usageError{fmt.Errorf("etcd_remediator serve is not running with %s: only it can approve runs", v.Remediation.StateDir)}
	}
	one := *v
	one.Clusters = slices.DeleteFunc(slices.Clone(v.Clusters), func(other config.Cluster) bool { return other.Name != c.Cluster })
	a, end, err := startApp(ctx, &one, c.Plan, c.Logger)
	if err != nil {
		return api, nil, err
	}
	if c.Action != config.ActionSnapshot { // which needs no history, and may be urgent
		a.firstLook(ctx)
	}
	return client{inProcess{a.handler(true)}}, end, nil
}

// dialServe returns the API of the process that serves with a state directory.
func dialServe(ctx context.Context, stateDir string) (api client, end func(), err error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "unix", filepath.Join(stateDir, socketName))
	}

	conn, err := dial(ctx, "", "")
	if err != nil {
		return api, nil, err
	}
	_ = conn.Close()

	transport := &http.Transport{DialContext: dial}
	return client{transport}, transport.CloseIdleConnections, nil
}

// startApp starts what serve has without its servers.
func startApp(ctx context.Context, v *config.Config, plan bool, log *slog.Logger) (a *app, end func(), err error) {
	var s *state.State
	switch {
	case v.Remediation.StateDir == "":
		s = state.InMemory(log)
	case plan: // changes nothing, not even the owner of a file
		s = state.Read(v.Remediation.StateDir, log)
	default:
		if s, err = state.Open(v.Remediation.StateDir, log); err != nil {
			return nil, nil, err
		}
	}

	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	a, err = newApp(life, life, Options{Mode: config.ModeEnforce, Logger: log}, v, s)
	end = func() {
		a.close(stop)
		_ = s.Close()
	}
	if err != nil {
		end()
		return nil, nil, err
	}
	return a, end, nil
}

// Preflight returns what would refuse each policy when it is needed, one line each.
func Preflight(ctx context.Context, v *config.Config, log *slog.Logger) (problems []string, err error) {
	a, end, err := startApp(ctx, v, true, log)
	if err != nil {
		return nil, err
	}
	defer end()
	a.firstLook(ctx)

	refusals := make([][]dispatch.Refusal, len(v.Clusters))
	var checking sync.WaitGroup
	for i, c := range v.Clusters {
		checking.Go(func() { a.inTurn(ctx, func() { refusals[i] = a.dispatcher.Preflight(ctx, c.Name) }) })
	}
	checking.Wait()

	for _, refusal := range slices.Concat(refusals...) {
		problems = append(problems, refusal.String())
	}
	return problems, nil
}

// follow prints the steps of a run until it has ended. When ctx ends, the run is stopped
// after the current step.
func (c Command) follow(ctx context.Context, api client, id string) (*remediate.Run, error) {
	asking := context.WithoutCancel(ctx)
	stopping := ctx.Done()
	path := "/api/v1/runs/" + id
	say := func(subject, text string) {
		if !c.JSON {
			fmt.Fprintf(c.Stderr, "%s%s: %s\n", c.clear(), display.Printable(subject), display.Printable(text))
		}
	}

	var at time.Time // of the last progress
	var warned, started, finished int
	for {
		run, err := api.do(asking, http.MethodGet, path, nil)
		if err != nil {
			return nil, fmt.Errorf("cannot follow run %s: %w", id, err)
		}

		for ; warned < len(run.Warnings); warned++ {
			say("warning", run.Warnings[warned])
		}
		for _, s := range run.Steps[finished:] {
			if started == finished {
				say(s.Action+" "+s.Member, s.Reason)
				started++
			}
			if s.FinishedAt.IsZero() {
				break
			}
			say(s.Action+" "+s.Member, result(s))
			finished++
		}

		switch {
		case run.Outcome != "":
			fmt.Fprint(c.Stderr, c.clear())
			return run, nil
		case run.Progress == "" || c.JSON:
		case c.Terminal:
			fmt.Fprint(c.Stderr, c.clear(), display.Clean(run.Progress, 78))
		case time.Since(at) > 30*time.Second:
			fmt.Fprintln(c.Stderr, display.Printable(run.Progress))
			at = time.Now()
		}
		select {
		case <-stopping:
			stopping = nil
			if _, err := api.do(asking, http.MethodPost, path+"/stop", nil); err != nil {
				c.Logger.Warn("cannot stop the run", "run", id, "err", err)
			}
		case <-time.After(pollTime):
		}
	}
}

// clear removes the line with the progress.
func (c Command) clear() string {
	if c.Terminal {
		return "\r\x1b[K"
	}
	return ""
}

// client uses the API.
type client struct{ http.RoundTripper }

// do sends a request, and returns the run in the answer.
func (c client) do(ctx context.Context, method, path string, body any) (*remediate.Run, error) {
	text, err := c.send(ctx, method, path, body)
	if err != nil {
		return nil, err
	}

	run := &remediate.Run{}
	return run, json.Unmarshal(text, run)
}

// send sends a request, and returns the body of a successful answer.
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
		request.SetBasicAuth(u.Username, "")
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

// inProcess passes requests to a handler of this process.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	h.ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body)}, nil
}

type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *recorder) Header() http.Header            { return w.header }
func (w *recorder) WriteHeader(status int)         { w.status = status }
func (w *recorder) Write(data []byte) (int, error) { return w.body.Write(data) }
