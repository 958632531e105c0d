// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/model"
	"golang.org/x/sys/unix"
	"sigs.k8s.io/yaml"
)

// These addresses in the nodes' network must match testdata/.
const (
	prometheusURL   = "http://10.0.0.1:30090"
	alertmanagerURL = "http://10.0.0.1:30093"
	onCallAddress   = "10.0.0.254:9099"
)

// startMonitoring installs the operator and starts Prometheus and Alertmanager with empty storage.
func (c *cluster) startMonitoring() {
	c.logf("starting prometheus-operator, Prometheus and Alertmanager")

	module, err := exec.CommandContext(c.ctx, "go", "-C", "../../tools/kubernetes", "list", "-f", "{{.Module.Dir}}",
		"github.com/prometheus-operator/prometheus-operator/cmd/operator").Output()
	c.check(err)

	c.configure("alertmanager.yml", c.block(guide, "Your own routes go here"))
	c.adminQuietly(fmt.Sprintf(`example=%q/example testdata=%q
		kubectl apply --server-side -f "$example/prometheus-operator-crd" -f "$testdata/monitoring.yaml" \
			-f "$example/rbac/prometheus-operator/prometheus-operator-cluster-role.yaml"
		kubectl wait --for=condition=Established crd --all
		kubectl -n monitoring create secret generic alertmanager-main --from-file=alertmanager.yaml=alertmanager.yml \
			--dry-run=client -o yaml | kubectl apply --server-side -f -
		kubectl apply --server-side -f "$testdata/operator.yaml"
		kubectl -n monitoring delete pods -l 'app.kubernetes.io/name in (prometheus,alertmanager)' --grace-period=1`,
		strings.TrimSpace(string(module)), c.testdata()))
	c.awaitMonitoring()
}

// configure merges addition into a YAML file from testdata/ and writes it to the administrator's home.
func (c *cluster) configure(name, addition string) {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	c.check(err)

	var config, added any
	c.check(yaml.Unmarshal(text, &config))
	c.check(yaml.Unmarshal([]byte(addition), &added))

	text, err = yaml.Marshal(merge(config, added))
	c.check(err)
	c.check(os.WriteFile(filepath.Join(c.dir, "home", name), text, 0o644))
}

// merge recursively adds map entries and list items to base, which it modifies.
func merge(base, added any) any {
	switch base := base.(type) {
	case map[string]any:
		for key, value := range added.(map[string]any) {
			base[key] = merge(base[key], value)
		}
		return base
	case []any:
		return append(base, added.([]any)...)
	default:
		return added
	}
}

func (c *cluster) removeMonitoring() {
	c.adminQuietly(`kubectl delete namespace monitoring --ignore-not-found
		kubectl get crd -o name | { grep monitoring.coreos.com || true; } | xargs -r kubectl delete`)
}

// awaitMonitoring waits until Prometheus has discovered Alertmanager and both are responding.
func (c *cluster) awaitMonitoring() {
	c.await("Prometheus and Alertmanager are ready", waitTimeout, func() error {
		var found struct {
			Data struct{ ActiveAlertmanagers []any }
		}
		if err := c.get(prometheusURL+"/api/v1/alertmanagers", &found); err != nil {
			return err
		}
		if len(found.Data.ActiveAlertmanagers) == 0 {
			return errors.New("no Alertmanager has been discovered")
		}
		return c.get(alertmanagerURL+"/api/v2/status", new(any))
	})
}

// query returns the result of an instant query.
func (c *cluster) query(promql string) (model.Vector, error) {
	var response struct{ Data struct{ Result model.Vector } }
	err := c.get(prometheusURL+"/api/v1/query?query="+url.QueryEscape(promql), &response)
	return response.Data.Result, err
}

// awaitQuery waits until a query has a result, and returns it.
func (c *cluster) awaitQuery(promql string) model.Vector {
	c.t.Helper()

	var result model.Vector
	c.await("Prometheus has "+promql, waitTimeout, func() (err error) {
		result, err = c.query(promql)
		if err == nil && len(result) == 0 {
			return errors.New("no result")
		}
		return err
	})
	return result
}

// dial opens a connection in the nodes' network.
func (c *cluster) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = c.inNetwork(func() error {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// get decodes the JSON response from a URL in the nodes' network.
func (c *cluster) get(address string, result any) error {
	client := http.Client{
		Timeout:   20 * time.Second,
		Transport: &http.Transport{DialContext: c.dial, DisableKeepAlives: true},
	}

	request, err := http.NewRequestWithContext(c.ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", address, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}

// inNetwork calls open on a thread in the nodes' network namespace. Sockets that open creates stay
// in that namespace.
func (c *cluster) inNetwork(open func() error) error {
	text, err := os.ReadFile(filepath.Join(c.dir, "nodes/switch.pid"))
	if err != nil {
		return err
	}

	pid, _, _ := strings.Cut(string(text), " ")
	namespace, err := os.Open("/proc/" + pid + "/ns/net")
	if err != nil {
		return err
	}
	defer namespace.Close()

	result := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine gets this thread
		if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			result <- err
			return
		}
		result <- open()
	}()
	return <-result
}

// notification is an alert that reached the on-call receiver.
type notification struct {
	Received    time.Time
	Status      string // firing or resolved
	Labels      map[string]string
	Annotations map[string]string
}

// onCallReceiver stands in for the on-call operator behind Alertmanager's root receiver.
type onCallReceiver struct {
	mu       sync.Mutex
	received []notification
}

func (o *onCallReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var message struct{ Alerts []notification }
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	for _, alert := range message.Alerts {
		alert.Received = time.Now()
		o.received = append(o.received, alert)
	}
}

func (c *cluster) startOnCallReceiver() *onCallReceiver {
	var listener net.Listener
	c.check(c.inNetwork(func() (err error) {
		listener, err = new(net.ListenConfig).Listen(c.ctx, "tcp4", onCallAddress)
		return err
	}))

	o := &onCallReceiver{}
	server := &http.Server{Handler: o}
	go server.Serve(listener)
	c.t.Cleanup(func() { server.Close() })
	return o
}

// notifications returns the alerts that the on-call receiver got in this scenario, oldest first.
func (c *cluster) notifications() []notification {
	c.onCall.mu.Lock()
	defer c.onCall.mu.Unlock()
	return slices.Clone(c.onCall.received)
}

// awaitNotification waits for the first notification that an alert is firing, and returns it.
func (c *cluster) awaitNotification(alert string) notification {
	c.t.Helper()

	var found notification
	c.await("the on-call operator is notified of "+alert, waitTimeout, func() error {
		all := c.notifications()
		for _, found = range all {
			if found.Status == "firing" && found.Labels["alertname"] == alert {
				return nil
			}
		}
		return fmt.Errorf("received only %v", all)
	})
	return found
}

// adminQuietly is like admin, but only logs failures. It is meant for test setup.
func (c *cluster) adminQuietly(script string) string {
	c.t.Helper()

	output, err := c.tryAdmin(script)
	if err != nil {
		c.report("admin", script, output, err)
	}
	return output
}

func (c *cluster) testdata() string {
	dir, err := filepath.Abs("testdata")
	c.check(err)
	return dir
}
