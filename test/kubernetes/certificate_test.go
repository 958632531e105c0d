// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// TestCertificateValues renders the chart with the values of the EtcdCertificateExpiring runbook.
// The exporter must find the API server's certificate where its configuration says.
func TestCertificateValues(t *testing.T) {
	page := string(read(t, filepath.Join(root, "docs", "runbooks", "EtcdCertificateExpiring.md")))
	_, block, _ := strings.Cut(page, "```yaml\n")
	block, _, _ = strings.Cut(block, "```")

	var printed values
	must(t, yaml.Unmarshal([]byte(block), &printed))
	manifests, err := helm(printed)
	must(t, err)

	pod := decode(t, manifests).deployments[exporter].Spec.Template.Spec
	volume := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool {
		return v.HostPath != nil && v.HostPath.Path == "/etc/kubernetes/pki/apiserver-etcd-client.crt"
	})
	if volume < 0 {
		t.Fatal("the pod has no volume with the certificate")
	}

	words := strings.Join(strings.Fields(string(manifests)), " ")
	isConfigured := func(m corev1.VolumeMount) bool {
		return m.Name == pod.Volumes[volume].Name && strings.Contains(words, "certificate_files: - "+m.MountPath+" ")
	}
	if !slices.ContainsFunc(pod.Containers[0].VolumeMounts, isConfigured) {
		t.Error("certificate_files does not name the mounted certificate")
	}
}
