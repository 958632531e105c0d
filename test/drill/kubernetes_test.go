// SPDX-License-Identifier: Apache-2.0

//go:build slow

package drill

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/client-go/util/cert"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// isolationScript is a shell script that runs a command in a network namespace and counts the outgoing
// packets. The namespace has a default route, so every attempt to reach another host is counted.
const isolationScript = `ip link set lo up && ip link add out type veth peer name sink &&
ip link set out arp off addrgenmode none up && ip link set sink addrgenmode none up &&
ip addr add 10.0.0.2/8 dev out && ip route add default dev out || exit 99
"$@"; status=$?
awk '/out:/ {print "packets out:", $11}' /proc/net/dev >&2
exit $status`

// configMapCount is large enough that listing the ConfigMaps takes more than one page.
const configMapCount = 600

// cluster is a real kube-apiserver backed by a real etcd member.
type cluster struct {
	testing.TB
	*lab.Lab
	program string
	dir     string
	address string
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	l, err := lab.Start(t.Context(), lab.Options{Members: 1, TLS: lab.Plain})
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	program, err := stack.Tool(repositoryRoot, "kube-apiserver")
	must(t, err)
	return &cluster{TB: t, Lab: l, program: program, dir: t.TempDir()}
}

// writeEncryptionConfig writes an EncryptionConfiguration and returns its path. The first key encrypts,
// and all of the keys can decrypt.
func (c *cluster) writeEncryptionConfig(keys ...string) string {
	text := `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aesgcm:
      keys:
`
	for _, key := range keys {
		secret := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%032s", key)) // pad to an AES-256 key
		text += fmt.Sprintf("      - {name: %s, secret: %s}\n", key, secret)
	}

	name := filepath.Join(c.dir, strings.Join(keys, "-")+".yaml")
	must(c, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// withAPIServer runs kube-apiserver for the duration of fn.
func (c *cluster) withAPIServer(encryption string, fn func()) {
	c.Helper()
	_, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, nil)
	keyFile := filepath.Join(c.dir, "sa.key")
	tokens := filepath.Join(c.dir, "tokens.csv")
	must(c, err, os.WriteFile(keyFile, key, 0o600),
		os.WriteFile(tokens, []byte("token,admin,admin,system:masters\n"), 0o600))

	address, release, err := lab.FreeAddress()
	must(c, err)
	defer release()
	c.address = address

	cmd := exec.CommandContext(context.WithoutCancel(c.Context()), c.program,
		"--etcd-servers="+c.Endpoints()[0],
		"--bind-address=127.0.0.1",
		"--secure-port="+strings.TrimPrefix(address, "127.0.0.1:"),
		"--advertise-address=192.0.2.1",
		"--cert-dir="+c.dir,
		"--token-auth-file="+tokens,
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file="+keyFile,
		"--service-account-signing-key-file="+keyFile,
		"--disable-admission-plugins=ServiceAccount,ValidatingAdmissionWebhook",
		"--service-cluster-ip-range=10.43.0.0/16",
		"--encryption-provider-config="+encryption)
	process, err := child.Start(cmd)
	must(c, err)
	defer func() { _ = process.Stop(20 * time.Second) }()

	c.await("/readyz")
	fn()
}

func (c *cluster) request(method, path, body string) error {
	_, err := c.send(method, path, "application/json", body)
	return err
}

// send sends a request to the API server and returns the response body.
func (c *cluster) send(method, path, contentType, body string) (string, error) {
	request, err := http.NewRequestWithContext(c.Context(), method, "https://"+c.address+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer token")
	request.Header.Set("Content-Type", contentType)

	client := http.Client{Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		DisableKeepAlives: true,
	}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		return "", fmt.Errorf("%s: %s: %w", path, text, err)
	}
	return string(text), nil
}

// await waits until a GET request for path succeeds.
func (c *cluster) await(path string) {
	c.Helper()
	must(c, stack.Await(c.Context(), deadline, path, func() error {
		return c.request(http.MethodGet, path, "")
	}))
}

func (c *cluster) create(path, format string, args ...any) {
	c.Helper()
	must(c, c.request(http.MethodPost, path, fmt.Sprintf(format, args...)))
}

// takeSnapshot applies ops directly to etcd, saves a snapshot, and returns the snapshot's path.
func (c *cluster) takeSnapshot(name string, ops ...clientv3.Op) string {
	c.Helper()
	client, err := c.Client()
	must(c, err)
	for _, op := range ops {
		_, err := client.Do(c.Context(), op)
		must(c, err)
	}

	file := filepath.Join(c.dir, name+".db")
	must(c, c.Snapshot(c.Context(), file))
	return file
}

// drillOutput is everything that a drill process produces.
type drillOutput struct {
	result  backup.DrillResult // zero if no result file was written
	process *os.ProcessState
	stdout  string
	stderr  string
}

// runDrill runs etcd_restore_drill in a network namespace and checks that it sends no packets to other
// hosts.
func (c *cluster) runDrill(snapshot, encryption string, args ...string) drillOutput {
	c.Helper()
	name := filepath.Join(c.TempDir(), "result.json")
	args = append(args,
		"--snapshot="+snapshot,
		"--directory="+c.TempDir(),
		"--result-file="+name,
		"--kube-apiserver="+c.program)
	if encryption != "" {
		args = append(args, "--encryption-provider-config="+encryption)
	}

	var out, log bytes.Buffer
	cmd := isolatedCommand(c.Context(), drillBinary, args...)
	cmd.Stdout = &out
	cmd.Stderr = &log
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		c.Fatal(err)
	}
	if !strings.Contains(log.String(), "packets out: 0\n") {
		c.Errorf("the drill tried to reach another host:\n%s", &log)
	}

	result, err := backup.ReadDrillResult(name)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		c.Error(err)
	}
	return drillOutput{result: result, process: cmd.ProcessState, stdout: out.String(), stderr: log.String()}
}

