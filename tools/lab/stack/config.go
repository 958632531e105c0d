// SPDX-License-Identifier: Apache-2.0

package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/tools/lab/pki"
)

// token authenticates Alertmanager to the remediator.
const token = "the-token-of-this-stack"

// Triggers lists the names of the alerts that deploy/alertmanager.yml sends to the remediator.
var Triggers = []string{"EtcdCompactionStalled", "EtcdFragmented", "EtcdKeysFlood", "EtcdQuotaLow"}

// testConfig is appended to the lab's configuration file. Its actions have short waits and low thresholds.
const testConfig = `    discover: true
    keyspaces:
      - {prefix: /registry/, interval: 1s, max_groups: 50}
      - {prefix: /registry/events/, interval: 1s, max_groups: 50}
    backups:
      - {name: local, path: "{dir}/backups", pattern: "*.db", interval: 1h, check_interval: 1s}
remediation:
  state_dir: "{dir}/state"
  bearer_token_file: "{dir}/token"
  stable_for: 2s
  actions:
    rescue: {}
    recover_space: {}
    prune_events: {cooldown: 0s, older_than: 5s}
    defrag: {cooldown: 0s, min_reclaimable: 1MiB, settle: 1s}
`

// configure writes the configuration for the exporter and the remediator. Both use a copy of the client
// certificate so that a test can replace the copy without losing its own access to etcd.
func (s *Stack) configure(context.Context) error {
	base, err := s.Lab.WriteConfig(nil)
	if err != nil {
		return err
	}
	clusters, err := os.ReadFile(base)
	if err != nil {
		return err
	}

	rest := testConfig
	if s.options.Shipped {
		if rest, err = s.shippedConfig(); err != nil {
			return err
		}
	}
	text := string(clusters) + strings.ReplaceAll(rest, "{dir}", s.dir)

	if cert := s.Lab.ClientCert(); cert != "" {
		if err := s.UseClient(cert, s.Lab.ClientKey()); err != nil {
			return err
		}
		text = strings.NewReplacer(cert, s.path("client.crt"), s.Lab.ClientKey(), s.path("client.key")).Replace(text)
	}

	if s.options.Config != nil {
		text = s.options.Config(text)
	}
	return errors.Join(s.write("token", token+"\n"), s.write("etcdops.yml", text))
}

// shippedConfig returns the actions from the packaged configuration file. The result replaces
// testConfig if Options.Shipped is set.
func (s *Stack) shippedConfig() (string, error) {
	text, err := os.ReadFile(filepath.Join(s.options.Root, "deploy", "systemd", "etcd_remediator.yml"))
	if err != nil {
		return "", err
	}

	const head = `remediation:
  state_dir: "{dir}/state"
  bearer_token_file: "{dir}/token"
  actions:
`
	_, actions, found := strings.Cut(string(text), "  actions:\n")
	if !found {
		return "", errors.New("the packaged configuration file has no actions")
	}
	return head + actions, nil
}

// UseClient replaces the client certificate that the exporter and the remediator use.
func (s *Stack) UseClient(certFile, keyFile string) error {
	cert, err := os.ReadFile(certFile)
	if err != nil {
		return err
	}
	key, err := os.ReadFile(keyFile)
	if err != nil {
		return err
	}

	return pki.Pair{Cert: cert, Key: key}.Write(s.path("client.crt"), s.path("client.key"))
}

// StartExporter starts the exporter. After a restart, it listens on the same address as before.
func (s *Stack) StartExporter(ctx context.Context) (err error) {
	address := "127.0.0.1:0"
	if s.Exporter != nil {
		address = s.Exporter.address()
	}

	s.options.Log("starting etcd_exporter")
	s.Exporter, err = StartProgram(ctx, filepath.Join(s.options.Programs, "etcd_exporter"),
		"--config.file="+s.path("etcdops.yml"),
		"--web.listen-address="+address,
		"--scrape.timeout-offset=50ms",
		"--collector.hash",
	)
	return err
}

// StopExporter stops the exporter.
func (s *Stack) StopExporter() error { return s.Exporter.Stop() }

