// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const (
	exporter   = "etcd-exporter"
	remediator = "etcd-remediator"
)

// TestManifests decodes the manifests of all variants, and checks that selectors match and
// that pods have no more rights than they need.
func TestManifests(t *testing.T) {
	rules, err := filepath.Glob(filepath.Join(root, "alerts", "*.yaml"))
	must(t, err)
	for _, v := range variants() {
		t.Run(v.name, func(t *testing.T) {
			o := decode(t, v.manifests(t))
			for name, d := range o.deployments {
				pod, set := d.Spec.Template.Spec, labels.Set(d.Spec.Template.Labels)
				services := 0
				for _, s := range o.services {
					if labels.SelectorFromSet(s.Spec.Selector).Matches(set) {
						services++
					}
				}
				if services != 1 || !labels.SelectorFromSet(d.Spec.Selector.MatchLabels).Matches(set) {
					t.Errorf("%s: %d services and the selector %v match the pod", name, services, d.Spec.Selector)
				}
				isRestricted(t, name, pod)
				// Only root can read the key of kubeadm's certificate.
				if asRoot := name == exporter && !v.own; (*pod.SecurityContext.RunAsUser == 0) != asRoot {
					t.Errorf("%s runs as user %d", name, *pod.SecurityContext.RunAsUser)
				}
			}
			if _, ok := o.deployments[remediator]; ok != v.remediator || o.deployments[exporter] == nil {
				t.Errorf("the deployments are %v", o.deployments)
			}
			var want []string
			for _, file := range rules {
				if name := strings.TrimSuffix(filepath.Base(file), ".yaml"); v.operator && (v.remediator || name != "etcdops-remediation") {
					want = append(want, name)
				}
			}
			if slices.Sort(o.groups); !slices.Equal(o.groups, want) {
				t.Errorf("the rule groups are %v, want %v", o.groups, want)
			}
		})
	}
	decode(t, read(t, filepath.Join(deploy, "kubernetes", "restore-drill-cronjob.yaml")))
}

func isRestricted(t *testing.T, name string, pod corev1.PodSpec) {
	t.Helper()
	c := pod.Containers[0].SecurityContext
	if *pod.AutomountServiceAccountToken || pod.HostPID || pod.HostIPC || pod.SecurityContext.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault ||
		c.Privileged != nil || *c.AllowPrivilegeEscalation || !*c.ReadOnlyRootFilesystem ||
		!slices.Equal(c.Capabilities.Drop, []corev1.Capability{"ALL"}) || len(c.Capabilities.Add) > 0 {
		t.Errorf("%s is not restricted: %+v %+v", name, pod.SecurityContext, c)
	}
	for _, m := range pod.Containers[0].VolumeMounts {
		if !m.ReadOnly && m.Name != "state" {
			t.Errorf("%s can write to %s", name, m.Name)
		}
	}
	for _, volume := range pod.Volumes {
		if volume.HostPath != nil && *volume.HostPath.Type != corev1.HostPathFile {
			t.Errorf("%s mounts %s, which is not a file", name, volume.HostPath.Path)
		}
	}
}

// TestChart runs `helm lint --strict`, and renders the chart after `helm package`, which
// replaces its symbolic links.
func TestChart(t *testing.T) {
	dir, v := filepath.Join(deploy, "helm", "etcdops"), minimal.with(values{"remediator.enabled": true})
	for _, message := range lint.AllWithKubeVersion(dir, v.tree(), "etcdops", nil).Messages {
		if message.Severity > support.InfoSev {
			t.Error(message)
		}
	}
	loaded, err := loader.Load(dir)
	must(t, err)
	archive, err := chartutil.Save(loaded, t.TempDir())
	must(t, err)
	packed, err := loader.LoadFile(archive)
	must(t, err)
	want, err := template(loaded, v)
	must(t, err)
	got, err := template(packed, v)
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Error("the package renders other manifests than the chart")
	}
}

// TestUmbrella renders the chart as a dependency of another one.
func TestUmbrella(t *testing.T) {
	for _, enabled := range []bool{true, false} {
		loaded, err := loader.Load(filepath.Join(deploy, "helm", "etcdops"))
		must(t, err)
		parent := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "platform", Version: "1.0.0"}}
		parent.SetDependencies(loaded)
		manifests, err := template(parent, values{"global.imageRegistry": "registry.example.org", "etcdops.enabled": enabled})
		must(t, err)
		if o := decode(t, manifests); (len(o.deployments)+len(o.configs)+len(o.scrapes)+len(o.groups) > 0) != enabled {
			t.Errorf("enabled: %t, but the objects are %+v", enabled, o)
		}
		if bytes.Contains(manifests, []byte("image: registry.example.org/etcdops/etcd_exporter:")) != enabled {
			t.Errorf("enabled: %t, but the image is another one", enabled)
		}
	}
}

// TestInvalidValues: the chart's schema rejects mistakes before anything is installed.
func TestInvalidValues(t *testing.T) {
	for _, tc := range []struct {
		values values
		want   string
	}{
		{cluster(map[string]any{"endpoints": []any{"10.0.0.1:2379"}}), "endpoints"},
		{values{"exporter.port": "10379"}, "port"},
		{values{"exporter.imagee": "x"}, "imagee"},
		{values{"exporter.args": []any{"--config.file=x"}}, "args"},
		{values{"exporter.web.secret": ""}, "allowUnauthenticated"},
		{values{"remediator.mode": "act"}, "mode"},
		{values{"remediator.policies": []any{map[string]any{"name": "x", "action": "reboot"}}}, "action"},
		{values{"remediator.extra": map[string]any{"state_dir": "/tmp"}}, "extra"},
	} {
		if _, err := helm(minimal.with(tc.values)); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%v: %v", tc.values, err)
		}
	}
}

// TestBackupMount shows that the remediator can write to a backup directory only if a policy may
// take a snapshot.
func TestBackupMount(t *testing.T) {
	const directory = "/var/backups/etcd"
	backups := cluster(map[string]any{"backups": []any{map[string]any{"name": "local", "path": directory}}})

	for name, test := range map[string]struct {
		policy   map[string]any
		writable bool
	}{
		"defrag":               {policy: map[string]any{"action": "defrag"}},
		"no required snapshot": {policy: map[string]any{"action": "recover_space", "require_snapshot": "off"}},
		"required snapshot":    {policy: map[string]any{"action": "recover_space", "require_snapshot": "24h"}, writable: true},
		"snapshot":             {policy: map[string]any{"action": "snapshot", "snapshot": map[string]any{"store": "local"}}, writable: true},
	} {
		test.policy["name"] = "policy"
		manifests, err := helm(backups.with(values{"remediator.enabled": true, "remediator.policies": []any{test.policy}}))
		must(t, err)

		mounts := decode(t, manifests).deployments[remediator].Spec.Template.Spec.Containers[0].VolumeMounts
		i := slices.IndexFunc(mounts, func(m corev1.VolumeMount) bool { return m.MountPath == directory })
		if i < 0 || mounts[i].ReadOnly == test.writable {
			t.Errorf("%s: mounts %+v, want writable: %t", name, mounts, test.writable)
		}
	}
}
