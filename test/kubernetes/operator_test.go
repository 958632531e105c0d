// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v3/pkg/strvals"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// This file stands in for kubectl, helm, the kubelet and prometheus-operator: it turns commands
// and manifests into running programs and the configuration of Prometheus and Alertmanager.

// kubePrometheusStack adds the values of the documentation to an Alertmanager that groups by
// namespace, as that chart does.
func (s *setup) kubePrometheusStack() {
	words := strings.Fields(s.block("docs/alerting.md", "helm upgrade kube-prometheus-stack"))
	values := parseYAML(s.t, shipped(s.t, words[len(words)-1]))
	maps.Copy(s.routing, field[mapping](values, "alertmanager", "config"))
	field[mapping](s.routing, "route")["group_by"] = []string{"namespace"}
}

// kubeEtcd adds the job that kube-prometheus-stack has for etcd. It has no label `cluster`.
func (s *setup) kubeEtcd(addresses ...string) {
	var targets []mapping
	for i, address := range addresses {
		targets = append(targets, mapping{"targets": []string{address}, "labels": mapping{
			"namespace": "kube-system",
			"service":   "kube-prometheus-stack-kube-etcd",
			"endpoint":  "http-metrics",
			"pod":       fmt.Sprint("etcd-cp", i+1),
		}})
	}
	s.jobs["kube-etcd"] = mapping{"static_configs": targets}
}

// install follows the kubectl and helm commands of a block.
func (s *setup) install(block string) {
	for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", "")) {
		words := strings.Fields(strings.ReplaceAll(line, "'", ""))
		switch {
		case strings.HasPrefix(line, "kubectl create namespace "):
			s.namespaces[words[3]] = true
		case strings.HasPrefix(line, "kubectl apply "):
			s.kubectlApply(words)
		case strings.HasPrefix(line, "helm upgrade --install etcdops "):
			s.helmInstall(words)
		case strings.Contains(line, "images import"):
		default:
			s.t.Fatalf("unknown command %s", line)
		}
	}
}

func (s *setup) kubectlApply(words []string) {
	for _, file := range flagValues(words, "-f") {
		s.apply([]byte(shipped(s.t, file)))
	}

	for _, dir := range flagValues(words, "-k") {
		built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), filepath.Join(root, dir))
		must(s.t, err)
		manifests, err := built.AsYaml()
		must(s.t, err)
		s.apply(manifests)
	}
}

func (s *setup) helmInstall(words []string) {
	if slices.Contains(words, "--create-namespace") {
		s.namespaces[flagValues(words, "--namespace")[0]] = true
	}

	set, err := strvals.Parse(strings.Join(flagValues(words, "--set"), ","))
	must(s.t, err)
	manifests, err := helm(set)
	must(s.t, err)
	s.apply(manifests)
}

func flagValues(words []string, flag string) (found []string) {
	for i, word := range words {
		if word == flag {
			found = append(found, words[i+1])
		}
	}
	return found
}

// apply starts the pods of manifests, and loads the objects that kube-prometheus-stack selects.
func (s *setup) apply(manifests []byte) {
	o := decode(s.t, manifests)
	for _, service := range o.services {
		program := service.Spec.Selector["app.kubernetes.io/name"]
		s.pods[program] = newPod(s.t, o, program, s.world).start()
		s.replace(fmt.Sprintf("%s.%s.svc:%d", service.Name, service.Namespace, service.Spec.Ports[0].Port), s.pods[program])
	}

	for _, document := range documents(s.t, manifests) {
		object := parseYAML(s.t, string(document))
		name := field[string](object, "metadata", "name")
		namespace := field[string](object, "metadata", "namespace")
		if object["kind"] == "Namespace" {
			s.namespaces[name] = true
		} else if !s.namespaces[namespace] {
			s.t.Fatalf("%s %s: namespace %q not found", object["kind"], name, namespace)
		}

		if field[string](object, "metadata", "labels", "release") != "kube-prometheus-stack" {
			continue
		}

		spec := field[mapping](object, "spec")
		switch object["kind"] {
		case "PrometheusRule":
			s.write("alerts/"+name+".yaml", formatYAML(s.t, spec))
		case "ScrapeConfig":
			s.jobs[field[string](spec, "jobName")] = s.translate(spec)
		case "ServiceMonitor":
			program := field[string](spec, "selector", "matchLabels", "app.kubernetes.io/name")
			for _, endpoint := range field[[]any](spec, "endpoints") {
				s.monitor(field[mapping](endpoint), s.pods[program])
			}
		case "PodMonitor":
			s.monitorNodes(string(manifests))
		}
	}
}

