// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// apiServer is a kube-apiserver that stores its data in a lab's etcd members.
type apiServer struct {
	*kubernetes.Clientset
	config *rest.Config
	log    string // path of the log file
}

// newAPIServer starts a kube-apiserver with additional flags and waits until it is ready.
func newAPIServer(t testing.TB, w *world, flags ...string) *apiServer {
	t.Helper()
	binary, err := stack.Tool(root, "kube-apiserver")
	must(t, err)

	dir := t.TempDir()
	pair, err := w.lab.CA().Server(pki.Spec{CommonName: "kube-apiserver", Hosts: pki.Loopback()})
	must(t, err)
	cert := filepath.Join(dir, "tls.crt")
	key := filepath.Join(dir, "tls.key")
	tokens := filepath.Join(dir, "tokens.csv")
	must(t, pair.Write(cert, key), os.WriteFile(tokens, []byte("token,admin,admin,system:masters\n"), 0o600))

	address, release, err := lab.FreeAddress()
	must(t, err)
	t.Cleanup(release)
	log, err := os.Create(filepath.Join(dir, "log"))
	must(t, err)

	flags = append(flags,
		"--etcd-servers="+strings.Join(w.lab.Endpoints(), ","),
		"--etcd-cafile="+w.lab.CAFile(),
		"--etcd-certfile="+w.lab.ClientCert(),
		"--etcd-keyfile="+w.lab.ClientKey(),
		"--bind-address=127.0.0.1",
		"--secure-port="+strings.TrimPrefix(address, "127.0.0.1:"),
		"--cert-dir="+dir,
		"--tls-cert-file="+cert,
		"--tls-private-key-file="+key,
		"--token-auth-file="+tokens,
		"--authorization-mode=AlwaysAllow",
		"--disable-admission-plugins=ServiceAccount",
		"--service-cluster-ip-range=10.96.0.0/16",
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file="+cert,
		"--service-account-signing-key-file="+key,
	)

	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), binary, flags...)
	cmd.Stdout = log
	cmd.Stderr = log
	process, err := child.Start(cmd)
	must(t, err)
	t.Cleanup(func() { _ = process.Stop(20 * time.Second) })

	restConfig := &rest.Config{
		Host:            "https://" + address,
		BearerToken:     "token",
		QPS:             -1, // disables the client's rate limit
		TLSClientConfig: rest.TLSClientConfig{CAData: w.lab.CA().PEM()},
	}
	clients, err := kubernetes.NewForConfig(restConfig)
	must(t, err)

	a := &apiServer{Clientset: clients, config: restConfig, log: log.Name()}
	must(t, stack.Await(t.Context(), 2*time.Minute, "the API server is ready", a.ready))
	return a
}

// newEtcdCluster connects to the world's etcd members until the test ends.
func newEtcdCluster(t testing.TB, w *world) *etcd.Cluster {
	t.Helper()

	cluster := etcd.NewCluster(config.Cluster{
		Name:      "lab",
		Endpoints: w.lab.Endpoints(),
		TLS:       config.TLS{CAFile: w.lab.CAFile(), CertFile: w.lab.ClientCert(), KeyFile: w.lab.ClientKey()},
	}, slog.New(slog.DiscardHandler))
	t.Cleanup(cluster.Close)

	return cluster
}

func (a *apiServer) ready() error {
	_, err := a.RESTClient().Get().AbsPath("/readyz").DoRaw(context.Background())
	return err
}

// expectHealthy fails the test if the API server is not ready, has panicked, or has logged an error
// that points to missing history or missing previous values in etcd.
func (a *apiServer) expectHealthy(t testing.TB) {
	t.Helper()
	must(t, a.ready())

	problems := regexp.MustCompile(`(?m)^.*(required revision has been compacted|PrevKv=nil|too old resource version|panic).*$`)
	if found := problems.FindAllString(string(read(t, a.log)), 5); found != nil {
		t.Errorf("the API server logged errors:\n%s", strings.Join(found, "\n"))
	}
}

func (a *apiServer) createNamespace(t testing.TB, name string) {
	t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	_, err := a.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{})
	must(t, err)
}

