// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// metrics is the result of a scrape. Its methods take metric names without the etcdops_ prefix.
type metrics struct {
	families map[string]*dto.MetricFamily
	text     string
}

// scrape requests /metrics or /probe. headers alternates between names and values. If the exporter is
// starved of CPU, it reports nothing about the cluster, and scrape tries again.
func (e *exporter) scrape(t testing.TB, path string, headers ...string) *metrics {
	t.Helper()
	var s *metrics
	await(t, "the exporter observes the cluster", func() error {
		s = parseMetrics(t, e.get(t, path, headers...))
		if s.has(`exporter_collector_success{collector="etcd"} 0`) == nil {
			return errors.New("the exporter is starved of CPU")
		}
		return nil
	})
	return s
}

// quickScrape requests /metrics with a short timeout to save time while an endpoint hangs. A healthy
// member may miss that timeout on a busy machine, so checks on healthy members must be retried.
func (e *exporter) quickScrape(t testing.TB) *metrics {
	t.Helper()
	return e.scrape(t, "/metrics", timeoutHeader, "1.5")
}

// awaitSeries scrapes path until the response has all the given series. See metrics.has for the format.
func (e *exporter) awaitSeries(t testing.TB, what, path string, series ...string) {
	t.Helper()
	await(t, what, func() error { return e.scrape(t, path).has(series...) })
}

func parseMetrics(t testing.TB, r *response) *metrics {
	t.Helper()
	must(t, r.has(http.StatusOK))

	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(r.body))
	must(t, err)
	return &metrics{families: families, text: r.body}
}

// scrapeMember scrapes a member's own metrics directly, bypassing the exporter.
func scrapeMember(t testing.TB, l *lab.Lab, m *lab.Member) *metrics {
	t.Helper()
	config, err := l.TLSConfig()
	must(t, err)

	member := &exporter{
		Program: &stack.Program{URL: m.HTTPURL()},
		client:  &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}},
	}
	return parseMetrics(t, member.get(t, "/metrics"))
}

var labelMatcher = regexp.MustCompile(`(\w+)="([^"]*)"`)

// find returns the series that match a selector such as alarm_active{alarm="NOSPACE"}.
func (m *metrics) find(selector string) (found []*dto.Metric) {
	name, labelText, _ := strings.Cut(selector, "{")
	matchers := labelMatcher.FindAllStringSubmatch(labelText, -1)
	family := m.families["etcdops_"+name]
	if family == nil {
		family = m.families[name]
	}

	for _, series := range family.GetMetric() {
		labels := labelsOf(series)
		differs := func(matcher []string) bool { return labels[matcher[1]] != matcher[2] }
		if !slices.ContainsFunc(matchers, differs) {
			found = append(found, series)
		}
	}
	return found
}

func labelsOf(series *dto.Metric) map[string]string {
	labels := map[string]string{}
	for _, pair := range series.GetLabel() {
		labels[pair.GetName()] = pair.GetValue()
	}
	return labels
}

// valueOf returns the value of a gauge, counter, or untyped series. The getters for the other two types
// return 0.
func valueOf(series *dto.Metric) float64 {
	return series.GetGauge().GetValue() + series.GetCounter().GetValue() + series.GetUntyped().GetValue()
}

// sum adds up the values of all series that match a selector.
func (m *metrics) sum(selector string) (sum float64) {
	for _, series := range m.find(selector) {
		sum += valueOf(series)
	}
	return sum
}

// value returns the value of the series that matches a selector. It stops the test unless exactly one
// series matches.
func (m *metrics) value(t testing.TB, selector string) float64 {
	t.Helper()
	if n := len(m.find(selector)); n != 1 {
		t.Fatalf("%d series match %s", n, selector)
	}
	return m.sum(selector)
}

// has checks a list of expectations in the form "SELECTOR VALUE". Each selector must match exactly
// one series with that value, or no series if the value is "none". As in PromQL, sum(SELECTOR) and
// count(SELECTOR) aggregate the series, and distinct(SELECTOR) counts their different values.
func (m *metrics) has(series ...string) error {
	var errs []error
	for _, text := range series {
		end := strings.LastIndex(text, " ")
		selector := text[:end]
		want := text[end+1:]

		got := "none"
		if values := m.evaluate(selector); len(values) == 1 {
			got = fmt.Sprint(values[0])
		} else if len(values) > 1 {
			got = fmt.Sprintf("in %d series", len(values))
		}

		if value, err := strconv.ParseFloat(want, 64); err == nil {
			want = fmt.Sprint(value) // format the number the same way as got
		}
		if got != want {
			errs = append(errs, fmt.Errorf("%s is %s, want %s", selector, got, want))
		}
	}
	return errors.Join(errs...)
}

