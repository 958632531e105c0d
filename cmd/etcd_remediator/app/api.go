// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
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
	maxBody      = 1 << 20
	defaultLimit = 100 // runs in an answer
	writeTime    = 30 * time.Second
)

// handler serves the API, the status page and the metrics. local is for requests of this
// process's user, over the socket in the state directory: they need no token.
func (a *app) handler(local bool) http.Handler {
	mux := http.NewServeMux()
	protect := func(admin bool, f http.HandlerFunc) http.Handler {
		if local {
			return f
		}
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if status, reason := a.refuse(r, admin); status != 0 {
				w.Header()["WWW-Authenticate"] = []string{`Bearer realm="etcd_remediator"`, `Basic realm="any user, and the token as password"`}
				a.reject(w, r, status, reason)
				return
			}
			f(w, r)
		})
	}
	get := func(path string, f http.HandlerFunc) { mux.Handle("GET "+path, protect(false, f)) }
	post := func(path string, f func(r *http.Request) (any, error)) {
		mux.Handle("POST "+path, protect(true, func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a dry run may wait for guards
			value, err := f(r)
			answer(w, value, err)
		}))
	}
	text := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { answer(w, text, nil) }
	}
	mux.Handle("GET /metrics", promhttp.HandlerFor(a.metrics.registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}))
	mux.HandleFunc("GET /-/healthy", text("etcd_remediator is healthy"))
	mux.HandleFunc("GET /-/ready", text("etcd_remediator is ready"))
	mux.Handle("/api/v1/alerts", promhttp.InstrumentHandlerCounter(a.metrics.counters["webhook_requests_total"], protect(false, a.alerts)))
	get("/{$}", a.page)
	get("/api/v1/runs", a.listRuns)
	get("/api/v1/runs/{id}", func(w http.ResponseWriter, r *http.Request) {
		run, err := a.run(r.PathValue("id"))
		answer(w, run, err)
	})
	post("/api/v1/runs", func(r *http.Request) (any, error) { return a.startRun(r, local) })
	post("/api/v1/runs/{id}/approve", func(r *http.Request) (any, error) {
		a.refresh()
		return a.dispatcher.Approve(a.working, r.PathValue("id"), a.caller(r))
	})
	post("/api/v1/runs/{id}/stop", func(r *http.Request) (any, error) {
		if err := a.dispatcher.Stop(r.PathValue("id")); err != nil {
			return nil, err
		}
		return a.run(r.PathValue("id"))
	})
	post("/-/pause", func(r *http.Request) (any, error) {
		return "paused: no run starts until POST /-/resume", a.state.Pause(a.caller(r))
	})
	post("/-/resume", func(r *http.Request) (any, error) {
		err := a.state.Resume(a.caller(r))
		a.dispatcher.Retry()
		return "resumed", err
	})
	post("/-/reload", func(*http.Request) (any, error) { return a.reload() })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if _, err := url.ParseQuery(r.URL.RawQuery); err != nil { // net/http would ignore a part of it
			http.Error(w, "invalid query", http.StatusBadRequest)
			return
		}
		if _, known := mux.Handler(r); known == "" && r.Method == http.MethodPost {
			a.metrics.counters["webhook_requests_total"].WithLabelValues("404").Inc()
			a.reject(w, r, http.StatusNotFound, "unknown path: the URL in Alertmanager's webhook_configs ends with /api/v1/alerts")
			return
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTime)) // for clients that do not read
		mux.ServeHTTP(w, r)
	})
}

// startRun starts a manual run or a dry run.
func (a *app) startRun(r *http.Request, local bool) (*remediate.Run, error) {
	if !local && a.config.Load().Remediation.AdminTokenFile == "" {
		return nil, errNoAdminToken
	}

	var q dispatch.Request
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBody)).Decode(&q); err != nil {
		return nil, dispatch.UsageError("invalid request: " + err.Error())
	}

	switch {
	case local:
	case a.Mode == config.ModePlan && !q.Plan:
		return nil, errPlanMode
	case q.Overrides != nil || q.Confirmed != nil:
		return nil, errLocalOnly
	}

	a.refresh() // the caller may have just edited the file of the cluster
	if err := failure(a.config.Load(), q.Cluster); err != nil && a.find(q.Cluster) == nil {
		return nil, dispatch.UsageError(err.Error())
	}
	return a.dispatcher.Start(a.working, q, a.caller(r)) // the run outlives the request
}

// reject answers a request that is refused, and logs the reason: who looks for a missing run may not have
// the logs of Alertmanager.
func (a *app) reject(w http.ResponseWriter, r *http.Request, status int, reason string) {
	a.requestLog.next().Warn("request rejected", "method", display.Clean(r.Method, 20), "path", display.Clean(r.URL.Path, 200), "remote", r.RemoteAddr, "status", status, "reason", reason)
	http.Error(w, reason, status)
}

