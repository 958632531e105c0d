// SPDX-License-Identifier: Apache-2.0

package member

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

// APIServer selects a kube-apiserver and what to ask it for.
type APIServer struct {
	Program string
	Flags   []string // additional ones
	Ignore  []string // resources whose keys it need not know
	Get     *Name    // only read this object
}

const (
	readyTimeout = 2 * time.Minute
	pollInterval = 100 * time.Millisecond
	memoryLimit  = "GOMEMLIMIT=2GiB" // above it, garbage collection takes more time

	// egress makes every connection fail that kube-apiserver opens to webhooks, aggregated API
	// servers and nodes.
	egress = `apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- {name: cluster, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /nonexistent}}}}
- {name: controlplane, connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: /nonexistent}}}}
`
)

// errKilled says nothing about the snapshot.
var errKilled = errors.New("kube-apiserver was killed, possibly because of a lack of memory") //nolint:gochecknoglobals // a constant

var failedChecks = regexp.MustCompile(`\[-\].*`) //nolint:gochecknoglobals // a constant

// askAPIServer starts a kube-apiserver on the member and reads the objects.
func (m *member) askAPIServer(ctx context.Context, o APIServer) error {
	if len(m.resources) == 0 {
		return errors.New("the snapshot has no keys below " + kubernetes.DefaultRoot)
	}
	m.begin(StageAPIServer)
	// The restored revision, which is read later, still has these objects.
	for _, resource := range []string{kubernetes.APIServices, kubernetes.ValidatingWebhooks, kubernetes.MutatingWebhooks} {
		prefix := kubernetes.ResourcePrefix(kubernetes.DefaultRoot, resource)
		if _, err := m.client.Delete(ctx, prefix, clientv3.WithPrefix()); err != nil {
			return fmt.Errorf("remove %s: %w", resource, err)
		}
	}
	config, flags, err := configure(ctx)
	if err != nil {
		return err
	}
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return err
	}
	ctx, stop := start(ctx, o.Program, append(flags, o.Flags...))
	defer stop()
	// Informers wait until every object can be read.
	notReady := ready(ctx, client, "/readyz?exclude=informer-sync")
	m.begin(StageObjects)
	err = m.readObjects(ctx, config, client, o)
	if err == nil && o.Get == nil && len(m.found.Problems) == 0 { // problems would explain why it is not ready
		if err = notReady; err == nil {
			err = ready(ctx, client, "/readyz")
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}

// configure writes the files of kube-apiserver and returns its flags and the client's
// configuration.
func configure(ctx context.Context) (*rest.Config, []string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	address := listener.Addr().(*net.TCPAddr)
	token := rand.Text()
	certificate, key, err := cert.GenerateSelfSignedCertKeyWithOptions(cert.SelfSignedCertKeyOptions{Host: "127.0.0.1", MaxAge: 24 * time.Hour})
	err = errors.Join(err, listener.Close())
	for name, text := range map[string]string{"tls.crt": string(certificate), "tls.key": string(key), "egress.yaml": egress, "tokens.csv": token + ",drill,drill\n"} {
		err = errors.Join(err, os.WriteFile(name, []byte(text), 0o600))
	}
	config := &rest.Config{Host: "https://" + address.String(), BearerToken: token, QPS: -1, TLSClientConfig: rest.TLSClientConfig{CAData: certificate}}
	return config, []string{
		"--etcd-servers=unix://" + socket, "--etcd-compaction-interval=0",
		"--bind-address=127.0.0.1", fmt.Sprintf("--secure-port=%d", address.Port), "--advertise-address=192.0.2.1", // nothing uses this address
		"--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key", "--token-auth-file=tokens.csv", "--authorization-mode=AlwaysAllow",
		"--service-account-issuer=drill", "--service-account-key-file=tls.key", "--service-account-signing-key-file=tls.key",
		"--egress-selector-config-file=egress.yaml", "--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook",
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
		"--watch-cache=false", "--enable-priority-and-fairness=false", "--runtime-config=api/all=true",
	}, err
}

// start starts kube-apiserver. When it exits, the context ends with the reason.
func start(ctx context.Context, program string, flags []string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	cmd := exec.CommandContext(ctx, program, flags...) //nolint:gosec // chosen by the user
	var log tail
	cmd.Env, cmd.Stderr = []string{memoryLimit}, &log
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		err := cmd.Run()
		if killed(err) {
			cancel(errKilled)
		}
		cancel(fmt.Errorf("kube-apiserver exited: %w: %s", err, exitReason(log.String())))
	}()
	return ctx, func() {
		cancel(nil)
		<-exited
	}
}

// ready waits until the path answers 200.
func ready(ctx context.Context, client *discovery.DiscoveryClient, path string) error {
	var text []byte
	err := wait.PollUntilContextTimeout(ctx, pollInterval, readyTimeout, true, func(ctx context.Context) (bool, error) {
		var err error
		text, err = client.RESTClient().Get().RequestURI(path).DoRaw(ctx)
		return err == nil, nil
	})
	if err != nil {
		return fmt.Errorf("kube-apiserver is not ready after %v: %s", readyTimeout, failedChecks.FindAll(text, -1))
	}
	return nil
}
