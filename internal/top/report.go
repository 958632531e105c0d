// SPDX-License-Identifier: Apache-2.0

package top

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	maxNames      = 5000 // that a table keeps when it drops the rest
	maxTouched    = 5    // resources that are listed per writer
	maxNameLength = 256
	maxNotes      = 10
)

// The tables, in the order in which they are printed.
const (
	byWriter = iota
	byResource
	byNamespace
	byKey
	byKeyBytes
	byReason
	byObject
)

// Count is what was written. Bytes are those of keys and values that were put.
type Count struct {
	Writes  int `json:"writes"`
	Created int `json:"created"`
	Deleted int `json:"deleted"`
	// Unchanged objects are the same as before, except for times and managed fields. It is an
	// estimate: times are recognized by their form.
	Unchanged int `json:"unchanged"`
	Bytes     int `json:"bytes"`
}

func (c *Count) add(d Count) {
	c.Writes += d.Writes
	c.Created += d.Created
	c.Deleted += d.Deleted
	c.Unchanged += d.Unchanged
	c.Bytes += d.Bytes
}

// Row is one line of a table.
type Row struct {
	Name string `json:"name"`
	Count
	Touches []string `json:"touches,omitempty"` // by a writer: resources with their namespaces, the most often written first
}

// Table counts by one property of a key.
type Table struct {
	By      string `json:"by"`
	Rows    []Row  `json:"rows"`
	Partial bool   `json:"partial"` // there were too many names: rare ones were dropped, so counts may be too low

	counts map[string]*Count
}

// add counts a change. A table with too many names drops the smaller half, so that the
// memory is limited and a key that is written often is not lost among many new ones.
func (t *Table) add(name string, c Count) {
	name = cmp.Or(short(name), "(none)")
	if t.counts[name] == nil {
		if len(t.counts) >= 2*maxNames {
			t.Partial = true
			for _, row := range t.sorted()[maxNames:] {
				delete(t.counts, row.Name)
			}
		}
		t.counts[name] = &Count{}
	}
	t.counts[name].add(c)
}

// short limits the memory that a name takes: it may be part of a large key or value. A shortened
// name ends with dots, because it can stand for several.
func short(name string) string {
	if len(name) > maxNameLength {
		return name[:maxNameLength] + "..."
	}
	return strings.Clone(name)
}

func (t *Table) sorted() []Row {
	rows := make([]Row, 0, len(t.counts))
	for name, c := range t.counts {
		rows = append(rows, Row{Name: name, Count: *c})
	}
	slices.SortFunc(rows, func(a, b Row) int {
		if t.By == "key by bytes" && a.Bytes != b.Bytes {
			return b.Bytes - a.Bytes
		}
		return cmp.Or(b.Writes-a.Writes, b.Bytes-a.Bytes, cmp.Compare(a.Name, b.Name))
	})
	return rows
}

// Report is what --output=json prints.
type Report struct {
	Seconds       float64  `json:"seconds"`
	Endpoint      string   `json:"endpoint"`       // that was watched last
	ReceivedBytes int      `json:"received_bytes"` // from the server
	Total         Count    `json:"total"`
	Tables        []Table  `json:"tables"`
	Encrypted     int      `json:"encrypted"` // values that Kubernetes encrypted: their events are only counted by key
	Notes         []string `json:"notes"`     // what went wrong
}

// report is a Report in the making.
type report struct {
	mu sync.Mutex
	Report
	started, stopped time.Time
	next             int64 // revision to watch from
	touched          map[touch]int
}

func (r *report) start(revision int64) {
	r.started = time.Now()
	r.next = revision + 1
	r.touched = map[touch]int{}

	for _, by := range []string{"writer", "resource", "namespace", "key", "key by bytes", "event reason", "event object"} {
		r.Tables = append(r.Tables, Table{By: by, counts: map[string]*Count{}})
	}
}

func (r *report) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = time.Now()
}

// watching returns the revision that the watch has to start from.
func (r *report) watching(url string) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Endpoint = url
	return r.next
}

func (r *report) hasCounted(revision int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return revision < r.next
}

// skip continues after a revision because earlier ones have been compacted.
func (r *report) skip(revision int64) {
	r.note("revisions %d to %d were compacted before they could be read", r.next, revision)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next = max(r.next, revision+1)
}

func (r *report) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Notes = append(r.Notes, time.Now().Format(time.TimeOnly)+" "+fmt.Sprintf(format, args...))
	r.Notes = r.Notes[max(0, len(r.Notes)-maxNotes):]
}

// add counts changes and returns the number of bytes received so far.
func (r *report) add(b etcd.WatchBatch) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ReceivedBytes += b.Bytes
	for _, kv := range b.Keys {
		r.count(kv)
		// A large transaction arrives in fragments. If the watch fails between two of them,
		// the rest is not counted.
		r.next = max(r.next, kv.ModRevision+1)
	}
	return r.ReceivedBytes
}

