// SPDX-License-Identifier: Apache-2.0

package app

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/state"
	"github.com/etcdops/etcdops/remediate/webhook"
)

const (
	maxBodyBytes    = 1 << 20
	defaultRunLimit = 100              // default number of runs that GET /api/v1/runs returns
	writeTimeout    = 30 * time.Second // how long a client may take to read the response

	// The client controls a request's method and path, so both are truncated in the log.
	maxLoggedMethodLength = 20
	maxLoggedPathLength   = 200
)

var (
	errNoAdminToken = errors.New("set remediation.admin_token_file to start runs over the network")
	errPlanMode     = errors.New("with --mode=plan, requests over the network can only start dry runs")
	errLocalOnly    = errors.New("a policy can only be overridden with etcd_remediator run on this host")
	errReload       = errors.New("reload failed, keeping the previous configuration")
)

// handler serves the API, the status page, and the metrics. If local is true, no token is required because
// requests come either from this process or over its private Unix socket.
func (e *engine) handler(local bool) http.Handler {
	mux := e.routes(local)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")

		// net/http would silently ignore the invalid part of a query.
		if _, err := url.ParseQuery(r.URL.RawQuery); err != nil {
			http.Error(w, "invalid query string", http.StatusBadRequest)
			return
		}

		// A POST request to an unknown path most likely comes from a misconfigured Alertmanager.
		if _, pattern := mux.Handler(r); pattern == "" && r.Method == http.MethodPost {
			e.metrics.webhookRequests.WithLabelValues("404").Inc()
			e.reject(w, r, http.StatusNotFound,
				"unknown path: the URL in Alertmanager's webhook_configs must end with /api/v1/alerts")
			return
		}

		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
		mux.ServeHTTP(w, r)
	})
}

// routes registers the handler for each path, wrapped in the authorization check that the path requires.
func (e *engine) routes(local bool) *http.ServeMux {
	protect := func(admin bool, next http.HandlerFunc) http.Handler {
		if local {
			return next
		}
		return e.withAuthorization(admin, next)
	}

	mux := http.NewServeMux()
	get := func(path string, handle http.HandlerFunc) {
		mux.Handle("GET "+path, protect(false, handle))
	}
	post := func(path string, handle func(*http.Request) (any, error)) {
		mux.Handle("POST "+path, protect(true, func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a dry run may exceed writeTimeout
			value, err := handle(r)
			respond(w, value, err)
		}))
	}

	mux.Handle("GET /metrics",
		promhttp.HandlerFor(e.metrics.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}))
	mux.Handle("GET /-/healthy", staticText("etcd_remediator is healthy"))
	mux.Handle("GET /-/ready", staticText("etcd_remediator is ready"))
	mux.Handle("/api/v1/alerts",
		promhttp.InstrumentHandlerCounter(e.metrics.webhookRequests, protect(false, e.receiveAlerts)))

	get("/{$}", e.page)
	get("/api/v1/runs", e.listRuns)
	get("/api/v1/runs/{id}", e.getRun)

	post("/api/v1/runs", func(r *http.Request) (any, error) { return e.startRun(r, local) })
	post("/api/v1/runs/{id}/approve", e.approveRun)
	post("/api/v1/runs/{id}/stop", e.stopRun)
	post("/-/pause", e.pause)
	post("/-/resume", e.resume)
	post("/-/reload", func(*http.Request) (any, error) { return e.reload() })
	return mux
}

func staticText(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { respond(w, text, nil) }
}

// startRun starts a manual run or a dry run. Requests over the network (local is false) need an admin
// token and cannot override the policy.
func (e *engine) startRun(r *http.Request, local bool) (*remediate.Run, error) {
	if !local && e.config.Load().Remediation.AdminTokenFile == "" {
		return nil, errNoAdminToken
	}

	var request dispatch.Request
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBodyBytes)).Decode(&request); err != nil {
		return nil, dispatch.UsageError("invalid request: " + err.Error())
	}

	if !local {
		if e.Mode == config.ModePlan && !request.DryRun {
			return nil, errPlanMode
		}
		if request.Overrides != nil || request.ConfirmedPlan != nil {
			return nil, errLocalOnly
		}
	}

	e.refresh() // the caller may have just edited the cluster's file

	// A cluster whose configuration has become invalid keeps working with its last valid settings.
	configErr := configError(e.config.Load(), request.Cluster)
	if configErr != nil && e.findCluster(request.Cluster) == nil {
		return nil, dispatch.UsageError(configErr.Error())
	}

	return e.dispatcher.Start(e.runCtx, request, e.caller(r)) // the run outlives the request
}

func (e *engine) approveRun(r *http.Request) (any, error) {
	e.refresh() // a change to the cluster's file may invalidate the plan
	return e.dispatcher.Approve(e.runCtx, r.PathValue("id"), e.caller(r))
}

func (e *engine) stopRun(r *http.Request) (any, error) {
	if err := e.dispatcher.Stop(r.PathValue("id")); err != nil {
		return nil, err
	}
	return e.findRun(r.PathValue("id"))
}

func (e *engine) pause(r *http.Request) (any, error) {
	err := e.state.Pause(e.caller(r))
	return "paused: no runs will start until POST /-/resume is called", err
}

func (e *engine) resume(r *http.Request) (any, error) {
	err := e.state.Resume(e.caller(r))
	e.dispatcher.Retry()
	return "resumed", err
}

