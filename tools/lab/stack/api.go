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
	"strings"
	"time"
)

const requestTimeout = 30 * time.Second

// request sends a request and returns the response body. Any status other than 200 is an error.
func request(ctx context.Context, method, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %s: %s: %.300s", method, url, response.Status, text)
	}
	return text, nil
}

// get requests a URL and decodes the JSON response.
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

// Name returns the alert's name.
func (a Alert) Name() string { return a.Labels["alertname"] }

// Alerts returns the pending and firing alerts.
func (s *Stack) Alerts(ctx context.Context) ([]Alert, error) { return s.Prometheus.Alerts(ctx) }

// Alerts returns the pending and firing alerts. The program must be Prometheus.
func (p *Program) Alerts(ctx context.Context) ([]Alert, error) {
	var response struct {
		Data struct{ Alerts []Alert }
	}
	err := get(ctx, p.URL+"/api/v1/alerts", &response)
	return response.Data.Alerts, err
}

// Firing reports whether the named alert is firing.
func (s *Stack) Firing(ctx context.Context, name string) (bool, error) {
	alerts, err := s.Alerts(ctx)
	return slices.ContainsFunc(alerts, func(a Alert) bool { return a.Name() == name && a.State == "firing" }), err
}

// Jobs lists the scrape jobs in deploy/prometheus.yml, in sorted order.
var Jobs = []string{"alertmanager", "etcd", "etcd_cluster", "etcd_exporter", "etcd_remediator", "prometheus"}

// TargetsUp returns an error unless all Prometheus targets are up and every job in Jobs has a target.
func TargetsUp(ctx context.Context, prometheus string) error {
	var response struct {
		Data struct {
			ActiveTargets []struct {
				ScrapePool string
				Health     string
				LastError  string
			}
		}
	}
	if err := get(ctx, prometheus+"/api/v1/targets?state=active", &response); err != nil {
		return err
	}

	var jobs []string
	for _, target := range response.Data.ActiveTargets {
		if target.Health != "up" {
			return fmt.Errorf("a target of %s is %s: %s", target.ScrapePool, target.Health, target.LastError)
		}
		jobs = append(jobs, target.ScrapePool)
	}

	slices.Sort(jobs)
	if !slices.Equal(slices.Compact(jobs), Jobs) {
		return fmt.Errorf("only the jobs %v have targets", jobs)
	}
	return nil
}

// checkScraped returns an error until Prometheus has scraped every target, including all members.
func (s *Stack) checkScraped(ctx context.Context) error {
	if err := TargetsUp(ctx, s.Prometheus.URL); err != nil {
		return err
	}

	// The etcd job's targets are discovered one at a time, so some members may still be missing.
	n, err := s.Series(ctx, `up{job="etcd"} == 1`, time.Now())
	if err != nil {
		return err
	}
	if n < len(s.Lab.Members()) {
		return fmt.Errorf("only %d members are being scraped", n)
	}
	return nil
}

// Series returns the number of series that a query has produced since the given time.
func (s *Stack) Series(ctx context.Context, query string, since time.Time) (int, error) {
	const maxSteps = 200
	now := time.Now()
	stepSeconds := max(1, now.Sub(since).Seconds()/maxSteps)
	values := url.Values{
		"query": {query},
		"start": {unixSeconds(since)},
		"end":   {unixSeconds(now)},
		"step":  {fmt.Sprintf("%.3f", stepSeconds)},
	}

	var response struct {
		Data struct{ Result []json.RawMessage }
	}
	err := get(ctx, s.Prometheus.URL+"/api/v1/query_range?"+values.Encode(), &response)
	return len(response.Data.Result), err
}

// unixSeconds formats a time for the Prometheus API.
func unixSeconds(t time.Time) string { return fmt.Sprintf("%.3f", float64(t.UnixMilli())/1000) }

// Sample is one result of a query.
type Sample struct {
	Labels map[string]string `json:"metric"`
}

// Query evaluates an instant query. The program must be Prometheus.
func (p *Program) Query(ctx context.Context, query string) ([]Sample, error) {
	var response struct {
		Data struct{ Result []Sample }
	}
	err := get(ctx, p.URL+"/api/v1/query?query="+url.QueryEscape(query), &response)
	return response.Data.Result, err
}

// Entry is a line in the remediator's log that reports a finished run or step.
type Entry struct {
	Time    time.Time `json:"time"`
	Message string    `json:"msg"`
	Action  string    `json:"action"`

	// These fields describe a run.
	Outcome string `json:"outcome"`
	Check   string `json:"check"` // the check that refused the run
	Reason  string `json:"reason"`

	// These fields describe a step.
	Step        string `json:"step"`
	Member      string `json:"member"`
	BeforeBytes int64  `json:"before_bytes,string"`
	AfterBytes  int64  `json:"after_bytes,string"`
	Keys        int64  `json:"keys,string"`
}

// Runs returns the runs that the remediator has finished, oldest first. The remediator does not log a
// run that only repeats the previous one.
func (s *Stack) Runs() []Entry { return s.entries("run finished") }

// Steps returns the steps that the remediator has finished, oldest first.
func (s *Stack) Steps() []Entry { return s.entries("step finished") }

func (s *Stack) entries(message string) (found []Entry) {
	for line := range strings.Lines(s.Remediator.Log()) {
		var e Entry
		if json.Unmarshal([]byte(line), &e) == nil && e.Message == message { // the last line may be incomplete
			found = append(found, e)
		}
	}
	return found
}
