// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	smallQuota = 64 << 20
	replicas   = 3
)

var fsync = flag.Bool("fsync", true, "let the members sync to disk during recoveries")

// scenario is one way to trigger the NOSPACE alarm.
type scenario struct {
	name    string
	members int // defaults to three
	quota   int64
	fill    func(*outage) error              // writes until etcd rejects a write
	fault   func(*outage, *lab.Member) error // applied to a follower as soon as a write is rejected
	relay   bool                             // the fault needs lab.Options.Relay, which rules out TLS
	prune   bool                             // recovery requires deleting events
	refill  bool                             // measure the second of two outages
}

// BenchmarkRecover measures the time from the first rejected write to the first accepted one. Each
// measurement has its own cluster, so run it with -benchtime=1x.
func BenchmarkRecover(b *testing.B) {
	for _, s := range []scenario{
		{name: "history", quota: smallQuota, fill: (*outage).writeHistory},
		{name: "fragmentation", quota: smallQuota, fill: (*outage).fragment},
		{name: "single-member", members: 1, quota: smallQuota, fill: (*outage).writeHistory},
		{name: "member-killed", quota: smallQuota, fill: (*outage).writeHistory, fault: (*outage).kill},
		{name: "member-hangs", quota: smallQuota, fill: (*outage).writeHistory, fault: (*outage).freeze},
		{name: "member-cut-off", quota: smallQuota, fill: (*outage).writeHistory, fault: (*outage).cutOff, relay: true},
		{name: "member-muted", quota: smallQuota, fill: (*outage).writeHistory, fault: (*outage).mute, relay: true},
		{name: "refill", quota: smallQuota, fill: (*outage).writeHistory, refill: true},
		{name: "events", quota: smallQuota, fill: (*outage).writeEvents, prune: true},
		{name: "history-2GiB", quota: 2 << 30, fill: (*outage).writeHistory},
		{name: "events-1GiB", quota: 1 << 30, fill: (*outage).writeEvents, prune: true},
	} {
		b.Run(s.name+"/serve", func(b *testing.B) { newOutage(b, s).recoverByServe() })
		b.Run(s.name+"/etcdctl", func(b *testing.B) { newOutage(b, s).recoverByEtcdctl() })
		if !s.refill {
			b.Run(s.name+"/command", func(b *testing.B) { newOutage(b, s).recoverByCommand() })
		}
	}
}

// BenchmarkCannotHelp measures the time until the remediator reports what is filling the database.
func BenchmarkCannotHelp(b *testing.B) {
	const diagnosis = "reports.example.com, mostly in namespace ci"
	s := scenario{quota: smallQuota, fill: (*outage).writeReports}

	b.Run("serve", func(b *testing.B) {
		o := newOutage(b, s)
		servers := o.serve()

		begun := o.begin()
		must(b, stack.Await(b.Context(), 2*time.Minute, "the diagnosis is logged", func() error {
			if !slices.ContainsFunc(servers, func(p *stack.Program) bool { return strings.Contains(p.Log(), diagnosis) }) {
				return errors.New("not in the log")
			}
			return nil
		}))
		b.ReportMetric(time.Since(begun).Seconds(), "s")

		_, err := o.client.Delete(b.Context(), "/registry/example.com/", clientv3.WithPrefix())
		must(b, err)
		b.ReportMetric(o.awaitWrite(time.Now()), "s-after-delete")
	})

	b.Run("command", func(b *testing.B) {
		o := newOutage(b, s)

		begun := o.begin()
		command := o.command(remediator, "run", "recover_space", "--yes", "--prune-events")
		output, _ := command.CombinedOutput()
		b.ReportMetric(time.Since(begun).Seconds(), "s")

		b.Logf("%s", output)
		if !bytes.Contains(output, []byte(diagnosis)) {
			b.Error("the output does not contain the diagnosis")
		}
	})
}

