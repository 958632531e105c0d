// SPDX-License-Identifier: Apache-2.0

//go:build slow

package drill

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdops/etcdops/tools/lab/stack"
)

const (
	corePath  = "/api/v1/namespaces/default/"
	appsPath  = "/apis/apps/v1/namespaces/default/"
	batchPath = "/apis/batch/v1/namespaces/default/"

	containers = `"containers": [{"name": "c", "image": "i"}]`
	jobSpec    = `{"template": {"spec": {"restartPolicy": "Never", ` + containers + `}}}`
	workload   = `"spec": {"selector": {"matchLabels": {"app": "a"}},
		"template": {"metadata": {"labels": {"app": "a"}}, "spec": {` + containers + `}}}`
	priorities  = "/apis/scheduling.k8s.io/v1/priorityclasses"
	definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
)

// lostObject is an object that is created, saved in a snapshot, deleted, and recreated from the output
// of the get command.
type lostObject struct {
	collection string
	name       string
	metadata   string // JSON without the outer braces
	fields     string // JSON without the outer braces
	want       string // text that the recreated object must contain
	wantNot    string // text that the recreated object must not contain
}

func (o lostObject) path() string { return o.collection + "/" + o.name }

func lostObjects() []lostObject {
	return []lostObject{
		{
			collection: corePath + "configmaps",
			name:       "terminating",
			metadata:   `"finalizers": ["example.com/keep"]`,
			fields:     `"data": {"a": "b"}`,
			want:       `"finalizers":["example.com/keep"]`,
			wantNot:    "deletionTimestamp",
		},
		{collection: "/api/v1/namespaces", name: "shop", fields: `"spec": {}`, want: `"phase":"Active"`},
		{collection: batchPath + "jobs", name: "migrate", fields: `"spec": ` + jobSpec},
		{
			collection: batchPath + "cronjobs",
			name:       "nightly",
			fields:     `"spec": {"schedule": "@daily", "jobTemplate": {"spec": ` + jobSpec + `}}`,
		},
		{collection: appsPath + "deployments", name: "web", fields: workload},
		{collection: appsPath + "statefulsets", name: "db", fields: workload},
		{collection: appsPath + "daemonsets", name: "agent", fields: workload},
		{
			collection: corePath + "pods",
			name:       "debugged",
			fields:     `"spec": {"priorityClassName": "high", ` + containers + `}`,
			want:       `"priority":2`,
			wantNot:    `"nodeName"`,
		},
		{
			collection: corePath + "pods",
			name:       "pinned",
			fields:     `"spec": {"nodeName": "worker", ` + containers + `}`,
			want:       `"nodeName":"worker"`,
		},
		{
			collection: corePath + "services",
			name:       "chosen",
			fields:     `"spec": {"type": "NodePort", "clusterIP": "10.43.0.10", "ports": [{"port": 53, "nodePort": 30053}]}`,
			want:       `"nodePort":30053}],"clusterIP":"10.43.0.10"`,
		},
		{
			collection: corePath + "services",
			name:       "allocated",
			fields:     `"spec": {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 80}]}`,
		},
		{
			collection: corePath + "services",
			name:       "headless",
			fields:     `"spec": {"clusterIP": "None"}`,
			want:       `"clusterIP":"None"`,
		},
		{
			collection: "/api/v1/persistentvolumes",
			name:       "disk",
			want:       `"claimRef":{"namespace":"default","name":"data"}`,
			fields: `"spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
				"hostPath": {"path": "/data"}, "claimRef": {"namespace": "default", "name": "data", "uid": "old"}}`,
		},
		{
			collection: corePath + "persistentvolumeclaims",
			name:       "data",
			metadata:   `"annotations": {"pv.kubernetes.io/bind-completed": "yes"}`,
			want:       `"volumeName":"disk"`,
			wantNot:    "bind-completed",
			fields: `"spec": {"volumeName": "disk", "accessModes": ["ReadWriteOnce"],
				"resources": {"requests": {"storage": "1Gi"}}}`,
		},
		{collection: corePath + "serviceaccounts", name: "ci", fields: `"secrets": [{"name": "ci"}]`},
		{
			collection: corePath + "secrets",
			name:       "ci",
			metadata:   `"annotations": {"kubernetes.io/service-account.name": "ci", "kubernetes.io/service-account.uid": "old"}`,
			fields:     `"type": "kubernetes.io/service-account-token", "stringData": {"token": "old"}`,
			wantNot:    "service-account.uid",
		},
		{
			collection: definitions,
			name:       "widgets.example.com",
			fields: `"spec": {"group": "example.com", "scope": "Namespaced",
				"names": {"plural": "widgets", "kind": "Widget"},
				"versions": [{"name": "v1", "served": true, "storage": true,
				"schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}`,
		},
		{
			collection: "/apis/example.com/v1/namespaces/default/widgets",
			name:       "a",
			fields:     `"apiVersion": "example.com/v1", "kind": "Widget", "status": {"size": 3}`,
			want:       `"status":{"size":3}`,
		},
	}
}

