// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/etcdops/etcdops/internal/etcd"
	stored "github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	shopConfigMaps  = "/api/v1/namespaces/shop/configmaps"
	shopPods        = "/api/v1/namespaces/shop/pods"
	shopEvents      = "/api/v1/namespaces/shop/events"
	shopSecrets     = "/api/v1/namespaces/shop/secrets"
	shopDeployments = "/apis/apps/v1/namespaces/shop/deployments"
	shopLeases      = "/apis/coordination.k8s.io/v1/namespaces/shop/leases"
	shopRoles       = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/roles"
	shopWidgets     = "/apis/example.com/v1/namespaces/shop/widgets"

	podSpec        = `{"containers": [{"name": "app", "image": "app"}]}`
	deploymentSpec = `{"replicas": 1, "selector": {"matchLabels": {"a": "b"}},
		"template": {"metadata": {"labels": {"a": "b"}}, "spec": ` + podSpec + `}}`

	widgetDefinition = `{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "widgets.example.com"},
		"spec": {"group": "example.com", "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"}, "versions": [{
			"name": "v1", "served": true, "storage": true,
			"subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}},
			"schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}`

	secretEncryption = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers: [{aescbc: {keys: [{name: a, secret: MDEyMzQ1Njc4OWFiY2RlZg==}]}}, {identity: {}}]`
)

// writeKind is a pattern of writes that the test repeats. In a request, $i stands for the round number.
type writeKind struct {
	name       string
	prepare    []apiRequest
	round      []apiRequest
	minCorrect int // percentage of requests that must be attributed correctly; others may be unknown
}

// apiRequest is a request that is sent on behalf of a field manager.
type apiRequest struct {
	manager string
	verb    string // create, patch, merge (a strategic merge patch), apply, or delete
	path    string
	body    string
}

func writeKinds() []writeKind {
	object := func(name, fields string) string { return fmt.Sprintf(`{"metadata": {"name": %q}, %s}`, name, fields) }
	configMap := func(name string) []apiRequest {
		return []apiRequest{{"helm", "create", shopConfigMaps, object(name, `"data": {"k": "v"}`)}}
	}
	pod := func(name string) apiRequest {
		return apiRequest{"helm", "create", shopPods, object(name, `"spec": `+podSpec)}
	}
	applied := func(name, data string) string {
		return object(name, `"apiVersion": "v1", "kind": "ConfigMap", "data": `+data)
	}

	widget := func(name string) []apiRequest {
		body := object(name, `"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"replicas": 1}`)
		return []apiRequest{{"helm", "create", shopWidgets, body}}
	}
	deployment := func(name string) []apiRequest {
		return []apiRequest{{"helm", "create", shopDeployments, object(name, `"spec": `+deploymentSpec)}}
	}
	condition := func(name string) string {
		return `{"status": {"conditions": [{"type": "` + name + `", "status": "True", "reason": "r$i"}]}}`
	}
	const label = `{"metadata": {"labels": {"n": "$i"}}}`

	return []writeKind{
		{name: "create", minCorrect: 100, round: configMap("new-$i")},
		{name: "own fields of a shared object", minCorrect: 100, prepare: configMap("shared"), round: []apiRequest{
			{"argocd", "patch", shopConfigMaps + "/shared", `{"data": {"a": "$i"}}`},
			{"argocd", "patch", shopConfigMaps + "/shared", `{"data": {"a": "$i again"}}`},
			{"zones", "patch", shopConfigMaps + "/shared", `{"data": {"z": "$i"}}`},
		}},
		{name: "fight over one field", minCorrect: 100, prepare: configMap("fight"), round: []apiRequest{
			{"argocd", "patch", shopConfigMaps + "/fight", `{"data": {"k": "a"}}`},
			{"zones", "patch", shopConfigMaps + "/fight", `{"data": {"k": "z"}}`},
		}},
		{name: "add and remove a field", minCorrect: 50, prepare: configMap("removal"), round: []apiRequest{
			{"injector", "patch", shopConfigMaps + "/removal", `{"data": {"ca": "x", "n": "$i"}}`},
			{"gitops", "patch", shopConfigMaps + "/removal", `{"data": {"ca": null}}`},
		}},
		{name: "server-side apply", minCorrect: 100, prepare: configMap("apply"), round: []apiRequest{
			{"flux", "apply", shopConfigMaps + "/apply", applied("apply", `{"both": "x", "f": "$i"}`)},
			{"kubectl", "apply", shopConfigMaps + "/apply", applied("apply", `{"both": "x", "c": "$i"}`)},
			{"zones", "patch", shopConfigMaps + "/apply", label},
		}},
		{name: "apply that removes a field", minCorrect: 50, prepare: configMap("prune"), round: []apiRequest{
			{"flux", "apply", shopConfigMaps + "/prune", applied("prune", `{"a": "1", "b": "1"}`)},
			{"flux", "apply", shopConfigMaps + "/prune", applied("prune", `{"a": "1"}`)},
		}},
		{name: "pod status", minCorrect: 100, prepare: []apiRequest{pod("status")}, round: []apiRequest{
			{"kubelet", "merge", shopPods + "/status/status", condition("Ready")},
			{"gate", "merge", shopPods + "/status/status", condition("Gate")},
			{"zones", "patch", shopPods + "/status", label},
		}},
		{name: "create, bind, delete gracefully, delete", minCorrect: 25, round: []apiRequest{
			pod("p$i"),
			{"scheduler", "create", shopPods + "/p$i/binding", object("p$i", `"target": {"name": "worker-1"}`)},
			{"drain", "delete", shopPods + "/p$i", `{}`},
			{"kubelet", "delete", shopPods + "/p$i", `{"gracePeriodSeconds": 0}`},
		}},
		{name: "finalizer", minCorrect: 33, round: []apiRequest{
			{"operator", "create", shopConfigMaps, `{"metadata": {"name": "f$i", "finalizers": ["example.com/a", "example.com/b"]}}`},
			{"person", "delete", shopConfigMaps + "/f$i", `{}`},
			{"cleaner", "patch", shopConfigMaps + "/f$i", `{"metadata": {"finalizers": ["example.com/a"]}}`},
		}},
		{name: "scale", minCorrect: 100, prepare: deployment("scale"), round: []apiRequest{
			{"hpa", "patch", shopDeployments + "/scale/scale", `{"spec": {"replicas": 2}}`},
			{"hpa", "patch", shopDeployments + "/scale/scale", `{"spec": {"replicas": 3}}`},
			{"controller", "patch", shopDeployments + "/scale/status", `{"status": {"replicas": 1$i}}`},
			{"keda", "patch", shopDeployments + "/scale/scale", `{"spec": {"replicas": 4}}`},
			{"argocd", "patch", shopDeployments + "/scale", `{"spec": {"replicas": 1}}`},
		}},
		// Scaling to zero removes the replicas field. Once the field has no owner, the scale subresource
		// records no manager.
		{name: "scale to zero and back", prepare: deployment("zero"), round: []apiRequest{
			{"hpa", "patch", shopDeployments + "/zero/scale", `{"spec": {"replicas": 2}}`},
			{"keda", "patch", shopDeployments + "/zero/scale", `{"spec": {"replicas": 0}}`},
		}},
		{name: "custom resource: spec, status, scale", minCorrect: 100, prepare: widget("w"), round: []apiRequest{
			{"argocd", "patch", shopWidgets + "/w", `{"spec": {"list": [$i]}}`},
			{"operator", "patch", shopWidgets + "/w/status", `{"status": {"seen": $i}}`},
			{"hpa", "patch", shopWidgets + "/w/scale", `{"spec": {"replicas": 1$i}}`},
		}},
		{name: "lease renewal and label", minCorrect: 100, prepare: []apiRequest{
			{"kubelet", "create", shopLeases, object("l", `"spec": {"holderIdentity": "worker-1"}`)},
		}, round: []apiRequest{
			{"worker-1", "patch", shopLeases + "/l", `{"spec": {"renewTime": "2030-01-01T00:00:00.0000$iZ"}}`},
			{"zones", "patch", shopLeases + "/l", label},
		}},
		{name: "event, repetition and label", minCorrect: 100, round: []apiRequest{
			{"kubelet", "create", shopEvents, object("e$i", `"involvedObject": {"namespace": "shop"}, "source": {"component": "kubelet"}`)},
			{"kubelet", "patch", shopEvents + "/e$i", `{"count": 2}`},
			{"zones", "patch", shopEvents + "/e$i", label},
		}},
		{name: "kind without a decoder", minCorrect: 50, prepare: []apiRequest{
			{"helm", "create", shopRoles, object("r", `"rules": []`)},
		}, round: []apiRequest{
			{"operator", "patch", shopRoles + "/r", `{"rules": [{"apiGroups": [""], "resources": ["r$i"], "verbs": ["get"]}]}`},
			{"zones", "patch", shopRoles + "/r", label},
		}},
		{name: "no managed fields", prepare: append(configMap("bare"),
			apiRequest{"helm", "patch", shopConfigMaps + "/bare", `{"metadata": {"managedFields": [{}]}}`},
		), round: []apiRequest{{"zones", "patch", shopConfigMaps + "/bare", label}}},
		{name: "encrypted", round: []apiRequest{{"helm", "create", shopSecrets, object("s$i", `"stringData": {"a": "b"}`)}}},
	}
}