// BenchmarkFirstDefrag measures a manual defragmentation of a cluster that the remediator has never seen.
func BenchmarkFirstDefrag(b *testing.B) {
	const quota = 256 << 20
	for name, args := range map[string][]string{
		"command": {remediator, "run", "defrag", "--yes"},
		"etcdctl": {etcdctlPath(b), "defrag", "--cluster", "--command-timeout=10m"},
	} {
		b.Run(name, func(b *testing.B) {
			o := newOutage(b, scenario{quota: quota, fill: (*outage).fragment})
			o.begin()
			must(b, o.lab.Disarm(b.Context()))

			begun := time.Now()
			output, err := o.command(args[0], args[1:]...).CombinedOutput()
			b.ReportMetric(time.Since(begun).Seconds(), "s")
			b.Logf("%s", output)
			must(b, err)

			for _, endpoint := range o.endpoints {
				status, err := o.client.Status(b.Context(), endpoint)
				must(b, err)
				if status.DbSize > quota/2 {
					b.Errorf("%s still has %d bytes", endpoint, status.DbSize)
				}
			}
		})
	}
}

// outage is a cluster that is made to raise the NOSPACE alarm.
type outage struct {
	scenario
	b         *testing.B
	lab       *lab.Lab
	endpoints []string // only the members that respond
	client    *clientv3.Client
}

func newOutage(b *testing.B, s scenario) *outage {
	options := lab.Options{Version: version, Members: s.members, QuotaBytes: s.quota, Fsync: *fsync, Relay: s.relay}
	if s.relay {
		options.TLS = lab.Plain
	}

	l := startMembers(b, options)
	b.Cleanup(func() { reportLoad(b) })
	return &outage{scenario: s, b: b, lab: l, endpoints: l.Endpoints(), client: connect(b, l, l.Endpoints()...)}
}

// begin fills the database and applies the fault. It returns the time of the first rejected write.
func (o *outage) begin() time.Time {
	if err := o.fill(o); !errors.Is(err, rpctypes.ErrNoSpace) {
		o.b.Fatalf("fill the database: %v", err)
	}
	rejected := time.Now()
	o.b.Logf("first rejected write at %s", rejected.UTC().Format(time.RFC3339Nano))

	// etcd may reject a write before it has raised the alarm, and accept a smaller one meanwhile.
	must(o.b, stack.Await(o.b.Context(), time.Minute, "the alarm is raised", func() error {
		response, err := o.client.AlarmList(o.b.Context())
		if err == nil && len(response.Alarms) == 0 {
			return errors.New("no alarm")
		}
		return err
	}))

	if o.fault != nil {
		leader, err := o.lab.Leader(o.b.Context())
		follower := (leader + 1) % len(o.endpoints)
		must(o.b, err, o.fault(o, o.lab.Member(follower)))
		o.endpoints = slices.Delete(o.endpoints, follower, follower+1)
		o.client = connect(o.b, o.lab, o.endpoints...)
	}
	return rejected
}

func (*outage) kill(m *lab.Member) error { return m.Kill() }

func (*outage) freeze(m *lab.Member) error { return m.Pause() }

// cutOff cuts the links to the other members in both directions. Clients still reach the member.
func (o *outage) cutOff(m *lab.Member) error {
	for _, other := range o.lab.Members() {
		if other != m {
			o.lab.Cut(m, other)
		}
	}
	return nil
}

// mute is like cutOff, except that the member keeps receiving on its open streams, so it still reports a leader.
func (*outage) mute(m *lab.Member) error {
	m.Isolate()
	return nil
}

// writeHistory keeps rewriting a set of objects that takes up about a tenth of the quota.
func (o *outage) writeHistory() error {
	for {
		if err := o.lab.Load(o.b.Context(), lab.LoadOptions{Keys: int(o.quota / 50_000)}); err != nil {
			return err
		}
	}
}

// fragment fills the database with history and compacts it. It returns the error of the rejected write.
func (o *outage) fragment() error {
	writeErr := o.writeHistory()
	_, err := o.client.Compact(o.b.Context(), o.revision(), clientv3.WithCompactPhysical())
	must(o.b, err)
	return writeErr
}

