// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	monitoringv1 "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	monitoringv1alpha1 "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1alpha1"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/strvals"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"
)

var chartDir = filepath.Join(deploy, "helm", "etcdops")

// target is a Kubernetes cluster as Helm sees it. The zero value behaves like `helm template`.
type target struct {
	operator bool      // the prometheus-operator CRDs are installed
	objects  []mapping // returned by `lookup`
}

// kubeadm returns a cluster with the control plane nodes cp1 through cp3 and one worker. more lists
// additional objects in YAML.
func kubeadm(t testing.TB, operator bool, more ...string) target {
	t.Helper()
	const node = `{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/os: linux, %s: ""}},
	  status: {addresses: [{type: Hostname, address: host}, {type: InternalIP, address: 10.0.0.%d}]}}`

	texts := slices.Concat(more, []string{
		"{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}",
		fmt.Sprintf(node, "worker", "node-role.kubernetes.io/worker", 9),
	})
	for i := 1; i <= 3; i++ {
		texts = append(texts, fmt.Sprintf(node, fmt.Sprint("cp", i), "node-role.kubernetes.io/control-plane", i))
	}

	c := target{operator: operator}
	for _, text := range texts {
		c.objects = append(c.objects, parseYAML(t, strings.ReplaceAll(text, "\t", " ")))
	}
	return c
}

// GetClientFor implements engine.ClientProvider.
func (c target) GetClientFor(apiVersion, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	resource, _ := meta.UnsafeGuessKindToResource(schema.FromAPIVersionAndKind(apiVersion, kind))

	var objects []runtime.Object
	for _, object := range c.objects {
		if object["kind"] == kind {
			objects = append(objects, &unstructured.Unstructured{Object: object})
		}
	}

	lists := map[schema.GroupVersionResource]string{resource: kind + "List"}
	client := fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists, objects...)
	namespaced := kind != "Node" && kind != "Namespace"
	return client.Resource(resource), namespaced, nil
}

// release is a rendered chart.
type release struct {
	manifests []byte
	notes     string
}

// helm renders the chart as `helm install etcdops --set SET` does.
func (c target) helm(t testing.TB, set string) release {
	t.Helper()
	rendered, err := c.tryHelm(set)
	must(t, err)
	return rendered
}

func (c target) tryHelm(set string) (release, error) {
	values, err := strvals.Parse(set)
	if err != nil {
		return release{}, err
	}

	loaded, err := loader.Load(chartDir)
	if err != nil {
		return release{}, err
	}
	return c.render(loaded, values)
}

func (c target) render(loaded *chart.Chart, values mapping) (release, error) {
	capabilities := chartutil.DefaultCapabilities.Copy()
	if c.operator {
		const group = "monitoring.coreos.com/v1"
		capabilities.APIVersions = slices.Concat(capabilities.APIVersions,
			[]string{group, group + "/Prometheus", group + "/Alertmanager"})
	}

	options := chartutil.ReleaseOptions{Name: "etcdops", Namespace: "etcdops", Revision: 1, IsInstall: true}
	complete, err := chartutil.ToRenderValues(loaded, values, options, capabilities)
	if err != nil {
		return release{}, err
	}

	files, err := engine.RenderWithClientProvider(loaded, complete, c)
	if err != nil {
		return release{}, err
	}

	var rendered release
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if strings.HasSuffix(name, "NOTES.txt") {
			rendered.notes = files[name]
		} else {
			rendered.manifests = append(rendered.manifests, "---\n"+files[name]+"\n"...)
		}
	}
	return rendered, nil
}

// encryptedBackups are the five values for encrypted backups in a bucket, with a drill.
const encryptedBackups = "backups.create=true,backups.objstoreSecret=etcd-backups,backups.ageIdentitySecret=etcd-backups," +
	"backups.ageRecipients={age147xcm2t93ve2sqltlddppjp4pjrw3kn9ncxsf7z36vxsryvdnc5qglltfc},drill.enabled=true"

