// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// The exit statuses of the status command.
const (
	exitHealthy = iota
	exitWarning
	exitCritical
	exitUnknown
)

// timeoutText matches the messages that a command prints when etcd or the exporter is too slow.
var timeoutText = regexp.MustCompile(`down: timeout|timed out|not finished|[Dd]eadline ?[Ee]xceeded|waiting for a CPU`)

// runStatus runs the status command and returns its output. The command must exit with status want,
// and its output must match every pattern. A run is retried only if it reports a timeout, which can
// happen on a busy machine. Even then, the command must not call an unhealthy cluster healthy.
func runStatus(t *testing.T, args []string, want int, patterns ...string) string {
	t.Helper()

	var r result
	await(t, "status "+strings.Join(args, " "), func() error {
		r = runExporter(t, append([]string{"status"}, args...)...)
		output := r.stdout + r.stderr
		claimsHealthy := r.status == exitHealthy || strings.Contains(r.stdout, "default is healthy")
		if want != exitHealthy && claimsHealthy {
			t.Fatalf("the cluster is reported as healthy; %s", r)
		}

		err := r.has(want)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(output) {
				err = fmt.Errorf("nothing matches %q; %s", pattern, r)
			}
		}
		if err != nil && !timeoutText.MatchString(output) {
			t.Fatal(err)
		}
		return err
	})

	t.Logf("status %s\n%s", strings.Join(args, " "), r)
	return r.stdout
}

// awaitBytesInUse waits until the first member has committed its writes and reports at least size bytes
// in use.
func awaitBytesInUse(t *testing.T, l *lab.Lab, size int64) {
	t.Helper()
	client, err := l.Client()
	must(t, err)

	await(t, "etcd has committed the writes", func() error {
		status, err := client.Status(t.Context(), l.Endpoints()[0])
		if err != nil {
			return err
		}
		if status.DbSizeInUse < size {
			return fmt.Errorf("only %d bytes are in use", status.DbSizeInUse)
		}
		return nil
	})
}

// TestStatus runs the status command against a healthy cluster, and again as the members fail.
func TestStatus(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{})
	backups := t.TempDir()
	must(t, l.Load(t.Context(), lab.LoadOptions{Keys: 100, Events: 200}))
	must(t, l.Snapshot(t.Context(), filepath.Join(backups, "monday.db")))
	flags := flagsFor(l, l.Endpoints()[0])
	with := func(more ...string) []string { return append(more, flags...) }

	text := runStatus(t, with("--backup.path="+backups), exitHealthy,
		"default is healthy",
		`\(from --etcd.endpoints\), plus 2 from the member list`,
		"(?s)follower.*follower",
		"leader",
		"Alarms +none",
		"first expiry",
		`monday.db\s+\(.*\)\s+is\s+valid`,
		"300 under /registry/: events 200",
		"% pods",
	)
	const screenColumns, screenRows = 100, 24
	for line := range strings.SplitSeq(text, "\n") {
		if utf8.RuneCountInString(line) > screenColumns || strings.Count(text, "\n") > screenRows {
			t.Fatalf("the output does not fit on a screen: %q", line)
		}
	}

	type summary struct {
		State     string
		Members   []struct{ Name string }
		Endpoints []struct {
			Status struct {
				RaftIndex int `json:"raft_index"`
			}
		}
	}
	// The check is retried because a new cluster writes its version to the raft log.
	await(t, "status writes no raft entry", func() error {
		var before, after summary
		must(t, json.Unmarshal([]byte(runStatus(t, with("--output=json"), exitHealthy)), &before))
		must(t, json.Unmarshal([]byte(runStatus(t, with("--output=json"), exitHealthy)), &after))

		if after.State != "healthy" || len(after.Members) != 3 || after.Endpoints[0].Status.RaftIndex == 0 {
			return fmt.Errorf("unexpected status %+v", after)
		}
		if after.Endpoints[0] != before.Endpoints[0] {
			return errors.New("the raft index changed")
		}
		return nil
	})

	runStatus(t, with("--no-etcd.discover"), exitUnknown, "no endpoint is known for the member")
	runStatus(t, with("--backup.path="+t.TempDir()), exitWarning, "There is no valid backup")
	runStatus(t, []string{flags[0], "--etcd.ca-file=" + l.ForeignCAFile()}, exitUnknown,
		"cannot connect", "Quorum +unknown", "Alarms +unknown")

	must(t, l.MoveLeader(t.Context(), 0), l.Member(1).Pause())
	runStatus(t, flags, exitWarning, "down: timeout", "cannot tolerate any member failures", "Next: ", "EtcdMemberDown.md", "300 under /registry/")

	must(t, l.Member(1).Kill(), l.Member(2).Kill())
	runStatus(t, flags, exitCritical, "Quorum +lost", "Run: +etcd_remediator run snapshot --etcd", "300 under /registry/")

	// With its only endpoint down, status cannot tell whether the other members are running.
	must(t, l.Member(0).Kill())
	runStatus(t, flags, exitCritical, "No endpoint is responding", "Quorum +unknown", "Largest +unknown", "--etcd.endpoints")
}