// writeEvents writes fresh events, in about 10,000 namespaces per GiB.
func (o *outage) writeEvents() error {
	return loadEvents(o.b.Context(), o.client, int(o.quota/100), int(o.quota/100_000), 0)
}

func (o *outage) writeReports() error {
	err := errors.Join(
		o.lab.Load(o.b.Context(), lab.LoadOptions{Keys: 1500}),
		loadEvents(o.b.Context(), o.client, 3000, 20, 0),
	)

	for i := 0; err == nil; i++ {
		key := fmt.Sprintf("/registry/example.com/reports/ci/r%d", i)
		_, err = o.client.Put(o.b.Context(), key, strings.Repeat("x", 100_000))
	}
	return err
}

func (o *outage) revision() int64 {
	var revision int64
	must(o.b, stack.Await(o.b.Context(), 10*time.Minute, "a read succeeds", func() error {
		response, err := o.client.Get(o.b.Context(), "health")
		if err == nil {
			revision = response.Header.Revision
		}
		return err
	}))
	return revision
}

func (o *outage) recoverByServe() {
	servers := o.serve()

	seconds := o.awaitWrite(o.begin())
	if o.refill {
		seconds = o.awaitWrite(o.begin())
	}
	o.b.ReportMetric(seconds, "s")

	for i, server := range servers {
		o.b.ReportMetric(peakBytes(server.Process.Process.Pid)/1e6, fmt.Sprintf("MB-replica-%d", i))
	}
	o.reportDefrags()

	if o.prune {
		status, err := o.client.Status(o.b.Context(), o.endpoints[0])
		must(o.b, err)
		if percent := 100 * status.DbSize / o.quota; percent < 77 || percent > 82 {
			o.b.Errorf("events were deleted down to %d%% of the quota, want 80%%", percent)
		}
	}
}

// reportDefrags reports how often each member was defragmented, according to its own metrics.
func (o *outage) reportDefrags() {
	tls, err := o.lab.TLSConfig()
	must(o.b, err)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: tls}}

	for _, m := range o.lab.Members() {
		if m.Serves() {
			count := scrape(o.b, client, m.HTTPURL())["etcd_disk_backend_defrag_duration_seconds"]
			o.b.ReportMetric(count, "defrags-"+m.Name())
		}
	}
}

func (o *outage) recoverByCommand() {
	begun := o.begin()
	command := o.command(remediator, "run", "recover_space", "--yes")
	if o.prune {
		command.Args = append(command.Args, "--prune-events")
	}

	output, err := command.CombinedOutput()
	o.b.Logf("%s", output)
	must(o.b, err, putRequest(o.client)(o.b.Context()))
	o.b.ReportMetric(time.Since(begun).Seconds(), "s")
}

// recoverByEtcdctl recovers manually, like an operator who knows the cause and which members are up.
func (o *outage) recoverByEtcdctl() {
	program := etcdctlPath(o.b)
	etcdctl := func(args ...string) {
		// Ignore errors. A large delete times out but still completes, and there may be nothing to compact.
		output, _ := o.command(program, append(args, "--command-timeout=10m")...).CombinedOutput()
		o.b.Logf("%s", output)
	}

	recoverOnce := func() float64 {
		begun := o.begin()
		if o.prune {
			etcdctl("del", "--prefix", "/registry/events/")
		}
		etcdctl("compact", "--physical", fmt.Sprint(o.revision()))
		etcdctl("defrag")
		etcdctl("alarm", "disarm")
		return o.awaitWrite(begun)
	}

	seconds := recoverOnce()
	if o.refill {
		seconds = recoverOnce()
	}
	o.b.ReportMetric(seconds, "s")
}