// examples returns sets of manifests, by name, for a cluster with the operator. The sets cover the main
// configuration choices, each file in ci/, and deploy/kubernetes.
func examples(t testing.TB) map[string][]byte {
	t.Helper()
	cluster := kubeadm(t, true)
	all := map[string][]byte{
		"default":      cluster.helm(t, "").manifests,
		"metrics only": cluster.helm(t, "exporter.metricsOnly=true").manifests,
		"remediated fleet": cluster.helm(t, "remediator.enabled=true,remediator.certificateSecret=etcdops-client,"+
			"fleet.enabled=true,fleet.remediate=true,fleet.clusters.other.endpoints={http://127.0.0.1:1}").manifests,
		"backups": cluster.helm(t, encryptedBackups).manifests,
		"plain":   []byte(readRepoFile(t, "deploy/kubernetes/exporter.yaml") + readRepoFile(t, "deploy/kubernetes/remediator.yaml")),
	}

	files, err := filepath.Glob(filepath.Join(chartDir, "ci", "*.yaml"))
	must(t, err)
	for _, file := range files {
		values, err := chartutil.ReadValuesFile(file)
		must(t, err)
		loaded, err := loader.Load(chartDir)
		must(t, err)

		rendered, err := cluster.render(loaded, values)
		must(t, err)
		all[filepath.Base(file)] = rendered.manifests
	}
	return all
}

// Names of workloads, Services, and Secrets.
const (
	exporter   = "etcdops-exporter"
	remediator = "etcdops-remediator"
	drill      = "etcdops-drill"
	helmTest   = "etcdops-test"
)

// objects holds the decoded manifests of one installation.
type objects struct {
	pods     map[string]corev1.PodTemplateSpec // by workload name
	services []*corev1.Service
	configs  map[string]*corev1.ConfigMap
	secrets  map[string]*corev1.Secret
	monitors []*monitoringv1.PodMonitor
	scrapes  []*monitoringv1alpha1.ScrapeConfig
	route    *monitoringv1alpha1.AlertmanagerConfig
	rules    *monitoringv1.PrometheusRule
}

// decode decodes all documents. Unknown and duplicate fields are errors.
func decode(t testing.TB, manifests []byte) *objects {
	t.Helper()
	types := runtime.NewScheme()
	must(t, scheme.AddToScheme(types), monitoringv1.AddToScheme(types), monitoringv1alpha1.AddToScheme(types))
	decoder := serializer.NewCodecFactory(types, serializer.EnableStrict).UniversalDeserializer()

	o := &objects{
		pods:    map[string]corev1.PodTemplateSpec{},
		configs: map[string]*corev1.ConfigMap{},
		secrets: map[string]*corev1.Secret{},
	}
	for _, document := range documents(t, manifests) {
		object, _, err := decoder.Decode(document, nil, nil)
		if err != nil {
			t.Fatalf("%v in\n%.2000s", err, document)
		}

		switch object := object.(type) {
		case *appsv1.Deployment:
			o.pods[object.Name] = object.Spec.Template
		case *appsv1.DaemonSet:
			o.pods[object.Name] = object.Spec.Template
		case *batchv1.CronJob:
			o.pods[object.Name] = object.Spec.JobTemplate.Spec.Template
		case *corev1.Pod:
			o.pods[object.Name] = corev1.PodTemplateSpec{ObjectMeta: object.ObjectMeta, Spec: object.Spec}
		case *corev1.Service:
			o.services = append(o.services, object)
		case *corev1.ConfigMap:
			o.configs[object.Name] = object
		case *corev1.Secret:
			o.secrets[object.Name] = object
		case *monitoringv1.PodMonitor:
			o.monitors = append(o.monitors, object)
		case *monitoringv1alpha1.ScrapeConfig:
			o.scrapes = append(o.scrapes, object)
		case *monitoringv1alpha1.AlertmanagerConfig:
			o.route = object
		case *monitoringv1.PrometheusRule:
			o.rules = object
		}
	}
	return o
}

// documents splits manifests into YAML documents, skipping documents that contain only comments.
func documents(t testing.TB, manifests []byte) (all [][]byte) {
	t.Helper()
	reader := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(manifests)))

	for {
		document, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return all
		}
		must(t, err)

		if bytes.Contains(document, []byte("\nkind: ")) {
			all = append(all, document)
		}
	}
}
