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
	"maps"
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

// base is a minimal configuration. It has three lines, so anything that a test appends starts on line 4.
const base = "clusters:\n  - name: a\n    endpoints: [https://10.0.0.1:2379]\n"

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// selfSignedCertificate returns a certificate and its private key in PEM format.
func selfSignedCertificate(t testing.TB) (certPEM, keyPEM string) {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)

	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	certDER, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	must(t, err)

	certPEM = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}))
	keyPEM = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
	return certPEM, keyPEM
}

// fixtureDir returns a temporary directory with the files that the test configurations refer to.
func fixtureDir(t testing.TB) string {
	t.Helper()

	dir := t.TempDir()
	cert, key := selfSignedCertificate(t)
	manifest := fmt.Sprintf(`kind: Pod
spec:
  containers:
  - command: [etcd, "--advertise-client-urls=https://10.0.0.7:2379", --data-dir=/var/lib/etcd, --trusted-ca-file=/pki/ca.crt]
    volumeMounts: [{mountPath: /pki, name: certs}]
  volumes: [{name: data, hostPath: {path: /x}}, {name: certs, hostPath: {path: %s}}]
`, dir)

	writeFiles(t, dir, map[string]string{
		"ca.crt":                 cert,
		"client.crt":             cert,
		"client.key":             key,
		"healthcheck-client.crt": cert,
		"healthcheck-client.key": key,
		"password":               "hunter2\n",
		"empty":                  "",
		"etcd.yaml":              manifest,
		"clusters/.keep":         "",
	})
	return dir
}

// example returns the example from docs/configuration.md, changed to use the kubeadm manifest in dir.
func example(t testing.TB, dir string) string {
	t.Helper()

	data, err := os.ReadFile("testdata/example.yml")
	must(t, err)
	return strings.Replace(string(data), "/etc/kubernetes/manifests/etcd.yaml", filepath.Join(dir, "etcd.yaml"), 1)
}

// parse is like Load, but takes the content of the main file.
func parse(file string, data []byte) (*Config, error) {
	main, diag, err := decodeConfig(file, data)
	if err != nil {
		return nil, err
	}

	c, err := NewLoader(file).load(main, diag)
	if err != nil {
		return nil, err
	}
	return c, c.Err()
}

func TestExample(t *testing.T) {
	dir := fixtureDir(t)
	file := filepath.Join(dir, "etcdops.yml")
	c, err := parse(file, []byte(example(t, dir)))
	must(t, err)
	relative, err := parse(file, []byte(base+"    data_dirs: {'https://10.0.0.1:2379/': data}\n"))
	must(t, err)

	prod := c.Clusters[0]
	kubeadm := c.Clusters[1]
	actions := c.Remediation.Actions
	inWindow := func(hour int) bool {
		return c.Remediation.Windows[0].ContainsTime(time.Date(2026, 11, 24, hour, 30, 0, 0, time.UTC))
	}

	tests := map[string]struct {
		got  any
		want any
	}{
		"relative file":      {got: prod.TLS.CAFile, want: filepath.Join(dir, "ca.crt")},
		"relative directory": {got: relative.Clusters[0].DataDirs["https://10.0.0.1:2379"], want: filepath.Join(dir, "data")},
		"duration in days":   {got: prod.Backups[1].Interval, want: 24 * time.Hour},
		"size":               {got: int64(prod.Backups[0].MaxBytesPerSecond), want: int64(50 << 20)},
		"manifest endpoint":  {got: kubeadm.Endpoints[0], want: "https://10.0.0.7:2379"},
		"manifest data dir":  {got: kubeadm.DataDirs[kubeadm.Endpoints[0]], want: "/var/lib/etcd"},
		"manifest key":       {got: kubeadm.TLS.KeyFile, want: filepath.Join(dir, "healthcheck-client.key")},
		"selector":           {got: actions.Defrag.Alerts[0].String(), want: `{alertname="EtcdFragmented"}`},
		"explicit limit":     {got: actions.Defrag.Cooldown, want: 12 * time.Hour},
		"nested default":     {got: relative.Remediation.Actions.Defrag.MaxPause, want: 8 * time.Second},
		"inside the window":  {got: inWindow(22), want: true},
		"outside the window": {got: inWindow(12), want: false},
	}
	for name, test := range tests {
		if test.got != test.want {
			t.Errorf("%s: got %v, want %v", name, test.got, test.want)
		}
	}

	if len(c.Warnings) > 0 {
		t.Errorf("unexpected warnings: %q", c.Warnings)
	}

	store := prod.Backups[1].ObjStore
	if text := fmt.Sprintf("%v %+v %#v", prod, store, *store); strings.Contains(text, "bucket") {
		t.Errorf("the object store settings are not hidden: %s", text)
	}
}