// refuse returns the status and the reason for a request that is refused, and 0 otherwise. Requests
// that change something need the admin token, and a content type that the form of a web page cannot have.
func (a *app) refuse(r *http.Request, admin bool) (status int, reason string) {
	status, reason = a.authenticate(r, admin)
	switch {
	case status != 0:
		return status, reason
	case r.Method == http.MethodPost && (r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != ""):
		// Browsers send these headers with every POST of a page, and other clients do not.
		// If only the network restricts access, a page must not start anything.
		return http.StatusForbidden, "requests of web pages are refused"
	case admin && !isJSON(r):
		return http.StatusUnsupportedMediaType, "want Content-Type: application/json"
	}
	return 0, ""
}

func isJSON(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	encoding := r.Header.Get("Content-Encoding")
	return err == nil && kind == "application/json" && (encoding == "" || encoding == "identity")
}

// answer writes a text, or anything else as JSON, or an error.
func answer(w http.ResponseWriter, value any, err error) {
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

var (
	errNoAdminToken = errors.New("set remediation.admin_token_file to start runs over the network")
	errPlanMode     = errors.New("with --mode=plan, requests over the network can only start dry runs")
	errLocalOnly    = errors.New("only etcd_remediator run on this host can override a policy")
	errReload       = errors.New("reload failed, the old configuration stays in force")
)

func statusOf(err error) int {
	_, usage := errors.AsType[dispatch.UsageError](err)
	switch {
	case usage:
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
	default: // the state cannot be written, or the program is stopping
		return http.StatusServiceUnavailable
	}
}

func (a *app) listRuns(w http.ResponseWriter, r *http.Request) {
	limit, query := defaultLimit, r.URL.Query()
	if query.Has("limit") {
		n, err := strconv.Atoi(query.Get("limit"))
		if err != nil || n < 1 {
			answer(w, nil, dispatch.UsageError("invalid limit"))
			return
		}
		limit = n
	}
	runs := []*remediate.Run{} // not null in JSON
	for _, run := range a.state.Runs() {
		if len(runs) < limit && (!query.Has("cluster") || run.Cluster == query.Get("cluster")) {
			runs = append(runs, run)
		}
	}
	answer(w, runs, nil)
}

func (a *app) run(id string) (*remediate.Run, error) {
	stored := a.state.Run(id)
	if stored == nil {
		return nil, dispatch.ErrUnknownRun
	}
	run := *stored
	run.Progress = a.dispatcher.Progress(id)
	return &run, nil
}

// alerts is Alertmanager's webhook. It answers 200 when the alerts are on the disk.
// Alertmanager sends again after a 5xx only.
func (a *app) alerts(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		a.reject(w, r, http.StatusMethodNotAllowed, "want POST")
		return
	}
	if !isJSON(r) {
		a.reject(w, r, http.StatusUnsupportedMediaType, "want Content-Type: application/json without compression")
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		a.reject(w, r, http.StatusRequestEntityTooLarge, fmt.Sprintf("larger than %d bytes: set max_alerts in Alertmanager's webhook_configs", maxBody))
		return
	}
	message, parseErr := webhook.Parse(body)
	if err := cmp.Or(err, parseErr); err != nil {
		a.reject(w, r, http.StatusBadRequest, err.Error())
		return
	}
	router, count := a.router.Load(), map[[2]string]int{}
	var all []state.Alert
	for _, alert := range message.Alerts {
		matched, problem := router.Match(alert)
		all = append(all, matched...)
		result := strconv.FormatBool(len(matched) > 0)
		if problem != "" {
			result = webhook.UnknownCluster
			if count[[2]string{alert.Status, result}] == 0 { // the others have the same one, usually
				a.requestLog.next().Warn("alert ignored", "alert", alert.Name(), "status", alert.Status, "reason", problem)
			}
		}
		count[[2]string{alert.Status, result}]++
	}
	if len(all) > 0 {
		if err := a.working.Err(); err != nil {
			answer(w, nil, dispatch.ErrStopping)
			return
		}
		if err := a.state.Accept(all); err != nil {
			a.Logger.Error("cannot accept alerts", "err", err)
			answer(w, nil, err)
			return
		}
		a.dispatcher.Wake()
	}
	if message.TruncatedAlerts > 0 {
		a.requestLog.next().Warn("Alertmanager left alerts out: raise max_alerts, or group by cluster", "truncated", message.TruncatedAlerts)
	}
	a.metrics.notified(message, count)
	fmt.Fprintf(w, "accepted %d alerts\n", len(message.Alerts))
}
