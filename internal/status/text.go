// SPDX-License-Identifier: Apache-2.0

package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/mitchellh/go-wordwrap"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// These limits keep the text output to a single screen. They do not apply to the JSON output.
const (
	screenColumns    = 100
	labelColumns     = 14
	maxCellLength    = 60        // characters
	maxTextLength    = 400       // characters
	maxShownItems    = 3         // items per list, such as key groups or a problem's details
	largeObjectBytes = 100 << 10 // keys of at least this size are listed as large
)

// textBuilder builds text for a terminal. Its methods sanitize their input because names from etcd are untrusted.
type textBuilder struct{ strings.Builder }

// paragraph writes a prefix followed by wrapped text. Continuation lines are indented to match the prefix.
func (s *textBuilder) paragraph(prefix, text string) {
	wrapped := wordwrap.WrapString(display.Sanitize(text, maxTextLength), uint(screenColumns-len(prefix)))
	fmt.Fprintln(s, prefix+strings.ReplaceAll(wrapped, "\n", "\n"+strings.Repeat(" ", len(prefix))))
}

// field writes each of texts as a paragraph and puts the label in front of the first paragraph. It writes
// nothing if texts is empty.
func (s *textBuilder) field(label string, texts ...string) {
	for _, text := range texts {
		s.paragraph(fmt.Sprintf("%-*s", labelColumns, label), text)
		label = ""
	}
}

