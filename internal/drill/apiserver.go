// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// APIServer describes the kube-apiserver to start on the restored data.
type APIServer struct {
	// Binary is the absolute path to the kube-apiserver binary. If it is empty, no API server is started.
	Binary string
	// Flags are passed to kube-apiserver in addition to the flags that the drill sets.
	Flags []string
	// EncryptionFile is the absolute path to the cluster's EncryptionConfiguration, if any.
	EncryptionFile string
	// AllowKMS must be true if EncryptionFile has a KMS provider.
	AllowKMS bool
	// Ignore lists the resources to skip, named as they appear in etcd keys.
	Ignore []string
	// Get selects a single object to read. If it is nil, all objects are read.
	Get *ObjectRef
}

const (
	readyTimeout   = 2 * time.Minute
	pollInterval   = 100 * time.Millisecond
	memoryLimitEnv = "GOMEMLIMIT=2GiB" // a soft limit, above which the garbage collector runs more often

	// egressConfig routes kube-apiserver's connections to webhooks, aggregated API servers, and nodes
	// through a nonexistent socket so that they all fail.
	egressConfig = `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- {name: cluster, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /nonexistent}}}}
- {name: controlplane, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /nonexistent}}}}
`
)

// setupError means that the host or the drill's flags are at fault rather than the snapshot.
type setupError struct{ error }

// failedCheckPattern matches the failed checks in a response from /readyz.
var failedCheckPattern = regexp.MustCompile(`\[-\].*`)

// kmsProvider matches a KMS provider in an EncryptionConfiguration written in either YAML or JSON.
var kmsProvider = regexp.MustCompile(`\bkms"?\s*:`)

// check checks that the binary runs and that the encryption configuration may be used.
func (a APIServer) check() error {
	if a.Binary == "" {
		return nil
	}

	cmd := exec.Command(a.Binary, "--version") //nolint:gosec,noctx // chosen by the user; exits immediately
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("--kube-apiserver: %s --version: %w", a.Binary, err)
	}
	if a.EncryptionFile == "" {
		return nil
	}

	text, err := os.ReadFile(a.EncryptionFile)
	if err != nil {
		return fmt.Errorf("--encryption-provider-config: %w", err)
	}
	if kmsProvider.Match(text) && !a.AllowKMS {
		return fmt.Errorf("%s contains a KMS provider: add --allow-kms to let the drill send requests to the KMS",
			a.EncryptionFile)
	}
	return nil
}

// checkObjects starts a kube-apiserver on the member and reads the objects through it.
func (m *member) checkObjects(ctx context.Context, o APIServer) error {
	if m.result.Keys == 0 {
		return errors.New("the snapshot has no keys")
	}
	if len(m.keyCounts) == 0 {
		return &setupError{fmt.Errorf("the snapshot has no keys under %s: "+
			"if the cluster has another --etcd-prefix, run the drill without --kube-apiserver", kubernetes.DefaultRoot)}
	}
	m.beginStage(stageAPIServer)

	// Delete the objects that would make kube-apiserver call other services. These objects are still
	// checked because all reads use the restored revision, which precedes the deletion.
	for _, resource := range []string{kubernetes.APIServices, kubernetes.ValidatingWebhooks, kubernetes.MutatingWebhooks} {
		prefix := kubernetes.ResourcePrefix(kubernetes.DefaultRoot, resource)
		if _, err := m.client.Delete(ctx, prefix, clientv3.WithPrefix()); err != nil {
			return fmt.Errorf("remove %s: %w", resource, err)
		}
	}

	config, flags, err := writeAPIServerConfig(ctx)
	if err != nil {
		return err
	}
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return err
	}

	if o.EncryptionFile != "" {
		flags = append(flags, "--encryption-provider-config="+o.EncryptionFile)
	}
	ctx, stop := startAPIServer(ctx, o.Binary, append(flags, o.Flags...))
	defer stop()

	// If kube-apiserver has exited, report the reason for the exit rather than the resulting request
	// error.
	err = m.queryAPIServer(ctx, config, client, o)
	return cmp.Or(context.Cause(ctx), err)
}