// apply is the equivalent of `kubectl apply --server-side --validate=strict` for one document.
func (a *apiServer) apply(t testing.TB, document []byte, dryRun ...string) error {
	t.Helper()
	var object unstructured.Unstructured
	must(t, yaml.Unmarshal(document, &object.Object))
	client, err := dynamic.NewForConfig(a.config)
	must(t, err)

	kind, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	var resource dynamic.ResourceInterface = client.Resource(kind)
	if object.GetNamespace() != "" {
		resource = client.Resource(kind).Namespace(object.GetNamespace())
	}

	_, err = resource.Patch(t.Context(), object.GetName(), types.ApplyYAMLPatchType, document,
		metav1.PatchOptions{FieldManager: "kubectl", FieldValidation: metav1.FieldValidationStrict, DryRun: dryRun})
	return err
}

// installOperatorCRDs generates and installs the prometheus-operator CRDs that the chart uses.
func (a *apiServer) installOperatorCRDs(t *testing.T) {
	t.Helper()
	generator, err := stack.Tool(root, "controller-gen")
	must(t, err)

	const apis = "paths=github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/"
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), generator, "crd", apis+"v1", apis+"v1alpha1", "output:crd:dir="+dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}

	for kind, version := range map[string]string{
		"prometheusrules":     "v1",
		"scrapeconfigs":       "v1alpha1",
		"alertmanagerconfigs": "v1alpha1",
		"podmonitors":         "v1",
	} {
		must(t, a.apply(t, read(t, filepath.Join(dir, "monitoring.coreos.com_"+kind+".yaml"))))
		must(t, stack.Await(t.Context(), time.Minute, kind+" are served", func() error {
			_, err := a.RESTClient().Get().AbsPath("/apis/monitoring.coreos.com/" + version + "/" + kind).DoRaw(t.Context())
			return err
		}))
	}
}

// TestAPIServerManifests applies every example and creates its pods in a server-side dry run.
func TestAPIServerManifests(t *testing.T) {
	a := newAPIServer(t, newWorld(t, lab.Options{Members: 1}))
	a.installOperatorCRDs(t)
	a.createNamespace(t, "etcdops")

	for name, manifests := range examples(t) {
		for _, document := range documents(t, manifests) {
			if err := a.apply(t, document, metav1.DryRunAll); err != nil {
				t.Errorf("%s: %v\n%.1000s", name, err, document)
			}
		}

		// The API server does not fully validate a pod template until a pod is created from it.
		dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
		for workload, template := range decode(t, manifests).pods {
			pod := &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Name: workload, Labels: template.Labels},
				Spec:       template.Spec,
			}
			if _, err := a.CoreV1().Pods("etcdops").Create(t.Context(), pod, dryRun); err != nil {
				t.Errorf("%s: create a pod for %s: %v", name, workload, err)
			}
		}
	}
}

// installation is an exporter and a remediator in enforce mode, both installed from the chart.
type installation struct {
	t          testing.TB
	world      *world
	objects    *objects
	exporter   client
	remediator client
}

// install installs the chart with additional values in --set syntax. It starts only the exporter,
// so that a test can look at a full database before the remediator frees space.
func install(t testing.TB, w *world, values ...string) *installation {
	t.Helper()
	values = append(values, "remediator.enabled=true,remediator.mode=enforce",
		"cluster.keyspaces[0].prefix=/registry/events/,cluster.keyspaces[0].interval=1s",
		"cluster.exporter_per_member=false") // only the first node has pods

	o := decode(t, kubeadm(t, true).helm(t, strings.Join(values, ",")).manifests)
	return &installation{t: t, world: w, objects: o, exporter: startClient(t, o, w, exporter, exporter)}
}

func (i *installation) startRemediator() {
	i.t.Helper()
	i.remediator = startClient(i.t, i.objects, i.world, remediator, remediator)
}

func (i *installation) scrape() string {
	i.t.Helper()
	_, metrics := i.exporter.get(exporterURL + "/metrics")
	return metrics
}

