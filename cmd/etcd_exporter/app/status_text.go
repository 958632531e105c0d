// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode/utf8"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/display"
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
	line := prefix
	for i, word := range strings.Split(display.Sanitize(text, maxTextLength), " ") {
		switch {
		case i == 0:
			line += word
		case utf8.RuneCountInString(line+word) < screenColumns:
			line += " " + word
		default:
			fmt.Fprintln(s, line)
			line = strings.Repeat(" ", len(prefix)) + word
		}
	}
	fmt.Fprintln(s, line)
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
func (s *textBuilder) problem(p problemFacts) {
	s.paragraph(strings.ToUpper(p.Level.String())+": ", p.Summary)
	for _, detail := range firstN(p.Details, maxShownItems) {
		s.paragraph("  - ", detail)
	}
	if more := len(p.Details) - maxShownItems; more > 0 {
		s.paragraph("  - ", fmt.Sprintf("and %d more: see --output=json", more))
	}

	s.paragraph("  Next: ", p.Next)
	if p.Command != "" { // print the command verbatim so that it can be pasted
		fmt.Fprintln(s, "  Run: ", p.Command)
	}
	s.paragraph("  See:  ", p.Runbook)
}

// text formats the status for a terminal. Problems come last so that they stay visible on a small screen.
func (s status) text() string {
	var out textBuilder
	out.field("Cluster", s.Cluster+" is "+s.stateText())
	out.field("Endpoints", s.sourceText())

	out.WriteString("\n")
	out.table(s.memberRows())

	out.WriteString("\n")
	out.field("Quorum", s.quorumText())
	out.field("Alarms", s.alarmsText())
	out.field("Known issues", s.issueTexts()...)
	out.field("Certificates", s.certificateTexts()...)
	out.field("Backups", s.backupTexts()...)
	out.field("Largest", s.sizeTexts()...)
	out.field("Large keys", s.objectTexts()...)
	out.field("Key counts", s.countTexts()...)

	for _, p := range s.Problems {
		out.WriteString("\n")
		out.problem(p)
	}
	return out.String()
}

func (s status) stateText() string {
	switch s.level {
	case OK:
		return "healthy"
	case Unknown:
		return "in an unknown state: not everything could be checked"
	default:
		return fmt.Sprintf("in a %s state: %s", s.level, english.Plural(len(s.Problems), "problem", ""))
	}
}

// sourceText lists the configured endpoints, their source, and the number of discovered endpoints.
func (s status) sourceText() string {
	var configured []string
	for _, e := range s.Endpoints {
		if !e.Discovered {
			configured = append(configured, e.URL)
		}
	}

	text := fmt.Sprintf("%s (from %s)", joinFirst(configured, maxShownItems), s.Source)
	if discovered := len(s.Endpoints) - len(configured); discovered > 0 {
		text += fmt.Sprintf(", plus %d from the member list", discovered)
	}
	return text
}

// memberRows returns a header, a row per member, and a row per endpoint that belongs to no member.
func (s status) memberRows() [][]string {
	var rows [][]string
	for _, m := range s.Members {
		e := s.endpoint(m.Endpoint)
		rows = append(rows, endpointRow(cmp.Or(m.Name, m.ID), memberState(m, e), e))
	}
	slices.SortFunc(rows, slices.Compare)

	for _, url := range s.unmatchedURLs {
		e := s.endpoint(url)
		state := "up"
		if !e.Up {
			state = "no response: " + e.Failure
		}
		rows = append(rows, endpointRow("-", state, e))
	}

	header := []string{"MEMBER", "ENDPOINT", "STATE", "VERSION", "DB SIZE", "IN USE", "QUOTA"}
	return slices.Insert(rows, 0, header)
}

// endpoint returns the endpoint with the given URL, or the zero value if there is none.
func (s status) endpoint(url string) endpointFacts {
	for _, e := range s.Endpoints {
		if e.URL == url {
			return e
		}
	}
	return endpointFacts{}
}

// memberState returns the text for the STATE column. e is the zero value if the member has no endpoint.
func memberState(m memberFacts, e endpointFacts) string {
	switch {
	case m.Name == "": // a member gets its name when it first starts
		return "never started"
	case e.URL == "":
		return "unknown"
	case !e.Up && m.Healthy.Status == "unknown":
		return "unknown: " + e.Failure
	case !e.Up:
		return "down: " + e.Failure
	case m.Healthy.Status == "unknown":
		return "unknown"
	case m.Healthy.Status == "no":
		return "unhealthy"
	case m.Learner:
		return "learner"
	case e.Status.LeaderID == m.ID:
		return "leader"
	default:
		return "follower"
	}
}

func endpointRow(member, state string, e endpointFacts) []string {
	row := []string{member, cmp.Or(e.URL, "-"), state}
	s := e.Status
	if s == nil {
		return append(row, "-", "-", "-", "-") // no version, size, space in use, or quota
	}

	quota := "unknown"
	if s.DBQuotaBytes > 0 {
		quota = fmt.Sprintf("%d%% of %s", 100*s.DBSizeBytes/s.DBQuotaBytes, display.Size(s.DBQuotaBytes))
	}
	return append(row, s.Version, display.Size(s.DBSizeBytes), display.Size(s.DBInUseBytes), quota)
}