// awaitWrite returns the seconds from begun until the first accepted write.
func (o *outage) awaitWrite(begun time.Time) float64 {
	timeout := 2*time.Minute + time.Duration(o.quota>>30)*15*time.Minute
	for {
		ctx, cancel := context.WithTimeout(o.b.Context(), 2*time.Second)
		err := putRequest(o.client)(ctx)
		cancel()
		if err == nil {
			return time.Since(begun).Seconds()
		}

		if time.Since(begun) > timeout {
			o.b.Fatalf("writes are still failing after %s: %v", time.Since(begun), err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// command returns a command that connects to the cluster through etcdctl's environment variables.
func (o *outage) command(program string, args ...string) *exec.Cmd {
	command := exec.CommandContext(o.b.Context(), program, args...)
	command.Env = []string{"ETCDCTL_ENDPOINTS=" + strings.Join(o.endpoints, ",")}
	if !o.relay {
		command.Env = append(command.Env,
			"ETCDCTL_CACERT="+o.lab.CAFile(), "ETCDCTL_CERT="+o.lab.ClientCert(), "ETCDCTL_KEY="+o.lab.ClientKey())
	}
	return command
}

// serve starts three remediators with the Helm chart's actions and waits until they have joined the election.
func (o *outage) serve() (servers []*stack.Program) {
	for i := range replicas {
		config := map[string]any{
			"clusters":    []any{clusterConfig("prod", o.lab, o.lab.Endpoints())},
			"remediation": map[string]any{"state_dir": fmt.Sprint("state-", i), "actions": shippedActions(o.b)},
		}

		file := filepath.Join(o.lab.Dir(), fmt.Sprintf("shipped-%d.yml", i))
		text, err := yaml.Marshal(config)
		must(o.b, err, os.WriteFile(file, text, 0o600))

		server, err := stack.StartProgram(o.b.Context(), remediator, "serve", "--config.file="+file,
			"--mode=enforce", "--web.listen-address=127.0.0.1:0")
		must(o.b, err)
		o.b.Cleanup(func() {
			must(o.b, server.Kill())
			o.b.Log(server.Log())
		})
		servers = append(servers, server)
	}

	o.awaitCandidates(replicas)
	return servers
}

// awaitCandidates waits until the given number of remediators have joined the election.
func (o *outage) awaitCandidates(want int64) {
	must(o.b, stack.Await(o.b.Context(), time.Minute, "the remediators join the election", func() error {
		response, err := o.client.Get(o.b.Context(), "/etcdops/remediator/election/", clientv3.WithPrefix())
		if err == nil && response.Count < want {
			return fmt.Errorf("%d candidates", response.Count)
		}
		return err
	}))
}

// clusterConfig returns the configuration of a cluster that uses l's certificates, if it has any.
func clusterConfig(name string, l *lab.Lab, endpoints []string) map[string]any {
	tls := map[string]string{"ca_file": l.CAFile(), "cert_file": l.ClientCert(), "key_file": l.ClientKey()}
	return map[string]any{"name": name, "endpoints": endpoints, "discover": true, "tls": tls}
}

func postAlerts(b *testing.B, server *stack.Program, alerts ...string) {
	message := `{"version":"4","alerts":[` + strings.Join(alerts, ",") + `]}`
	url := server.URL + "/api/v1/alerts"
	request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, url, strings.NewReader(message))
	must(b, err)
	request.Header.Set("Content-Type", "application/json")

	response, err := http.DefaultClient.Do(request)
	must(b, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		b.Fatalf("the webhook returned %s", response.Status)
	}
}

func etcdctlPath(b *testing.B) string {
	program, err := etcdbin.Path(b.Context(), version, etcdbin.Etcdctl)
	must(b, err)
	return program
}

// peakBytes returns a process's peak resident set size, or 0 if the process has exited.
func peakBytes(pid int) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, peak, _ := strings.Cut(string(status), "VmHWM:")

	var kibibytes float64
	_, _ = fmt.Sscan(peak, &kibibytes)
	return kibibytes * 1024
}

// reportLoad reports the host's one-minute load average. It suppresses ns/op, which would include the setup.
func reportLoad(b *testing.B) {
	text, err := os.ReadFile("/proc/loadavg")
	must(b, err)

	var load float64
	_, err = fmt.Sscan(string(text), &load)
	must(b, err)
	b.ReportMetric(load, "load")
	b.ReportMetric(0, "ns/op")
}
