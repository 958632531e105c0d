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

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// This file stands in for kubectl, Helm, the kubelet, and prometheus-operator. It turns commands and
// manifests into running processes and into Prometheus and Alertmanager configuration.

// useKubePrometheusStack applies the documented kube-prometheus-stack values. Like that chart, it makes
// Alertmanager group alerts by namespace.
func (s *setup) useKubePrometheusStack() {
	words := strings.Fields(s.block(alerting, "helm upgrade kube-prometheus-stack"))
	values := parseYAML(s.t, readRepoFile(s.t, words[len(words)-1]))
	maps.Copy(s.routing, field[mapping](values, "alertmanager", "config"))
	field[mapping](s.routing, "route")["group_by"] = []string{"namespace"}
}

// addKubeEtcdJob adds kube-prometheus-stack's etcd scrape job, which has no `cluster` label.
func (s *setup) addKubeEtcdJob(addresses ...string) {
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

// install simulates running a code block's kubectl and helm commands in a cluster that has the operator.
func (s *setup) install(block string) {
	for line := range strings.Lines(strings.ReplaceAll(block, "\\\n", "")) {
		words := strings.Fields(line)
		switch {
		case strings.HasPrefix(line, "kubectl create namespace "):
			s.namespaces[words[3]] = true
		case strings.HasPrefix(line, "kubectl apply "):
			s.kubectlApply(words)
		case strings.HasPrefix(line, "helm upgrade "):
			if slices.Contains(words, "--create-namespace") {
				s.namespaces[flagValues(words, "--namespace")[0]] = true
			}
			s.apply(kubeadm(s.t, true).helm(s.t, setValues(line)).manifests)
		case strings.Contains(line, "images import"), strings.HasPrefix(line, "helm test "): // make acceptance runs these
		default:
			s.t.Fatalf("unknown command %s", line)
		}
	}
}

func (s *setup) kubectlApply(words []string) {
	for _, file := range flagValues(words, "-f") {
		s.apply([]byte(readRepoFile(s.t, file)))
	}

	for _, dir := range flagValues(words, "-k") {
		built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), filepath.Join(root, dir))
		must(s.t, err)
		manifests, err := built.AsYaml()
		must(s.t, err)
		s.apply(manifests)
	}
}

// setValues joins the values of all of a command's --set flags.
func setValues(command string) string {
	return strings.Join(flagValues(strings.Fields(strings.ReplaceAll(command, "'", "")), "--set"), ",")
}

func flagValues(words []string, flag string) (found []string) {
	for i, word := range words {
		if word == flag {
			found = append(found, words[i+1])
		}
	}
	return found
}

// installWithoutOperator installs the chart and follows the instructions in its notes.
func (s *setup) installWithoutOperator(set string) {
	rendered := kubeadm(s.t, false).helm(s.t, set)
	s.startPods(decode(s.t, rendered.manifests))

	saveCommand := regexp.MustCompile(`(?m)^kubectl -n etcdops get (\w+) (\S+) -o 'jsonpath=\{\.data\.(\S+)\}'.* >(\S+)$`)
	for _, found := range saveCommand.FindAllStringSubmatch(rendered.notes, -1) {
		kind, name, file := found[1], found[2], found[4]
		key := strings.ReplaceAll(found[3], `\.`, ".")
		if kind == "secret" {
			s.write(file, s.secret(name, key))
		} else { // rules go in alerts/, where the test scales their timers
			s.write("alerts/"+key+".yaml", s.objects.configs[name].Data[key])
		}
	}

	for text := range strings.SplitSeq(rendered.notes, "\n\n") {
		if strings.HasPrefix(text, "rule_files:") {
			s.addJobs(parseYAML(s.t, text))
		}
		if strings.HasPrefix(text, "route:") {
			s.addRoutes(parseYAML(s.t, text))
		}
	}
}

// startPods starts the pods behind each Service. A DaemonSet gets one pod on every node.
func (s *setup) startPods(o *objects) {
	s.objects = o
	for _, service := range o.services {
		port := service.Spec.Ports[0].Port
		if !o.pods[service.Name].Spec.HostNetwork {
			host := fmt.Sprintf("%s.%s.svc:%d", service.Name, service.Namespace, port)
			s.addReplacement(host, newPod(s.t, o, service.Name, s.world, 0).start())
			continue
		}

		for node := range s.world.lab.Endpoints() {
			address := fmt.Sprintf("10.0.0.%d:%d", node+1, port)
			s.pods[service.Name] = append(s.pods[service.Name], address)
			s.addReplacement(address, newPod(s.t, o, service.Name, s.world, node).start())
		}
	}
}

