// SPDX-License-Identifier: Apache-2.0

package stack

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"
)

const requestTimeout = 5 * time.Second

// request sends a request and expects status 200.
func request(ctx context.Context, method, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token) // for the remediator; the others ignore it
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.300s", method, url, response.Status, text)
	}
	return text, err
}

// get decodes the data of an answer of Prometheus, or a whole answer of the remediator.
func get(ctx context.Context, url string, into any) error {
	text, err := request(ctx, http.MethodGet, url)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Alert is an alert in Prometheus.
type Alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	State       string            `json:"state"` // pending or firing
	ActiveAt    time.Time         `json:"activeAt"`
}

// Name is the alert's name.
func (a Alert) Name() string { return a.Labels["alertname"] }

// Alerts returns the pending and firing alerts.
func (s *Stack) Alerts(ctx context.Context) ([]Alert, error) { return s.Prometheus.Alerts(ctx) }

// Alerts returns the pending and firing alerts of a program that is a Prometheus.
func (p *Program) Alerts(ctx context.Context) ([]Alert, error) {
	var answer struct {
		Data struct{ Alerts []Alert }
	}
	err := get(ctx, p.URL+"/api/v1/alerts", &answer)
	return answer.Data.Alerts, err
}

// Firing returns whether an alert of that name is firing.
func (s *Stack) Firing(ctx context.Context, name string) (bool, error) {
	alerts, err := s.Alerts(ctx)
	return slices.ContainsFunc(alerts, func(a Alert) bool { return a.Name() == name && a.State == "firing" }), err
}

// Jobs are the scrape jobs of deploy/prometheus.yml.
var Jobs = []string{"alertmanager", "etcd", "etcd_cluster", "etcd_exporter", "etcd_remediator", "prometheus"}

// TargetsUp returns an error unless all targets of Prometheus are up and every job has one.
func TargetsUp(ctx context.Context, prometheus string) error {
	var answer struct {
		Data struct {
			ActiveTargets []struct{ ScrapePool, Health, LastError string }
		}
	}
	if err := get(ctx, prometheus+"/api/v1/targets?state=active", &answer); err != nil {
		return err
	}
	var jobs []string
	for _, target := range answer.Data.ActiveTargets {
		if target.Health != "up" {
			return fmt.Errorf("a target of %s is %s: %s", target.ScrapePool, target.Health, target.LastError)
		}
		jobs = append(jobs, target.ScrapePool)
	}
	if slices.Sort(jobs); !slices.Equal(slices.Compact(jobs), Jobs) {
		return fmt.Errorf("only the jobs %v have targets", jobs)
	}
	return nil
}

func (s *Stack) scraped(ctx context.Context) error {
	if err := TargetsUp(ctx, s.Prometheus.URL); err != nil {
		return err
	}
	// The targets of the job etcd are discovered one after another.
	n, err := s.Series(ctx, `up{job="etcd"} == 1`, time.Now())
	if err == nil && n < len(s.Lab.Members()) {
		err = fmt.Errorf("%d members are scraped", n)
	}
	return err
}

// Series returns how many series a query has had since then.
func (s *Stack) Series(ctx context.Context, query string, since time.Time) (int, error) {
	now := time.Now()
	values := url.Values{
		"query": {query},
		"start": {fmt.Sprintf("%.3f", float64(since.UnixMilli())/1000)},
		"end":   {fmt.Sprintf("%.3f", float64(now.UnixMilli())/1000)},
		"step":  {fmt.Sprintf("%.3f", max(1, now.Sub(since).Seconds()/200))},
	}
	var answer struct {
		Data struct{ Result []json.RawMessage }
	}
	err := get(ctx, s.Prometheus.URL+"/api/v1/query_range?"+values.Encode(), &answer)
	return len(answer.Data.Result), err
}

// Sample is one result of a query.
type Sample struct {
	Labels map[string]string `json:"metric"`
}

// Query returns the current result of a query from a program that is a Prometheus.
func (p *Program) Query(ctx context.Context, query string) ([]Sample, error) {
	var answer struct {
		Data struct{ Result []Sample }
	}
	err := get(ctx, p.URL+"/api/v1/query?query="+url.QueryEscape(query), &answer)
	return answer.Data.Result, err
}

// Run is a run of the remediator.
type Run struct {
	ID         string    `json:"id"`
	Policy     string    `json:"policy"`
	Action     string    `json:"action"`
	Outcome    string    `json:"outcome"` // empty while it is in progress
	Reason     string    `json:"reason"`
	AcceptedAt time.Time `json:"accepted_at"`
	FinishedAt time.Time `json:"finished_at"`
	Guards     []struct{ Guard, Verdict, Reason string }
	Steps      []Step `json:"steps"`
}

// Step is a step of a run.
type Step struct {
	Action      string    `json:"action"`
	URL         string    `json:"url"`
	Member      string    `json:"member"`
	StartedAt   time.Time `json:"started_at"`
	FinishedAt  time.Time `json:"finished_at"`
	BeforeBytes int64     `json:"before_bytes"`
	AfterBytes  int64     `json:"after_bytes"`
	Keys        int64     `json:"keys"`
	Error       string    `json:"error"`
}

// RefusedBy returns the guards that do not allow the run.
func (r Run) RefusedBy() []string {
	var names []string
	for _, g := range r.Guards {
		if g.Verdict != "allow" {
			names = append(names, g.Guard)
		}
	}
	return names
}

// Runs returns the runs of the remediator, newest first.
func (s *Stack) Runs(ctx context.Context) (runs []Run, err error) {
	err = get(ctx, s.Remediator.URL+"/api/v1/runs", &runs)
	return runs, err
}
