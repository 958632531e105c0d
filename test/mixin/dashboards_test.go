// SPDX-License-Identifier: Apache-2.0

package mixin

import (
	"slices"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	grafana "github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

type dashboard struct {
	UID         string
	Title       string
	Description string
	Annotations struct{ List []struct{ Expr string } }
	Templating  struct{ List []struct{ Name string } }
	Panels      []panel
}

type panel struct {
	ID          int
	Type        string
	Title       string
	Description string
	Datasource  struct{ UID string }
	GridPos     struct{ Y, H int }
	Targets     []struct{ Expr, LegendFormat, Interval string }
	Options     struct{ Legend struct{ SortBy string } }
	Panels      []panel // the panels in a collapsed row
	FieldConfig struct {
		Defaults struct {
			Unit    string
			NoValue string
			Color   struct{ Mode string }
		}
	}
}

// panels returns all rows and panels, including those in collapsed rows.
func (d dashboard) panels() (all []panel) {
	for _, p := range d.Panels {
		all = append(all, p)
		all = append(all, p.Panels...)
	}
	return all
}

// TestStrictDecoding decodes the dashboards with Grafana's Foundation SDK.
func TestStrictDecoding(t *testing.T) {
	runtime := cog.NewRuntime()
	runtime.RegisterDataqueryVariant(prometheus.VariantConfig())
	runtime.RegisterPanelcfgVariant(stat.VariantConfig())
	runtime.RegisterPanelcfgVariant(statetimeline.VariantConfig())
	runtime.RegisterPanelcfgVariant(table.VariantConfig())
	runtime.RegisterPanelcfgVariant(timeseries.VariantConfig())

	for _, name := range []string{"overview", "details", "remediation"} {
		t.Run(name, func(t *testing.T) {
			text := read(t, "dashboards", "etcdops-"+name+".json")
			if err := decodeStrictly(text); err != nil {
				t.Error(err)
			}

			// The SDK accepts anything in a panel or query of an unregistered type. Misspell some fields
			// to prove that the decoding really is strict.
			for _, field := range []string{"legendFormat", "sortDesc", "cellHeight", "mergeValues", "graphMode", "drawStyle"} {
				misspelled := strings.ReplaceAll(text, field, "misspelled")
				if misspelled != text && decodeStrictly(misspelled) == nil {
					t.Errorf("the %s field is not checked", field)
				}
			}
		})
	}
}

func decodeStrictly(text string) error {
	var decoded grafana.Dashboard //nolint:staticcheck // Grafana 10 and 11 do not support the newer dashboard schema

	// On success, the SDK returns an empty list of errors instead of nil.
	if err := decoded.UnmarshalJSONStrict([]byte(text)); err != nil && err.Error() != "" {
		return err
	}
	return decoded.Validate()
}

func TestDashboards(t *testing.T) {
	m := render(t, defaultMixin)
	queries := newQueryChecker(t)
	checkSummary(t, m.GrafanaDashboards["etcdops-details.json"])

	const maxUIDLength = 40 // Grafana's limit
	for file, d := range m.GrafanaDashboards {
		if d.UID+".json" != file || len(d.UID) > maxUIDLength || d.Title == "" || d.Description == "" {
			t.Errorf("%s: invalid UID %q, title %q or description %q", file, d.UID, d.Title, d.Description)
		}
		if v := d.Templating.List; len(v) < 2 || v[0].Name != "datasource" || !strings.HasPrefix(v[1].Name, "cluster") {
			t.Errorf("%s: want the datasource and cluster variables first, got %v", file, v)
		}
		for _, a := range d.Annotations.List {
			queries.check(t, a.Expr)
		}

		ids := map[int]bool{}
		for _, p := range d.panels() {
			t.Run(file+"/"+p.Title, func(t *testing.T) {
				if ids[p.ID] {
					t.Error("another panel has the same ID")
				}
				ids[p.ID] = true

				if p.Type != "row" {
					checkPanel(t, p)
					checkTargets(t, queries, p)
				}
			})
		}
	}
}

// checkSummary checks that all panels outside collapsed rows fit in a window that is 900 pixels high.
func checkSummary(t *testing.T, d dashboard) {
	t.Helper()
	const gridLines = 20 // the number of Grafana grid units that fit in such a window
	for _, p := range d.Panels {
		if p.Type != "row" && p.GridPos.Y+p.GridPos.H > gridLines {
			t.Errorf("%s is not on the first screen", p.Title)
		}
	}
}

func checkPanel(t *testing.T, p panel) {
	t.Helper()
	if p.Title == "" || len(p.Description) < 10 {
		t.Errorf("want a title and a description, got %q and %q", p.Title, p.Description)
	}

	defaults := p.FieldConfig.Defaults
	lacksUnit := defaults.Unit == "" && p.Type != "table"
	if p.Datasource.UID != "${datasource}" || lacksUnit || defaults.NoValue == "" || len(p.Targets) == 0 {
		t.Errorf("want the datasource variable, a unit, a no-value text and queries, got %q, %+v and %d queries", p.Datasource.UID, defaults, len(p.Targets))
	}

	// An unknown color mode breaks the panel. These modes are available in Grafana 10.
	portable := []string{"fixed", "thresholds", "palette-classic"}
	if !slices.Contains(portable, defaults.Color.Mode) {
		t.Errorf("color mode %q, want one of %v", defaults.Color.Mode, portable)
	}

	if p.Type == "timeseries" && p.Options.Legend.SortBy == "" {
		t.Error("the legend is not sorted by value")
	}
}

func checkTargets(t *testing.T, queries queryChecker, p panel) {
	t.Helper()
	for _, target := range p.Targets {
		queries.check(t, strings.ReplaceAll(target.Expr, "$member", "member"))

		legend := target.LegendFormat
		if p.Type == "timeseries" && legend == p.Title {
			t.Errorf("no legend for %s", target.Expr)
		}
		if strings.Contains(legend, "{{url}}") || strings.Contains(legend, "{{instance}}") {
			t.Errorf("the legend %q does not use the member's name", legend)
		}

		if strings.Contains(target.Expr, "rate(") && !strings.Contains(target.Expr, "$__") {
			t.Errorf("the query computes a rate over a fixed range: %s", target.Expr)
		}
		if target.Interval != "30s" {
			t.Errorf("the minimum step is %q, not the shipped scrape interval", target.Interval)
		}
	}
}