// sendAs sends a request as its field manager, with $i replaced by round.
func (a *apiServer) sendAs(t *testing.T, r apiRequest, round int) {
	t.Helper()
	var request *rest.Request
	switch client := a.RESTClient(); r.verb {
	case "create":
		request = client.Post().SetHeader("Content-Type", "application/json")
	case "delete":
		request = client.Delete().SetHeader("Content-Type", "application/json")
	case "patch":
		request = client.Patch(types.MergePatchType)
	case "merge":
		request = client.Patch(types.StrategicMergePatchType)
	case "apply":
		request = client.Patch(types.ApplyYAMLPatchType).Param("force", "true")
	}

	expand := strings.NewReplacer("$i", strconv.Itoa(round)).Replace
	response, err := request.AbsPath(expand(r.path)).
		Param("fieldManager", r.manager).
		Body([]byte(expand(r.body))).
		DoRaw(t.Context())
	if err != nil {
		t.Fatalf("%+v: %v: %s", r, err, response)
	}
}

// TestAPIServerAttribution checks that no write is attributed to the wrong client. It prints a
// table for docs/exporter.md.
func TestAPIServerAttribution(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	encryption := filepath.Join(t.TempDir(), "encryption.yaml")
	must(t, os.WriteFile(encryption, []byte(secretEncryption), 0o600))
	a := newAPIServer(t, w, "--encryption-provider-config="+encryption)
	a.createNamespace(t, "shop")

	must(t, a.apply(t, []byte(widgetDefinition)))
	must(t, stack.Await(t.Context(), time.Minute, "widgets are served", func() error {
		_, err := a.RESTClient().Get().AbsPath(shopWidgets).DoRaw(t.Context())
		return err
	}))

	member := newEtcdCluster(t, w).Client(w.lab.Endpoints()[0])

	table := "| kind of write | right | unknown | wrong |\n|---|---|---|---|\n"
	for _, kind := range writeKinds() {
		for _, r := range kind.prepare {
			a.sendAs(t, r, 0)
		}

		var right, unknown, wrong int
		for manager, changes := range a.writeRounds(t, member, kind.round) {
			for _, change := range changes {
				write := stored.AttributeWrite(stored.Change{
					Value:    change.Value,
					Previous: change.Previous,
					Created:  change.Created,
					Deleted:  change.Deleted,
				})
				switch {
				case write.UnknownReason != "":
					unknown++
				case write.Writer == manager:
					right++
				default:
					wrong++
					t.Errorf("%s: %s wrote %s, not %s", kind.name, manager, change.Key, write.Writer)
				}
			}
		}

		// Compare with the number of requests, not writes, because one request can cause two writes, as a
		// pod's final deletion does.
		if requests := attributionRounds * len(kind.round); 100*right < kind.minCorrect*requests {
			t.Errorf("%s: only %d of %d requests were attributed", kind.name, right, requests)
		}
		table += fmt.Sprintf("| %s | %d | %d | %d |\n", kind.name, right, unknown, wrong)
	}
	t.Log("\n" + table)
}

