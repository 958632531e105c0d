// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
)

// TestErrors checks that an error is a single line that names the flag or field, and that it never
// contains a secret. The tests in cmd/etcd_exporter and internal/config cover every kind of error.
func TestErrors(t *testing.T) {
	t.Parallel()
	config := writeConfig(t, `clusters:
  - name: a
    endpoints: ['https://h:2379']
    auth: {username: root, password: hunter2}
`)

	for _, test := range []struct {
		name string
		args []string
		want string
	}{
		{
			name: "inline password with --config.check",
			args: []string{"--config.check", "--config.file=" + config},
			want: "etcdops.yml:4: clusters[0].auth.password:",
		},
		{name: "inline password at startup", args: []string{"--config.file=" + config}, want: "password_file"},
		{name: "password in a URL", args: []string{"--etcd.endpoints=http://u:hunter2@h:1"}, want: "--etcd.endpoints"},
		{name: "not a manifest", args: []string{"--etcd.kubeadm-manifest=/etc/passwd"}, want: "--etcd.kubeadm-manifest"},
		{name: "invalid listen address", args: []string{"--web.listen-address=nonsense"}, want: "nonsense"},
		{name: "endpoint is down", args: []string{"top", "--etcd.endpoints=http://127.0.0.1:1", "--for=1m"}, want: "refused"},
		{name: "unknown output format", args: []string{"top", "--output=xml"}, want: "output"},
	} {
		r := runExporter(t, test.args...)
		check(t, r.has(1), containsNone(r.stderr, "hunter2"))

		// Before the error, the exporter may log that it is starting and that an endpoint is down.
		lines := strings.Split(strings.TrimSpace(r.stderr), "\n")
		if r.stdout != "" || len(lines) > 3 || !strings.Contains(lines[len(lines)-1], test.want) {
			t.Errorf("%s: want %q in the last line, got %s", test.name, test.want, r)
		}
	}

	r := runExporter(t, "--config.check")
	if r.status != 0 || strings.Count(r.stdout, "\n") != 1 || r.stderr != "" {
		t.Errorf("want a single line of output for a valid configuration, got %s", r)
	}
}

// TestHelp checks that the help lists the flags that users rely on, with their defaults.
func TestHelp(t *testing.T) {
	t.Parallel()
	help := runExporter(t, "--help").stdout

	// Split the help at each flag, and index the descriptions by flag name.
	flags := map[string]string{}
	for _, text := range regexp.MustCompile(`(?m)^  (-\w, |    )--`).Split(help, -1) {
		text = strings.TrimPrefix(strings.Join(strings.Fields(text), " "), "[no-]")
		flags[regexp.MustCompile(`^[\w.-]*`).FindString(text)] = text
	}

	for name, value := range map[string]string{
		"etcd.endpoints":        "http://127.0.0.1:2379",
		"etcd.discover":         "off",
		"etcd.kubeadm-manifest": "none",
		"etcd.ca-file":          "system",
		"etcd.cert-file":        "none",
		"etcd.key-file":         "none",
		"etcd.server-name":      "host",
		"etcd.username":         "none",
		"etcd.password-file":    "none",
		"etcd.probe-key":        "health",
		"config.file":           "none",
		"config.check":          "off",
		"scrape.timeout":        "5s",
		"scrape.timeout-offset": "250ms",
		"backup.path":           "none",
		"backup.interval":       "24h",
		"collector.status":      "on",
		"collector.hash":        "off",
		"web.listen-address":    ":10379",
		"web.config.file":       "",
		"web.systemd-socket":    "",
		"web.external-url":      "Host",
		"web.enable-pprof":      "off",
		"log.level":             "info",
		"log.format":            "logfmt",
	} {
		if text := flags[name]; text == "" || !strings.Contains(text, value) {
			t.Errorf("--%s with the default %s is described as %q", name, value, text)
		}
	}
}