// monitorNodes runs the pod of a DaemonSet for each member, and scrapes it as the PodMonitor says.
func (s *setup) monitorNodes(manifests string) {
	for _, address := range s.metrics {
		o := decode(s.t, []byte(strings.ReplaceAll(manifests, "127.0.0.1:2381", address)))
		s.monitor(parseYAML(s.t, formatYAML(s.t, o.pods[0])), newPod(s.t, o, exporter, s.world).start())
	}
}

// monitor adds a job for an endpoint of a ServiceMonitor or PodMonitor.
func (s *setup) monitor(endpoint mapping, address string) {
	name := fmt.Sprint("monitor-", len(s.jobs))
	labels := mapping{"namespace": "etcdops", "pod": name, "container": "program", "endpoint": endpoint["port"]}
	delete(endpoint, "port")

	s.jobs[name] = s.translate(endpoint)
	s.jobs[name]["static_configs"] = []mapping{{"targets": []string{address}, "labels": labels}}
}

// alertmanagerConfig adds an AlertmanagerConfig object. Its route comes first, continues, and
// matches only alerts of the object's namespace.
func (s *setup) alertmanagerConfig(text string) {
	decode(s.t, []byte(text))
	object := parseYAML(s.t, text)
	spec := s.translate(field[mapping](object, "spec"))
	route := field[mapping](spec, "route")

	matchers := []string{"namespace=" + field[string](object, "metadata", "namespace")}
	for _, item := range field[[]any](route, "matchers") {
		matcher := field[mapping](item)
		matchers = append(matchers, fmt.Sprintf("%s%s%q", matcher["name"], matcher["match_type"], matcher["value"]))
	}
	route["matchers"] = matchers
	route["continue"] = true

	s.addRoutes(mapping{"receivers": spec["receivers"], "route": mapping{"routes": []any{route}}})
}

var (
	serviceName = regexp.MustCompile(`[\w-]+\.etcdops\.svc`)
	capital     = regexp.MustCompile(`[A-Z]`)

	// renamed has the fields whose names differ by more than their case.
	renamed = map[string]string{
		"httpSDConfigs":     "http_sd_configs",
		"interval":          "scrape_interval",
		"metricRelabelings": "metric_relabel_configs",
		"path":              "metrics_path",
		"relabelings":       "relabel_configs",
	}
)

// translate turns a spec into the configuration that it stands for. Certificates are verified for
// the name of the Service in it, whose address is replaced later.
func (s *setup) translate(spec mapping) mapping {
	config := field[mapping](s.translateValue(spec))
	for _, tls := range findAll(config, "tls_config") {
		field[mapping](tls)["server_name"] = serviceName.FindString(formatYAML(s.t, spec))
	}
	if scheme := field[string](config, "scheme"); scheme != "" {
		config["scheme"] = strings.ToLower(scheme)
	}
	return config
}

// translateValue renames fields, and replaces references to Secrets with their content.
func (s *setup) translateValue(value any) any {
	if secret := field[mapping](value, "secret"); secret != nil {
		value = secret
	}
	if key := field[string](value, "key"); key != "" {
		return s.secret(field[string](value, "name"), key)
	}

	switch value := value.(type) {
	case []any:
		var list []any
		for _, item := range value {
			list = append(list, s.translateValue(item))
		}
		return list
	case mapping:
		fields := mapping{}
		for key, item := range value {
			name := cmp.Or(renamed[key], strings.ToLower(capital.ReplaceAllString(key, "_$0")))
			fields[name] = s.translateValue(item)
		}
		return fields
	default:
		return value
	}
}

// secret returns a value of a Secret that docs/install-kubernetes.md creates.
func (s *setup) secret(name, key string) string {
	content, ok := s.world.secrets[name][key]
	if !ok {
		s.t.Fatalf("the Secret %s has no %s", name, key)
	}
	return string(content)
}
