// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"bytes"
	"encoding/json"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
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

// TestManifests checks that each Service selects exactly one workload and that pods run with the
// least privilege possible.
func TestManifests(t *testing.T) {
	for name, manifests := range examples(t) {
		t.Run(name, func(t *testing.T) {
			o := decode(t, manifests)
			for _, service := range o.services {
				if selected := o.selectWorkloads(service.Spec.Selector); !slices.Equal(selected, []string{service.Name}) {
					t.Errorf("the %s Service selects %v", service.Name, selected)
				}
			}

			for workload, pod := range o.pods {
				expectRestricted(t, workload, pod.Spec)
				expectSafeMounts(t, workload, pod.Spec)
			}
		})
	}
}

// selectWorkloads returns the names of the workloads whose pods match a label selector.
func (o *objects) selectWorkloads(selector map[string]string) (names []string) {
	for name, pod := range o.pods {
		if labels.SelectorFromSet(selector).Matches(labels.Set(pod.Labels)) {
			names = append(names, name)
		}
	}
	return names
}

// expectRestricted checks the security settings of a pod and its containers.
func expectRestricted(t *testing.T, name string, pod corev1.PodSpec) {
	t.Helper()

	hasSeccomp := pod.SecurityContext.SeccompProfile.Type == corev1.SeccompProfileTypeRuntimeDefault
	sharesHostNamespaces := pod.HostPID || pod.HostIPC
	if *pod.AutomountServiceAccountToken || sharesHostNamespaces || !hasSeccomp {
		t.Errorf("%s is not restricted: %+v", name, pod)
	}

	for _, container := range slices.Concat(pod.InitContainers, pod.Containers) {
		c := container.SecurityContext
		hasCapabilities := !slices.Equal(c.Capabilities.Drop, []corev1.Capability{"ALL"}) || len(c.Capabilities.Add) > 0
		if hasCapabilities || c.Privileged != nil || *c.AllowPrivilegeEscalation || !*c.ReadOnlyRootFilesystem {
			t.Errorf("%s is not restricted: %+v", name, c)
		}
	}
}

// expectSafeMounts checks that a pod cannot read CA keys, can write only to its own directories on
// the node, and runs as root only if it mounts files from the node.
func expectSafeMounts(t *testing.T, name string, pod corev1.PodSpec) {
	t.Helper()

	writable := map[string][]string{
		remediator: {"/var/lib/etcd_remediator", "/var/backups/etcd"},
		drill:      {"/var/lib/etcd_restore_drill"},
	}
	usesNode := false
	for _, volume := range pod.Volumes {
		if volume.PersistentVolumeClaim != nil {
			t.Errorf("%s needs a storage class", name)
		}
		if volume.HostPath == nil {
			continue
		}
		usesNode = true

		path := volume.HostPath.Path
		isConfigDirectory := strings.HasPrefix(path, "/etc/") && *volume.HostPath.Type != corev1.HostPathFile
		if isConfigDirectory || strings.HasSuffix(path, "ca.key") {
			t.Errorf("%s mounts %s, which may expose a CA key", name, path)
		}

		for _, mount := range pod.Containers[0].VolumeMounts {
			if mount.Name == volume.Name && !mount.ReadOnly && !slices.Contains(writable[name], path) {
				t.Errorf("%s can write to %s", name, path)
			}
		}
	}

	if asRoot := *pod.SecurityContext.RunAsUser == 0; asRoot != usesNode {
		t.Errorf("%s: runs as root: %t, mounts files from the node: %t", name, asRoot, usesNode)
	}
}

// TestPlainManifests checks that the committed manifests contain no keys or tokens.
func TestPlainManifests(t *testing.T) {
	if secrets := decode(t, examples(t)["plain"]).secrets; len(secrets) > 0 {
		t.Errorf("deploy/kubernetes contains Secrets: %v", slices.Collect(maps.Keys(secrets)))
	}
}

// TestChart runs `helm lint --strict` and checks that the chart renders the same manifests after
// `helm package`, which resolves the chart's symbolic links.
func TestChart(t *testing.T) {
	values, err := chartutil.ReadValuesFile(filepath.Join(chartDir, "ci", "gitops-values.yaml"))
	must(t, err)
	for _, message := range lint.AllWithKubeVersion(chartDir, values, "etcdops", nil).Messages {
		if message.Severity > support.InfoSev {
			t.Error(message)
		}
	}

	loaded, err := loader.Load(chartDir)
	must(t, err)
	archive, err := chartutil.Save(loaded, t.TempDir())
	must(t, err)
	packed, err := loader.LoadFile(archive)
	must(t, err)

	want, err := target{}.render(loaded, values)
	must(t, err)
	got, err := target{}.render(packed, values)
	must(t, err)
	if !bytes.Equal(got.manifests, want.manifests) {
		t.Error("the GitOps values do not render deterministically, or the package differs from the chart")
	}
}