// TestMisspelledFields misspells each field of the example in turn and expects an error, since a silently
// ignored field could be a safety limit. It also verifies that the example contains every field.
func TestMisspelledFields(t *testing.T) {
	dir := fixtureDir(t)
	var root yaml.Node
	must(t, yaml.Unmarshal([]byte(example(t, dir)), &root))

	inExample := map[string]bool{}
	walkKeys(&root, "", func(path string, key *yaml.Node) {
		inExample[path] = true
		if strings.Contains(path, "objstore.config.") || strings.Contains(path, "labels.") {
			return // objstore validates its own settings, and label names are arbitrary
		}

		key.Value += "x"
		text, err := yaml.Marshal(&root)
		must(t, err)
		key.Value = strings.TrimSuffix(key.Value, "x")

		if _, err := parse(filepath.Join(dir, "etcdops.yml"), text); err == nil {
			t.Errorf("a misspelling of %s was accepted", path)
		}
	})

	for _, path := range fieldPaths(reflect.TypeFor[Config](), "") {
		if !inExample[path] {
			t.Errorf("the example does not contain %s", path)
		}
	}
}

// walkKeys calls visit for every mapping key under n. Paths do not include list indexes.
func walkKeys(n *yaml.Node, path string, visit func(path string, key *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		for _, child := range n.Content {
			walkKeys(child, path, visit)
		}
		return
	}

	for i := 0; i < len(n.Content); i += 2 { // keys and values alternate
		key := n.Content[i]
		keyPath := strings.TrimPrefix(path+"."+key.Value, ".")
		visit(keyPath, key)
		walkKeys(n.Content[i+1], keyPath, visit)
	}
}

// fieldPaths returns the paths of all YAML fields in a type, recursively.
func fieldPaths(typ reflect.Type, path string) []string {
	for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice {
		typ = typ.Elem()
	}
	if typ.Kind() != reflect.Struct {
		return nil
	}

	var paths []string
	for field := range typ.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if name == "" || name == "-" {
			continue
		}

		fieldPath := strings.TrimPrefix(path+"."+name, ".")
		paths = append(paths, fieldPath)
		paths = append(paths, fieldPaths(field.Type, fieldPath)...)
	}
	return paths
}

