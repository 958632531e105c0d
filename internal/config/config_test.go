// SPDX-License-Identifier: Apache-2.0

package config

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// base is three lines long; what a test adds to it begins on line 4.
const base = "clusters:\n  - name: a\n    endpoints: [https://10.0.0.1:2379]\n"

// directory has the files that the configurations of the tests name.
func directory(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	private = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	manifest := fmt.Sprintf(`kind: Pod
spec:
  containers:
  - command: [etcd, "--advertise-client-urls=https://10.0.0.7:2379", --data-dir=/var/lib/etcd, --trusted-ca-file=/pki/ca.crt]
    volumeMounts: [{mountPath: /pki, name: certs}]
  volumes: [{name: data, hostPath: {path: /x}}, {name: certs, hostPath: {path: %s}}]
`, dir)
	for name, content := range map[string][]byte{
		"ca.crt": public, "client.crt": public, "client.key": private, "healthcheck-client.crt": public, "healthcheck-client.key": private,
		"password": []byte("hunter2\n"), "empty": nil, "etcd.yaml": []byte(manifest),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// example is the file that docs/configuration.md shows.
func example(t testing.TB, dir string) string {
	t.Helper()
	data, err := os.ReadFile("testdata/example.yml")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Replace(string(data), "/etc/kubernetes/manifests/etcd.yaml", filepath.Join(dir, "etcd.yaml"), 1)
}

func TestExample(t *testing.T) {
	dir := directory(t)
	c, err := Parse(filepath.Join(dir, "etcdops.yml"), []byte(example(t, dir)))
	if err != nil {
		t.Fatal(err)
	}
	relative, err := Parse(filepath.Join(dir, "etcdops.yml"), []byte(base+"    data_dirs: {'https://10.0.0.1:2379/': data}\n"))
	if err != nil {
		t.Fatal(err)
	}
	prod, local, reclaim := c.Clusters[0], c.Clusters[1], c.Remediation.Policies[0]
	for _, test := range []struct{ name, got, want any }{
		{"relative file", prod.TLS.CAFile, filepath.Join(dir, "ca.crt")},
		{"relative directory", relative.Clusters[0].DataDirs["https://10.0.0.1:2379"], filepath.Join(dir, "data")},
		{"days", prod.Backups[1].Interval, 24 * time.Hour},
		{"size", int64(prod.Backups[0].MaxBytesPerSecond), int64(50 << 20)},
		{"manifest", local.Endpoints[0] + local.DataDirs[local.Endpoints[0]] + local.TLS.KeyFile, "https://10.0.0.7:2379/var/lib/etcd" + dir + "/healthcheck-client.key"},
		{"matchers", reclaim.Matchers.String(), `{alertname="EtcdFragmented"}`},
		{"given limit", reclaim.Cooldown, 12 * time.Hour},
		{"default limit", c.Remediation.Policies[1].Cooldown, 6 * time.Hour},
		{"default in a block", c.Remediation.Policies[2].Defrag.MoveLeader, true},
		{"window", c.Remediation.Windows[0].ContainsTime(time.Date(2026, 11, 24, 22, 30, 0, 0, time.UTC)), true},
		{"outside", c.Remediation.Windows[0].ContainsTime(time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)), false},
	} {
		if !reflect.DeepEqual(test.got, test.want) {
			t.Errorf("%s: %v, want %v", test.name, test.got, test.want)
		}
	}
	if len(c.Warnings) > 0 {
		t.Errorf("warnings: %q", c.Warnings)
	}
	if text := fmt.Sprintf("%v %+v %#v", prod, prod.Backups[1].ObjStore, *prod.Backups[1].ObjStore); strings.Contains(text, "bucket") {
		t.Errorf("the settings of an object store are printed: %s", text)
	}
}

// TestMisspelledFields misspells every field of the example, which has every field of
// the schema: one that is ignored could be a safety limit.
func TestMisspelledFields(t *testing.T) {
	dir := directory(t)
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(example(t, dir)), &root); err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	var walk func(n *yaml.Node, path string)
	walk = func(n *yaml.Node, path string) {
		for i, child := range n.Content {
			if n.Kind != yaml.MappingNode {
				walk(child, path)
				continue
			}
			if i%2 == 0 {
				continue
			}
			key := n.Content[i-1]
			name := strings.TrimPrefix(path+"."+key.Value, ".")
			seen[name] = true
			if strings.Contains(name, "objstore.config.") || strings.Contains(name, "labels.") { // Thanos checks these, or the user chooses them
				continue
			}
			key.Value += "x"
			text, err := yaml.Marshal(&root)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := Parse(filepath.Join(dir, "etcdops.yml"), text); err == nil {
				t.Errorf("%s can be misspelled", name)
			}
			key.Value = strings.TrimSuffix(key.Value, "x")
			walk(child, name)
		}
	}
	walk(&root, "")
	var schema func(typ reflect.Type, path string)
	schema = func(typ reflect.Type, path string) {
		for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice {
			typ = typ.Elem()
		}
		if typ.Kind() != reflect.Struct {
			return
		}
		for field := range typ.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
			if name == "" || name == "-" {
				continue
			}
			if name = strings.TrimPrefix(path+"."+name, "."); !seen[name] {
				t.Errorf("the example lacks %s", name)
			}
			schema(field.Type, name)
		}
	}
	schema(reflect.TypeFor[Config](), "")
}

