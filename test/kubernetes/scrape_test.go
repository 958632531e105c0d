// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// client sends all requests to one address and verifies the server's certificate against the URL's host.
type client struct {
	t       testing.TB
	address string
	secret  map[string][]byte // ca.crt, and optionally a password or a token
}

// startClient starts a workload's pod on the first node and returns a client that uses the given Secret.
func startClient(t testing.TB, o *objects, w *world, workload, secret string) client {
	t.Helper()
	return client{t: t, address: newPod(t, o, workload, w, 0).start(), secret: w.secret(o, secret)}
}

func (c client) get(url string) (status int, body string) {
	c.t.Helper()
	return c.do(http.MethodGet, url, "")
}

func (c client) do(method, url, body string) (status int, responseBody string) {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.t.Context(), method, url, strings.NewReader(body))
	must(c.t, err)
	request.Header.Set("Content-Type", "application/json")

	if password := c.secret["password"]; password != nil {
		request.SetBasicAuth(string(c.secret["username"]), string(password))
	}
	if token := c.secret["bearer"]; token != nil {
		request.Header.Set("Authorization", "Bearer "+string(token))
	}

	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(c.secret["ca.crt"])
	transport := &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{RootCAs: authorities},
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, c.address)
		},
	}

	response, err := (&http.Client{Transport: transport}).Do(request)
	must(c.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(c.t, err)
	return response.StatusCode, string(text)
}

// await waits until the response contains all of the given texts.
func (c client) await(url string, texts ...string) {
	c.t.Helper()
	must(c.t, stack.Await(c.t.Context(), time.Minute, url, func() error {
		_, body := c.get(url)
		for _, text := range texts {
			if !strings.Contains(body, text) {
				return fmt.Errorf("no %q in\n%.3000s", text, body)
			}
		}
		return nil
	}))
}

const (
	exporterURL   = "https://etcdops-exporter.etcdops.svc"
	remediatorURL = "https://etcdops-remediator.etcdops.svc"
)

// TestSecureByDefault checks that the pods reject requests without the generated credentials.
func TestSecureByDefault(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	o := decode(t, kubeadm(t, true).helm(t, "remediator.enabled=true").manifests)

	for workload, url := range map[string]string{
		exporter:   exporterURL + "/metrics",
		remediator: remediatorURL + "/",
	} {
		c := startClient(t, o, w, workload, workload)
		if status, body := c.get(url); status != http.StatusOK {
			t.Errorf("%s: status %d with credentials: %s", url, status, body)
		}

		c.secret = map[string][]byte{"ca.crt": c.secret["ca.crt"]}
		if status, _ := c.get(url); status != http.StatusUnauthorized {
			t.Errorf("%s: status %d without credentials, want 401", url, status)
		}
	}
}

// TestNodeIsMonitored checks that the exporter reports its node's disk, the API server's certificate, and
// backups that only their owner can read. It runs once with the defaults and once with a dedicated
// client certificate and explicit endpoints.
func TestNodeIsMonitored(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	for _, set := range []string{
		"",
		",exporter.certificateSecret=etcdops-client,cluster.endpoints={https://10.0.0.1:2379}",
	} {
		o := decode(t, kubeadm(t, true).helm(t, "backups.directory=/var/backups/etcd"+set).manifests)
		p := newPod(t, o, exporter, w, 0)

		backups := p.onHost("/var/backups/etcd")
		must(t, os.Chmod(backups, 0o700), os.WriteFile(filepath.Join(backups, "nightly.db"), []byte("damaged"), 0o600))

		c := client{t: t, address: p.start(), secret: w.secret(o, exporter)}
		c.await(exporterURL+"/metrics",
			`etcdops_endpoint_up{member="`+w.lab.Member(0).Name()+`",url="`+w.lab.Endpoints()[0]+`"} 1`,
			"etcdops_endpoint_disk_free_bytes{",
			`etcdops_certificate_not_after_timestamp_seconds{role="apiserver"`,
			`etcdops_backup_files{store="local"} 1`)
	}
}

// TestBackupsEnforceNothingElse checks that the remediator's pod takes a backup in every mode, and that
// backups neither turn on nor enforce another action.
func TestBackupsEnforceNothingElse(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	for _, test := range []struct {
		set      string
		dryRuns  int
		enforced int
	}{
		{set: "remediator.mode=enforce", enforced: 1},
		{set: "remediator.enabled=true,remediator.actions.defrag.dry_run=false", dryRuns: 5, enforced: 1},
		{set: "remediator.enabled=true,remediator.mode=enforce", enforced: 6},
	} {
		o := decode(t, kubeadm(t, true).helm(t, "backups.create=true,backups.directory=/var/backups/etcd,"+test.set).manifests)
		c := startClient(t, o, w, remediator, remediator)
		c.await(remediatorURL+"/metrics", `etcdops_remediation_runs_total{action="snapshot",cluster="prod",outcome="succeeded"} 1`)

		_, metrics := c.get(remediatorURL + "/metrics")
		actions := regexp.MustCompile(`(?m)^etcdops_remediation_dry_run.*\n`).FindAllString(metrics, -1)
		lines := strings.Join(actions, "")
		if strings.Count(lines, "} 1") != test.dryRuns || strings.Count(lines, "} 0") != test.enforced {
			t.Errorf("--set %s: want %d dry runs and %d enforced actions:\n%s", test.set, test.dryRuns, test.enforced, lines)
		}
	}
}