// reject responds with an error. It also logs the reason because an operator who is investigating a
// missing run may not have access to Alertmanager's logs.
func (e *engine) reject(w http.ResponseWriter, r *http.Request, status int, reason string) {
	e.requestLog.next().Warn("request rejected",
		"method", display.Sanitize(r.Method, maxLoggedMethodLength),
		"path", display.Sanitize(r.URL.Path, maxLoggedPathLength),
		"remote", r.RemoteAddr,
		"status", status,
		"reason", reason)
	http.Error(w, reason, status)
}

// isJSON reports whether the request declares an uncompressed JSON body.
func isJSON(r *http.Request) bool {
	mediaType, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	encoding := r.Header.Get("Content-Encoding")
	uncompressed := encoding == "" || encoding == "identity"
	return err == nil && mediaType == "application/json" && uncompressed
}

// respond writes an error response if err is not nil. Otherwise, it writes value as plain text if value is
// a string, and as JSON if it is not.
func respond(w http.ResponseWriter, value any, err error) {
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}

	if text, ok := value.(string); ok {
		fmt.Fprintln(w, text)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(value)
}

// statusOf returns the HTTP status code for an error.
func statusOf(err error) int {
	_, isUsageError := errors.AsType[dispatch.UsageError](err)
	switch {
	case isUsageError:
		return http.StatusBadRequest
	case errors.Is(err, errNoAdminToken), errors.Is(err, errPlanMode), errors.Is(err, errLocalOnly):
		return http.StatusForbidden
	case errors.Is(err, dispatch.ErrUnknownRun):
		return http.StatusNotFound
	case errors.Is(err, dispatch.ErrNotAwaiting):
		return http.StatusConflict
	case errors.Is(err, dispatch.ErrExpired):
		return http.StatusGone
	case errors.Is(err, errReload):
		return http.StatusInternalServerError
	default: // the state cannot be written, or the process is shutting down
		return http.StatusServiceUnavailable
	}
}

// listRuns responds with the most recent runs, optionally filtered by cluster.
func (e *engine) listRuns(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	limit := defaultRunLimit
	if query.Has("limit") {
		n, err := strconv.Atoi(query.Get("limit"))
		if err != nil || n < 1 {
			respond(w, nil, dispatch.UsageError("invalid limit: use a whole number of at least 1"))
			return
		}
		limit = n
	}

	runs := []*remediate.Run{} // encodes as [] rather than null
	for _, run := range e.state.Runs() {
		selected := !query.Has("cluster") || run.Cluster == query.Get("cluster")
		if selected && len(runs) < limit {
			runs = append(runs, run)
		}
	}
	respond(w, runs, nil)
}

func (e *engine) getRun(w http.ResponseWriter, r *http.Request) {
	run, err := e.findRun(r.PathValue("id"))
	respond(w, run, err)
}

// findRun returns a copy of a stored run, with its current progress.
func (e *engine) findRun(id string) (*remediate.Run, error) {
	stored := e.state.Run(id)
	if stored == nil {
		return nil, dispatch.ErrUnknownRun
	}

	run := *stored
	run.Progress = e.dispatcher.Progress(id)
	return &run, nil
}

// receiveAlerts handles Alertmanager's webhook. It responds with 200 only after the matching alerts have
// been written to disk. If the write fails, it responds with 503 so that Alertmanager retries.
func (e *engine) receiveAlerts(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		e.reject(w, r, http.StatusMethodNotAllowed, "the method must be POST")
		return
	}
	if !isJSON(r) {
		e.reject(w, r, http.StatusUnsupportedMediaType, "Content-Type must be application/json, without compression")
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		e.reject(w, r, http.StatusRequestEntityTooLarge,
			fmt.Sprintf("the request is larger than %d bytes: set max_alerts in Alertmanager's webhook_configs",
				maxBodyBytes))
		return
	}
	if err != nil {
		e.reject(w, r, http.StatusBadRequest, err.Error())
		return
	}

	message, err := webhook.Parse(body)
	if err != nil {
		e.reject(w, r, http.StatusBadRequest, err.Error())
		return
	}

	matched, counts := e.matchAlerts(message)
	if len(matched) > 0 {
		if e.runCtx.Err() != nil {
			respond(w, nil, dispatch.ErrStopping)
			return
		}
		if err := e.state.Accept(matched); err != nil {
			e.Logger.Error("cannot accept alerts", "err", err)
			respond(w, nil, err)
			return
		}
		e.dispatcher.Wake()
	}

	if message.TruncatedAlerts > 0 {
		e.requestLog.next().Warn("Alertmanager truncated the notification: raise max_alerts, or group by cluster",
			"truncated", message.TruncatedAlerts)
	}
	e.metrics.recordNotification(message, counts)
	fmt.Fprintf(w, "accepted %d alerts\n", len(message.Alerts))
}

// matchAlerts matches the notification's alerts against the policies and returns one entry per matching
// alert and policy. It also counts the alerts for the webhook_alerts_total metric.
func (e *engine) matchAlerts(message webhook.Message) (matches []state.Alert, counts map[alertLabels]int) {
	router := e.router.Load()
	counts = map[alertLabels]int{}

	for _, alert := range message.Alerts {
		matched, problem := router.Match(alert)
		matches = append(matches, matched...)

		result := strconv.FormatBool(len(matched) > 0)
		if problem != "" {
			result = webhook.UnknownCluster
		}
		labels := alertLabels{status: alert.Status, matched: result}
		counts[labels]++

		// Log only the first ignored alert of each status, since the others usually have the same problem.
		if problem != "" && counts[labels] == 1 {
			e.requestLog.next().Warn("alert ignored", "alert", alert.Name(), "status", alert.Status, "reason", problem)
		}
	}
	return matches, counts
}