func TestErrors(t *testing.T) {
	const actions = base + "remediation:\n  actions:\n"
	tests := []struct {
		name string
		text string
		want string
	}{
		{
			name: "empty file",
			text: "# nothing\n",
			want: "etcdops.yml: the file is empty",
		},
		{
			name: "list at the top level",
			text: "- a\n",
			want: "etcdops.yml: expected a mapping",
		},
		{
			name: "no clusters",
			text: "clusters: []\n",
			want: ":1: clusters: at least one",
		},
		{
			name: "tab indentation",
			text: "clusters:\n\t- name: a\n",
			want: ":2: invalid YAML",
		},
		{
			name: "two documents",
			text: base + "---\n" + base,
			want: "several YAML documents",
		},
		{
			name: "duplicate field",
			text: base + "    name: b\n",
			want: ":4: invalid YAML: mapping key \"name\" already defined",
		},
		{
			name: "recursive alias",
			text: "clusters: &a [*a]\n",
			want: "contains itself",
		},
		{
			name: "secret as an alias",
			text: base + "    tls: {key_file: *hunter2}\n",
			want: "quote a value that begins with *",
		},
		{
			name: "unknown field",
			text: base + "    auth: {username: u, password: hunter2}\n",
			want: ":4: clusters[0].auth.password: unknown field: valid fields are username, password_file",
		},
		{
			name: "unknown field in a merged mapping",
			text: base + "    tls:\n      <<: {bogus: 1}\n",
			want: ":5: clusters[0].tls.bogus: unknown field",
		},
		{
			name: "string instead of a list",
			text: "clusters:\n  - {name: a, endpoints: http://h:1}\n",
			want: ":2: clusters[0].endpoints: expected a list",
		},
		{
			name: "empty entry",
			text: base + "remediation:\n  windows:\n    -\n",
			want: ":6: remediation.windows[0]: empty entry",
		},
		{
			name: "invalid window time",
			text: base + "remediation: {windows: [{times: [{start_time: 25:00, end_time: 05:00}]}]}\n",
			want: ":4: remediation.windows[0].times[0]: ",
		},
		{
			name: "unknown field in a window",
			text: base + "remediation: {windows: [{times: [{end_time: '05:00', start: '01:00'}]}]}\n",
			want: ":4: remediation.windows[0].times[0]: field start not found",
		},
		{
			name: "invalid boolean",
			text: base + "    discover: perhaps\n",
			want: `:4: clusters[0].discover: invalid value "perhaps": expected true or false`,
		},
		{
			name: "fraction instead of an integer",
			text: base + "    keyspaces: [{prefix: /, max_groups: 1.5}]\n",
			want: "keyspaces[0].max_groups: invalid value \"1.5\": expected an integer",
		},
		{
			name: "list instead of a string",
			text: base + "    probe_key: [hunter2]\n",
			want: "probe_key: expected a string, but found a list",
		},
		{
			name: "mapping instead of a boolean",
			text: base + "    discover: {a: b}\n",
			want: "discover: expected true or false, but found a mapping",
		},
		{
			name: "list instead of a duration",
			text: base + "    keyspaces: [{prefix: /, interval: [1m]}]\n",
			want: "interval: expected a duration, but found a list",
		},
		{
			name: "list as a label value",
			text: base + "    labels: {team: [a]}\n",
			want: "labels: expected a string for each name, but found a list or a mapping",
		},
		{
			name: "port out of range",
			text: base + "    metrics_urls: {'https://10.0.0.1:2379': 'http://h:65536'}\n",
			want: "metrics_urls: invalid port",
		},
		{
			name: "negative number",
			text: base + "    keyspaces: [{prefix: /, max_groups: -1}]\n",
			want: "max_groups: must not be negative",
		},
		{
			name: "duration without a unit",
			text: base + "    keyspaces: [{prefix: /, interval: 5}]\n",
			want: `interval: invalid duration "5": use a number with a unit`,
		},
		{
			name: "zero interval",
			text: base + "    keyspaces: [{prefix: /, interval: 0s}]\n",
			want: "interval: must not be zero or empty: omit the field to use the default of 1m",
		},
		{
			name: "invalid size",
			text: base + "    backups: [{name: b, path: /b, max_bytes_per_second: lots}]\n",
			want: `invalid size "lots"`,
		},
		{
			name: "invalid CIDR",
			text: base + "    allow_cidrs: [10.0.0.300/8]\n",
			want: ":4: clusters[0].allow_cidrs[0]: ",
		},
		{
			name: "invalid cluster name",
			text: "clusters: [{name: a/b, endpoints: [http://h:1]}]\n",
			want: `:1: clusters[0].name: invalid name "a/b"`,
		},
		{
			name: "duplicate cluster name",
			text: base + "  - {name: a, endpoints: [http://h:1]}\n",
			want: `:4: clusters[1].name: duplicate value "a"`,
		},
		{
			name: "no endpoints",
			text: "clusters: [{name: a}]\n",
			want: "clusters[0].endpoints: at least one",
		},
		{
			name: "unknown scheme",
			text: "clusters: [{name: a, endpoints: ['tcp://h:2379']}]\n",
			want: "endpoints[0]: invalid URL",
		},
		{
			name: "only a host",
			text: "clusters: [{name: a, endpoints: [h]}]\n",
			want: "endpoints[0]: invalid client URL",
		},
		{
			name: "socket without a path",
			text: "clusters: [{name: a, endpoints: ['unix://']}]\n",
			want: "endpoints[0]: invalid socket URL",
		},
		{
			name: "no port",
			text: "clusters: [{name: a, endpoints: [http://h]}]\n",
			want: "endpoints[0]: invalid client URL",
		},
		{
			name: "password in a URL",
			text: "clusters: [{name: a, endpoints: ['http://root:hunter2@h:1']}]\n",
			want: "endpoints[0]: a URL must not have a user",
		},
		{
			name: "duplicate endpoint",
			text: "clusters: [{name: a, endpoints: [http://h:1, http://H:1/]}]\n",
			want: `endpoints[1]: duplicate value "http://h:1"`,
		},
		{
			name: "TLS for http",
			text: "clusters: [{name: a, endpoints: [http://h:1], tls: {ca_file: ca.crt}}]\n",
			want: "tls: every endpoint is http://",
		},
		{
			name: "no CA file",
			text: base + "    tls: {ca_file: hunter2}\n",
			want: ":4: clusters[0].tls.ca_file: cannot read the file: no such file",
		},
		{
			name: "CA file without a certificate",
			text: base + "    tls: {ca_file: password}\n",
			want: "ca_file: the file has no certificate",
		},
		{
			name: "certificate without key",
			text: base + "    tls: {cert_file: client.crt}\n",
			want: "cert_file: a client certificate requires a key: set key_file",
		},
		{
			name: "wrong key",
			text: base + "    tls: {cert_file: client.crt, key_file: password}\n",
			want: "cert_file: cannot load the certificate and key",
		},
		{
			name: "user without password",
			text: base + "    auth: {username: root}\n",
			want: "username: a username requires a password: set password_file",
		},
		{
			name: "empty password",
			text: base + "    auth: {username: root, password_file: empty}\n",
			want: "password_file: the file is empty",
		},
		{
			name: "password over unverified TLS",
			text: base + "    auth: {username: root, password_file: password}\n    tls: {insecure_skip_verify: true}\n",
			want: ":5: clusters[0].tls.insecure_skip_verify: passwords are only sent over verified TLS: set ca_file instead",
		},
		{
			name: "metrics URL of an unknown endpoint",
			text: base + "    metrics_urls: {'https://x:1': 'http://x:2'}\n",
			want: "metrics_urls: https://x:1 is not an endpoint",
		},
		{
			name: "backup without a location",
			text: base + "    backups: [{name: b}]\n",
			want: "backups[0]: either path or objstore",
		},
		{
			name: "invalid time layout",
			text: base + "    backups: [{name: b, path: /b, time_from_name: YYYY-MM-DD}]\n",
			want: "time_from_name: the layout has no time",
		},
		{
			name: "file is not a manifest",
			text: "clusters: [{name: a, kubeadm_manifest: password}]\n",
			want: "kubeadm_manifest: not a pod manifest",
		},
		{
			name: "unknown action",
			text: actions + "    reboot: {}\n",
			want: ":6: remediation.actions.reboot: unknown field",
		},
		{
			name: "invalid selector",
			text: actions + "    defrag: {alerts: [alertname]}\n",
			want: "defrag.alerts[0]: expected a selector",
		},
		{
			name: "selector without quotes",
			text: actions + "    defrag: {alerts: [{alertname=A}]}\n",
			want: "defrag.alerts[0]: expected a selector in quotes",
		},
		{
			name: "selector that matches nearly every alert",
			text: actions + "    defrag: {alerts: ['{severity!=\"info\"}']}\n",
			want: "matches nearly every alert",
		},
		{
			name: "setting of a different action",
			text: actions + "    recover_space: {keep: 1h}\n",
			want: "recover_space.keep: unknown field",
		},
		{
			name: "fraction that is not a number",
			text: actions + "    defrag: {min_fragmentation: .nan}\n",
			want: "min_fragmentation: must be between 0 and 1",
		},
		{
			name: "prune pods",
			text: base + "remediation: {events: {prefix: /registry/pods/}}\n",
			want: "prefix: invalid prefix",
		},
		{
			name: "prune prefix within a namespace",
			text: base + "remediation: {events: {prefix: /registry/events/a/b/}}\n",
			want: "prefix: invalid prefix",
		},
		{
			name: "pattern without a cluster",
			text: base + "remediation: {clusters: [b*]}\n",
			want: `clusters[0]: there is no cluster "b*"`,
		},
		{
			name: "invalid pattern",
			text: base + "remediation: {clusters: ['[ab]']}\n",
			want: `clusters[0]: invalid name "[ab]"`,
		},
	}

	dir := fixtureDir(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := parse(filepath.Join(dir, "etcdops.yml"), []byte(test.text))
			checkError(t, err, test.want)
		})
	}
}