// TestStatusTLSMistakes checks that each of the usual mistakes names the flag that fixes it.
func TestStatusTLSMistakes(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})
	plain := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	flags := flagsFor(l, l.Endpoints()...)
	endpoint, ca, cert, key := flags[0], flags[1], flags[2], flags[3]

	foreign, err := l.ForeignCA().Client(pki.Spec{CommonName: "stranger"})
	dir := t.TempDir()
	must(t, err, foreign.Write(dir+"/client.crt", dir+"/client.key"))

	for advice, args := range map[string][]string{
		`set\s+--etcd.ca-file`:                   {endpoint, cert, key},
		`set\s+--etcd.cert-file`:                 {endpoint, ca},
		`check\s+--etcd.cert-file`:               {endpoint, ca, "--etcd.cert-file=" + dir + "/client.crt", "--etcd.key-file=" + dir + "/client.key"},
		`set\s+--etcd.server-name`:               {endpoint, ca, cert, key, "--etcd.server-name=other"},
		`use\s+https://\s+in\s+--etcd.endpoints`: {strings.Replace(endpoint, "https", "http", 1)},
		`use\s+http://\s+in\s+--etcd.endpoints`:  {"--etcd.endpoints=" + strings.Replace(plain.Endpoints()[0], "http", "https", 1)},
	} {
		runStatus(t, args, exitUnknown, advice, "Quorum +unknown")
	}
}

// TestStatusLargeObjects stores a few large objects among many small objects and then adds old revisions.
func TestStatusLargeObjects(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err, l.Load(t.Context(), lab.LoadOptions{Events: 3000}))
	flags := flagsFor(l, l.Endpoints()...)

	put := func(key string) {
		_, err := client.Put(t.Context(), key, strings.Repeat("x", 1<<20))
		must(t, err)
	}

	// The keys contain a terminal escape sequence and a right-to-left override, which status must escape.
	for i := range 6 {
		put(fmt.Sprintf("/registry/example.com/reports/ci/\x1b[2J\u202e%d", i))
	}
	text := runStatus(t, flags, exitHealthy,
		`estimate.*\n +7\d% reports.example.com, mostly in namespace ci: 6.0 MiB in 6 keys`,
		`1.0 MiB /registry/example.com/reports/ci/\\x1b`,
	)
	check(t, containsNone(text, "\x1b", "\u202e", "old revisions"))

	for range 30 {
		put("/registry/configmaps/shop/state")
	}
	awaitBytesInUse(t, l, 36<<20)
	runStatus(t, flags, exitHealthy, `Largest +about \d\d MiB of the space in use is not live keys.\s+Possible\s+causes:\s+old\s+revisions`)
}

// TestStatusScatteredObjects hides a single large object in every fifth namespace, where sampling would
// miss it.
func TestStatusScatteredObjects(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	client, err := l.Client()
	must(t, err, l.Load(t.Context(), lab.LoadOptions{Events: 3000}))

	for namespace := range 100 {
		var puts []clientv3.Op
		for i := range 50 {
			value := "x"
			// The large object has a different position in each namespace.
			if namespace%5 == 0 && i == 10+namespace/5 {
				value = strings.Repeat("x", 1<<20)
			}
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("/registry/configmaps/team-%02d/c%02d", namespace, i), value))
		}
		_, err := client.Txn(t.Context()).Then(puts...).Commit()
		must(t, err)
	}

	awaitBytesInUse(t, l, 21<<20)
	runStatus(t, flagsFor(l, l.Endpoints()...), exitHealthy,
		`estimate.*\n +\d\d% configmaps: 20 MiB in 5,000 keys`,
		`1.0 MiB /registry/configmaps/team-`,
	)
}

