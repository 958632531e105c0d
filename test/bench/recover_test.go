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

	"github.com/etcdops/etcdops/test/child"
	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

const smallQuota = 64 << 20

var fsync = flag.Bool("fsync", true, "let the members sync to disk during recoveries")

// scenario is one way to trigger the NOSPACE alarm.
type scenario struct {
	name    string
	members int // defaults to three
	quota   int64
	fill    func(*outage) error     // writes until etcd rejects a write
	fault   func(*lab.Member) error // applied to a follower after the alarm is raised
	prune   bool                    // recovery requires deleting events
	refill  bool                    // measure the second of two outages
}

// BenchmarkRecover measures the time from an alert or a command to the first accepted write. Each
// measurement has its own cluster, so run it with -benchtime=1x.
func BenchmarkRecover(b *testing.B) {
	for _, s := range []scenario{
		{name: "history", quota: smallQuota, fill: (*outage).writeHistory},
		{name: "fragmentation", quota: smallQuota, fill: (*outage).fragment},
		{name: "single-member", members: 1, quota: smallQuota, fill: (*outage).writeHistory},
		{name: "member-killed", quota: smallQuota, fill: (*outage).writeHistory, fault: (*lab.Member).Kill},
		{name: "member-hangs", quota: smallQuota, fill: (*outage).writeHistory, fault: (*lab.Member).Pause},
		{name: "refill", quota: smallQuota, fill: (*outage).writeHistory, refill: true},
		{name: "events", quota: smallQuota, fill: (*outage).writeEvents, prune: true},
		{name: "history-2GiB", quota: 2 << 30, fill: (*outage).writeHistory},
		{name: "events-1GiB", quota: 1 << 30, fill: (*outage).writeEvents, prune: true},
	} {
		b.Run(s.name+"/alert", func(b *testing.B) { startOutage(b, s).recoverByAlert() })
		if !s.refill {
			b.Run(s.name+"/command", func(b *testing.B) { startOutage(b, s).recoverByCommand() })
			b.Run(s.name+"/etcdctl", func(b *testing.B) { startOutage(b, s).recoverByEtcdctl() })
		}
	}
}

