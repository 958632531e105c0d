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
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

// metrics are the result of a scrape. Names are given without the prefix etcdops_.
type metrics struct {
	families map[string]*dto.MetricFamily
	text     string
	took     time.Duration
}

// scrape requests /metrics or /probe. Headers are names and values in turn.
func (e *exporter) scrape(t testing.TB, path string, headers ...string) *metrics {
	t.Helper()
	a := e.get(t, path, headers...)
	must(t, a.has(http.StatusOK))
	return parse(t, a)
}

func parse(t testing.TB, a *answer) *metrics {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(a.body))
	must(t, err)
	return &metrics{families, a.body, a.took}
}

// native scrapes a member's own metrics.
func native(t testing.TB, l *lab.Lab, m *lab.Member) *metrics {
	t.Helper()
	config, err := l.TLSConfig()
	must(t, err)
	member := &exporter{&stack.Program{URL: m.HTTPURL()}, &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}}
	a, err := member.request(t.Context(), http.MethodGet, "/metrics")
	must(t, err)
	return parse(t, a)
}

var matcher = regexp.MustCompile(`(\w+)="([^"]*)"`)

// find returns the series of a selector such as alarm_active{alarm="NOSPACE"}.
func (m *metrics) find(selector string) (found []*dto.Metric) {
	name, matchers, _ := strings.Cut(selector, "{")
	family := m.families["etcdops_"+name]
	if family == nil {
		family = m.families[name]
	}
	for _, series := range family.GetMetric() {
		labels := labelsOf(series)
		if !slices.ContainsFunc(matcher.FindAllStringSubmatch(matchers, -1), func(l []string) bool { return labels[l[1]] != l[2] }) {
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

func valueOf(series *dto.Metric) float64 {
	return series.GetGauge().GetValue() + series.GetCounter().GetValue() + series.GetUntyped().GetValue()
}

// sum adds the series of a selector.
func (m *metrics) sum(selector string) (sum float64) {
	for _, series := range m.find(selector) {
		sum += valueOf(series)
	}
	return sum
}

// value returns the value of a single series.
func (m *metrics) value(t testing.TB, selector string) float64 {
	t.Helper()
	if n := len(m.find(selector)); n != 1 {
		t.Fatalf("%d series match %s", n, selector)
	}
	return m.sum(selector)
}

// has returns an error unless each selector matches one series, which has the value after
// the selector. The value "none" means no series.
func (m *metrics) has(series ...string) error {
	var errs []error
	for _, text := range series {
		end := strings.LastIndex(text, " ")
		selector, want := text[:end], text[end+1:]
		got := "none"
		if found := m.find(selector); len(found) == 1 {
			got = fmt.Sprint(valueOf(found[0]))
		} else if len(found) > 1 {
			got = fmt.Sprintf("in %d series", len(found))
		}
		if value, err := strconv.ParseFloat(want, 64); err == nil {
			want = fmt.Sprint(value)
		}
		if got != want {
			errs = append(errs, fmt.Errorf("%s is %s, want %s", selector, got, want))
		}
	}
	return errors.Join(errs...)
}

// at is has for the series with the label url.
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

// names lists the metrics that have a series of the endpoint.
func (m *metrics) names(url string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(m.families)) {
		if len(m.find(fmt.Sprintf("%s{url=%q}", name, url))) > 0 {
			names = append(names, strings.TrimPrefix(name, "etcdops_"))
		}
	}
	return names
}

// up returns an error unless the endpoints are up and answer reads.
func (m *metrics) up(urls ...string) error {
	var errs []error
	for _, url := range urls {
		errs = append(errs, m.at(url, "endpoint_up 1", "endpoint_failure none",
			`endpoint_healthy{check="linearizable_read"} 1`, `endpoint_healthy{check="serializable_read"} 1`))
	}
	return errors.Join(errs...)
}

// down returns an error unless the endpoint is down for that reason, and has no metrics that
// only a member which answers can have.
func (m *metrics) down(url, reason string) error {
	names := slices.DeleteFunc(m.names(url), func(name string) bool {
		return strings.HasPrefix(name, "certificate_") || strings.HasPrefix(name, "endpoint_disk_")
	})
	if !slices.Equal(names, []string{"endpoint_failure", "endpoint_healthy", "endpoint_up"}) && !slices.Equal(names, []string{"endpoint_failure", "endpoint_up"}) {
		return fmt.Errorf("%s is down and has the metrics %q", url, names)
	}
	if healthy := m.sum(fmt.Sprintf("endpoint_healthy{url=%q}", url)); healthy != 0 {
		return fmt.Errorf("%s is down and healthy", url)
	}
	return m.at(url, "endpoint_up 0", fmt.Sprintf("endpoint_failure{reason=%q} 1", reason))
}

// endpoints returns an error unless the exporter knows exactly these endpoints.
func (m *metrics) endpoints(urls ...string) error {
	var got []string
	for _, series := range m.find("endpoint_up") {
		got = append(got, labelsOf(series)["url"])
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(urls))) {
		return fmt.Errorf("the endpoints are %q, want %q", got, urls)
	}
	return nil
}

// failing returns an error unless exactly these collectors fail.
func (m *metrics) failing(collectors ...string) error {
	var got []string
	for _, series := range m.find("exporter_collector_success") {
		if valueOf(series) == 0 {
			got = append(got, labelsOf(series)["collector"])
		}
	}
	if slices.Sort(got); !slices.Equal(got, collectors) || m.families["etcdops_exporter_collector_success"] == nil {
		return fmt.Errorf("the collectors %q fail, want %q", got, collectors)
	}
	return nil
}

// upAgain returns an error unless the endpoints are up within two scrapes.
func (e *exporter) upAgain(t testing.TB, urls ...string) error {
	t.Helper()
	e.scrape(t, "/metrics")
	return e.scrape(t, "/metrics").up(urls...)
}