// TestUmbrella renders the chart as a dependency of an umbrella chart.
func TestUmbrella(t *testing.T) {
	for _, enabled := range []bool{true, false} {
		loaded, err := loader.Load(chartDir)
		must(t, err)
		parent := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "platform", Version: "1.0.0"}}
		parent.SetDependencies(loaded)

		values := mapping{
			"global":  mapping{"imageRegistry": "registry.example.org"},
			"etcdops": mapping{"enabled": enabled},
		}
		rendered, err := target{}.render(parent, values)
		must(t, err)

		if count := len(documents(t, rendered.manifests)); (count > 0) != enabled {
			t.Errorf("enabled: %t, but there are %d objects", enabled, count)
		}
		usesRegistry := bytes.Contains(rendered.manifests, []byte("image: registry.example.org/etcdops/etcd_exporter:"))
		if usesRegistry != enabled {
			t.Errorf("enabled: %t, but an image from the global registry is used: %t", enabled, usesRegistry)
		}
	}
}

// TestSecretsAreKept checks that each installation gets its own credentials and that upgrades keep them.
func TestSecretsAreKept(t *testing.T) {
	const set = "remediator.enabled=true"
	first := decode(t, kubeadm(t, true).helm(t, set).manifests).secrets
	other := decode(t, kubeadm(t, true).helm(t, set).manifests).secrets

	installed := kubeadm(t, true, formatYAML(t, first[exporter]), formatYAML(t, first[remediator]))
	upgraded := decode(t, installed.helm(t, set+",remediator.mode=enforce").manifests).secrets

	for _, name := range []string{exporter, remediator} {
		if !reflect.DeepEqual(upgraded[name].Data, first[name].Data) {
			t.Errorf("an upgrade changed the %s Secret", name)
		}
		for key, value := range first[name].Data {
			if key != "username" && bytes.Equal(value, other[name].Data[key]) {
				t.Errorf("two installations have the same %s in %s", key, name)
			}
		}
	}
}

// TestOperatorLabels checks that the chart's resources get the labels that the cluster's Prometheus
// and Alertmanager select.
func TestOperatorLabels(t *testing.T) {
	const start = "{apiVersion: monitoring.coreos.com/v1, metadata: {name: main, namespace: monitoring}, "
	cluster := kubeadm(t, true,
		start+"kind: Prometheus, spec: {ruleSelector: {matchLabels: {release: mine}}, "+
			"podMonitorSelector: {matchExpressions: [{key: role, operator: In, values: [pods]}]}}}",
		start+"kind: Alertmanager, spec: {alertmanagerConfigSelector: {matchLabels: {route: main}}}}")

	o := decode(t, cluster.helm(t, "remediator.enabled=true").manifests)
	if o.rules.Labels["release"] != "mine" || o.rules.Labels["role"] != "pods" || o.route.Labels["route"] != "main" {
		t.Errorf("the rules have labels %v, and the route has labels %v", o.rules.Labels, o.route.Labels)
	}

	o = decode(t, cluster.helm(t, "operator.labels.team=etcd").manifests)
	if got := o.monitors[0].Labels; got["team"] != "etcd" || got["release"] != "" {
		t.Errorf("with operator.labels, a PodMonitor has the labels %v", got)
	}
}

// TestMemberLabel checks that the job that forwards each node's etcd metrics names the member after the node.
func TestMemberLabel(t *testing.T) {
	const nodeName = "__meta_kubernetes_pod_node_name"

	for _, set := range []string{"", "exporter.metricsOnly=true"} {
		for _, monitor := range decode(t, kubeadm(t, true).helm(t, set).manifests).monitors {
			if got, want := strings.Contains(formatYAML(t, monitor), nodeName), monitor.Name == "etcdops-etcd"; got != want {
				t.Errorf("--set %s: %s sets the member label: %t, want %t", set, monitor.Name, got, want)
			}
		}

		// Without the nodes' addresses, Prometheus discovers the pods.
		if notes := (target{}).helm(t, set).notes; strings.Count(notes, "{target_label: member, source_labels: ["+nodeName+"]}") != 1 {
			t.Errorf("--set %s: want one job that sets the member label:\n%s", set, notes)
		}
	}
}

