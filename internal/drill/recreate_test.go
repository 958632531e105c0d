// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"reflect"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// TestRemoveGenerated checks which fields are removed and which are kept. TestKubernetesGet checks that a
// real API server accepts the resulting objects.
func TestRemoveGenerated(t *testing.T) {
	for name, test := range map[string]struct {
		kind   string
		stored string
		want   string
	}{
		"object that is being deleted": {
			kind: "apiVersion: v1, kind: ConfigMap",
			stored: `metadata: {name: a, uid: u, resourceVersion: "7", generation: 2, creationTimestamp: t,
				deletionTimestamp: t, deletionGracePeriodSeconds: 0,
				finalizers: [foregroundDeletion, example.com/keep, orphan], managedFields: [{manager: m}],
				ownerReferences: [{name: o}]}`,
			want: `metadata: {name: a, finalizers: [example.com/keep], ownerReferences: [{name: o}]}`,
		},
		"Job": {
			kind: "apiVersion: batch/v1, kind: Job",
			stored: `metadata: {labels: {app: a, controller-uid: u, job-name: a}},
				spec: {selector: {matchLabels: {batch.kubernetes.io/controller-uid: u}},
				template: {metadata: {labels: {app: a, controller-uid: u, batch.kubernetes.io/controller-uid: u,
				batch.kubernetes.io/job-name: a}}}}`,
			want: `metadata: {labels: {app: a}}, spec: {template: {metadata: {labels: {app: a}}}}`,
		},
		"Job with a manual selector": {
			kind:   "apiVersion: batch/v1, kind: Job",
			stored: `spec: {manualSelector: true, selector: {matchLabels: {app: a}}}`,
			want:   `spec: {manualSelector: true, selector: {matchLabels: {app: a}}}`,
		},
		"custom resource named Job": {
			kind:   "apiVersion: example.com/v1, kind: Job",
			stored: `spec: {selector: a}, status: {done: true}`,
			want:   `spec: {selector: a}, status: {done: true}`,
		},
		"Service with allocated addresses": {
			kind: "apiVersion: v1, kind: Service",
			stored: `spec: {clusterIP: 10.96.0.7, clusterIPs: [10.96.0.7], healthCheckNodePort: 30002,
				ports: [{port: 80, protocol: TCP, nodePort: 30001}]}`,
			want: `spec: {ports: [{port: 80, protocol: TCP}]}`,
		},
		"Service with chosen addresses": {
			kind: "apiVersion: v1, kind: Service",
			stored: `metadata: {managedFields: [{fieldsV1: {"f:spec": {"f:clusterIP": {},
				"f:ports": {'k:{"port":53,"protocol":"UDP"}': {"f:nodePort": {}}}}}}]},
				spec: {clusterIP: 10.96.0.10, clusterIPs: [10.96.0.10],
				ports: [{port: 53, protocol: UDP, nodePort: 30053}, {port: 53, protocol: TCP, nodePort: 30001}]}`,
			want: `metadata: {}, spec: {clusterIP: 10.96.0.10, clusterIPs: [10.96.0.10],
				ports: [{port: 53, protocol: UDP, nodePort: 30053}, {port: 53, protocol: TCP}]}`,
		},
		"headless Service": {
			kind:   "apiVersion: v1, kind: Service",
			stored: `spec: {clusterIP: None, clusterIPs: [None]}`,
			want:   `spec: {clusterIP: None, clusterIPs: [None]}`,
		},
		"scheduled Pod": {
			kind: "apiVersion: v1, kind: Pod",
			stored: `spec: {nodeName: a, priorityClassName: high, priority: 9, preemptionPolicy: Never,
				overhead: {cpu: 1}, ephemeralContainers: [{name: debug}]}`,
			want: `spec: {priorityClassName: high}`,
		},
		"Pod with a chosen node": {
			kind:   "apiVersion: v1, kind: Pod",
			stored: `metadata: {managedFields: [{fieldsV1: {"f:spec": {"f:nodeName": {}}}}]}, spec: {nodeName: a}`,
			want:   `metadata: {}, spec: {nodeName: a}`,
		},
		"PersistentVolume": {
			kind:   "apiVersion: v1, kind: PersistentVolume",
			stored: `spec: {claimRef: {namespace: shop, name: a, uid: u, resourceVersion: "7"}}`,
			want:   `spec: {claimRef: {namespace: shop, name: a}}`,
		},
		"PersistentVolumeClaim": {
			kind: "apiVersion: v1, kind: PersistentVolumeClaim",
			stored: `metadata: {annotations: {a: b, pv.kubernetes.io/bind-completed: "yes",
				pv.kubernetes.io/bound-by-controller: "yes"}}, spec: {volumeName: a}`,
			want: `metadata: {annotations: {a: b}}, spec: {volumeName: a}`,
		},
		"ServiceAccount token": {
			kind: "apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token",
			stored: `metadata: {annotations: {kubernetes.io/service-account.name: a,
				kubernetes.io/service-account.uid: u}}, data: {token: dA==, namespace: bg==}`,
			want: `metadata: {annotations: {kubernetes.io/service-account.name: a}}, data: {namespace: bg==}`,
		},
		"other Secret": {
			kind:   "apiVersion: v1, kind: Secret, type: Opaque",
			stored: `data: {token: dA==}`,
			want:   `data: {token: dA==}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := parseObject(t, test.kind, test.stored)
			want := parseObject(t, test.kind, test.want)

			removeGenerated(got)
			if !reflect.DeepEqual(got, want) {
				t.Errorf("got  %v\nwant %v", got, want)
			}
		})
	}
}

// parseObject builds an object from two fragments of a YAML flow mapping, given without the outer braces.
func parseObject(t *testing.T, kind, fields string) *unstructured.Unstructured {
	t.Helper()
	text, err := yaml.YAMLToJSON([]byte("{" + kind + ", " + fields + "}"))
	if err != nil {
		t.Fatal(err)
	}

	var object unstructured.Unstructured
	if err := object.UnmarshalJSON(text); err != nil {
		t.Fatal(err)
	}
	return &object
}