// apply starts the pods in manifests and loads the objects that kube-prometheus-stack selects.
func (s *setup) apply(manifests []byte) {
	s.startPods(decode(s.t, manifests))

	for _, document := range documents(s.t, manifests) {
		object := parseYAML(s.t, string(document))
		name := field[string](object, "metadata", "name")
		namespace := field[string](object, "metadata", "namespace")
		if !s.namespaces[namespace] {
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
			s.jobs[name] = s.translate(spec)
		case "PodMonitor":
			s.addPodMonitor(name, spec)
		case "AlertmanagerConfig":
			s.addAlertmanagerConfig(namespace, spec)
		}
	}
}

// addPodMonitor adds a job for a PodMonitor with one endpoint.
func (s *setup) addPodMonitor(name string, spec mapping) {
	selector := map[string]string{}
	for label, value := range field[mapping](spec, "selector", "matchLabels") {
		selector[label] = field[string](value)
	}
	endpoint := field[mapping](field[[]any](spec, "podMetricsEndpoints")[0])

	var targets []mapping
	for _, workload := range s.objects.selectWorkloads(selector) {
		for node, address := range s.pods[workload] {
			labels := mapping{
				"namespace": "etcdops",
				"pod":       fmt.Sprint(workload, len(targets)),
				"container": workload,
				"endpoint":  endpoint["port"],

				"__meta_kubernetes_pod_node_name": s.world.lab.Member(node).Name(),
			}
			targets = append(targets, mapping{"targets": []string{address}, "labels": labels})
		}
	}

	delete(endpoint, "port")
	s.jobs[name] = s.translate(endpoint)
	s.jobs[name]["static_configs"] = targets
}

// addAlertmanagerConfig adds an AlertmanagerConfig object. As with the operator, its route comes first,
// has `continue` set, and matches only alerts from the object's namespace.
func (s *setup) addAlertmanagerConfig(namespace string, spec mapping) {
	config := s.translate(spec)
	route := field[mapping](config, "route")

	for _, r := range append(field[[]any](route, "routes"), route) {
		matchers := []string{"namespace=" + namespace}
		for _, item := range field[[]any](r, "matchers") {
			matcher := field[mapping](item)
			matchers = append(matchers, fmt.Sprintf("%s%s%q", matcher["name"], matcher["match_type"], matcher["value"]))
		}
		field[mapping](r)["matchers"] = matchers
	}
	route["continue"] = true

	s.addRoutes(mapping{"receivers": config["receivers"], "route": mapping{"routes": []any{route}}})
}

var (
	capital = regexp.MustCompile(`[A-Z]`)

	// prometheusFieldNames maps the operator fields whose Prometheus names differ by more than case.
	prometheusFieldNames = map[string]string{
		"httpSDConfigs":     "http_sd_configs",
		"interval":          "scrape_interval",
		"metricRelabelings": "metric_relabel_configs",
		"path":              "metrics_path",
		"relabelings":       "relabel_configs",
	}
)

// translate converts an operator spec to the equivalent Prometheus or Alertmanager configuration.
func (s *setup) translate(spec mapping) mapping {
	config := field[mapping](s.translateValue(spec))
	if scheme := field[string](config, "scheme"); scheme != "" {
		config["scheme"] = strings.ToLower(scheme)
	}
	return config
}

// translateValue renames fields and replaces each reference to a Secret with the value that it refers to.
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
			name := cmp.Or(prometheusFieldNames[key], strings.ToLower(capital.ReplaceAllString(key, "_$0")))
			fields[name] = s.translateValue(item)
		}
		return fields
	default:
		return value
	}
}

// secret returns the value of a key in a Secret.
func (s *setup) secret(name, key string) string {
	content, ok := s.world.secret(s.objects, name)[key]
	if !ok {
		s.t.Fatalf("the %s Secret has no key %s", name, key)
	}
	return string(content)
}