// TestErrorOrder verifies that decoding errors are reported in line order and that they suppress validation
// errors, which they may have caused.
func TestErrorOrder(t *testing.T) {
	const unknownFields = "b: 1\na: 2\n"
	invalidClusters := strings.Repeat("  - {}\n", 50)
	_, err := parse("etcdops.yml", []byte(unknownFields+base+invalidClusters))

	lines := strings.Split(fmt.Sprint(err), "\n")
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "etcdops.yml:1: b: ") {
		t.Errorf("want only the unknown fields b and a, got:\n%v", err)
	}
}

// goNames matches Go terms that mean nothing to an operator.
var goNames = regexp.MustCompile(`\b(int|int64|struct|interface|reflect)\b|map\[|\[\]|(config|yaml|time|netip)\.[A-Z]|!!|unmarshal`)

// checkError verifies that err is a single line that contains want but no secrets or Go terms. The tests use
// hunter2 as their secret.
func checkError(t *testing.T, err error, want string) {
	t.Helper()

	text := fmt.Sprint(err)
	if err == nil || !strings.Contains(text, want) || strings.Contains(text, "\n") {
		t.Errorf("got  %v\nwant one line with %s", err, want)
	}
	if strings.Contains(text, "hunter2") || goNames.MatchString(text) {
		t.Errorf("the error contains a secret or a Go term: %s", text)
	}
}