// TestWebhooks checks that Alertmanager sends the alerts that trigger an action to the remediator on
// every control plane node.
func TestWebhooks(t *testing.T) {
	for _, test := range []struct {
		name   string
		set    string
		hosts  []string
		routed string // one of the alerts that the route must match
	}{
		{name: "node addresses from the cluster", hosts: []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, routed: "EtcdFragmented"},
		{name: "IPv6 address", set: ",nodeAddresses={fd00::1}", hosts: []string{"[fd00::1]"}, routed: "EtcdQuotaLow"},
		{
			name:   "custom selector",
			set:    `,nodeAddresses={10.1.0.1},remediator.actions.defrag.alerts[0]=\{team="a"\,alertname="DiskIsFull"}`,
			hosts:  []string{"10.1.0.1"},
			routed: "DiskIsFull",
		},
	} {
		spec := decode(t, kubeadm(t, true).helm(t, "remediator.enabled=true"+test.set).manifests).route.Spec

		var hosts []string
		for _, webhook := range spec.Receivers[1].WebhookConfigs {
			hosts = append(hosts, strings.TrimSuffix(strings.TrimPrefix(*webhook.URL, "https://"), ":10380/api/v1/alerts"))
		}
		slices.Sort(hosts)
		if !slices.Equal(hosts, test.hosts) {
			t.Errorf("%s: the webhooks are at %v, want %v", test.name, hosts, test.hosts)
		}

		if names := spec.Route.Matchers[0].Value; !slices.Contains(strings.Split(names, "|"), test.routed) {
			t.Errorf("%s: the route matches %s", test.name, names)
		}
	}
}

// TestActionFields overrides individual fields of the actions with --set.
func TestActionFields(t *testing.T) {
	const set = "remediator.enabled=true,remediator.actions.defrag.min_fragmentation=0.7,remediator.actions.compact=null"
	o := decode(t, kubeadm(t, true).helm(t, set).manifests)
	config := parseYAML(t, o.pods[remediator].Annotations["etcdops/etcdops.yml"])

	want := mapping{
		"rescue":        mapping{},
		"recover_space": mapping{"prune_events": true},
		"prune_events":  mapping{},
		"defrag":        mapping{"every": "24h", "min_fragmentation": 0.7},
	}
	if got := field[mapping](config, "remediation", "actions"); !reflect.DeepEqual(got, want) {
		t.Errorf("the actions are %v, want %v", got, want)
	}
}

// TestOnlyReadersGetIdentity checks which pods can read the private age key, although it is in the same
// Secret as the bucket's settings.
func TestOnlyReadersGetIdentity(t *testing.T) {
	o := decode(t, kubeadm(t, true).helm(t, encryptedBackups+",fleet.enabled=true").manifests)

	for name, pod := range o.pods {
		hasIdentity := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
			isBackupSecret := v.Secret != nil && v.Secret.SecretName == "etcd-backups"
			return isBackupSecret && (len(v.Secret.Items) != 1 || v.Secret.Items[0].Key != "objstore.yml")
		})
		if want := name == exporter || name == drill; hasIdentity != want {
			t.Errorf("%s can read the identity: %t, want %t", name, hasIdentity, want)
		}
	}
}

// TestShippedActions checks that the chart, the packages, and compose.yml ship the same actions.
func TestShippedActions(t *testing.T) {
	want := field[mapping](parseYAML(t, string(read(t, filepath.Join(chartDir, "values.yaml")))), "remediator", "actions")

	for _, file := range []string{composeConfig, "deploy/systemd/etcd_remediator.yml"} {
		if got := field[mapping](parseYAML(t, readRepoFile(t, file)), "remediation", "actions"); !reflect.DeepEqual(got, want) {
			t.Errorf("%s has the actions %v, want %v", file, got, want)
		}
	}
}

// TestNewClusterRestartsNothing checks that adding a cluster to the fleet leaves all pod templates
// unchanged so that Kubernetes does not replace any pods.
func TestNewClusterRestartsNothing(t *testing.T) {
	const set = "remediator.enabled=true,fleet.enabled=true,fleet.shards=2,fleet.remediate=true"
	before := decode(t, kubeadm(t, true).helm(t, set).manifests)
	after := decode(t, kubeadm(t, true).helm(t, set+",fleet.clusters.shop.endpoints={http://10.1.0.1:2379}").manifests)

	if !strings.Contains(after.configs["etcdops-clusters"].Data["shop.yml"], "10.1.0.1") {
		t.Error("the new cluster has no cluster file")
	}
	if !reflect.DeepEqual(after.pods, before.pods) {
		t.Error("adding a cluster changed a pod template")
	}
}

