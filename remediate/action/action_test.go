// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/kubernetes/kubernetestest"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/action"
	"github.com/etcdops/etcdops/remediate/guard"
)

const (
	mib      = 1 << 20
	prefix   = "/registry/events/"
	keyBytes = 12 << 10 // size of each key in the fake's database
)

// fakeCluster is an in-memory cluster with the members m1 (the leader), m2, and m3. Each member starts with a
// 100 MiB database, all of it in use. Once the cluster has keys, the sizes reflect writes, deletes,
// compactions, and defragmentations. Besides ClusterClient, it implements the History, Reservation, and State
// interfaces.
type fakeCluster struct {
	mu         sync.Mutex
	members    []etcd.MemberState
	leader     uint64
	revision   int64
	compacted  int64
	alarms     []etcd.Alarm
	keys       map[string]etcd.KeyValue
	garbage    map[int64]int64 // bytes that a compaction frees, by the revision at which they became garbage
	samples    []sample
	lastDelete sample
	deleted    map[int64][]etcd.KeyValue // by the revision of the delete
	runs       []*remediate.Run          // newest first
	writable   time.Time                 // returned by LastWritable
	snapshots  []*remediate.Step
	content    []byte // the snapshot that members send
	hangingURL string // URL of a member that never sends its snapshot

	calls           []string                // requests that change something
	fail            map[string]error        // errors to return, by the first word of a call
	beforeCall      func(call string)       // called before each call
	editObservation func(*etcd.Observation) // modifies each observation
	staleSizes      bool                    // a compaction changes the reported size only at the next write
	valueReads      []etcd.Span             // spans of the requests that read values
}

// sample records the cluster's revision at a point in time.
type sample struct {
	at       time.Time
	revision int64
}

func newFakeCluster() *fakeCluster {
	f := &fakeCluster{
		leader:   1,
		revision: 1000,
		fail:     map[string]error{},
		garbage:  map[int64]int64{},
		keys:     map[string]etcd.KeyValue{},
		deleted:  map[int64][]etcd.KeyValue{},
	}
	for id := range uint64(3) {
		f.addMember(id + 1)
	}
	return f
}

func (f *fakeCluster) addMember(id uint64) *etcd.MemberState {
	f.members = append(f.members, etcd.MemberState{
		Member: etcd.Member{ID: id, Name: fmt.Sprintf("m%d", id)},
		EndpointState: etcd.EndpointState{
			Endpoint:   etcd.Endpoint{URL: fmt.Sprintf("http://m%d", id)},
			ReadTook:   time.Duration(id), // members with lower IDs respond faster
			Status:     etcd.Status{MemberID: id, DBSize: 100 * mib, DBInUse: 100 * mib},
			Quota:      1000 * mib,
			MemberList: &etcd.MemberList{},
		},
	})
	return &f.members[len(f.members)-1]
}

// withSmallQuota gives all members a quota of 16 MiB and an empty database.
func (f *fakeCluster) withSmallQuota() *fakeCluster {
	for i := range f.members {
		f.members[i].Quota = 16 * mib
		f.members[i].Status.DBSize = 4096
		f.members[i].Status.DBInUse = 4096
	}
	return f
}

func (f *fakeCluster) memberAt(url string) *etcd.MemberState {
	return &f.members[slices.IndexFunc(f.members, func(m etcd.MemberState) bool { return m.URL == url })]
}

