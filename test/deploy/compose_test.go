// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

func loadCompose(t *testing.T, file string) *types.Project {
	t.Helper()
	options, err := cli.NewProjectOptions([]string{file}, cli.WithProfiles([]string{"*"}))
	must(t, err)

	loaded, err := options.LoadProject(t.Context())
	must(t, err)
	return loaded
}

// TestCompose starts the services in compose.yml without containers. Their volumes become symbolic
// links under a temporary directory. All Prometheus targets must be up, and an alert must reach
// the remediator through Alertmanager.
func TestCompose(t *testing.T) {
	binaries := map[string]string{ // by their port in compose.yml
		"9090":  tool(t, "prometheus"),
		"9093":  tool(t, "alertmanager"),
		"10379": program(t, "etcd_exporter"),
		"10380": program(t, "etcd_remediator"),
	}
	etcd, err := lab.Start(t.Context(), lab.Options{Members: 1, TLS: lab.Plain})
	must(t, err)
	t.Cleanup(func() { must(t, etcd.Close()) })

	checkout := t.TempDir()
	copyFromRoot(t, checkout, "deploy")
	copyFromRoot(t, checkout, "alerts")
	compose := filepath.Join(checkout, "deploy", "compose")
	must(t, os.MkdirAll(filepath.Join(compose, "state"), 0o700))
	writeFile(t, filepath.Join(compose, "etcdops", "bearer.token"), "a-token-of-this-test\n")

	// Each service gets a subdirectory that stands in for its container's root directory.
	containers := t.TempDir()
	changes := []string{
		"http://127.0.0.1:2379", etcd.Endpoints()[0],
		"127.0.0.1:9099", "127.0.0.1:1",
		"/etc/alertmanager/etcd_remediator.token", containers + "/alertmanager/etc/alertmanager/etcd_remediator.token",
		"state_dir: /var/lib", "state_dir: " + containers + "/etcd_remediator/var/lib",
		"scrape_interval: 30s", "scrape_interval: 2s",
		"scrape_timeout: 10s", "scrape_timeout: 2s",
		"evaluation_interval: 30s", "evaluation_interval: 1s",
		"group_wait: 10s", "group_wait: 1s",
	}

	addresses := map[string]string{} // by port in compose.yml
	for port := range binaries {
		address, release, err := lab.FreeAddress()
		must(t, err)
		defer release()
		addresses[port] = address
		changes = append(changes, "127.0.0.1:"+port, address)
	}

	for _, name := range []string{"etcdops/etcdops.yml", "../prometheus.yml", "../alertmanager.yml"} {
		file := filepath.Join(compose, name)
		writeFile(t, file, strings.NewReplacer(changes...).Replace(readFile(t, file)))
	}

	// In sorted order, Prometheus starts last. That matters because it waits a minute before retrying a
	// failed service discovery.
	services := loadCompose(t, filepath.Join(compose, "compose.yml")).Services
	for _, name := range slices.Sorted(maps.Keys(services)) {
		service := services[name]
		if !service.ReadOnly || service.Privileged || !slices.Equal(service.CapDrop, []string{"ALL"}) {
			t.Errorf("%s must be read-only and unprivileged, and drop all capabilities", name)
		}
		if name != "etcd" {
			startService(t, service, filepath.Join(containers, name), binaries, addresses)
		}
	}

	await(t, "all targets are up", func() error { return stack.TargetsUp(t.Context(), "http://"+addresses["9090"]) })

	postAlerts(t, "http://"+addresses["9093"], map[string]string{"alertname": "EtcdFragmented", "cluster": "default", "source": "exporter"})
	await(t, "the remediator accepts the alert", func() error {
		text, err := request(t, "GET", "http://"+addresses["10380"]+"/metrics", "")
		if err == nil && !alertAccepted.Match(text) {
			err = errors.New("no notification")
		}
		return err
	})
}

var (
	alertAccepted = regexp.MustCompile(`(?m)^etcdops_remediation_webhook_requests_total\{code="200"\} [1-9]`)
	listenFlag    = regexp.MustCompile(`--web\.listen-address=127\.0\.0\.1:(\d+)`)
	pathFlagValue = regexp.MustCompile(`=(/[a-z])`)
)

// startService runs a service's command, with dir in place of the container's root directory. binaries
// and addresses map the port in compose.yml to the binary and the actual listen address.
func startService(t *testing.T, service types.ServiceConfig, dir string, binaries, addresses map[string]string) {
	t.Helper()
	for _, volume := range service.Volumes {
		source := volume.Source
		if volume.Type == types.VolumeTypeVolume {
			source = t.TempDir()
		}
		target := filepath.Join(dir, volume.Target)
		must(t, os.MkdirAll(filepath.Dir(target), 0o700), os.Symlink(source, target))
	}

	found := listenFlag.FindStringSubmatch(strings.Join(service.Command, " "))
	if found == nil || binaries[found[1]] == "" {
		t.Fatalf("%s does not listen on a known loopback address: %q", service.Name, service.Command)
	}
	port := found[1]

	args := []string{binaries[port]}
	for _, arg := range service.Command {
		arg = strings.ReplaceAll(arg, "127.0.0.1:"+port, addresses[port])
		args = append(args, pathFlagValue.ReplaceAllString(arg, "="+dir+"$1"))
	}
	start(t, args...)
}