// queryAPIServer waits for kube-apiserver to start, reads the objects, and then checks that kube-apiserver
// becomes fully ready.
func (m *member) queryAPIServer(
	ctx context.Context, config *rest.Config, client *discovery.DiscoveryClient, o APIServer,
) error {
	// The informers sync only if every object can be read, so do not wait for them yet. Continue even if
	// kube-apiserver is not ready, because reading the objects may reveal the cause.
	readyErr := awaitReady(ctx, client, "/readyz?exclude=informer-sync")

	m.beginStage(stageObjects)
	if err := m.readObjects(ctx, config, client, o); err != nil {
		return err
	}

	// Skip the readiness check if only one object was requested, or if the result already reports
	// unreadable objects, which would keep the informers from syncing.
	if o.Get != nil || len(m.result.Unreadable) > 0 {
		return nil
	}
	if readyErr != nil {
		return readyErr
	}
	return awaitReady(ctx, client, "/readyz")
}

// writeAPIServerConfig writes the files that kube-apiserver needs to the current directory. It returns the
// client configuration and the flags for kube-apiserver.
func writeAPIServerConfig(ctx context.Context) (*rest.Config, []string, error) {
	certificate, key, err := cert.GenerateSelfSignedCertKeyWithOptions(cert.SelfSignedCertKeyOptions{
		Host:   "127.0.0.1",
		MaxAge: 24 * time.Hour,
	})
	if err != nil {
		return nil, nil, err
	}

	token := rand.Text()
	files := map[string]string{
		"tls.crt":     string(certificate),
		"tls.key":     string(key),
		"egress.yaml": egressConfig,
		"tokens.csv":  token + ",drill,drill\n", // token, username, UID
	}
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			return nil, nil, err
		}
	}

	// Find a free port and release it for kube-apiserver.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	address := listener.Addr().(*net.TCPAddr)

	config := &rest.Config{
		Host:            "https://" + address.String(),
		BearerToken:     token,
		QPS:             -1, // no client-side rate limit
		TLSClientConfig: rest.TLSClientConfig{CAData: certificate},
	}
	return config, apiServerFlags(address.Port), listener.Close()
}

// apiServerFlags returns the flags for an isolated kube-apiserver that uses the files from writeAPIServerConfig.
func apiServerFlags(port int) []string {
	return []string{
		"--etcd-servers=unix://" + socket,
		"--etcd-compaction-interval=0",

		"--bind-address=127.0.0.1",
		fmt.Sprintf("--secure-port=%d", port),
		"--advertise-address=192.0.2.1", // required, but not used
		"--tls-cert-file=tls.crt",
		"--tls-private-key-file=tls.key",

		"--anonymous-auth=false",
		"--token-auth-file=tokens.csv",
		"--authorization-mode=AlwaysAllow",
		"--service-account-issuer=drill",
		"--service-account-key-file=tls.key",
		"--service-account-signing-key-file=tls.key",

		"--egress-selector-config-file=egress.yaml",
		"--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook",
		"--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=10.96.0.0/16",

		"--watch-cache=false",
		"--enable-priority-and-fairness=false",
		"--runtime-config=api/all=true",
	}
}

// startAPIServer starts kube-apiserver. When the process exits, the returned context is canceled, with the
// reason for the exit as its cause. The stop function kills the process and waits for it to exit.
func startAPIServer(ctx context.Context, program string, flags []string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	cmd := exec.CommandContext(ctx, program, flags...) //nolint:gosec // chosen by the user
	var stderr tailBuffer
	cmd.Env = []string{memoryLimitEnv}
	cmd.Stderr = &stderr

	exited := make(chan struct{})
	go func() {
		defer close(exited)
		err := cmd.Run()
		reason := fmt.Errorf("kube-apiserver exited: %w: %s", err, exitReason(stderr.String()))

		// kube-apiserver exits with 1 if it rejects its flags or cannot listen. If it fails on the data, it panics
		// or logs a fatal error, and exits with 2 or 255.
		if wasKilled(err) || cmd.ProcessState.ExitCode() == 1 {
			reason = &setupError{reason}
		}
		cancel(reason)
	}()

	return ctx, func() {
		cancel(nil)
		<-exited
	}
}

// awaitReady polls a readiness endpoint until it succeeds or readyTimeout has passed.
func awaitReady(ctx context.Context, client *discovery.DiscoveryClient, path string) error {
	var body []byte
	isReady := func(ctx context.Context) (bool, error) {
		var err error
		body, err = client.RESTClient().Get().RequestURI(path).DoRaw(ctx)
		return err == nil, nil
	}

	err := wait.PollUntilContextTimeout(ctx, pollInterval, readyTimeout, true, isReady)
	if err != nil {
		return fmt.Errorf("kube-apiserver is not ready after %v; failed checks: %s",
			readyTimeout, failedCheckPattern.FindAll(body, -1))
	}
	return nil
}