// eventCounts returns the number of events per namespace, as reported by the exporter.
func (i *installation) eventCounts() map[string]int {
	i.t.Helper()
	all := map[string]int{}
	group := regexp.MustCompile(`(?m)^etcdops_keyspace_group_keys\{group="([^"]*)",prefix="/registry/events/"\} (\S+)$`)
	for _, found := range group.FindAllStringSubmatch(i.scrape(), -1) {
		if n, err := strconv.ParseFloat(found[2], 64); err == nil && n > 0 {
			all[found[1]] = int(n)
		}
	}
	return all
}

// recoverSpace starts the remediator and waits until it has ended the NOSPACE alarm.
func (i *installation) recoverSpace() {
	i.t.Helper()
	i.startRemediator()
	i.awaitSuccess("recover_space")
}

// reportFlood sends EtcdKeysFlood the way Alertmanager does.
func (i *installation) reportFlood() {
	i.t.Helper()
	message, err := json.Marshal(map[string]any{
		"version":  "4",
		"groupKey": "{}",
		"status":   "firing",
		"receiver": "etcd_remediator",
		"alerts": []any{map[string]any{
			"status":      "firing",
			"labels":      map[string]string{"alertname": "EtcdKeysFlood", "group": "events", "cluster": "prod"},
			"startsAt":    time.Now(),
			"fingerprint": "0123456789abcdef",
		}},
	})
	must(i.t, err)

	status, body := i.remediator.do(http.MethodPost, remediatorURL+"/api/v1/alerts", string(message))
	if status != http.StatusOK {
		i.t.Fatalf("the webhook returned status %d: %s", status, body)
	}
}

// awaitSuccess waits until a run of the action has succeeded.
func (i *installation) awaitSuccess(action string) {
	i.t.Helper()
	succeeded := regexp.MustCompile(`(?m)^etcdops_remediation_runs_total\{action="` + action + `",.*outcome="succeeded"\} [1-9]`)

	must(i.t, stack.Await(i.t.Context(), 5*time.Minute, action+" has succeeded", func() error {
		if _, metrics := i.remediator.get(remediatorURL + "/metrics"); !succeeded.MatchString(metrics) {
			return errors.New("no successful run")
		}
		return nil
	}))
}

// writeEvents creates n events, spread unevenly across five namespaces.
func (a *apiServer) writeEvents(t testing.TB, name string, n int) {
	t.Helper()
	var group errgroup.Group
	group.SetLimit(16)

	for i := range n {
		namespace := fmt.Sprintf("team-%02d", min(i%12, i%5)) // favors the lower numbers
		group.Go(func() error {
			_, err := a.CoreV1().Events(namespace).Create(t.Context(), &corev1.Event{
				ObjectMeta:     metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprintf("%s-%05d", name, i)},
				InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: namespace, Name: "web"},
				Reason:         "BackOff",
				Type:           "Warning",
				Source:         corev1.EventSource{Component: "kubelet"},
				FirstTimestamp: metav1.Now(),
				LastTimestamp:  metav1.Now(),
				Count:          1,
			}, metav1.CreateOptions{})
			return err
		})
	}

	must(t, group.Wait())
}

// awaitEventCounts waits until the exporter's event counts match the API server's. It returns the total
// number of events.
func (i *installation) awaitEventCounts(a *apiServer) (total int) {
	i.t.Helper()
	list, err := a.CoreV1().Events("").List(i.t.Context(), metav1.ListOptions{})
	must(i.t, err)

	listed := map[string]int{}
	for _, event := range list.Items {
		listed[event.Namespace]++
	}

	must(i.t, stack.Await(i.t.Context(), time.Minute, "the event counts match the API server's", func() error {
		if counted := i.eventCounts(); !maps.Equal(counted, listed) {
			return fmt.Errorf("counted %v, listed %v", counted, listed)
		}
		return nil
	}))
	return len(list.Items)
}