// TestCheckInterval checks that a store with frequent backups is listed often enough not to look stale.
func TestCheckInterval(t *testing.T) {
	for interval, want := range map[string]time.Duration{"24h": 5 * time.Minute, "2m": time.Minute} {
		c, err := parse("etcdops.yml", []byte(`clusters: [{name: a, endpoints: ["http://a:2379"], backups: [
			{name: b, objstore: {type: S3, config: {bucket: b}}, interval: `+interval+`}]}]`))
		must(t, err)
		if got := c.Clusters[0].Backups[0].CheckInterval; got != want {
			t.Errorf("interval %s: got check_interval %s, want %s", interval, got, want)
		}
	}
}

// TestListedActions checks that an action is on exactly if it is listed, and that the priority is fixed.
func TestListedActions(t *testing.T) {
	for text, want := range map[string][]string{
		"":                              nil,
		"remediation: {stable_for: 1m}": nil,
		"remediation: {actions: {defrag: {}, rescue: , compact: {dry_run: true}}}": {"rescue", "compact", "defrag"},
	} {
		c, err := parse("etcdops.yml", []byte(base+text))
		must(t, err)

		var got []string
		for _, trigger := range c.Remediation.Actions.Listed {
			got = append(got, trigger.Action)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	tests := map[string]struct {
		settings string
		want     string // empty if there must be no warning
	}{
		"default alerts":             {},
		"alert from another project": {settings: `alerts: ['{alertname="A"}']`},
		"no alerts":                  {settings: `alerts: []`},
		"misspelled alert":           {settings: `alerts: ['{alertname="EtcdFragmentedd"}']`, want: `there is no alert "EtcdFragmentedd"`},
		"short history":              {settings: `keep: 1m`, want: "keep: values below 5m"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			text := base + "remediation: {actions: {compact: {" + test.settings + "}}}\n"
			c, err := parse("etcdops.yml", []byte(text))
			must(t, err)
			checkWarning(t, c, test.want)
		})
	}
}

func TestWorldReadableSecret(t *testing.T) {
	dir := fixtureDir(t)
	must(t, os.Chmod(filepath.Join(dir, "password"), 0o644))

	c, err := parse(filepath.Join(dir, "etcdops.yml"), []byte(base+"    auth: {username: u, password_file: password}\n"))
	must(t, err)
	checkWarning(t, c, ":4: clusters[0].auth.password_file: the file is world-readable")
}

// checkWarning verifies that c has exactly one warning and that it contains want. If want is empty, c must have
// no warnings.
func checkWarning(t *testing.T, c *Config, want string) {
	t.Helper()

	if want == "" {
		if len(c.Warnings) > 0 {
			t.Errorf("unexpected warnings: %q", c.Warnings)
		}
		return
	}

	if len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], want) {
		t.Errorf("got warnings %q, want one with %q", c.Warnings, want)
	}
}