// TestStatusNoSpace runs the recovery command that status suggests for the NOSPACE alarm.
func TestStatusNoSpace(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, QuotaBytes: 8 << 20})
	client, err := l.Client()
	must(t, err, l.FillToNoSpace(t.Context()))
	flags := flagsFor(l, l.Endpoints()...)

	text := runStatus(t, flags, exitCritical, "Alarms +NOSPACE on", "100% keys under /lab/fill/", "EtcdAlarmNoSpace.md")
	command := regexp.MustCompile(`Run: +(etcd_remediator run recover_space.*)`).FindStringSubmatch(text)
	if command == nil {
		t.Fatal("status suggests no command")
	}

	dir := t.TempDir()
	_, err = client.Delete(t.Context(), "/lab/fill/", clientv3.WithPrefix())
	must(t, err, stack.Build(repositoryRoot, dir, "etcd_remediator"))

	shell := exec.CommandContext(t.Context(), "/bin/sh", "-c", command[1]+" --yes")
	shell.Env = []string{"PATH=" + dir}
	if output, err := shell.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	runStatus(t, flags, exitHealthy, "Alarms +none")
}

// TestStatusConfigFile covers users with limited permissions and a backup that takes too long to verify.
func TestStatusConfigFile(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1, TLS: lab.Plain})
	dir := t.TempDir()
	putKeys(t, l, "/registry/pods/shop/", 3)
	must(t, l.Snapshot(t.Context(), filepath.Join(dir, "monday.db")))
	must(t, l.EnableAuth(t.Context(), rootPassword,
		lab.User{Name: "reader", Password: firstPassword, Prefix: "/registry/"},
		lab.User{Name: "nobody", Password: firstPassword},
	))
	write(t, filepath.Join(dir, "password"), firstPassword)

	text := "clusters:\n"
	cluster := func(name, user, more string) {
		text += fmt.Sprintf("  - {name: %s, endpoints: ['%s'], auth: {username: %s, password_file: password}, %s}\n",
			name, l.Endpoints()[0], user, more)
	}
	cluster("reader", "reader", "")
	cluster("nobody", "nobody", "")
	cluster("slow", "reader", "backups: [{name: local, path: ., max_bytes_per_second: 1KiB}]")
	for i := range 100 {
		cluster(fmt.Sprint("tenant", i), "reader", "")
	}
	cluster("broken", "reader", "kubeadm_manifest: missing.yaml")

	file := filepath.Join(dir, "etcdops.yml")
	write(t, file, text)
	config := "--config.file=" + file

	runStatus(t, []string{config, "--cluster=reader"}, exitHealthy, "3 keys under /registry/", "etcdops.yml")
	runStatus(t, []string{config, "--cluster=nobody"}, exitUnknown,
		"Largest +unknown: .*permission denied", "unknown under /registry/: .*permission denied")
	runStatus(t, []string{config, "--cluster=slow", "--timeout=6s"}, exitUnknown, "local: the verification has not finished")
	runStatus(t, []string{config}, exitUnknown, "--cluster")
	runStatus(t, []string{config, "--cluster=broken"}, exitUnknown, "kubeadm_manifest")
	runStatus(t, []string{config, "--cluster=typo"}, exitUnknown, `unknown cluster "typo".* and 93 more`)
	runStatus(t, []string{"--output=xml"}, exitUnknown, "--output")

	check(t, runExporter(t, "report", config).failedWith("--cluster"))
	report := runExporter(t, "report", config, "--cluster=reader")
	if report.status != 0 || strings.Count(report.stdout, `"cluster":`) != 1 {
		t.Errorf("want a report on one cluster, got %s", report)
	}
}

// TestEtcdctlVariables checks that the commands find the cluster in any shell in which etcdctl works.
func TestEtcdctlVariables(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})
	url := l.Endpoints()[0]
	env := append(os.Environ(),
		"ETCDCTL_ENDPOINTS="+url,
		"ETCDCTL_CACERT="+l.CAFile(),
		"ETCDCTL_CERT="+l.ClientCert(),
		"ETCDCTL_KEY="+l.ClientKey(),
	)

	for _, args := range [][]string{{"status"}, {"report"}, {"top", "--for=200ms"}} {
		await(t, args[0]+" uses the variables", func() error {
			command := exec.CommandContext(t.Context(), exporterBinary, args...)
			command.Env = env
			output, err := command.CombinedOutput()
			if err != nil && timeoutText.Match(output) {
				return fmt.Errorf("%w:\n%s", err, output)
			}

			if err := errors.Join(err, containsAll(string(output), url, "ETCDCTL_ENDPOINTS")); err != nil {
				t.Errorf("%s: %v:\n%s", args[0], err, output)
			}
			return nil
		})
	}
}