// isolatedCommand returns a command that runs a program through isolationScript.
func isolatedCommand(ctx context.Context, program string, args ...string) *exec.Cmd {
	args = append([]string{"-rn", "sh", "-c", isolationScript, "sh", program}, args...)
	return exec.CommandContext(ctx, "unshare", args...)
}

// createObjects creates ordinary objects, plus everything that makes an API server call other hosts: an
// aggregated API, an admission webhook, and a conversion webhook.
func (c *cluster) createObjects() {
	c.Helper()
	const crd = `{"metadata": {"name": "%[1]s.example.com"},
		"spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "%[1]s", "kind": "%[2]s"},
		"conversion": %[3]s,
		"versions": [{"name": "v1", "served": true, "storage": true, "schema": %[4]s},
		{"name": "v2", "served": true, "storage": false, "schema": %[4]s}]}}`

	const anySchema = `{"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}`
	const webhook = `{"metadata": {"name": "policy"}, "webhooks": [{"name": "policy.example.com",
		"sideEffects": "None", "admissionReviewVersions": ["v1"], "clientConfig": {"url": "https://10.1.2.3/"},
		"rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*"], "operations": ["*"]}]}]}`

	const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
	const widgets = "/apis/example.com/v1/namespaces/default/"

	for i := range configMapCount {
		c.create("/api/v1/namespaces/default/configmaps",
			`{"metadata": {"name": "settings-%d"}, "data": {"a": "b"}}`, i)
	}
	c.create("/api/v1/namespaces/default/secrets",
		`{"metadata": {"name": "old"}, "stringData": {"password": "hunter2"}}`)

	c.create(crds, crd, "widgets", "Widget", `{"strategy": "None"}`, anySchema)
	c.create(crds, crd, "services", "Service", `{"strategy": "None"}`, anySchema) // same name as a core resource
	c.create(crds, crd, "gadgets", "Gadget",
		`{"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"],
				"clientConfig": {"url": "https://10.1.2.3/"}}}`, anySchema)
	c.await(widgets + "widgets")
	c.await(widgets + "gadgets")
	c.create(widgets+"widgets",
		`{"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "a"}, "size": 12345678901}`)
	c.create(widgets+"gadgets", `{"apiVersion": "example.com/v1", "kind": "Gadget", "metadata": {"name": "a"}}`)

	c.create("/apis/apiregistration.k8s.io/v1/apiservices", `{"metadata": {"name": "v1beta1.metrics.k8s.io"},
			"spec": {"group": "metrics.k8s.io", "version": "v1beta1",
			"service": {"namespace": "default", "name": "kubernetes"}, "groupPriorityMinimum": 100,
			"versionPriority": 100, "insecureSkipTLSVerify": true}}`)
	c.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", webhook)
}