// TestKubeadmManifest configures the exporter entirely from the static Pod manifest that kubeadm writes.
func TestKubeadmManifest(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{Members: 1})
	url := l.Endpoints()[0]

	dir := t.TempDir()
	write(t, filepath.Join(dir, "ca.crt"), string(l.CA().PEM()))
	pair, err := l.CA().Client(pki.Spec{CommonName: "kube-etcd-healthcheck-client"})
	must(t, err, pair.Write(filepath.Join(dir, "healthcheck-client.crt"), filepath.Join(dir, "healthcheck-client.key")))

	write(t, filepath.Join(dir, "etcd.yaml"), fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  containers:
  - name: etcd
    command:
    - etcd
    - --advertise-client-urls=%s
    - --data-dir=/var/lib/etcd
    - --listen-client-urls=https://127.0.0.1:2379,%[1]s
    - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
    volumeMounts:
    - {mountPath: /var/lib/etcd, name: etcd-data}
    - {mountPath: /etc/kubernetes/pki/etcd, name: etcd-certs}
  volumes:
  - {name: etcd-certs, hostPath: {path: %s}}
  - {name: etcd-data, hostPath: {path: %s}}
`, url, dir, l.Member(0).DataDir()))

	s := startExporter(t, "--etcd.kubeadm-manifest="+filepath.Join(dir, "etcd.yaml")).scrape(t, "/metrics")
	check(t, s.endpoints(url), s.up(url), s.failing())
	if len(s.find("endpoint_disk_free_bytes")) != 1 || !strings.Contains(s.text, `subject="CN=kube-etcd-healthcheck-client`) {
		t.Error("the data directory or the certificate was not taken from the manifest")
	}
}

// writeSteadily writes keys until ctx is canceled. Six out of every ten writes renew a node lease.
func writeSteadily(ctx context.Context, client *clientv3.Client) {
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()

	for i := 0; ctx.Err() == nil; i++ {
		key := "/registry/leases/kube-node-lease/worker-1"
		if i%10 > 5 {
			key = fmt.Sprintf("/registry/pods/shop/web-%d", i%10)
		}
		_, _ = client.Put(ctx, key, "value")
		<-ticker.C
	}
}

// TestTop runs the top command while keys are being written.
func TestTop(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	go writeSteadily(t.Context(), client)

	var report struct {
		Endpoint string
		Total    struct{ Writes float64 }
		Tables   []struct {
			By   string
			Rows []struct {
				Name   string
				Writes float64
			}
		}
	}
	await(t, "top sees enough writes from a stable cluster", func() error {
		leader, err := l.Leader(t.Context())
		must(t, err)

		top := runExporter(t, "top", "--etcd.endpoints="+strings.Join(l.Endpoints(), ","), "--for=2s", "--output=json")
		must(t, top.has(0), json.Unmarshal([]byte(top.stdout), &report))
		if report.Total.Writes < 20 {
			return fmt.Errorf("only %v writes", report.Total.Writes)
		}

		leaderAfter, err := l.Leader(t.Context())
		must(t, err)
		if leaderAfter != leader {
			return errors.New("the leader changed")
		}
		if report.Endpoint == l.Endpoints()[leader] {
			t.Error("top watched the leader")
		}
		return nil
	})

	// The node lease gets about 60% of the writes, so it leads the tables by resource, namespace, and key.
	for i, name := range []string{"leases", "kube-node-lease", "/registry/leases/kube-node-lease/worker-1"} {
		table := report.Tables[i+1] // the first table lists the writers
		row := table.Rows[0]
		if share := row.Writes / report.Total.Writes; row.Name != name || share < 0.4 || share > 0.8 {
			t.Errorf("table %s starts with %+v of %v writes, want %s", table.By, row, report.Total.Writes, name)
		}
	}

	// A watch requires permission for the whole prefix.
	must(t, l.EnableAuth(t.Context(), rootPassword, lab.User{Name: "reader", Password: firstPassword, Prefix: "/registry/"}))
	password := filepath.Join(t.TempDir(), "password")
	write(t, password, firstPassword)
	topAsReader := func(prefix, duration string) result {
		return runExporter(t, "top",
			"--etcd.endpoints="+l.Endpoints()[0],
			"--etcd.username=reader",
			"--etcd.password-file="+password,
			"--for="+duration,
			"--prefix="+prefix,
		)
	}
	await(t, "top watches a permitted prefix", func() error { return topAsReader("/registry/", "200ms").has(0) })
	check(t, topAsReader("", "1m").failedWith("needs read permission for all keys"))
}