// TestEqual verifies that Equal ignores formatting and spelled-out defaults, so a reload restarts a cluster's
// collectors only if a setting has changed.
func TestEqual(t *testing.T) {
	text := base + "    backups: [{name: o, objstore: {type: S3, config: {bucket: b, key: 0123}}}]\n"
	parse := func(text string) Cluster {
		c, err := parse("etcdops.yml", []byte(text))
		must(t, err)
		return c.Clusters[0]
	}

	tests := map[string]struct {
		text string
		want bool
	}{
		"reformatted":          {text: "# new\n\n" + strings.Replace(text, "key: 0123}", "'key': 0123} # x\n    ", 1), want: true},
		"with defaults":        {text: text + "    probe_key: health\n    tls: {ca_file: ''}\n", want: true},
		"another object store": {text: strings.Replace(text, "0123", "123", 1), want: false},
		"no key counts":        {text: text + "    keyspaces: []\n", want: false},
	}

	for name, test := range tests {
		if got := parse(text).Equal(parse(test.text)); got != test.want {
			t.Errorf("%s: Equal returned %t, want %t", name, got, test.want)
		}
	}
}

// TestEndpointForms verifies that, as in etcdctl, HOST:PORT and unix: use TLS if any TLS option is set.
func TestEndpointForms(t *testing.T) {
	tests := []struct {
		endpoint   string
		withoutTLS string
		withTLS    string
	}{
		{endpoint: "Host:2379", withoutTLS: "http://host:2379", withTLS: "https://host:2379"},
		{endpoint: "[::1]:2379", withoutTLS: "http://[::1]:2379", withTLS: "https://[::1]:2379"},
		{endpoint: "unix://name:2379", withoutTLS: "unix://name:2379", withTLS: "unixs://name:2379"},
		{endpoint: "unix:///run/Etcd.sock", withoutTLS: "unix:///run/Etcd.sock", withTLS: "unixs:///run/Etcd.sock"},
		{endpoint: "unix:run/etcd.sock", withoutTLS: "unix:run/etcd.sock", withTLS: "unixs:run/etcd.sock"},
		{endpoint: "unixs://name:2379", withoutTLS: "unixs://name:2379", withTLS: "unixs://name:2379"},
	}

	check := func(endpoint string, tls TLS, want string) {
		c, err := FromFlags(Cluster{Endpoints: []string{endpoint}, TLS: tls, DataDirs: map[string]string{endpoint: "/data"}})
		must(t, err)

		if got := c.Clusters[0]; got.Endpoints[0] != want || got.DataDirs[want] == "" {
			t.Errorf("%s with %+v: got %v and %v, want %s", endpoint, tls, got.Endpoints, got.DataDirs, want)
		}
	}
	for _, test := range tests {
		check(test.endpoint, TLS{}, test.withoutTLS)
		check(test.endpoint, TLS{ServerName: "etcd"}, test.withTLS)
	}
}

func TestFlags(t *testing.T) {
	dir := fixtureDir(t)
	path := func(name string) string { return filepath.Join(dir, name) }
	https := []string{"https://h:1"}

	t.Run("the manifest only fills in missing settings", func(t *testing.T) {
		c, err := FromFlags(Cluster{
			KubeadmManifest: path("etcd.yaml"),
			Endpoints:       https,
			TLS:             TLS{CertFile: path("client.crt"), KeyFile: path("client.key")},
		})
		must(t, err)

		wantTLS := TLS{CAFile: path("ca.crt"), CertFile: path("client.crt"), KeyFile: path("client.key")}
		if got := c.Clusters[0]; !slices.Equal(got.Endpoints, https) || got.TLS != wantTLS {
			t.Errorf("got %v with %+v, want %v with %+v", got.Endpoints, got.TLS, https, wantTLS)
		}
	})

	t.Run("errors name the flag", func(t *testing.T) {
		tests := []struct {
			flags Cluster
			want  string
		}{
			{
				flags: Cluster{Endpoints: []string{"tcp://h:2379"}},
				want:  "--etcd.endpoints: invalid URL",
			},
			{
				flags: Cluster{Endpoints: https, TLS: TLS{CAFile: "hunter2"}},
				want:  "--etcd.ca-file: cannot read the file",
			},
			{
				flags: Cluster{Endpoints: https, TLS: TLS{KeyFile: path("client.key")}},
				want:  "--etcd.key-file: a key requires a client certificate: set --etcd.cert-file",
			},
			{
				flags: Cluster{Endpoints: https, Auth: Auth{Username: "u"}},
				want:  "--etcd.username: a username requires a password: set --etcd.password-file",
			},
			{
				flags: Cluster{Endpoints: []string{"http://h:1"}, TLS: TLS{ServerName: "etcd"}},
				want:  "TLS flags: every endpoint is http://",
			},
			{
				flags: Cluster{Endpoints: https, Backups: []Backup{{Name: "b", Path: "/b/["}}},
				want:  "--backup.path: invalid pattern",
			},
			{
				flags: Cluster{KubeadmManifest: path("none")},
				want:  "--etcd.kubeadm-manifest: cannot read the file",
			},
			{
				flags: Cluster{KubeadmManifest: path("password")},
				want:  "--etcd.kubeadm-manifest: not a pod manifest",
			},
			{
				flags: Cluster{KubeadmManifest: manifestWithMissingCA(t, dir)},
				want:  "--etcd.kubeadm-manifest: load kubeadm's TLS file " + path("gone/ca.crt"),
			},
		}

		for _, test := range tests {
			_, err := FromFlags(test.flags)
			checkError(t, err, test.want)
		}
	})
}