// evaluate returns the values of a selector or of an aggregation. See has.
func (m *metrics) evaluate(expression string) (values []float64) {
	function, selector, _ := strings.Cut(strings.TrimSuffix(expression, ")"), "(")
	switch function {
	case "sum":
		return []float64{m.sum(selector)}
	case "count":
		return []float64{float64(len(m.find(selector)))}
	case "distinct":
		sorted := slices.Sorted(slices.Values(m.evaluate(selector)))
		return []float64{float64(len(slices.Compact(sorted)))}
	}

	for _, series := range m.find(expression) {
		values = append(values, valueOf(series))
	}
	return values
}

// at is like has but considers only the series of one endpoint.
func (m *metrics) at(url string, series ...string) error {
	var all []string
	for _, text := range series {
		if strings.Contains(text, "{") {
			all = append(all, strings.Replace(text, "{", fmt.Sprintf("{url=%q,", url), 1))
		} else {
			all = append(all, strings.Replace(text, " ", fmt.Sprintf("{url=%q} ", url), 1))
		}
	}
	return m.has(all...)
}

// names returns the names of the metrics that have a series for the endpoint.
func (m *metrics) names(url string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(m.families)) {
		if len(m.find(fmt.Sprintf("%s{url=%q}", name, url))) > 0 {
			names = append(names, strings.TrimPrefix(name, "etcdops_"))
		}
	}
	return names
}

// up returns an error unless the endpoints are up and serve reads.
func (m *metrics) up(urls ...string) error {
	var errs []error
	for _, url := range urls {
		errs = append(errs, m.at(url,
			"endpoint_up 1",
			"endpoint_failure none",
			"exporter_problem none",
			`endpoint_healthy{check="linearizable_read"} 1`,
			`endpoint_healthy{check="serializable_read"} 1`,
		))
	}
	return errors.Join(errs...)
}

// down returns an error unless the endpoint is down for the given reason and has none of the
// metrics that require a response from the member. Some reasons must also be reported as the exporter's own problem.
func (m *metrics) down(url, reason string) error {
	names := slices.DeleteFunc(m.names(url), func(name string) bool {
		return name == "endpoint_healthy" || name == "exporter_problem" ||
			strings.HasPrefix(name, "certificate_") ||
			strings.HasPrefix(name, "endpoint_disk_")
	})
	if !slices.Equal(names, []string{"endpoint_failure", "endpoint_up"}) {
		return fmt.Errorf("%s should be down but has the metrics %q", url, names)
	}

	if healthy := m.sum(fmt.Sprintf("endpoint_healthy{url=%q}", url)); healthy != 0 {
		return fmt.Errorf("%s is down but reported as healthy", url)
	}

	problem := "exporter_problem none"
	if slices.Contains([]string{"tls", "auth", "dns", "not_etcd"}, reason) {
		problem = fmt.Sprintf(`exporter_problem{reason=%q,member="",collector=""} 1`, reason)
	}
	return m.at(url, "endpoint_up 0", fmt.Sprintf("endpoint_failure{reason=%q} 1", reason), problem)
}

// endpoints returns an error unless the exporter reports exactly these endpoints.
func (m *metrics) endpoints(urls ...string) error {
	var got []string
	for _, series := range m.find("endpoint_up") {
		got = append(got, labelsOf(series)["url"])
	}
	slices.Sort(got)

	if !slices.Equal(got, slices.Sorted(slices.Values(urls))) {
		return fmt.Errorf("the endpoints are %q, want %q", got, urls)
	}
	return nil
}

// failing returns an error unless exactly the given collectors are failing. The names must be sorted.
func (m *metrics) failing(collectors ...string) error {
	all := m.find("exporter_collector_success")
	if len(all) == 0 {
		return errors.New("no collector ran")
	}

	var got []string
	for _, series := range all {
		if valueOf(series) == 0 {
			got = append(got, labelsOf(series)["collector"])
		}
	}
	slices.Sort(got)

	if !slices.Equal(got, collectors) {
		return fmt.Errorf("the failing collectors are %q, want %q", got, collectors)
	}
	return nil
}

// recovers returns an error unless the endpoints are up within two scrapes.
func (e *exporter) recovers(t testing.TB, urls ...string) error {
	t.Helper()
	e.scrape(t, "/metrics")
	return e.scrape(t, "/metrics").up(urls...)
}

// hasMemberLabel returns an error unless all of an endpoint's series and its target in /sd/native have the member label.
func (e *exporter) hasMemberLabel(t testing.TB, url, member string) error {
	t.Helper()
	s := e.scrape(t, "/metrics")
	for _, name := range s.names(url) {
		for _, series := range s.find(fmt.Sprintf("%s{url=%q}", name, url)) {
			if got := labelsOf(series)["member"]; strings.HasPrefix(name, "endpoint_") && got != member {
				return fmt.Errorf("%s of %s has the member label %q, want %q", name, url, got, member)
			}
		}
	}

	_, address, _ := strings.Cut(url, "://")
	return errors.Join(
		s.at(url, fmt.Sprintf("count(endpoint_up{member=%q}) 1", member)),
		e.get(t, "/sd/native").has(http.StatusOK, fmt.Sprintf(`"instance":%q,"member":%q`, address, member)),
	)
}
