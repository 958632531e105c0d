// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// site is an etcd cluster and the setups that monitor it side by side.
type site struct {
	t       *testing.T
	world   *world
	metrics []string        // addresses of the members' --listen-metrics-urls
	scale   int             // factor by which rule, scrape, and route intervals are shortened
	used    map[string]bool // documentation blocks that have been tested, by text
	ignored []string        // names of alerts to ignore
	setups  []*setup

	memberIsLost atomic.Bool
}

const (
	siteQuota  = 16 << 20
	lostMember = 2 // the first member to be killed
)

func newSite(t *testing.T, scale int) *site {
	t.Helper()
	s := &site{t: t, scale: scale, used: map[string]bool{}}

	options := lab.Options{QuotaBytes: siteQuota, Member: map[int]lab.MemberOptions{}}
	for i := range 3 {
		s.metrics = append(s.metrics, s.freeAddress())
		options.Member[i] = lab.MemberOptions{Args: []string{"--listen-metrics-urls=http://" + s.metrics[i]}}
	}

	s.world = newWorld(t, options)
	s.world.metrics = s.metrics
	return s
}

func (s *site) freeAddress() string {
	address, release, err := lab.FreeAddress()
	must(s.t, err)
	s.t.Cleanup(release)
	return address
}

var fencedBlock = regexp.MustCompile("(?s)```\\w*\n(.*?)```")

// block returns the first code block on a page that contains the given text. It marks the block as tested.
func (s *site) block(page, containing string) string {
	for _, found := range fencedBlock.FindAllStringSubmatch(readRepoFile(s.t, page), -1) {
		if strings.Contains(found[1], containing) {
			s.used[withoutComments(found[1])] = true
			return found[1]
		}
	}

	s.t.Fatalf("%s has no block with %q", page, containing)
	return ""
}

// withoutComments strips comments so that a block matches its copies in translated pages.
func withoutComments(block string) string {
	return regexp.MustCompile(` # .*`).ReplaceAllString(block, "")
}

// setup is one Prometheus, one Alertmanager, and the processes that they talk to.
type setup struct {
	*site
	scenario

	dir          string
	config       mapping             // Prometheus configuration, without the jobs
	jobs         map[string]mapping  // scrape jobs by name
	routing      mapping             // Alertmanager configuration
	replacements []string            // pairs of a documented address or path and its actual value
	namespaces   map[string]bool     // Kubernetes namespaces that exist
	objects      *objects            // most recently applied manifests
	pods         map[string][]string // addresses on the nodes, by DaemonSet

	prometheus   prometheus
	alertmanager string // address
	mu           sync.Mutex
	notified     map[string]stack.Alert // alerts that operators received, by route, group, and labels
}

// ownPrometheus and ownAlertmanager are the user's configuration before etcdops is installed.
const (
	ownPrometheus = `
global: {scrape_interval: 30s, evaluation_interval: 30s}
rule_files: [alerts/*.yaml]
alerting: {alertmanagers: [{static_configs: [{targets: ['127.0.0.1:9093']}]}]}`

	ownAlertmanager = `
route: {receiver: pager, group_by: [alertname], group_wait: 30s, group_interval: 5m}
receivers: [{name: pager, webhook_configs: [{url: 'http://127.0.0.1:9099'}]}]`
)

// addScenario installs a scenario and starts its programs.
func (s *site) addScenario(c scenario) {
	added := &setup{
		site:       s,
		scenario:   c,
		dir:        s.t.TempDir(),
		config:     parseYAML(s.t, ownPrometheus),
		jobs:       map[string]mapping{},
		routing:    parseYAML(s.t, ownAlertmanager),
		namespaces: map[string]bool{},
		pods:       map[string][]string{},
		notified:   map[string]stack.Alert{},
	}

	c.steps(added)
	added.startAlertmanager()
	added.startPrometheus()
	s.setups = append(s.setups, added)
}

func (s *setup) startAlertmanager() {
	operators := httptest.NewServer(http.HandlerFunc(s.receive))
	s.t.Cleanup(operators.Close)
	s.addReplacement("http://127.0.0.1:9099", operators.URL)

	binary, err := stack.Tool(root, "alertmanager")
	must(s.t, err)
	file := s.write("alertmanager.yml", s.adapt(s.routing))
	s.alertmanager = startProgram(s.t, binary,
		"--config.file="+file, "--storage.path="+s.dir, "--web.listen-address=127.0.0.1:0", "--cluster.listen-address=")
	s.addReplacement("127.0.0.1:9093", s.alertmanager)
}

func (s *setup) startPrometheus() {
	var jobs []mapping
	for name, job := range s.jobs {
		job["job_name"] = name
		jobs = append(jobs, job)
	}
	s.config["scrape_configs"] = jobs

	address := s.freeAddress()
	s.addReplacement("127.0.0.1:9090", address)
	must(s.t, stack.ScaleRuleFiles(filepath.Join(s.dir, "alerts"), float64(s.scale)))

	var flags []string
	if s.scale > 1 {
		flags = []string{fastDiscovery}
	}
	s.prometheus = startPrometheus(s.t, s.write("prometheus.yml", s.adapt(s.config)), address, flags...)
}

var timer = regexp.MustCompile(`((scrape|evaluation|refresh|group)_interval|group_wait): \w+`)