func TestErrors(t *testing.T) {
	dir := directory(t)
	const policies = base + "remediation:\n  policies:\n"
	for _, test := range []struct{ name, text, want string }{
		{"empty", "# nothing\n", "etcdops.yml: the file is empty"},
		{"list", "- a\n", "etcdops.yml: want a mapping"},
		{"no clusters", "clusters: []\n", ":1: clusters: at least one"},
		{"tab", "clusters:\n\t- name: a\n", ":2: invalid YAML"},
		{"two documents", base + "---\n" + base, "several YAML documents"},
		{"duplicate value", base + "    name: b\n", ":4: invalid YAML: mapping key \"name\" already defined"},
		{"endless alias", "clusters: &a [*a]\n", "contains itself"},
		{"secret as an alias", base + "    tls: {key_file: *hunter2}\n", "quote a value that begins with *"},
		{"unknown field", base + "    auth: {username: u, password: hunter2}\n", ":4: clusters[0].auth.password: unknown field: valid fields are username, password_file"},
		{"unknown field in a merged mapping", base + "    tls:\n      <<: {bogus: 1}\n", ":5: clusters[0].tls.bogus: unknown field"},
		{"no list", "clusters:\n  - {name: a, endpoints: http://h:1}\n", ":2: clusters[0].endpoints: want a list"},
		{"empty entry", base + "remediation:\n  windows:\n    -\n", ":6: remediation.windows[0]: empty entry"},
		{"window", base + "remediation: {windows: [{times: [{start_time: 25:00, end_time: 05:00}]}]}\n", ":4: remediation.windows[0].times[0]: "},
		{"switch", base + "    discover: perhaps\n", `:4: clusters[0].discover: invalid value "perhaps": want true or false`},
		{"number", base + "    keyspaces: [{prefix: /, max_groups: 1.5}]\n", "keyspaces[0].max_groups: invalid value \"1.5\": want a whole number"},
		{"negative number", base + "    keyspaces: [{prefix: /, max_groups: -1}]\n", "max_groups: must not be negative"},
		{"duration", base + "    keyspaces: [{prefix: /, interval: 5}]\n", `interval: invalid duration "5": use a number with a unit`},
		{"zero", base + "    keyspaces: [{prefix: /, interval: 0s}]\n", "interval: must not be zero or empty: leave it out for the default 1m"},
		{"size", base + "    backups: [{name: b, path: /b, max_bytes_per_second: lots}]\n", `invalid size "lots"`},
		{"network", base + "    allow_cidrs: [10.0.0.300/8]\n", ":4: clusters[0].allow_cidrs[0]: "},
		{"name", "clusters: [{name: a/b, endpoints: [http://h:1]}]\n", `:1: clusters[0].name: invalid name "a/b"`},
		{"same name", base + "  - {name: a, endpoints: [http://h:1]}\n", `:4: clusters[1].name: duplicate value "a"`},
		{"no endpoints", "clusters: [{name: a}]\n", "clusters[0].endpoints: at least one"},
		{"unknown scheme", "clusters: [{name: a, endpoints: ['tcp://h:2379']}]\n", "endpoints[0]: invalid URL"},
		{"only a host", "clusters: [{name: a, endpoints: [h]}]\n", "endpoints[0]: invalid client URL"},
		{"socket without a path", "clusters: [{name: a, endpoints: ['unix://']}]\n", "endpoints[0]: invalid socket URL"},
		{"no port", "clusters: [{name: a, endpoints: [http://h]}]\n", "endpoints[0]: invalid client URL"},
		{"password in a URL", "clusters: [{name: a, endpoints: ['http://root:hunter2@h:1']}]\n", "endpoints[0]: a URL must not have a user"},
		{"same endpoint", "clusters: [{name: a, endpoints: [http://h:1, http://H:1/]}]\n", `endpoints[1]: duplicate value "http://h:1"`},
		{"TLS for http", "clusters: [{name: a, endpoints: [http://h:1], tls: {ca_file: ca.crt}}]\n", "tls: every endpoint is http://"},
		{"no CA file", base + "    tls: {ca_file: hunter2}\n", ":4: clusters[0].tls.ca_file: cannot read the file: no such file"},
		{"CA file without a certificate", base + "    tls: {ca_file: password}\n", "ca_file: the file has no certificate"},
		{"certificate without key", base + "    tls: {cert_file: client.crt}\n", "cert_file: a client certificate needs its key"},
		{"wrong key", base + "    tls: {cert_file: client.crt, key_file: password}\n", "cert_file: cannot use the certificate and its key"},
		{"user without password", base + "    auth: {username: root}\n", "username: a user needs a password"},
		{"empty password", base + "    auth: {username: root, password_file: empty}\n", "password_file: the file is empty"},
		{"password over unverified TLS", base + "    auth: {username: root, password_file: password}\n    tls: {insecure_skip_verify: true}\n", ":5: clusters[0].tls.insecure_skip_verify: passwords"},
		{"metrics of a stranger", base + "    metrics_urls: {'https://x:1': 'http://x:2'}\n", "metrics_urls: https://x:1 is not an endpoint"},
		{"backup without a place", base + "    backups: [{name: b}]\n", "backups[0]: either path or objstore"},
		{"time layout", base + "    backups: [{name: b, path: /b, time_from_name: YYYY-MM-DD}]\n", "time_from_name: the layout has no time"},
		{"no manifest", "clusters: [{name: a, kubeadm_manifest: password}]\n", "kubeadm_manifest: not a pod manifest"},
		{"one token for both", base + "remediation: {bearer_token_file: token, admin_token_file: token}\n", "admin_token_file: must be another file"},
		{"election in Kubernetes", base + "remediation: {election: {prefix: /registry/x/}}\n", "election.prefix: want a prefix outside /registry/"},
		{"action", policies + "    - {name: p, action: reboot}\n", `:6: remediation.policies[0].action: invalid action "reboot": use defrag, compact`},
		{"mode", policies + "    - {name: p, action: disarm, mode: yolo}\n", `mode: invalid mode "yolo": use plan`},
		{"matcher", policies + "    - {name: p, action: disarm, matchers: [alertname]}\n", `matchers: invalid matcher "alertname"`},
		{"matchers for everything", policies + "    - {name: p, action: disarm, matchers: ['severity!=\"info\"']}\n", "match nearly every alert"},
		{"unknown cluster", policies + "    - {name: p, action: disarm, clusters: [b]}\n", `clusters[0]: there is no cluster "b"`},
		{"block of another action", policies + "    - name: p\n      action: defrag\n      compact: {keep: 1h}\n", ":8: remediation.policies[0].compact: only for the action compact or recover_space"},
		{"queries without a server", policies + "    - {name: p, action: defrag, require_queries: [up]}\n", "require_queries: queries need a server"},
		{"share above 1", policies + "    - {name: p, action: defrag, defrag: {min_fragmentation: .nan}}\n", "min_fragmentation: must be between 0 and 1"},
		{"prune without events", policies + "    - {name: p, action: prune_events}\n", ":6: remediation.policies[0]: prune_events is needed"},
		{"prune without snapshot rule", policies + "    - {name: p, action: recover_space, prune_events: {prefix: /registry/events/}}\n", "require_snapshot is needed"},
		{"prune pods", policies + "    - {name: p, action: prune_events, require_snapshot: off, prune_events: {prefix: /registry/pods/}}\n", "prefix: invalid prefix"},
		{"prune a deeper key", policies + "    - {name: p, action: prune_events, require_snapshot: off, prune_events: {prefix: /registry/events/a/b/}}\n", "prefix: invalid prefix"},
		{"pattern without a cluster", policies + "    - {name: p, action: disarm, clusters: [b*]}\n", `clusters[0]: there is no cluster "b*"`},
		{"invalid pattern", policies + "    - {name: p, action: disarm, clusters: ['[ab]']}\n", `clusters[0]: invalid name "[ab]"`},
		{"snapshot without backups", policies + "    - {name: p, action: recover_space, clusters: [a], require_snapshot: 1d}\n", "require_snapshot: cluster a has no backups"},
		{"snapshot without a store", policies + "    - {name: p, action: snapshot, matchers: ['alertname=\"EtcdBackupStale\"']}\n", "snapshot is needed"},
		{"snapshot to nowhere", policies + "    - {name: p, action: snapshot, clusters: [a], snapshot: {store: x}}\n", `snapshot: cluster a has no backup store "x"`},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := Parse(filepath.Join(dir, "etcdops.yml"), []byte(test.text))
			checkError(t, err, test.want)
		})
	}
	_, err := Parse("etcdops.yml", []byte("b: 1\na: 2\n"+base+strings.Repeat("  - {}\n", 50)))
	if lines := strings.Split(fmt.Sprint(err), "\n"); len(lines) != 2 || !strings.HasPrefix(lines[0], "etcdops.yml:1: b: ") {
		t.Errorf("want what is wrong in the order of the file, and only then what could follow from it:\n%v", err)
	}
}