// TestKubernetes runs drills on valid and damaged snapshots of a real API server's data and then tests the
// get command.
func TestKubernetes(t *testing.T) {
	// Verify first that the isolation detects a packet.
	out, err := isolatedCommand(t.Context(), "bash", "-c", "echo >/dev/udp/10.1.2.3/9").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "packets out: 1\n") {
		t.Fatalf("a packet that leaves the network namespace is not counted: %v\n%s", err, out)
	}

	c := newCluster(t)
	one := c.writeEncryptionConfig("one")
	two := c.writeEncryptionConfig("two")
	both := c.writeEncryptionConfig("two", "one")
	c.withAPIServer(one, c.createObjects)
	good := c.takeSnapshot("good")
	c.withAPIServer(both, func() {
		c.create("/api/v1/namespaces/default/secrets", `{"metadata": {"name": "new"}}`)
	})
	rotated := c.takeSnapshot("rotated")

	// Add an API version and a resource that this kube-apiserver does not know.
	newer := c.takeSnapshot("newer",
		clientv3.OpPut("/registry/deployments/default/web",
			`{"apiVersion": "apps/v3", "kind": "Deployment", "metadata": {"namespace": "default", "name": "web"}}`),
		clientv3.OpPut("/registry/gizmos/default/web",
			`{"apiVersion": "apps/v3", "kind": "Gizmo", "metadata": {"namespace": "default", "name": "web"}}`))
	// Remove those again, and add two other defects: a missing CRD and an undecodable pod.
	broken := c.takeSnapshot("broken",
		clientv3.OpDelete("/registry/deployments/default/web"),
		clientv3.OpDelete("/registry/gizmos/default/web"),
		clientv3.OpDelete("/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com"),
		clientv3.OpPut("/registry/pods/default/web", "k8s"))

	complete, err := os.ReadFile(good)
	truncated := filepath.Join(c.dir, "truncated.db")
	must(t, err, os.WriteFile(truncated, complete[:len(complete)/2], 0o600))

	for _, test := range []struct {
		name       string
		snapshot   string
		encryption string
		reason     string // empty if the drill must succeed
		failures   map[string]int64
	}{
		{name: "good", snapshot: good, encryption: one},
		{name: "both keys", snapshot: rotated, encryption: both},
		{
			name:       "wrong key",
			snapshot:   good,
			encryption: two,
			reason:     "1 secrets (encryption_key)",
			failures:   map[string]int64{"encryption_key": 1},
		},
		{
			name:       "half-rotated key",
			snapshot:   rotated,
			encryption: two,
			reason:     "1 secrets (encryption_key)",
			failures:   map[string]int64{"encryption_key": 1},
		},
		{
			name:       "newer Kubernetes",
			snapshot:   newer,
			encryption: both,
			reason:     "1 deployments (unknown_api), 1 gizmos (unknown_api)",
			failures:   map[string]int64{"unknown_api": 2},
		},
		{
			name:       "no definition",
			snapshot:   broken,
			encryption: both,
			reason:     "1 example.com/widgets (no_definition), 1 pods (undecodable)",
			failures:   map[string]int64{"no_definition": 1, "undecodable": 1},
		},
		{name: "truncated", snapshot: truncated, encryption: one, reason: "truncated"},
	} {
		out := c.runDrill(test.snapshot, test.encryption)
		result := out.result
		t.Logf("%s: %+v", test.name, result)

		wantSuccess := test.reason == ""
		if out.process.Success() != wantSuccess || result.Success != wantSuccess {
			t.Errorf("%s: %v, %+v, want success %t\n%s", test.name, out.process, result, wantSuccess, out.stderr)
		}
		if !strings.Contains(result.Reason, test.reason) || !maps.Equal(result.Failures, test.failures) {
			t.Errorf("%s: got %+v, want %q and %v\n%s", test.name, result, test.reason, test.failures, out.stderr)
		}
		if strings.Contains(out.stderr, "hunter2") {
			t.Errorf("%s: the log contains a secret", test.name)
		}
		if !wantSuccess {
			continue
		}

		if result.Objects < configMapCount || result.Resources < 10 || result.RecoverySeconds["start kube-apiserver"] <= 0 {
			t.Errorf("%s: the result is incomplete: %+v", test.name, result)
		}
		const skipped = `msg="resource not checked" resource=example.com/gadgets reason=conversion_webhook objects=1`
		if !strings.Contains(out.stderr, skipped) {
			t.Errorf("%s: the log does not mention the resource that needs a webhook:\n%s", test.name, out.stderr)
		}
	}

	// A drill with wrong settings says nothing about the backup.
	otherPrefix := c.takeSnapshot("other-prefix",
		clientv3.OpDelete("/registry/", clientv3.WithPrefix()), clientv3.OpPut("/kubernetes.io/pods/default/web", "k8s"))
	for want, out := range map[string]drillOutput{
		"unknown flag: --typo":         c.runDrill(good, one, "--kube-apiserver-flag=--typo"),
		"--encryption-provider-config": c.runDrill(good, ""),
		"--etcd-prefix":                c.runDrill(otherPrefix, one),
	} {
		if out.process.ExitCode() != exitNotRun || !out.result.Time.IsZero() || !strings.Contains(out.stderr, want) {
			t.Errorf("%v, %+v, want no result and %q:\n%s", out.process, out.result, want, out.stderr)
		}
	}

	for _, test := range []struct {
		args  string
		want  string // expected substring of stdout
		fails string // expected substring of stderr; empty if the command must succeed
	}{
		{args: "get cm settings-7", want: "data:\n  a: b\n"},
		{args: "get Widget a -n default", want: "size: 12345678901\n"},
		{args: "get validatingwebhookconfigurations policy", want: "name: policy.example.com\n"},
		{args: "get service kubernetes", want: "apiVersion: v1\n"},
		{args: "get secret old --show-secrets", want: "password: aHVudGVyMg==\n"},
		{args: "get secret old", fails: "--show-secrets"},
		{args: "get secret none --show-secrets", fails: "secrets none: not found"},
		{args: "get nonsense x", fails: "unknown kind or resource nonsense"},
	} {
		out := c.runDrill(good, one, strings.Fields(test.args)...)
		hasOutput := strings.Contains(out.stdout, test.want) && strings.Contains(out.stderr, test.fails)
		wantSuccess := test.fails == ""
		if out.process.Success() != wantSuccess || !hasOutput {
			t.Errorf("%s: %v, want %q %q:\n%s%s", test.args, out.process, test.want, test.fails, out.stdout, out.stderr)
		}
		if !out.result.Time.IsZero() {
			t.Errorf("%s: a result file was written: %+v", test.args, out.result)
		}
	}
}