// TestKubernetesGet prints objects from a snapshot that contains the NOSPACE and CORRUPT alarms. It checks
// that the API server accepts the output after the originals have been deleted and the cluster has
// changed.
func TestKubernetesGet(t *testing.T) {
	c := newCluster(t)
	encryption := c.writeEncryptionConfig("one")

	c.withAPIServer(encryption, func() {
		c.createLostObjects()
		snapshot := c.takeSnapshotWithAlarms()
		c.deleteLostObjects()

		for _, o := range lostObjects() {
			out := c.runDrill(snapshot, encryption, "get", path.Base(o.collection), o.name, "--show-secrets")
			warned := strings.Contains(out.stderr, "reason=nospace_alarm") && strings.Contains(out.stderr, "reason=corrupt_alarm")
			if !out.process.Success() || !warned {
				t.Fatalf("%s: %v\n%s", o.path(), out.process, out.stderr)
			}

			c.await(o.collection)
			created, err := c.send(http.MethodPost, o.collection, "application/yaml", out.stdout)
			hasUnwanted := o.wantNot != "" && strings.Contains(created, o.wantNot)
			if err != nil || !strings.Contains(created, o.want) || hasUnwanted {
				t.Errorf("%s: %v, want %q and not %q in %s\n%s", o.path(), err, o.want, o.wantNot, created, out.stdout)
			}
		}
	})
}

// createLostObjects creates the objects and then binds, debugs, or starts deleting some of them, as the
// scheduler or a user would.
func (c *cluster) createLostObjects() {
	c.Helper()
	c.create(priorities, `{"metadata": {"name": "high"}, "value": 1}`)
	c.await(priorities + "/high")

	for _, o := range lostObjects() {
		metadata := strings.TrimSuffix(fmt.Sprintf(`"name": %q,%s`, o.name, o.metadata), ",")
		c.await(o.collection)
		c.create(o.collection, `{"metadata": {%s}, %s}`, metadata, o.fields)
	}

	c.create(corePath+"pods/debugged/binding", `{"metadata": {"name": "debugged"}, "target": {"name": "worker"}}`)
	c.patch(corePath+"pods/debugged/ephemeralcontainers",
		`{"spec": {"ephemeralContainers": [{"name": "debug", "image": "i"}]}}`)
	must(c, c.request(http.MethodDelete, corePath+"configmaps/terminating?propagationPolicy=Foreground", ""))
	must(c, c.request(http.MethodDelete, "/api/v1/namespaces/shop", ""))
}

// takeSnapshotWithAlarms takes a snapshot while the NOSPACE and CORRUPT alarms are active and returns its
// path. It disarms the alarms afterward.
func (c *cluster) takeSnapshotWithAlarms() string {
	c.Helper()
	client, err := c.Client()
	must(c, err)

	must(c,
		raiseAlarms(c.Context(), client, etcdserverpb.AlarmType_NOSPACE, etcdserverpb.AlarmType_CORRUPT))
	snapshot := c.takeSnapshot("alarms")
	must(c, c.Disarm(c.Context()))
	return snapshot
}

// deleteLostObjects deletes the objects, gives the allocated addresses to another Service, and changes the
// PriorityClass's value.
func (c *cluster) deleteLostObjects() {
	c.Helper()
	var service struct{ Spec json.RawMessage }
	text, err := c.send(http.MethodGet, corePath+"services/allocated", "", "")
	must(c, err, json.Unmarshal([]byte(text), &service))

	must(c,
		c.request(http.MethodPut, "/api/v1/namespaces/shop/finalize", `{"metadata": {"name": "shop"},
			"spec": {"finalizers": []}}`))
	for _, o := range slices.Backward(lostObjects()) {
		c.purge(o.path())
	}

	c.create(corePath+"services", `{"metadata": {"name": "successor"}, "spec": %s}`, service.Spec)
	c.purge(priorities + "/high")
	c.create(priorities, `{"metadata": {"name": "high"}, "value": 2}`)
}

// purge deletes an object and removes its finalizers, since no controller is running.
func (c *cluster) purge(object string) {
	c.Helper()
	must(c, stack.Await(c.Context(), deadline, "the deletion of "+object, func() error {
		_ = c.request(http.MethodDelete, object+"?gracePeriodSeconds=0", "")
		_, err := c.send(http.MethodPatch, object, "application/merge-patch+json", `{"metadata": {"finalizers": null}}`)
		if err != nil && strings.Contains(err.Error(), `"NotFound"`) {
			return nil
		}
		return fmt.Errorf("it still exists: %w", err)
	}))
}

func (c *cluster) patch(object, patch string) {
	c.Helper()
	_, err := c.send(http.MethodPatch, object, "application/merge-patch+json", patch)
	must(c, err)
}