// goNames are words that mean nothing to an operator.
var goNames = regexp.MustCompile(`\b(int|int64|struct|interface|reflect)\b|map\[|\[\]|(config|yaml|time|netip)\.[A-Z]|!!|unmarshal`)

// checkError wants one line that says it, without secrets.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	text := fmt.Sprint(err)
	if err == nil || !strings.Contains(text, want) || strings.Contains(text, "\n") {
		t.Errorf("got  %v\nwant one line with %s", err, want)
	}
	if strings.Contains(text, "hunter2") || goNames.MatchString(text) {
		t.Errorf("a secret, or Go instead of a message: %s", text)
	}
}

func TestWarnings(t *testing.T) {
	for policy, want := range map[string]string{
		`matchers: ['alertname="A"'], clusters: [a]`:                                "",
		`matchers: ['alertname="A"', 'cluster!="b"'], clusters: [a]`:                "",
		`matchers: ['alertname="EtcdFragmented"'], clusters: [a]`:                   "",
		`matchers: ['alertname="EtcdFragmentedd"'], clusters: [a]`:                  `there is no alert "EtcdFragmentedd"`,
		`matchers: [], clusters: [a]`:                                               "",
		`clusters: [a]`:                                                             "it has no matchers",
		`matchers: ['alertname="A"']`:                                               "it names no clusters",
		`matchers: ['alertname="A"', 'alertname="B"'], clusters: [a]`:               "no alert can match all matchers for alertname",
		`matchers: ['alertname="A"', 'cluster="b"'], clusters: [a]`:                 "no alert can match all matchers for cluster",
		`matchers: ['alertname="A"'], clusters: [a], compact: {keep: 1m}`:           "keep: below 5m",
		`matchers: ['alertname=~"A|B"', 'alertname!="A"'], clusters: [a], mode: ''`: "",
	} {
		c, err := Parse("etcdops.yml", []byte(base+"remediation: {policies: [{name: p, action: compact, "+policy+"}]}\n"))
		if err != nil {
			t.Errorf("%s: %v", policy, err)
		} else if got := strings.Join(c.Warnings, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") || strings.Contains(got, "\n") {
			t.Errorf("%s: %q, want %q", policy, got, want)
		}
	}
	dir := directory(t)
	if err := os.Chmod(filepath.Join(dir, "password"), 0o644); err != nil {
		t.Fatal(err)
	}
	c, err := Parse(filepath.Join(dir, "etcdops.yml"), []byte(base+"    auth: {username: u, password_file: password}\n"))
	if err != nil || len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], ":4: clusters[0].auth.password_file: every user") {
		t.Errorf("%+v, %v", c, err)
	}
}