// manifestWithMissingCA copies the kubeadm manifest, points the copy at a missing CA file, and returns the
// copy's path.
func manifestWithMissingCA(t *testing.T, dir string) string {
	t.Helper()

	manifest, err := os.ReadFile(filepath.Join(dir, "etcd.yaml"))
	must(t, err)

	name := filepath.Join(dir, "moved.yaml")
	must(t, os.WriteFile(name, []byte(strings.Replace(string(manifest), "ca.crt", "gone/ca.crt", 1)), 0o600))
	return name
}

// TestShippedConfigurations loads every configuration in deploy/ and in the documentation. The only
// acceptable errors are about missing files, such as certificates.
func TestShippedConfigurations(t *testing.T) {
	texts := map[string]string{}
	for _, root := range []string{"../../README.md", "../../docs", "../../deploy"} {
		maps.Copy(texts, findConfigurations(t, root))
	}
	if len(texts) < 8 {
		t.Errorf("found only %d configurations, want at least 8", len(texts))
	}

	for name, text := range texts {
		_, err := parse("etcdops.yml", []byte(text))
		if err == nil {
			continue
		}

		for line := range strings.Lines(err.Error()) {
			if !strings.Contains(line, "no such file") {
				t.Errorf("%s: %s", name, line)
			}
		}
	}
}

// findConfigurations returns the .yml files and Markdown code blocks under root that define clusters, keyed
// by location.
func findConfigurations(t *testing.T, root string) map[string]string {
	t.Helper()

	yamlBlock := regexp.MustCompile("(?s)```yaml\n(.*?)```")
	definesClusters := regexp.MustCompile(`(?m)^clusters:`)
	texts := map[string]string{}

	must(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if path == "../../deploy/helm" { // chart values have a different schema
			return filepath.SkipDir
		}
		if err != nil || entry.IsDir() || !slices.Contains([]string{".md", ".yml"}, filepath.Ext(path)) {
			return err
		}

		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		blocks := []string{string(data)}
		if filepath.Ext(path) == ".md" {
			blocks = nil
			for _, match := range yamlBlock.FindAllStringSubmatch(string(data), -1) {
				blocks = append(blocks, match[1])
			}
		}

		for i, block := range blocks {
			if definesClusters.MatchString(block) {
				texts[fmt.Sprintf("%s[%d]", path, i)] = block
			}
		}
		return nil
	}))
	return texts
}

// FuzzParse verifies that Parse returns either a configuration with clusters or an error that names the file.
func FuzzParse(f *testing.F) {
	seeds := []string{
		example(f, "."),
		"",
		base,
		"a: &a [*a]",
		"? [a]\n: b\n",
		base + "    <<: [{tls: }]\n",
		"clusters: [{name: !!binary aGk=, keyspaces: {}}]",
		"\x00",
		"%YAML 9\n",
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		c, err := parse("etcdops.yml", []byte(text))

		hasClusters := c != nil && len(c.Clusters) > 0
		if hasClusters != (err == nil) {
			t.Errorf("got configuration %+v with error %v", c, err)
		}
		if err != nil && !strings.HasPrefix(err.Error(), "etcdops.yml:") {
			t.Errorf("the error does not name the file: %v", err)
		}
	})
}