func (s status) quorumText() string {
	switch {
	case s.Quorum.Status == "no":
		return "lost: " + s.Quorum.Reason
	case s.Quorum.Status != "yes":
		return "unknown: " + s.Quorum.Reason
	case s.FailureTolerance == nil:
		return "yes, but the failure tolerance is unknown"
	case *s.FailureTolerance == 0:
		return "yes, but cannot tolerate any member failures"
	default:
		return "yes, can tolerate " + english.Plural(*s.FailureTolerance, "member failure", "")
	}
}

func (s status) alarmsText() string {
	var alarms []string
	for _, a := range s.Alarms {
		alarms = append(alarms, a.Alarm+" on "+cmp.Or(a.Member, a.MemberID))
	}

	switch {
	case len(alarms) > 0:
		slices.Sort(alarms)
		return strings.Join(alarms, ", ")
	case s.AlarmsError != "":
		return "unknown: " + s.AlarmsError
	default:
		return "none"
	}
}

// issueTexts lists the known issues of each etcd version in the cluster.
func (s status) issueTexts() []string {
	var texts []string
	for _, e := range s.Endpoints {
		if e.Status != nil && len(e.Status.KnownIssues) > 0 {
			issues := joinFirst(e.Status.KnownIssues, maxShownItems)
			texts = append(texts, fmt.Sprintf("%s in etcd %s, fixed in later releases", issues, e.Status.Version))
		}
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}

func (s status) certificateTexts() []string {
	if len(s.Certificates) == 0 {
		return []string{"none found"}
	}

	first := s.Certificates[0] // the certificates are sorted by expiration date
	return []string{fmt.Sprintf("first expiry on %s (%s): %s certificate %s",
		first.NotAfter.Format(time.DateOnly), s.ago(first.NotAfter), first.Role, first.Subject)}
}

func (s status) backupTexts() []string {
	if len(s.Backups) == 0 {
		return []string{"not checked: specify a store with --backup.path or in the configuration file"}
	}

	var texts []string
	for _, store := range s.Backups {
		texts = append(texts, store.Store+": "+s.newestBackupText(store))
	}
	return texts
}

func (s status) newestBackupText(store storeFacts) string {
	switch f := store.Newest; {
	case store.Error != "":
		return "unknown: " + store.Error
	case f == nil:
		return "no complete backup was found"
	case f.Valid.Status == "yes":
		return fmt.Sprintf("%s (%s) is valid", f.Name, s.ago(f.Time))
	case f.Valid.Status == "no":
		return fmt.Sprintf("%s (%s) is invalid", f.Name, s.ago(f.Time))
	default:
		return fmt.Sprintf("%s (%s) has not been verified: %s", f.Name, s.ago(f.Time), f.Valid.Reason)
	}
}

// sizeTexts describes the estimated size of the live keys and lists the largest key groups.
func (s status) sizeTexts() []string {
	e := s.Estimate
	switch {
	case e == nil:
		return nil
	case e.Error != "":
		return []string{"unknown: " + e.Error}
	}

	var texts []string
	if e.UnexplainedBytes > 0 {
		texts = append(texts, fmt.Sprintf("about %s of the space in use is not live keys. Possible causes: %s",
			display.Size(e.UnexplainedBytes), strings.Join(s.unexplainedCauses(), ", ")))
	}

	keys := keysText(*e.Keys)
	if e.Prefix != "" {
		keys += " under " + e.Prefix
	}
	if *e.Keys == 0 {
		return append(texts, keys)
	}

	texts = append(texts, fmt.Sprintf("about %s in %s (estimated from samples):", display.Size(*e.Bytes), keys))

	for _, g := range firstN(e.Groups, maxShownItems) {
		texts = append(texts, fmt.Sprintf("%.0f%% %s: %s in %s",
			100*g.Share, g.name, display.Size(g.Bytes), keysText(g.Keys)))
	}
	return texts
}

// unexplainedCauses lists what may be taking up space besides live keys, starting with the likeliest cause.
// Finding the actual cause requires a snapshot.
func (s status) unexplainedCauses() []string {
	var likeliest string
	switch {
	case s.CompactRevision == nil:
		likeliest = "old revisions"
	case *s.CompactRevision >= s.Revision: // there are no old revisions
		likeliest = "partially filled pages"
	default:
		likeliest = fmt.Sprintf("old revisions (%s not yet compacted)", humanize.Comma(s.Revision-*s.CompactRevision))
	}

	return []string{likeliest, "leases", "large values that were not sampled"}
}

// objectTexts lists the sampled keys that take up at least largeObjectBytes.
func (s status) objectTexts() []string {
	if s.Estimate == nil {
		return nil
	}

	var texts []string
	for _, object := range s.Estimate.Objects {
		if object.Bytes >= largeObjectBytes {
			texts = append(texts, display.Size(object.Bytes)+" "+object.Key)
		}
	}
	return texts
}

// countTexts lists the number of keys under each prefix, along with the largest groups.
func (s status) countTexts() []string {
	var texts []string
	for _, c := range s.KeyCounts {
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

func (s status) ago(t time.Time) string { return relativeTime(t, s.Time) }

func keysText(n int64) string {
	return humanize.Comma(n) + " " + english.PluralWord(int(n), "key", "")
}