// TestEqual: a reload keeps what runs for a cluster unless its settings changed.
func TestEqual(t *testing.T) {
	text := base + "    backups: [{name: o, objstore: {type: S3, config: {bucket: b, key: 0123}}}]\n"
	parse := func(text string) Cluster {
		c, err := Parse("etcdops.yml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return c.Clusters[0]
	}
	for name, test := range map[string]struct {
		text string
		want bool
	}{
		"moved and commented":  {"# new\n\n" + strings.Replace(text, "key: 0123}", "'key': 0123} # x\n    ", 1), true},
		"with defaults":        {text + "    probe_key: health\n    tls: {ca_file: ''}\n", true},
		"another object store": {strings.Replace(text, "0123", "123", 1), false},
		"no key counts":        {text + "    keyspaces: []\n", false},
	} {
		if got := parse(text).Equal(parse(test.text)); got != test.want {
			t.Errorf("%s: equal %v", name, got)
		}
	}
}

// As in etcdctl, HOST:PORT and unix: use TLS if there is a setting for it.
func TestEndpointForms(t *testing.T) {
	for endpoint, want := range map[string][2]string{
		"Host:2379":             {"http://host:2379", "https://host:2379"},
		"[::1]:2379":            {"http://[::1]:2379", "https://[::1]:2379"},
		"unix://name:2379":      {"unix://name:2379", "unixs://name:2379"},
		"unix:///run/Etcd.sock": {"unix:///run/Etcd.sock", "unixs:///run/Etcd.sock"},
		"unix:run/etcd.sock":    {"unix:run/etcd.sock", "unixs:run/etcd.sock"},
		"unixs://name:2379":     {"unixs://name:2379", "unixs://name:2379"},
	} {
		for i, tls := range []TLS{{}, {ServerName: "etcd"}} {
			c, err := FromFlags(Cluster{Endpoints: []string{endpoint}, TLS: tls, DataDirs: map[string]string{endpoint: "/data"}})
			if err != nil {
				t.Fatalf("%s: %v", endpoint, err)
			}
			if got := c.Clusters[0]; got.Endpoints[0] != want[i] || got.DataDirs[want[i]] == "" {
				t.Errorf("%s with %+v: got %v and %v, want %s", endpoint, tls, got.Endpoints, got.DataDirs, want[i])
			}
		}
	}
}

func TestFlags(t *testing.T) {
	dir := directory(t)
	in := func(name string) string { return filepath.Join(dir, name) }
	c, err := FromFlags(Cluster{KubeadmManifest: in("etcd.yaml"), Endpoints: []string{"https://a:1"}, TLS: TLS{CertFile: in("client.crt"), KeyFile: in("client.key")}})
	if err != nil || c.Clusters[0].Endpoints[0] != "https://a:1" || c.Clusters[0].TLS.KeyFile != in("client.key") || c.Clusters[0].TLS.CAFile != in("ca.crt") {
		t.Errorf("the manifest must only add to the flags: %+v, %v", c, err)
	}
	https := []string{"https://h:1"}
	for want, cluster := range map[string]Cluster{
		"--etcd.endpoints: invalid URL":                        {Endpoints: []string{"tcp://h:2379"}},
		"--etcd.ca-file: cannot read the file":                 {Endpoints: https, TLS: TLS{CAFile: "hunter2"}},
		"--etcd.key-file: a key needs its":                     {Endpoints: https, TLS: TLS{KeyFile: in("client.key")}},
		"--etcd.username: a user needs":                        {Endpoints: https, Auth: Auth{Username: "u"}},
		"--backup.path: invalid pattern":                       {Endpoints: https, Backups: []Backup{{Name: "b", Path: "/b/["}}},
		"--etcd.kubeadm-manifest: cannot read the file":        {KubeadmManifest: in("none")},
		"--etcd.kubeadm-manifest: not a pod manifest":          {KubeadmManifest: in("password")},
		"--etcd.kubeadm-manifest: it names " + in("gone/ca.c"): {KubeadmManifest: moved(t, dir)},
	} {
		_, err := FromFlags(cluster)
		checkError(t, err, want)
	}
}

// moved is a manifest whose files this user cannot read.
func moved(t *testing.T, dir string) string {
	t.Helper()
	manifest, err := os.ReadFile(filepath.Join(dir, "etcd.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(dir, "moved.yaml")
	if err := os.WriteFile(name, []byte(strings.Replace(string(manifest), "ca.crt", "gone/ca.crt", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestShippedConfigurations loads what deploy/ and the documentation tell to use. Only
// the files that they name may be missing here.
func TestShippedConfigurations(t *testing.T) {
	texts := map[string]string{}
	fenced := regexp.MustCompile("(?s)```yaml\n(.*?)```")
	for _, root := range []string{"../../README.md", "../../docs", "../../deploy"} {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if path == "../../deploy/helm" { // values of the chart
				return filepath.SkipDir
			}
			if err != nil || entry.IsDir() || !slices.Contains([]string{".md", ".yml"}, filepath.Ext(path)) {
				return err
			}
			data, err := os.ReadFile(path)
			blocks := [][]string{{"", string(data)}}
			if filepath.Ext(path) == ".md" {
				blocks = fenced.FindAllStringSubmatch(string(data), -1)
			}
			for i, block := range blocks {
				if regexp.MustCompile(`(?m)^clusters:`).MatchString(block[1]) {
					texts[fmt.Sprintf("%s[%d]", path, i)] = block[1]
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(texts) < 8 {
		t.Errorf("only %d configurations found", len(texts))
	}
	for name, text := range texts {
		_, err := Parse("etcdops.yml", []byte(text))
		for line := range strings.Lines(fmt.Sprint(err)) {
			if err != nil && !strings.Contains(line, "no such file") {
				t.Errorf("%s: %s", name, line)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(example(f, "."))
	for _, seed := range []string{"", base, "a: &a [*a]", "? [a]\n: b\n", base + "    <<: [{tls: }]\n", "clusters: [{name: !!binary aGk=, keyspaces: {}}]", "\x00", "%YAML 9\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := Parse("etcdops.yml", []byte(text))
		if (err == nil) != (c != nil && len(c.Clusters) > 0) || err != nil && !strings.HasPrefix(err.Error(), "etcdops.yml:") {
			t.Errorf("%+v, %v", c, err)
		}
	})
}