// table writes rows in aligned columns. It sanitizes the cells in place.
func (s *textBuilder) table(rows [][]string) {
	const padding = 2 // spaces between columns
	w := tabwriter.NewWriter(s, 0, 0, padding, ' ', 0)
	for _, row := range rows {
		for i := range row {
			row[i] = display.Sanitize(row[i], maxCellLength)
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	w.Flush()
}

// problem writes a problem with its details and next step.
func (s *textBuilder) problem(p Problem) {
	s.paragraph(strings.ToUpper(p.Level.String())+": ", p.Summary)
	for _, detail := range firstN(p.Details, maxShownItems) {
		s.paragraph("  - ", detail)
	}
	if more := len(p.Details) - maxShownItems; more > 0 {
		s.paragraph("  - ", fmt.Sprintf("and %d more: see --output=json", more))
	}

	s.paragraph("  Next: ", p.NextStep)
	if p.Command != "" { // print the command verbatim so that it can be pasted
		fmt.Fprintln(s, "  Run: ", p.Command)
	}
	s.paragraph("  See:  ", p.Runbook)
}

// text formats the status for a terminal. Problems come last so that they stay visible on a small screen.
func (r *Report) text() string {
	var out textBuilder
	out.field("Cluster", r.Cluster+" is "+r.stateText())
	out.field("Endpoints", r.sourceText())

	out.WriteString("\n")
	out.table(memberTable(r.Rows()))

	out.WriteString("\n")
	out.field("Quorum", r.QuorumText())
	out.field("Alarms", r.AlarmsText())
	out.field("Known issues", r.issueTexts()...)
	out.field("Certificates", r.certificateTexts()...)
	out.field("Backups", r.backupTexts()...)
	out.field("Largest", r.sizeTexts()...)
	out.field("Large keys", r.objectTexts()...)
	out.field("Key counts", r.countTexts()...)

	for _, p := range r.Problems {
		out.WriteString("\n")
		out.problem(p)
	}
	return out.String()
}

func (r *Report) stateText() string {
	switch r.State {
	case Healthy:
		return "healthy"
	case Unknown:
		return "in an unknown state: not everything could be checked"
	default:
		return fmt.Sprintf("in a %s state: %s", r.State, english.Plural(len(r.Problems), "problem", ""))
	}
}

// sourceText lists the configured endpoints, their source, and the number of discovered endpoints.
func (r *Report) sourceText() string {
	var configured []string
	for _, e := range r.Endpoints {
		if !e.Discovered {
			configured = append(configured, e.URL)
		}
	}

	text := fmt.Sprintf("%s (from %s)", display.List(configured, maxShownItems), r.Source)
	if discovered := len(r.Endpoints) - len(configured); discovered > 0 {
		text += fmt.Sprintf(", plus %d from the member list", discovered)
	}
	return text
}

// Row is a line in the table of members.
type Row struct {
	Member   string // "-" for an endpoint that does not represent a member
	State    string // such as "leader" or "down: refused"
	Level    Level
	Endpoint // the zero value if the member has no endpoint
}

// Rows returns a row for each member, sorted by name, followed by a row for each remaining endpoint.
func (r *Report) Rows() []Row {
	var rows []Row
	for _, m := range r.Members {
		row := Row{Member: cmp.Or(m.Name, m.ID), Endpoint: r.endpoint(m.Endpoint)}
		row.State, row.Level = memberState(m, row.Endpoint)
		rows = append(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(a.Member, b.Member) })

	for _, e := range r.Endpoints {
		switch {
		case slices.ContainsFunc(r.Members, func(m Member) bool { return m.Endpoint == e.URL }):
		case e.Up:
			rows = append(rows, Row{Member: "-", State: "up", Level: Unknown, Endpoint: e})
		default:
			rows = append(rows, Row{Member: "-", State: "no response: " + e.Failure, Level: Unknown, Endpoint: e})
		}
	}
	return rows
}

// memberState returns a member's Row.State and Row.Level. e is the zero value if the member has no endpoint.
func memberState(m Member, e Endpoint) (string, Level) {
	switch {
	case m.Name == "": // a member gets its name when it first starts
		return "never started", Warning
	case m.Healthy.Status == etcd.Unknown && e.Failure != "":
		return "unknown: " + e.Failure, Unknown
	case m.Healthy.Status == etcd.Unknown:
		return "unknown", Unknown
	case !e.Up:
		return "down: " + e.Failure, Warning
	case m.Healthy.Status == etcd.False:
		return "unhealthy", Warning
	case m.Learner:
		return "learner", Healthy
	case e.Status.LeaderID == m.ID:
		return "leader", Healthy
	default:
		return "follower", Healthy
	}
}

func memberTable(rows []Row) [][]string {
	table := [][]string{{"MEMBER", "ENDPOINT", "STATE", "VERSION", "DB SIZE", "IN USE", "QUOTA"}}
	for _, row := range rows {
		response := []string{"-", "-", "-", "-"}
		if s := row.Status; s != nil {
			response = []string{s.Version, display.Size(s.DBSizeBytes), display.Size(s.DBInUseBytes), s.QuotaText()}
		}
		table = append(table, append([]string{row.Member, cmp.Or(row.URL, "-"), row.State}, response...))
	}
	return table
}

// QuotaText describes how much of the quota the database takes up.
func (s *Response) QuotaText() string {
	switch {
	case s.DBQuotaBytes < 0:
		return "disabled"
	case s.DBQuotaBytes == 0:
		return "unknown: set metrics_urls" // before etcd 3.6, only /metrics has the quota
	default:
		return fmt.Sprintf("%d%% of %s", 100*s.DBSizeBytes/s.DBQuotaBytes, display.Size(s.DBQuotaBytes))
	}
}

// QuorumText describes the quorum and the failure tolerance.
func (r *Report) QuorumText() string {
	switch {
	case r.Quorum.Status == etcd.False:
		return "lost: " + r.Quorum.Reason
	case r.Quorum.Status != etcd.True:
		return "unknown: " + r.Quorum.Reason
	case r.FailureTolerance == nil:
		return "yes, but the failure tolerance is unknown"
	case *r.FailureTolerance == 0:
		return "yes, but cannot tolerate any member failures"
	default:
		return "yes, can tolerate " + english.Plural(*r.FailureTolerance, "member failure", "")
	}
}

// AlarmsText lists the alarms and their members.
func (r *Report) AlarmsText() string {
	var alarms []string
	for _, a := range r.Alarms {
		alarms = append(alarms, a.Alarm+" on "+cmp.Or(a.Member, a.MemberID))
	}

	switch {
	case len(alarms) > 0:
		slices.Sort(alarms)
		return strings.Join(alarms, ", ")
	case r.AlarmsError != "":
		return "unknown: " + r.AlarmsError
	default:
		return "none"
	}
}

// issueTexts lists the known issues of each etcd version in the cluster.
func (r *Report) issueTexts() []string {
	var texts []string
	for _, e := range r.Endpoints {
		if e.Status != nil && len(e.Status.KnownIssues) > 0 {
			issues := display.List(e.Status.KnownIssues, maxShownItems)
			texts = append(texts, fmt.Sprintf("%s in etcd %s, fixed in later releases", issues, e.Status.Version))
		}
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}

func (r *Report) certificateTexts() []string {
	if len(r.Certificates) == 0 {
		return []string{"none found"}
	}

	first := r.Certificates[0] // the certificates are sorted by expiration date
	return []string{fmt.Sprintf("first expiry on %s (%s): %s certificate %s",
		first.NotAfter.Format(time.DateOnly), r.ago(first.NotAfter), first.Role, first.Subject)}
}

func (r *Report) backupTexts() []string {
	if len(r.Backups) == 0 {
		return []string{"not checked: specify a store with --backup.path or in the configuration file"}
	}

	var texts []string
	for _, store := range r.Backups {
		texts = append(texts, store.Name+": "+r.newestBackupText(store))
	}
	return texts
}

func (r *Report) newestBackupText(store Store) string {
	switch f := store.Newest; {
	case store.Error != "":
		return "unknown: " + store.Error
	case f == nil:
		return "no complete backup was found"
	case f.Valid.Status == etcd.True:
		return fmt.Sprintf("%s (%s) is valid", f.Name, r.ago(f.Time))
	case f.Valid.Status == etcd.False:
		return fmt.Sprintf("%s (%s) is invalid", f.Name, r.ago(f.Time))
	default:
		return fmt.Sprintf("%s (%s) has not been verified: %s", f.Name, r.ago(f.Time), f.Valid.Reason)
	}
}

// sizeTexts describes the estimated size of the live keys and lists the largest key groups.
func (r *Report) sizeTexts() []string {
	e := r.Estimate
	switch {
	case e == nil:
		return nil
	case e.Error != "":
		return []string{"unknown: " + e.Error}
	}

	var texts []string
	if e.UnexplainedBytes > 0 {
		texts = append(texts, fmt.Sprintf("about %s of the space in use is not live keys. Possible causes: %s",
			display.Size(e.UnexplainedBytes), strings.Join(r.unexplainedCauses(), ", ")))
	}

	keys := keysText(*e.Keys)
	if e.Prefix != "" {
		keys += " under " + e.Prefix
	}
	if *e.Keys == 0 {
		return append(texts, keys)
	}

	texts = append(texts, fmt.Sprintf("about %s in %s (estimated from samples):", display.Size(*e.Bytes), keys))

	for i, g := range firstN(e.Groups, maxShownItems) {
		texts = append(texts, fmt.Sprintf("%.0f%% %s: %s in %s",
			100*g.Share, e.groupNames[i], display.Size(g.Bytes), keysText(g.Keys)))
	}
	return texts
}

// unexplainedCauses lists what may be taking up space besides live keys, starting with the likeliest cause.
// Finding the actual cause requires a snapshot.
func (r *Report) unexplainedCauses() []string {
	var likeliest string
	switch {
	case r.CompactRevision == nil:
		likeliest = "old revisions"
	case *r.CompactRevision >= r.Revision: // there are no old revisions
		likeliest = "partially filled pages"
	default:
		likeliest = fmt.Sprintf("old revisions (%s not yet compacted)", humanize.Comma(r.Revision-*r.CompactRevision))
	}

	return []string{likeliest, "leases", "large values that were not sampled"}
}

// objectTexts lists the sampled keys that take up at least largeObjectBytes.
func (r *Report) objectTexts() []string {
	if r.Estimate == nil {
		return nil
	}

	var texts []string
	for _, object := range r.Estimate.Objects {
		if object.Bytes >= largeObjectBytes {
			texts = append(texts, display.Size(object.Bytes)+" "+object.Key)
		}
	}
	return texts
}

// countTexts lists the number of keys under each prefix, along with the largest groups.
func (r *Report) countTexts() []string {
	var texts []string
	for _, c := range r.KeyCounts {
		if c.Hint != "" { // the hint explains why no keys were found, so it replaces the counts
			return []string{c.Hint}
		}
		if c.Keys == nil {
			texts = append(texts, fmt.Sprintf("unknown under %s: %s", c.Prefix, c.Error))
			continue
		}

		var groups []string
		for _, g := range firstN(c.Groups, maxShownItems) {
			groups = append(groups, g.Name+" "+humanize.Comma(g.Keys))
		}

		text := humanize.Comma(*c.Keys) + " under " + c.Prefix
		if len(groups) > 0 {
			text += ": " + strings.Join(groups, ", ")
		}
		texts = append(texts, text)
	}
	return texts
}

func (r *Report) ago(t time.Time) string { return display.Ago(t, r.Time) }

func keysText(n int64) string {
	return humanize.Comma(n) + " " + english.PluralWord(int(n), "key", "")
}