// BenchmarkKubernetes measures a drill with many copies of a 1 kB ConfigMap.
func BenchmarkKubernetes(b *testing.B) {
	for _, objects := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("objects=", objects), func(b *testing.B) {
			c := newCluster(b)
			encryption := c.writeEncryptionConfig("one")
			c.withAPIServer(encryption, func() {
				c.create("/api/v1/namespaces/default/configmaps",
					`{"metadata": {"name": "settings-000000"}, "data": {"a": "%01000d"}}`, 0)
			})

			client, err := c.Client()
			must(b, err)
			first, err := client.Get(b.Context(), "/registry/configmaps/default/settings-000000")
			must(b, err)

			// Write the copies directly to etcd, which is much faster than going through the API server.
			const batchSize = 100 // etcd allows 128 operations per transaction by default
			for i := 1; i < objects; i += batchSize {
				var ops []clientv3.Op
				for j := i; j < min(i+batchSize, objects); j++ {
					name := fmt.Sprintf("settings-%06d", j)
					value := strings.ReplaceAll(string(first.Kvs[0].Value), "settings-000000", name)
					ops = append(ops, clientv3.OpPut("/registry/configmaps/default/"+name, value))
				}
				_, err := client.Txn(b.Context()).Then(ops...).Commit()
				must(b, err)
			}

			snapshot := c.takeSnapshot("large")
			for b.Loop() {
				out := c.runDrill(snapshot, encryption)
				if !out.result.Success || out.result.Objects < int64(objects) {
					b.Fatalf("%+v\n%s", out.result, out.stderr)
				}

				b.ReportMetric(out.result.RecoverySeconds["start kube-apiserver"], "s/api-server-ready")
				b.ReportMetric(out.process.UserTime().Seconds()+out.process.SystemTime().Seconds(), "cpu-s/op")
				b.ReportMetric(float64(out.process.SysUsage().(*syscall.Rusage).Maxrss)/1024, "MB/largest-process")
			}
		})
	}
}