// TestKeyspace compares the exporter's key counts with a full listing of the keys. The test takes much
// longer on a busy machine because the pause between counts is 100 times the duration of a count.
func TestKeyspace(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)

	config := writeConfig(t, fmt.Sprintf(`clusters:
  - name: lab
    endpoints: [%s]
    keyspaces: [{prefix: /registry/, interval: 1s}, {prefix: %s, interval: 1s}]
`, strings.Join(l.Endpoints(), ", "), eventsPrefix))
	e := startExporter(t, "--config.file="+config, "--log.level=debug")

	countsMatch := func(prefix string) error {
		all, err := client.Get(t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return err // a member may just have been killed
		}

		groups := map[string]int{"__leaf__": 0, "__other__": 0}
		builtinGroups := len(groups) // keyspace_groups does not count these two
		for _, kv := range all.Kvs {
			group, _, nested := strings.Cut(strings.TrimPrefix(string(kv.Key), prefix), "/")
			if !nested {
				group = "__leaf__"
			}
			groups[group]++
		}

		want := []string{
			fmt.Sprintf("keyspace_keys{prefix=%q} %d", prefix, all.Count),
			fmt.Sprintf("keyspace_groups{prefix=%q} %d", prefix, len(groups)-builtinGroups),
			fmt.Sprintf("keyspace_scan_success{prefix=%q} 1", prefix),
		}
		for group, keys := range groups {
			want = append(want, fmt.Sprintf("keyspace_group_keys{prefix=%q,group=%q} %d", prefix, group, keys))
		}
		return e.scrape(t, "/metrics").has(want...)
	}

	awaitCounts := func() {
		t.Helper()
		for _, prefix := range []string{"/registry/", eventsPrefix} {
			await(t, "the keys under "+prefix+" are counted", func() error { return countsMatch(prefix) })
		}
	}

	awaitCounts() // without any keys

	for prefix, n := range map[string]int{
		eventsPrefix + "kube/":           31,
		eventsPrefix + "kube-system/":    57,
		eventsPrefix + "a/":              1,
		eventsPrefix + "leaf":            1,
		"/registry/minions/node-":        9,
		"/registry/leaf":                 1,
		"/registryelse/":                 1,
		"/kubernetes.io/events/default/": 30,
	} {
		putKeys(t, l, prefix, n)
	}
	awaitCounts()

	_, err = client.Delete(t.Context(), eventsPrefix+"kube/", clientv3.WithPrefix())
	must(t, err)
	awaitCounts()

	// Counting continues after the member that served the last scan is killed.
	log := strings.Split(e.Log(), "keys counted")
	for _, m := range l.Members() {
		if strings.Contains(log[len(log)-1], m.ClientURL()) {
			must(t, m.Kill())
		}
	}
	putKeys(t, l, eventsPrefix+"later/", 4)
	awaitCounts()

	// If there are no keys under /registry/, the exporter finds the prefix that OpenShift uses.
	_, err = client.Delete(t.Context(), "/registry", clientv3.WithPrefix())
	must(t, err)
	_, err = client.Put(t.Context(), "/kubernetes.io/namespaces/default", "k8s\x00")
	must(t, err)
	e = startExporter(t, flagsFor(l, l.Endpoints()...)...)
	e.awaitSeries(t, "the other prefix is counted", "/metrics", `keyspace_group_keys{prefix="/kubernetes.io/",group="events"} 30`)
}