func (p *Program) address() string { return strings.TrimPrefix(p.URL, "http://") }

// StartRemediator starts the remediator. After a restart, it listens on the same address as before.
func (s *Stack) StartRemediator(ctx context.Context) (err error) {
	address := "127.0.0.1:0"
	if s.Remediator != nil {
		address = s.Remediator.address()
	}

	s.options.Log("starting etcd_remediator")
	s.Remediator, err = StartProgram(ctx, filepath.Join(s.options.Programs, "etcd_remediator"), "serve",
		"--config.file="+s.path("etcdops.yml"),
		"--web.listen-address="+address,
		"--mode="+s.options.Mode,
		"--log.format=json",
	)
	return err
}

// RemoveRemediator stops the remediator and removes its alerting rules from Prometheus.
func (s *Stack) RemoveRemediator(ctx context.Context) error {
	if err := errors.Join(s.Remediator.Stop(), os.Remove(s.path("alerts/etcdops-remediation.yaml"))); err != nil {
		return err
	}
	s.Remediator = nil
	return s.reloadPrometheus(ctx)
}

func (s *Stack) startAlertmanager(ctx context.Context) error {
	binary, err := Tool(s.options.Root, "alertmanager")
	if err != nil {
		return err
	}

	if err := s.writeAlertmanagerConfig(); err != nil {
		return err
	}

	s.options.Log("starting Alertmanager")
	s.Alertmanager, err = StartProgram(ctx, binary,
		"--config.file="+s.path("alertmanager.yml"),
		"--storage.path="+s.path("alertmanager"),
		"--web.listen-address=127.0.0.1:0",
		"--cluster.listen-address=",
	)
	return err
}

// writeAlertmanagerConfig adapts deploy/alertmanager.yml to the stack.
func (s *Stack) writeAlertmanagerConfig() error {
	addresses := []string{
		"http://127.0.0.1:10380", s.Remediator.URL,
		"http://127.0.0.1:9099", s.Receiver.server.URL,
		"/etc/alertmanager/etcd_remediator.token", s.path("token"),
	}
	if s.options.Shipped {
		return s.copyDeployFile("alertmanager.yml", addresses...)
	}

	return s.copyDeployFile("alertmanager.yml", append(addresses,
		"group_wait: 30s", "group_wait: 100ms",
		"group_wait: 10s", "group_wait: 100ms",
		"group_interval: 5m", "group_interval: 1s",
		"group_interval: 1m", "group_interval: 1s",
	)...)
}

func (s *Stack) startPrometheus(ctx context.Context) error {
	binary, err := Tool(s.options.Root, "prometheus")
	if err != nil {
		return err
	}

	if err := s.writeRules(ctx); err != nil {
		return err
	}
	if err := ScaleRuleFiles(s.path("alerts"), s.options.Scale); err != nil {
		return err
	}

	if err := s.writePrometheusConfig("127.0.0.1:0"); err != nil {
		return err
	}
	s.options.Log("starting Prometheus")
	s.Prometheus, err = StartProgram(ctx, binary,
		"--config.file="+s.path("prometheus.yml"),
		"--storage.tsdb.path="+s.path("prometheus"),
		"--web.listen-address=127.0.0.1:0",
		"--web.enable-lifecycle",
	)
	if err != nil {
		return err
	}

	// Prometheus scrapes itself, but its address was not known until it started.
	if err := s.writePrometheusConfig(s.Prometheus.address()); err != nil {
		return err
	}
	return s.reloadPrometheus(ctx)
}

func (s *Stack) reloadPrometheus(ctx context.Context) error {
	return Await(ctx, startTimeout, "Prometheus reloads", func() error {
		_, err := request(ctx, "POST", s.Prometheus.URL+"/-/reload")
		return err
	})
}

// writeRules renders the alerting rules. Rendering takes several seconds, so writeRules copies the
// shipped rules instead if all settings have their default values.
func (s *Stack) writeRules(ctx context.Context) error {
	if len(s.options.MixinConfig) == 0 {
		return os.CopyFS(s.path("alerts"), os.DirFS(filepath.Join(s.options.Root, "alerts")))
	}
	return Render(ctx, s.options.Root, s.dir, s.options.MixinConfig)
}