// adapt formats a configuration with the real addresses and the scaled timers.
func (s *setup) adapt(config mapping) string {
	text := strings.NewReplacer(s.replacements...).Replace(formatYAML(s.t, config))
	timeout := min(10*time.Second, s.interval())
	text = strings.ReplaceAll(text, "scrape_timeout: 10s", fmt.Sprintf("scrape_timeout: %dms", timeout.Milliseconds()))

	return timer.ReplaceAllStringFunc(text, func(line string) string {
		key, value, _ := strings.Cut(line, ": ")
		duration, err := time.ParseDuration(value)
		must(s.t, err)
		return fmt.Sprintf("%s: %dms", key, s.scaled(duration).Milliseconds())
	})
}

func (s *site) scaled(d time.Duration) time.Duration { return d / time.Duration(s.scale) }

// interval returns the time between scrapes, which is also the time between rule evaluations.
func (s *site) interval() time.Duration { return s.scaled(30 * time.Second) }

// addReplacement makes adapt replace a documented address or path with its actual value.
func (s *setup) addReplacement(documented, actual string) {
	s.replacements = append(s.replacements, documented, actual)
}

// write writes a file in the setup's directory and returns its path.
func (s *setup) write(name, text string) string {
	file := filepath.Join(s.dir, name)
	must(s.t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600))
	return file
}

// receive is the webhook handler for all receivers that notify operators.
func (s *setup) receive(_ http.ResponseWriter, r *http.Request) {
	var message struct {
		GroupKey string
		Alerts   []stack.Alert
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		return // Alertmanager was stopped in the middle of the request
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, alert := range message.Alerts {
		if !slices.Contains(s.ignored, alert.Name()) {
			s.notified[fmt.Sprint(message.GroupKey, alert.Labels)] = alert
		}
	}
}

// received returns the labels of the alerts that operators have received, by alert name. An alert
// that arrived through two routes appears twice.
func (s *setup) received() map[string][]map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()

	received := map[string][]map[string]string{}
	for _, alert := range s.notified {
		received[alert.Name()] = append(received[alert.Name()], alert.Labels)
	}
	return received
}

// addRoutes appends the receivers and routes from a partial Alertmanager configuration.
func (s *setup) addRoutes(part mapping) {
	s.routing["receivers"] = slices.Concat(field[[]any](s.routing, "receivers"), field[[]any](part, "receivers"))
	route := field[mapping](s.routing, "route")
	route["routes"] = slices.Concat(field[[]any](route, "routes"), field[[]any](part, "route", "routes"))
}

// addInhibitRules adds the inhibition rules from the example configuration.
func (s *setup) addInhibitRules() {
	s.routing["inhibit_rules"] = parseYAML(s.t, readRepoFile(s.t, "deploy/alertmanager.yml"))["inhibit_rules"]
}

// addJobs adds the jobs from a partial Prometheus configuration, replacing jobs with the same name.
func (s *setup) addJobs(part mapping) {
	for _, job := range field[[]any](part, "scrape_configs") {
		s.jobs[field[string](job, "job_name")] = field[mapping](job)
	}
}

// loadHostConfig copies the example configuration for hosts, runs a script that edits the copy, and
// loads the result.
func (s *setup) loadHostConfig(script string) {
	config := s.write("prometheus.yml", readRepoFile(s.t, "deploy/prometheus.yml"))
	routing := s.write("alertmanager.yml", readRepoFile(s.t, "deploy/alertmanager.yml"))
	must(s.t, os.CopyFS(filepath.Join(s.dir, "alerts"), os.DirFS(filepath.Join(root, "alerts"))))

	cmd := exec.CommandContext(s.t.Context(), "bash", "-euc", script)
	cmd.Dir = s.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, output)
	}

	s.config = parseYAML(s.t, string(read(s.t, config)))
	s.routing = parseYAML(s.t, string(read(s.t, routing)))
	s.addJobs(s.config)
}

// startHostPrograms starts an exporter that monitors a lab using one of the shipped configuration files.
// If the file has a remediation section, startHostPrograms also starts the remediator.
func (s *setup) startHostPrograms(l *lab.Lab, name string) {
	config := parseYAML(s.t, readRepoFile(s.t, name))
	cluster := field[mapping](field[[]any](config, "clusters")[0])
	cluster["endpoints"] = l.Endpoints()[:1]
	cluster["tls"] = mapping{"ca_file": l.CAFile(), "cert_file": l.ClientCert(), "key_file": l.ClientKey()}

	token := s.write("bearer.token", "the-token-of-this-setup\n")
	s.addReplacement("/etc/alertmanager/etcd_remediator.token", token)
	s.addReplacement("/var/lib/etcd_remediator", filepath.Join(s.dir, "state"))
	file := s.write("etcdops.yml", s.adapt(config))
	flags := []string{"--config.file=" + file, "--web.listen-address=127.0.0.1:0"}

	s.addReplacement("127.0.0.1:10379", startProgram(s.t, filepath.Join(programs, "etcd_exporter"), flags...))
	if config["remediation"] != nil {
		args := slices.Insert(flags, 0, "serve")
		s.addReplacement("127.0.0.1:10380", startProgram(s.t, filepath.Join(programs, "etcd_remediator"), args...))
	}
}

// directJob returns the `etcd` job with the documented changes for scraping the members directly.
// It also registers the members' actual addresses as replacements for the documented addresses.
func (s *setup) directJob() mapping {
	for i, address := range s.metrics {
		s.addReplacement(fmt.Sprintf("10.0.0.%d:2381", i+1), address)
	}

	job := hostJob(s.t, "etcd")
	delete(job, "http_sd_configs")
	maps.Copy(job, parseYAML(s.t, s.block(alerting, "10.0.0.1:2381")))
	return job
}