func (r *report) count(kv etcd.KeyValue) {
	c := Count{Writes: 1}
	if kv.Deleted {
		c.Deleted = 1
	} else {
		c.Bytes = len(kv.Key) + len(kv.Value)
	}
	if kv.Created {
		c.Created = 1
	}

	write := kubernetes.Attribute(kubernetes.Change{
		Value:    kv.Value,
		Previous: kv.Previous,
		Created:  kv.Created,
		Deleted:  kv.Deleted,
	})
	if write.Unchanged {
		c.Unchanged = 1
	}
	if write.Unknown == kubernetes.Encrypted {
		r.Encrypted++
	}

	key := kubernetes.ParseKey(string(kv.Key))
	writer := writerName(write, key)
	r.Total.add(c)
	r.Tables[byWriter].add(writer, c)
	r.touch(writer, key, write.Subresource)
	r.Tables[byResource].add(key.Resource, c)
	r.Tables[byNamespace].add(key.Namespace, c)
	r.Tables[byKey].add(string(kv.Key), c)
	r.Tables[byKeyBytes].add(string(kv.Key), c)
	// Not only below /registry/: an API server can have another --etcd-prefix.
	if kv.Deleted || !kubernetes.MayBeEventKey(string(kv.Key)) {
		return
	}
	if event, err := kubernetes.DecodeEvent(kv.Value); err == nil {
		about := event.InvolvedObject
		r.Tables[byReason].add(event.Type+" "+event.Reason, c)
		r.Tables[byObject].add(strings.Join(slices.DeleteFunc([]string{about.Kind, about.Namespace, about.Name}, func(s string) bool { return s == "" }), "/"), c)
	}
}

// writerName returns the name of a write in the table of writers.
func writerName(w kubernetes.Write, key kubernetes.Key) string {
	switch w.Unknown {
	case "":
		return w.Writer
	case kubernetes.Encrypted:
		return fmt.Sprintf("(unknown: %s %s)", w.Unknown, key.Resource)
	default:
		return fmt.Sprintf("(unknown: %s)", w.Unknown)
	}
}

// touch is what a writer writes.
type touch struct{ writer, resource, what string } // what also has the subresource and the namespace

func (r *report) touch(writer string, key kubernetes.Key, subresource string) {
	what := key.Resource
	if subresource != "" {
		what += "/" + subresource
	}
	if key.Namespace != "" {
		what += " in " + key.Namespace
	}
	t := touch{short(writer), short(key.Resource), short(what)}
	if _, known := r.touched[t]; known || len(r.touched) < 2*maxNames {
		r.touched[t]++
	}
}

// touches returns what a writer writes, the most often written first.
func (r *report) touches(writer string) []string {
	counts := map[string]int{}
	for t, writes := range r.touched {
		if t.writer == writer {
			counts[t.what] = writes
		}
	}
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	return names[:min(maxTouched, len(names))]
}

// writers returns the pairs of writer and resource, the most active first. The watch must have stopped,
// which it does early after maxBytes.
func (r *report) writers() []WriterRate {
	r.mu.Lock()
	defer r.mu.Unlock()

	pairs := map[WriterRate]int{}
	for t, writes := range r.touched {
		pairs[WriterRate{Writer: t.writer, Resource: t.resource}] += writes
	}

	var all []WriterRate
	for pair, writes := range pairs {
		pair.PerSecond = float64(writes) / r.stopped.Sub(r.started).Seconds()
		all = append(all, pair)
	}
	slices.SortFunc(all, func(a, b WriterRate) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), cmp.Compare(a.Writer, b.Writer), cmp.Compare(a.Resource, b.Resource))
	})
	return all
}

// top returns a copy with the first rows of each table.
func (r *report) top(rows int) Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	top := r.Report
	end := r.stopped
	if end.IsZero() {
		end = time.Now()
	}
	top.Seconds = end.Sub(r.started).Seconds()
	top.Notes = slices.Clone(r.Notes)
	top.Tables = slices.Clone(r.Tables)
	for i := range top.Tables {
		t := &top.Tables[i]
		all := t.sorted()
		t.Rows = all[:min(rows, len(all))]
	}
	for i, row := range top.Tables[byWriter].Rows {
		top.Tables[byWriter].Rows[i].Touches = r.touches(row.Name)
	}
	return top
}

// text prints the tables. It is ASCII only: keys and errors may contain anything.
func (r *report) text(rows int) string {
	top := r.top(rows)
	perSecond := func(n int) float64 { return float64(n) / max(top.Seconds, 0.001) }
	var out strings.Builder
	fmt.Fprintf(&out, "%.0f s: %s writes, %.2f/s, %s/s\n", top.Seconds, humanize.Comma(int64(top.Total.Writes)),
		perSecond(top.Total.Writes), display.Size(int(perSecond(top.Total.Bytes))))
	fmt.Fprintf(&out, "watching %s, received %s\n", escape(top.Endpoint), display.Size(top.ReceivedBytes))
	w := tabwriter.NewWriter(&out, 10, 0, 2, ' ', tabwriter.AlignRight)
	for _, t := range top.Tables {
		if len(t.Rows) == 0 {
			continue
		}
		fmt.Fprintf(w, "\nWRITES/S\tNEW/S\tDELETED/S\tUNCHANGED/S\tBYTES/S\t  %s\n", strings.ToUpper(t.By))
		for _, row := range t.Rows {
			name := row.Name
			if len(row.Touches) > 0 {
				name += ": " + strings.Join(row.Touches, ", ")
			}
			fmt.Fprintf(w, "%.2f\t%.2f\t%.2f\t%.2f\t%s\t  %s\n", perSecond(row.Writes), perSecond(row.Created), perSecond(row.Deleted),
				perSecond(row.Unchanged), display.Size(int(perSecond(row.Bytes))), escape(name))
		}
		if t.Partial {
			fmt.Fprintln(w, "(too many names to count all of them: numbers may be too low)")
		}
	}
	_ = w.Flush() // a strings.Builder does not fail
	if top.Encrypted > 0 {
		fmt.Fprintf(&out, "\n%d values are encrypted: who wrote them is unknown, and their events are missing in the tables of events\n", top.Encrypted)
	}
	for _, note := range top.Notes {
		fmt.Fprintf(&out, "\n%s", escape(note))
	}
	return strings.TrimSuffix(out.String(), "\n") + "\n"
}

// escape replaces everything except printable ASCII with Go escape sequences.
func escape(s string) string {
	quoted := strconv.QuoteToASCII(s)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}