// TestAPIServerEvents prunes old events. A watcher must receive every delete, and a paginated list
// that started before the pruning must be able to continue.
func TestAPIServerEvents(t *testing.T) {
	const (
		oldEvents = 20_000 // the remediator leaves fewer events alone
		newEvents = 300
	)

	w := newWorld(t, lab.Options{Version: "3.6.16"})
	a := newAPIServer(t, w)
	for i := range 5 {
		a.createNamespace(t, fmt.Sprintf("team-%02d", i))
	}

	i := install(t, w, "remediator.extra.stable_for=2s", "remediator.actions.prune_events.older_than=1m")
	i.startRemediator()

	a.writeEvents(t, "old", oldEvents)
	if n := i.awaitEventCounts(a); n != oldEvents {
		t.Errorf("%d events, want %d", n, oldEvents)
	}

	// Let the events age past older_than. The remediator records revisions every 5 seconds.
	time.Sleep(70 * time.Second)

	first, err := a.CoreV1().Events("").List(t.Context(), metav1.ListOptions{Limit: 500})
	must(t, err)
	updates, err := a.CoreV1().Events("").Watch(t.Context(), metav1.ListOptions{ResourceVersion: first.ResourceVersion})
	must(t, err)
	t.Cleanup(updates.Stop)

	a.writeEvents(t, "new", newEvents)
	i.reportFlood()
	i.awaitSuccess("prune_events")
	a.expectAlertMetrics(t)
	if left := i.awaitEventCounts(a); left != newEvents {
		t.Errorf("%d events are left, want only the %d new events", left, newEvents)
	}

	rest, err := a.CoreV1().Events("").List(t.Context(), metav1.ListOptions{Continue: first.Continue})
	must(t, err)
	if len(rest.Items) != oldEvents-len(first.Items) {
		t.Errorf("the earlier list continued with %d events, want %d", len(rest.Items), oldEvents-len(first.Items))
	}

	for deleted := 0; deleted < oldEvents; {
		select {
		case update, open := <-updates.ResultChan():
			if !open || update.Type == watch.Error {
				t.Fatalf("the watch ended after %d deletes: %v", deleted, update.Object)
			}
			if update.Type == watch.Deleted {
				deleted++
			}
		case <-time.After(time.Minute):
			t.Fatalf("the watcher saw %d deletes, want %d", deleted, oldEvents)
		}
	}

	a.expectHealthy(t)
	a.expectAlertMetrics(t)
}

// TestAPIServerNoSpace fills etcd with updates through the API and recovers with the shipped settings.
// The API server must accept writes again without a restart, and an open watch must not miss a change.
func TestAPIServerNoSpace(t *testing.T) {
	w := newWorld(t, lab.Options{Version: "3.6.16", QuotaBytes: 48 << 20})
	a := newAPIServer(t, w)
	i := install(t, w)
	a.createNamespace(t, "shop")

	objects := a.CoreV1().ConfigMaps("shop")
	updates, err := objects.Watch(t.Context(), metav1.ListOptions{})
	must(t, err)
	nextChange := follow(t, updates)

	var want []string
	for _, name := range []string{"large", "small"} {
		_, err := objects.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
		must(t, err)
		want = append(want, "ADDED "+name)
	}

	update := func() error {
		version := strconv.Itoa(len(want))
		_, updateErr := objects.Update(t.Context(), &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Name: "large"},
			Data:       map[string]string{"version": version, "padding": strings.Repeat("x", 700<<10)},
		}, metav1.UpdateOptions{})

		// etcd may apply the write that raises the alarm even though it returns an error.
		stored, err := objects.Get(t.Context(), "large", metav1.GetOptions{})
		must(t, err)
		if stored.Data["version"] == version {
			want = append(want, "MODIFIED large"+version)
		}
		return updateErr
	}
	awaitNoSpace(t, update)
	must(t, stack.Await(t.Context(), time.Minute, "the exporter reports the alarm", func() error {
		if !regexp.MustCompile(`(?m)^etcdops_alarm_active\{alarm="NOSPACE".*\} 1$`).MatchString(i.scrape()) {
			return errors.New("no alarm")
		}
		return nil
	}))

	// A watcher is most likely to miss a delete that happens exactly at the compacted revision.
	client, err := w.lab.Client()
	must(t, err)
	_, err = client.Delete(t.Context(), "/registry/configmaps/shop/small")
	must(t, err)
	want = append(want, "DELETED small")

	i.recoverSpace()
	must(t, update())

	for _, change := range want {
		if got := nextChange(); got != change {
			t.Fatalf("the watch received %q, want %q", got, change)
		}
	}
	t.Logf("the watch received all %d changes", len(want))
	a.createNamespace(t, "after")
	a.expectHealthy(t)
}

