// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/usage"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestAPIServerContents compares a snapshot's usage report with the objects that the API server lists.
// It writes Secrets through two API servers, and only the second encrypts them.
func TestAPIServerContents(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	a := newAPIServer(t, w)
	a.createNamespace(t, "shop")

	create := func(a *apiServer, name string) {
		t.Helper()
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			StringData: map[string]string{"password": "hunter2"},
		}
		_, err := a.CoreV1().Secrets("shop").Create(t.Context(), secret, metav1.CreateOptions{})
		must(t, err)
	}
	create(a, "old")

	encryption := filepath.Join(t.TempDir(), "encryption.yaml")
	must(t, os.WriteFile(encryption, []byte(`apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aescbc: {keys: [{name: key-2026, secret: MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=}]}
  - identity: {}
`), 0o600))
	a = newAPIServer(t, w, "--encryption-provider-config="+encryption)
	for i := range 3 {
		create(a, fmt.Sprint("new-", i))
	}

	large := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: "large", Namespace: "shop"},
		BinaryData: map[string][]byte{"a": make([]byte, 500<<10)},
	}
	_, err := a.CoreV1().ConfigMaps("shop").Create(t.Context(), large, metav1.CreateOptions{})
	must(t, err)
	for i := range 2 { // each update leaves an old revision behind
		large.Labels = map[string]string{"n": fmt.Sprint(i)}
		_, err := a.CoreV1().ConfigMaps("shop").Update(t.Context(), large, metav1.UpdateOptions{})
		must(t, err)
	}

	file := filepath.Join(t.TempDir(), "snapshot.db")
	must(t, w.lab.Snapshot(t.Context(), file))
	v, err := backup.VerifyFile(t.Context(), file, "")
	must(t, err)
	if !v.Valid() {
		t.Fatal(v.Problem)
	}

	u := v.Contents.Usage
	if want := map[string]int64{"aescbc:v1:key-2026": 3, "not encrypted": 1}; !maps.Equal(u.Secrets, want) {
		t.Errorf("Secrets %v, want %v", u.Secrets, want)
	}

	configMaps, err := a.CoreV1().ConfigMaps("").List(t.Context(), metav1.ListOptions{})
	must(t, err)
	roles, err := a.RbacV1().ClusterRoles().List(t.Context(), metav1.ListOptions{})
	must(t, err)

	tables := u.Tables(100)
	resources := map[string]usage.Row{}
	for _, row := range tables[0].Rows {
		resources[row.Name] = row
	}

	for name, want := range map[string]int{
		"configmaps":   len(configMaps.Items),
		"clusterroles": len(roles.Items),
		"secrets":      4,
	} {
		if resources[name].Keys != int64(want) {
			t.Errorf("%s: %+v, want %d", name, resources[name], want)
		}
	}

	// The large ConfigMap has one current and two old revisions of 500 KiB each.
	pair := tables[2].Rows[0]
	currentBytes := pair.Bytes - pair.OldBytes
	sizesMatch := pair.OldBytes >= 1000<<10 && currentBytes >= 500<<10 && currentBytes <= 510<<10
	if pair.Name != "configmaps in shop" || !sizesMatch {
		t.Errorf("largest resource and namespace: %+v", pair)
	}
	if object := tables[3].Rows[0]; object.Name != "/registry/configmaps/shop/large" {
		t.Errorf("largest object: %+v", object)
	}
}