// TestDrillImage checks that the drill uses the API server image that is already on the node.
func TestDrillImage(t *testing.T) {
	const image = "mirror.example.org/kube-apiserver:v1.34.3"
	cluster := kubeadm(t, false, `{apiVersion: v1, kind: Pod,
		metadata: {name: a, namespace: kube-system, labels: {component: kube-apiserver}},
		spec: {nodeName: cp2, containers: [{image: "`+image+`"}]}}`)

	o := decode(t, cluster.helm(t, "backups.directory=/backups,drill.enabled=true,drill.node=cp2").manifests)
	if got := o.pods[drill].Spec.Containers[0].Image; got != image {
		t.Errorf("the drill uses image %s, want %s", got, image)
	}
}

// TestInvalidValues checks that the chart rejects an invalid value with an error that points to it.
func TestInvalidValues(t *testing.T) {
	const create = "backups.create=true,backups.directory=/b,"
	for set, want := range map[string]string{
		"exporter.port=https":                                       "port",
		"exporter.imagee=x":                                         "imagee",
		"exporter.args={--config.file=x}":                           "exporter.args",
		"cluster.name=a b":                                          "name",
		"backups.directory=backups":                                 "directory",
		"backups.interval=1day":                                     "interval",
		"remediator.actions.defrag.cooldown=12":                     "cooldown",
		"backups.intervall=1h":                                      "intervall",
		"backups.directory=/b,exporter.metricsOnly=true":            "backups need the exporter",
		"backups.create=true":                                       "backups has no store",
		"backups.directory=/b,backups.objstoreSecret=b":             "are both set",
		"backups.directory=/b,backups.ageRecipients={age1x}":        "set backups.create=true",
		"backups.ageRecipients={AGE-SECRET-KEY-1X}":                 "ageRecipients",
		create + "backups.pattern=*.snap":                           "chooses the file names",
		create + "fleet.enabled=true,fleet.remediate=true":          "do not have this store",
		create + "backups.ageRecipients={age1x},drill.enabled=true": "the drill cannot decrypt",
		"nodeAddresses={10.0.0.1:10380}":                            "nodeAddresses",
		"remediator.mode=act":                                       "mode",
		"remediator.actions.reboot.dry_run=true":                    "reboot",
		"remediator.actions.rescue.every=1h":                        "every",
		"remediator.actions.compact.kep=1m":                         "kep",
		"remediator.extra.state_dir=/tmp":                           "state_dir",
		"remediator.enabled=true,exporter.metricsOnly=true":         "the remediator needs the exporter",
		"remediator.enabled=true,nodeSelector.disk=fast":            "nodeAddresses is empty",
		"remediator.enabled=true,exporter.port=10380":               "remediator.port",
		"remediator.enabled=true,remediator.actions=null":           "remediator.actions is empty",
		"drill.enabled=true":                                        "set backups.directory",
		"drill.enabled=true,backups.directory=/b":                   "drill.node is empty",
		"drill.enabled=true,backups.directory=/b,drill.node=cp":     `there is no node "cp"`,
		"fleet.clusters.shop.discover=true":                         "fleet.enabled=true",
		"fleet.enabled=true,fleet.clusters.prod.discover=true":      "has the same name as this cluster",
	} {
		if _, err := kubeadm(t, true).tryHelm(set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--set %s: %v, want %q", set, err, want)
		}
	}
}

// TestSchemaFields checks that values.schema.json accepts every documented configuration field, except
// for the fields that the chart sets itself.
func TestSchemaFields(t *testing.T) {
	var schema mapping
	must(t, json.Unmarshal(read(t, filepath.Join(chartDir, "values.schema.json")), &schema))
	setByChart := []string{
		"name", "path", "objstore", "age_identity_file", "drill_result_file",
		"state_dir", "bearer_token_file", "actions",
	}

	sections := mapping{
		"clusters[]":           field[mapping](schema, "definitions", "cluster"),
		"clusters[].backups[]": field[mapping](schema, "properties", "backups"),
		"remediation":          field[mapping](schema, "properties", "remediator", "properties", "extra"),
	}
	for name, action := range field[mapping](schema, "definitions", "actions", "properties") {
		sections["remediation.actions."+name] = action
	}

	for heading, section := range sections {
		_, table, _ := strings.Cut(readRepoFile(t, "docs/configuration.md"), "## `"+heading+"`\n")
		table, _, _ = strings.Cut(table, "\n## ")
		rows := regexp.MustCompile("(?m)^\\| `(\\w+)`").FindAllStringSubmatch(table, -1)
		if len(rows) == 0 {
			t.Errorf("docs/configuration.md lists no fields for %s", heading)
		}

		for _, row := range rows {
			accepted := slices.Contains(field[[]any](section, "propertyNames", "enum"), any(row[1]))
			if !accepted && !slices.Contains(setByChart, row[1]) {
				t.Errorf("add %s.%s to values.schema.json", heading, row[1])
			}
		}
	}
}