// TestAPIServerEventFlood fills etcd with events. To recover, the remediator deletes some of the
// events and compacts a second time. An open watch must receive every delete.
func TestAPIServerEventFlood(t *testing.T) {
	w := newWorld(t, lab.Options{Version: "3.6.16", QuotaBytes: 48 << 20})
	a := newAPIServer(t, w)
	i := install(t, w)
	a.createNamespace(t, "shop")

	events := a.CoreV1().Events("shop")
	create := func() error {
		_, err := events.Create(t.Context(), &corev1.Event{
			ObjectMeta:     metav1.ObjectMeta{Name: fmt.Sprint("web.", time.Now().UnixNano())},
			InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: "shop", Name: "web"},
			Message:        strings.Repeat("x", 7000),
			LastTimestamp:  metav1.Now(),
		}, metav1.CreateOptions{})
		return err
	}
	awaitNoSpace(t, create)

	before, err := events.List(t.Context(), metav1.ListOptions{})
	must(t, err)
	updates, err := events.Watch(t.Context(), metav1.ListOptions{ResourceVersion: before.ResourceVersion})
	must(t, err)
	nextChange := follow(t, updates)

	i.recoverSpace()
	after, err := events.List(t.Context(), metav1.ListOptions{})
	must(t, err, create())

	missing := map[string]bool{}
	for _, event := range before.Items {
		missing["DELETED "+event.Name] = true
	}
	for _, event := range after.Items {
		delete(missing, "DELETED "+event.Name)
	}
	t.Logf("%d of %d events were deleted", len(missing), len(before.Items))
	if len(missing) == 0 {
		t.Fatal("the recovery did not delete any events")
	}

	// The event created after the recovery marks the end of the deletes.
	for change := nextChange(); !strings.HasPrefix(change, "ADDED"); change = nextChange() {
		delete(missing, change)
	}
	if len(missing) > 0 {
		t.Errorf("the watch missed %d deletes", len(missing))
	}
	a.expectHealthy(t)
}

// awaitNoSpace calls write until it fails. It stops the test unless the cause is a full database.
func awaitNoSpace(t *testing.T, write func() error) {
	t.Helper()
	var err error
	for err == nil {
		err = write()
	}
	if !strings.Contains(err.Error(), "database space exceeded") {
		t.Fatal(err)
	}
}

// follow reads a watch in the background. The returned function yields the next change, such as
// "ADDED name", and fails the test if the watch ends or stalls. For a ConfigMap, the change ends with
// the value of the "version" key.
func follow(t *testing.T, updates watch.Interface) (next func() string) {
	t.Cleanup(updates.Stop)
	changes := make(chan string, 100_000)
	go func() {
		defer close(changes)
		for update := range updates.ResultChan() {
			switch object := update.Object.(type) {
			case *corev1.ConfigMap:
				changes <- fmt.Sprintf("%s %s%s", update.Type, object.Name, object.Data["version"])
			case *corev1.Event:
				changes <- fmt.Sprintf("%s %s", update.Type, object.Name)
			default:
				changes <- fmt.Sprintf("%s %v", update.Type, object)
			}
		}
	}()

	return func() string {
		t.Helper()
		var change string
		select {
		case change = <-changes:
		case <-time.After(time.Minute):
		}
		if change == "" || strings.HasPrefix(change, string(watch.Error)) {
			t.Fatalf("the watch ended or stalled: %q", change)
		}
		return change
	}
}

// expectAlertMetrics checks that the API server exports the metrics that alerts/etcdops-apiserver.yaml uses.
func (a *apiServer) expectAlertMetrics(t *testing.T) {
	t.Helper()
	text, err := a.RESTClient().Get().AbsPath("/metrics").DoRaw(t.Context())
	must(t, err)

	for _, series := range []string{
		`apiserver_storage_size_bytes{storage_cluster_id="`,
		`apiserver_resource_objects{group="",resource="events"}`,
	} {
		if !bytes.Contains(text, []byte("\n"+series)) {
			t.Errorf("the API server does not export %s", series)
		}
	}
}