func (s *Stack) writePrometheusConfig(ownAddress string) error {
	interval := s.options.ScrapeInterval.String()
	return s.copyDeployFile("prometheus.yml",
		"scrape_interval: 30s", "scrape_interval: "+interval,
		"scrape_timeout: 10s", "scrape_timeout: "+min(s.options.ScrapeInterval, 10*time.Second).String(),
		"evaluation_interval: 30s", "evaluation_interval: "+interval,
		"/sd\n", "/sd\n        refresh_interval: 5s\n",
		"/sd/native\n", "/sd/native\n        refresh_interval: 5s\n",
		"# - alerts/etcdops-apiserver.yaml", "- alerts/etcdops-apiserver.yaml",
		"127.0.0.1:10379", s.Exporter.address(),
		"127.0.0.1:10380", s.Remediator.address(),
		"127.0.0.1:9093", s.Alertmanager.address(),
		"127.0.0.1:9090", ownAddress,
	)
}

// AddJob adds a scrape configuration, given as one line of YAML, to the running Prometheus.
func (s *Stack) AddJob(ctx context.Context, job string) error {
	text, err := os.ReadFile(s.path("prometheus.yml"))
	if err != nil {
		return err
	}

	const key = "\nscrape_configs:\n"
	if err := s.write("prometheus.yml", strings.Replace(string(text), key, key+"  - "+job+"\n", 1)); err != nil {
		return err
	}
	return s.reloadPrometheus(ctx)
}

// copyDeployFile copies a file from deploy/, replacing text as strings.NewReplacer(pairs...) does. It returns an
// error if the file lacks any of the strings to be replaced.
func (s *Stack) copyDeployFile(name string, pairs ...string) error {
	text, err := os.ReadFile(filepath.Join(s.options.Root, "deploy", name))
	if err != nil {
		return err
	}

	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(string(text), pairs[i]) {
			return fmt.Errorf("deploy/%s does not contain %q", name, pairs[i])
		}
	}
	return s.write(name, strings.NewReplacer(pairs...).Replace(string(text)))
}

func (s *Stack) write(name, text string) error {
	return os.WriteFile(s.path(name), []byte(text), 0o600)
}

// NoToolError is returned when a tool has not been built.
type NoToolError struct {
	Name string
	File string // where the binary was expected
}

func (e *NoToolError) Error() string {
	return fmt.Sprintf("no %s at %s: run make tools", e.Name, e.File)
}

// Tool returns the path to the pinned version of a tool built by "make tools". If the tool has not been
// built, the error is a *NoToolError.
func Tool(root, name string) (string, error) {
	version, err := pinnedVersion(root, name)
	if err != nil {
		return "", err
	}

	dir := cmp.Or(os.Getenv("ETCDOPS_TOOLS"), filepath.Join(root, ".tools"))
	file, err := filepath.Abs(filepath.Join(dir, "bin", name+"-"+version))
	if err != nil {
		return "", err
	}

	if _, err := os.Stat(file); err != nil {
		return "", &NoToolError{Name: name, File: file}
	}
	return file, nil
}

// pinnedVersion returns a tool's pinned version, using the same script as the Makefile.
func pinnedVersion(root, name string) (string, error) {
	script := filepath.Join(root, "tools", "tool.sh")

	output, err := exec.CommandContext(context.Background(), script, "version", name).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", script, err, output)
	}
	return strings.TrimSpace(string(output)), nil
}

// Render renders the mixin into dir, applying the given overrides to config.libsonnet.
func Render(ctx context.Context, root, dir string, overrides map[string]string) error {
	binary, err := Tool(root, "jsonnet")
	if err != nil {
		return err
	}

	var fields strings.Builder
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		fmt.Fprintf(&fields, "%s: %s, ", name, overrides[name])
	}

	cmd := exec.CommandContext(ctx, binary, "-c", "-S", "-m", dir,
		"--tla-code", "config={"+fields.String()+"}",
		filepath.Join(root, "mixin", "render.jsonnet"))
	if text, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("render the mixin: %w\n%s", err, text)
	}
	return nil
}