const attributionRounds = 50

// writeRounds repeats a round of requests and returns the changes that each field manager made in etcd.
func (a *apiServer) writeRounds(t *testing.T, member *etcd.Client, round []apiRequest) map[string][]etcd.KeyValue {
	t.Helper()
	revision := func() int64 {
		status, err := member.Status(t.Context())
		must(t, err)
		return status.Revision
	}

	managers := map[int64]string{} // by revision
	first := revision() + 1
	next := first
	for i := range attributionRounds {
		for _, r := range round {
			a.sendAs(t, r, 10+i) // the renewTime timestamp needs $i to have two digits
			for last := revision(); next <= last; next++ {
				managers[next] = r.manager
			}
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	changes := map[string][]etcd.KeyValue{}
	complete := errors.New("all changes were read")
	err := member.Watch(ctx, etcd.PrefixSpan(""), first, func(b etcd.WatchBatch) error {
		for _, change := range b.Keys {
			if strings.Contains(string(change.Key), "/shop/") { // skip the API server's own writes
				manager := managers[change.ModRevision]
				changes[manager] = append(changes[manager], change)
			}
			if change.ModRevision == next-1 {
				return complete
			}
		}
		return nil
	})

	if !errors.Is(err, complete) {
		t.Fatal(err)
	}
	return changes
}