// BenchmarkCannotHelp measures the time until the remediator reports what is filling the database.
func BenchmarkCannotHelp(b *testing.B) {
	const diagnosis = "reports.example.com, mostly in namespace ci"
	s := scenario{quota: smallQuota, fill: (*outage).writeReports}

	b.Run("alert", func(b *testing.B) {
		o := startOutage(b, s)
		server := o.serve()

		begun := time.Now()
		o.notify(server, "EtcdAlarmNoSpace")
		must(b, stack.Await(b.Context(), 2*time.Minute, "the diagnosis is logged", func() error {
			if !strings.Contains(server.Log(), diagnosis) {
				return errors.New("not in the log")
			}
			return nil
		}))
		b.ReportMetric(time.Since(begun).Seconds(), "s")

		_, err := o.client.Delete(b.Context(), "/registry/example.com/", clientv3.WithPrefix())
		must(b, err)
		b.ReportMetric(o.awaitWrite(time.Now(), server.Process), "s-after-delete")
	})

	b.Run("command", func(b *testing.B) {
		o := startOutage(b, s)

		begun := time.Now()
		command := o.command(remediator, "run", "recover_space", "--yes", "--accept-unknown-disk", "--prune-events")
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
		"command": {remediator, "run", "defrag", "--yes", "--accept-unknown-disk"},
		"etcdctl": {etcdctlPath(b), "defrag", "--cluster", "--command-timeout=10m"},
	} {
		b.Run(name, func(b *testing.B) {
			o := startOutage(b, scenario{quota: quota, fill: (*outage).fragment})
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

// outage is a cluster with an active NOSPACE alarm.
type outage struct {
	scenario
	b         *testing.B
	lab       *lab.Lab
	endpoints []string // only the members that respond
	client    *clientv3.Client
}

func startOutage(b *testing.B, s scenario) *outage {
	l := startMembers(b, lab.Options{Version: version, Members: s.members, QuotaBytes: s.quota, Fsync: *fsync})
	o := &outage{scenario: s, b: b, lab: l, endpoints: l.Endpoints(), client: connect(b, l, l.Endpoints()...)}
	b.Cleanup(func() { reportLoad(b) })

	o.fillUp()
	must(b, l.WaitReady(b.Context()))

	if s.fault != nil {
		leader, err := l.Leader(b.Context())
		follower := (leader + 1) % len(o.endpoints)
		must(b, err, s.fault(l.Member(follower)))
		o.endpoints = slices.Delete(o.endpoints, follower, follower+1)
		o.client = connect(b, l, o.endpoints...)
	}
	return o
}

func (o *outage) fillUp() {
	if err := o.fill(o); !errors.Is(err, rpctypes.ErrNoSpace) {
		o.b.Fatalf("fill the database: %v", err)
	}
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
	must(o.b, o.lab.WaitReady(o.b.Context()))
	response, err := o.client.Get(o.b.Context(), "health")
	must(o.b, err)
	return response.Header.Revision
}

func (o *outage) recoverByAlert() {
	server := o.serve()

	begun := time.Now()
	o.notify(server, "EtcdAlarmNoSpace")
	seconds := o.awaitWrite(begun, server.Process)

	if o.refill {
		o.fillUp()
		seconds = o.awaitWrite(time.Now(), server.Process)
	}
	o.b.ReportMetric(seconds, "s")

	if o.prune {
		status, err := o.client.Status(o.b.Context(), o.endpoints[0])
		must(o.b, err)
		if percent := 100 * status.DbSize / o.quota; percent < 77 || percent > 82 {
			o.b.Errorf("events were deleted down to %d%% of the quota, want 80%%", percent)
		}
	}
}

func (o *outage) recoverByCommand() {
	var output bytes.Buffer
	command := o.command(remediator, "run", "recover_space", "--yes", "--accept-unknown-disk")
	command.Stdout = &output
	command.Stderr = &output
	if o.prune {
		command.Args = append(command.Args, "--prune-events")
	}

	begun := time.Now()
	process, err := child.Start(command)
	must(o.b, err)
	defer func() {
		must(o.b, process.Kill())
		o.b.Log(&output)
	}()
	o.b.ReportMetric(o.awaitWrite(begun, process), "s")

	<-process.Done()
	if !process.ProcessState.Success() {
		o.b.Error(process.ProcessState)
	}
}

// recoverByEtcdctl recovers manually, like an operator who knows the cause and which members are up.
func (o *outage) recoverByEtcdctl() {
	program := etcdctlPath(o.b)
	etcdctl := func(args ...string) {
		// Ignore errors. A large delete times out but still completes, and there may be nothing to compact.
		output, _ := o.command(program, append(args, "--command-timeout=10m")...).CombinedOutput()
		o.b.Logf("%s", output)
	}

	begun := time.Now()
	if o.prune {
		etcdctl("del", "--prefix", "/registry/events/")
	}
	etcdctl("compact", "--physical", fmt.Sprint(o.revision()))
	etcdctl("defrag")
	etcdctl("alarm", "disarm")

	must(o.b, putRequest(o.client)(o.b.Context()))
	o.b.ReportMetric(time.Since(begun).Seconds(), "s")
}

// awaitWrite returns the seconds from begun until the first accepted write. It also reports the peak
// memory of the process that performs the recovery.
func (o *outage) awaitWrite(begun time.Time, process *child.Process) float64 {
	timeout := 2*time.Minute + time.Duration(o.quota>>30)*10*time.Minute
	for {
		ended := process.Ended()
		reportPeakMemory(o.b, process.Process.Pid)

		ctx, cancel := context.WithTimeout(o.b.Context(), 2*time.Second)
		err := putRequest(o.client)(ctx)
		cancel()
		if err == nil {
			return time.Since(begun).Seconds()
		}

		if ended || time.Since(begun) > timeout {
			o.b.Fatalf("writes are still failing after %s: %v", time.Since(begun), err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// command returns a command that connects to the cluster through etcdctl's environment variables.
func (o *outage) command(program string, args ...string) *exec.Cmd {
	command := exec.CommandContext(o.b.Context(), program, args...)
	command.Env = []string{
		"ETCDCTL_ENDPOINTS=" + strings.Join(o.endpoints, ","),
		"ETCDCTL_CACERT=" + o.lab.CAFile(),
		"ETCDCTL_CERT=" + o.lab.ClientCert(),
		"ETCDCTL_KEY=" + o.lab.ClientKey(),
	}
	return command
}

// serve starts a remediator with the Helm chart's policies.
func (o *outage) serve() *stack.Program {
	tls := map[string]string{"ca_file": o.lab.CAFile(), "cert_file": o.lab.ClientCert(), "key_file": o.lab.ClientKey()}
	config := map[string]any{
		"clusters":    []any{map[string]any{"name": "prod", "endpoints": o.lab.Endpoints(), "discover": true, "tls": tls}},
		"remediation": map[string]any{"state_dir": "state", "policies": shippedPolicies(o.b)},
	}

	file := filepath.Join(o.lab.Dir(), "shipped.yml")
	text, err := yaml.Marshal(config)
	must(o.b, err, os.WriteFile(file, text, 0o600))

	server, err := stack.StartProgram(o.b.Context(), remediator, "serve", "--config.file="+file,
		"--mode=enforce", "--web.listen-address=127.0.0.1:0", "--web.allow-unauthenticated")
	must(o.b, err)
	o.b.Cleanup(func() {
		must(o.b, server.Kill())
		o.b.Log(server.Log())
	})
	return server
}

// notify sends the alert as Alertmanager does.
func (o *outage) notify(server *stack.Program, alert string) {
	postAlerts(o.b, server, firingAlert(alert, "prod"))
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

// reportPeakMemory reports a process's peak resident set size, if the process is still running.
func reportPeakMemory(b *testing.B, pid int) {
	if peak := peakBytes(pid); peak > 0 {
		b.ReportMetric(peak/1e6, "MB")
	}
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