// call records a request and returns the error that f.fail specifies for it, if any.
func (f *fakeCluster) call(format string, args ...any) error {
	call := fmt.Sprintf(format, args...)
	if f.beforeCall != nil {
		f.beforeCall(call)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = append(f.calls, call)
	name, _, _ := strings.Cut(call, " ")
	return f.fail[name]
}

// put writes a key at the next revision.
func (f *fakeCluster) put(key string, value []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.revision++
	f.samples = append(f.samples, sample{at: time.Now(), revision: f.revision})
	if _, ok := f.keys[key]; ok {
		f.garbage[f.revision] += keyBytes
	}
	const recordOverhead = 64 // leaves room for bbolt's headers within keyBytes
	f.keys[key] = etcd.KeyValue{Key: []byte(key), Value: value, ModRevision: f.revision, Size: keyBytes - recordOverhead}
	f.updateSizes()
}

// updateSizes recomputes the members' database sizes from the keys and the garbage.
func (f *fakeCluster) updateSizes() {
	used := int64(len(f.keys)) * keyBytes
	for _, n := range f.garbage {
		used += n
	}

	for i := range f.members {
		s := &f.members[i].Status
		s.DBInUse = max(used, 1)
		s.DBSize = max(used, s.DBSize)
	}
}

func (f *fakeCluster) putEvent(namespace, name string, changed time.Time) {
	value, err := kubernetestest.Event(kubernetes.Event{
		Namespace:     namespace,
		Name:          name,
		Reason:        "BackOff",
		Component:     "kubelet",
		LastTimestamp: changed,
	})
	if err != nil {
		panic(err)
	}
	f.put(prefix+namespace+"/"+name, value)
}

// putOldEvents writes n events and then ages them by advancing the clock an hour.
func (f *fakeCluster) putOldEvents(n int) {
	for i := range n {
		f.putEvent(fmt.Sprintf("ns-%d", i%3), fmt.Sprintf("web.%06d", i), time.Now())
	}
	time.Sleep(time.Hour)
}

// raiseNoSpace raises the NOSPACE alarm for all members.
func (f *fakeCluster) raiseNoSpace() {
	for _, m := range f.members {
		f.alarms = append(f.alarms, etcd.Alarm{MemberID: m.ID, Type: etcd.AlarmNoSpace})
	}
}

func (f *fakeCluster) Observe(context.Context) *etcd.Observation {
	f.mu.Lock()
	defer f.mu.Unlock()

	o := &etcd.Observation{Members: slices.Clone(f.members), Alarms: slices.Clone(f.alarms)}
	for i := range o.Members {
		o.Members[i].Status.Leader = f.leader
		o.Members[i].Status.Revision = f.revision
		for _, a := range f.alarms {
			alarm := fmt.Sprintf("memberID:%d alarm:%s ", a.MemberID, a.Type)
			o.Members[i].Status.Errors = append(o.Members[i].Status.Errors, alarm)
		}
	}

	if f.editObservation != nil {
		f.editObservation(o)
	}
	for _, m := range o.Members {
		o.Endpoints = append(o.Endpoints, m.EndpointState)
	}
	return o
}

func (f *fakeCluster) Compacted(context.Context, etcd.MemberState) (int64, error) {
	return f.compacted, nil
}

func (f *fakeCluster) CheckDefragmentPermission(context.Context, string) error {
	return f.fail["may_defragment"]
}

func (f *fakeCluster) Defragment(ctx context.Context, url string, _ uint64) error {
	if err := f.call("defragment %s", url); err != nil {
		return err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.keys) > 0 {
		f.updateSizes()
	}
	f.memberAt(url).Status.DBSize = f.memberAt(url).Status.DBInUse
	return ctx.Err()
}

func (f *fakeCluster) MoveLeader(_ context.Context, url string, _, target uint64) error {
	if err := f.call("move_leader %s m%d", url, target); err != nil {
		return err
	}
	f.leader = target
	return nil
}

func (f *fakeCluster) Compact(_ context.Context, url string, _ uint64, revision int64) error {
	if err := f.call("compact %s %d", url, revision); err != nil {
		return err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	isCompacted := func(at, _ int64) bool { return at <= revision }
	if f.staleSizes {
		// Free the space only after updateSizes so that members report their sizes from before this
		// compaction.
		defer maps.DeleteFunc(f.garbage, isCompacted)
	} else {
		maps.DeleteFunc(f.garbage, isCompacted)
	}

	f.compacted = revision
	if len(f.keys) > 0 {
		f.updateSizes()
	}
	return nil
}

func (f *fakeCluster) Disarm(_ context.Context, url string, member uint64) error {
	if err := f.call("disarm %s m%d", url, member); err != nil {
		return err
	}
	f.alarms = slices.DeleteFunc(f.alarms, func(a etcd.Alarm) bool {
		return a.MemberID == member && a.Type == etcd.AlarmNoSpace
	})
	return nil
}

func (f *fakeCluster) TryWrite(context.Context, string) error { return f.call("try_write") }

func (f *fakeCluster) Snapshot(ctx context.Context, url string, _ uint64, w io.Writer) error {
	if err := f.call("snapshot %s", url); err != nil {
		return err
	}
	if url == f.hangingURL {
		<-ctx.Done()
		return ctx.Err()
	}
	_, err := w.Write(f.content)
	return err
}

func (f *fakeCluster) Delete(_ context.Context, _ string, keys []etcd.KeyValue) ([]bool, int64, error) {
	if err := f.call("delete %d", len(keys)); err != nil {
		return nil, 0, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	f.revision++
	f.samples = append(f.samples, sample{at: time.Now(), revision: f.revision})
	f.lastDelete = sample{at: time.Now(), revision: f.revision}

	deleted := make([]bool, len(keys))
	for i, kv := range keys {
		if f.keys[string(kv.Key)].ModRevision == kv.ModRevision {
			deleted[i] = true
			f.deleted[f.revision] = append(f.deleted[f.revision], f.keys[string(kv.Key)])
			delete(f.keys, string(kv.Key))
			f.garbage[f.revision] += keyBytes
		}
	}

	f.updateSizes()
	return deleted, f.revision, nil
}

func (f *fakeCluster) Range(_ context.Context, _ string, q etcd.RangeRequest) (etcd.RangeResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if q.Revision > 0 && q.Revision < f.compacted {
		return etcd.RangeResponse{}, etcd.ErrCompacted
	}
	if !q.KeysOnly && !q.CountOnly {
		f.valueReads = append(f.valueReads, q.Span)
	}

	// A read at an old revision still sees the keys that were deleted later.
	keys := maps.Clone(f.keys)
	for at, deleted := range f.deleted {
		for _, kv := range deleted {
			if q.Revision > 0 && at > q.Revision {
				keys[string(kv.Key)] = kv
			}
		}
	}

	var found []string
	for key := range keys {
		beforeEnd := key < string(q.To) || slices.Equal(q.To, etcd.NoEnd)
		if key >= string(q.From) && beforeEnd {
			found = append(found, key)
		}
	}

	response := etcd.RangeResponse{Count: int64(len(found)), Revision: f.revision}
	if q.CountOnly {
		return response, nil
	}

	slices.Sort(found)
	if q.Limit > 0 {
		found = found[:min(int(q.Limit), len(found))]
	}
	for _, key := range found {
		response.Keys = append(response.Keys, keys[key])
	}
	return response, nil
}

func (f *fakeCluster) RevisionAt(t time.Time) (revision int64, ok bool) {
	for _, s := range f.samples {
		if !s.at.After(t) {
			revision = s.revision
			ok = true
		}
	}
	return revision, ok
}

func (f *fakeCluster) FirstSample() (time.Time, int64, bool) {
	if len(f.samples) == 0 {
		return time.Time{}, 0, false
	}
	return f.samples[0].at, f.samples[0].revision, true
}

func (f *fakeCluster) StableSince() (time.Time, string)        { return time.Time{}, "" }
func (f *fakeCluster) DescribeChange(*etcd.Observation) string { return "" }
func (f *fakeCluster) ExpectLeader(to uint64)                  { _ = f.call("expect m%d", to) }
func (f *fakeCluster) BeginMaintenance(uint64) func()          { return func() {} }
func (f *fakeCluster) Latest() *etcd.Observation               { return f.Observe(context.Background()) }
func (f *fakeCluster) LastWritable() time.Time                 { return f.writable }
func (f *fakeCluster) LastActivity() time.Time                 { return time.Time{} }
func (f *fakeCluster) TermSince() time.Time                    { return time.Time{} }

func (f *fakeCluster) Acquire(context.Context, *remediate.RunContext, *remediate.Step) (bool, error) {
	return true, nil
}

func (f *fakeCluster) Err() error { return nil }
func (f *fakeCluster) Release()   {}

// Ledger returns the earlier runs, followed by a synthetic run that wrote f.snapshots.
func (f *fakeCluster) Ledger() remediate.Ledger {
	return remediate.Ledger{Runs: append(slices.Clone(f.runs), &remediate.Run{Cluster: "prod", Steps: f.snapshots})}
}

func (f *fakeCluster) PutRun(run *remediate.Run) error {
	if run.Ended() {
		f.runs = slices.Insert(f.runs, 0, run)
	}
	return nil
}

func (f *fakeCluster) runContext(p config.Policy) *remediate.RunContext {
	return &remediate.RunContext{
		ClusterName:    "prod",
		Policy:         p,
		Client:         f,
		History:        f,
		Now:            time.Now,
		ReportProgress: func(string, ...any) {},
		Run:            &remediate.Run{ID: fmt.Sprint(len(f.runs)), Cluster: "prod"},
	}
}

// execute runs an action with the real runner and only the corrupt, quota, and store guards.
func execute(ctx context.Context, t *testing.T, c *remediate.RunContext) *remediate.Run {
	t.Helper()

	f := c.Client.(*fakeCluster)
	guards := slices.DeleteFunc(guard.All(guard.Options{}), func(g remediate.Guard) bool {
		return !slices.Contains([]string{"corrupt", "quota", "store"}, g.Name)
	})
	runner := remediate.Runner{
		Context:     c,
		Action:      action.New(),
		Guards:      guards,
		State:       f,
		Reservation: f,
		Log:         slog.New(slog.DiscardHandler),
	}

	start := runner.Execute
	if c.Run.Mode == config.ModePlan {
		start = runner.DryRun
	}
	if err := start(ctx); err != nil {
		t.Fatal(err)
	}
	return c.Run
}

func (f *fakeCluster) run(t *testing.T, p config.Policy) *remediate.Run {
	t.Helper()
	return execute(t.Context(), t, f.runContext(p))
}

// plan performs a dry run and fails the test if the cluster was changed.
func (f *fakeCluster) plan(t *testing.T, p config.Policy) *remediate.Run {
	t.Helper()
	c := f.runContext(p)
	c.Run.Mode = config.ModePlan
	run := execute(t.Context(), t, c)
	if len(f.calls) > 0 {
		t.Errorf("a dry run changed the cluster: %q", f.calls)
	}
	return run
}

// policy returns the default policy for the named action, with event pruning enabled.
func policy(name string) config.Policy {
	p := config.Default[config.Policy]()
	p.Action = name
	p.PruneEvents = &config.PruneEvents{
		Prefix:        prefix,
		OlderThan:     30 * time.Minute,
		MaxKeys:       500_000,
		KeysPerSecond: 5000,
	}
	return p
}

// wantOutcome checks that the run has the wanted outcome and that its reason contains the given text.
func wantOutcome(t *testing.T, run *remediate.Run, want remediate.Outcome, reason string) {
	t.Helper()
	if run.Outcome != want || !strings.Contains(run.Reason, reason) {
		t.Errorf("outcome %s: %s\nwant %s: %s", run.Outcome, run.Reason, want, reason)
	}
}

func wantCalls(t *testing.T, f *fakeCluster, want ...string) {
	t.Helper()
	if !slices.Equal(f.calls, want) {
		t.Errorf("calls %q\nwant  %q", f.calls, want)
	}
}

// wantSteps checks the kinds of the run's steps. Consecutive steps of the same kind count as one.
func wantSteps(t *testing.T, run *remediate.Run, want string) {
	t.Helper()
	var kinds []string
	for _, s := range run.Steps {
		kinds = append(kinds, s.Action)
	}
	if got := strings.Join(slices.Compact(kinds), " "); got != want {
		t.Errorf("steps %s\nwant  %s", got, want)
	}
}

var errTest = errors.New("test error")
