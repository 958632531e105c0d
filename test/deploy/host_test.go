// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"helm.sh/helm/v3/pkg/chart/loader"

	"github.com/etcdops/etcdops/test/stack"
)

var units = filepath.Join(root, "deploy", "systemd")

// TestUnits: systemd accepts every line of the units, and rates their exposure as low.
func TestUnits(t *testing.T) {
	analyze, dir := host(t, "systemd-analyze"), t.TempDir()
	files, err := filepath.Glob(filepath.Join(units, "*"))
	must(t, err)
	verify := []string{"verify", "--man=no"}
	for _, file := range files {
		if name := filepath.Base(file); regexp.MustCompile(`\.(service|socket|timer)$`).MatchString(name) {
			text, err := os.ReadFile(file)
			must(t, err)
			text = bytes.ReplaceAll(text, []byte("\nExecStart="), []byte("\nExecStart="+filepath.Dir(program(t, "etcd_exporter"))+"/"))
			file = filepath.Join(dir, name)
			must(t, os.WriteFile(file, text, 0o600))
			verify = append(verify, file)
		}
	}
	if output := command(t, analyze, verify...); output != "" { // warnings do not change the exit status
		t.Errorf("systemd-analyze verify:\n%s", output)
	}
	for _, file := range verify[2:] {
		if strings.HasSuffix(file, ".service") {
			command(t, analyze, "security", "--offline=true", "--threshold=15", file)
		}
	}
}

// TestDefaults starts the programs as the units do, with the configuration of the packages.
func TestDefaults(t *testing.T) {
	for name, want := range map[string]string{
		"etcd_exporter":   "etcdops_exporter_config_last_reload_successful 1",
		"etcd_remediator": `etcdops_remediation_mode{mode="plan"} 1`,
	} {
		dir := t.TempDir()
		config, err := os.ReadFile(filepath.Join(units, name+".yml"))
		must(t, err, os.WriteFile(filepath.Join(dir, name+".yml"), bytes.ReplaceAll(config, []byte("/var/lib/"), []byte(dir+"/")), 0o600))
		unit, err := os.ReadFile(filepath.Join(units, name+".service"))
		must(t, err)
		args := []string{program(t, name)}
		for _, arg := range strings.Fields(regexp.MustCompile(`(?m)^ExecStart=(.+)$`).FindString(string(unit)))[1:] {
			if !strings.HasPrefix(arg, "$") && arg != "--web.systemd-socket" {
				args = append(args, strings.ReplaceAll(arg, "/etc/etcdops", dir))
			}
		}
		p := start(t, append(args, "--web.listen-address=127.0.0.1:0")...)
		must(t, stack.Await(t.Context(), 20*time.Second, name+" serves metrics", func() error {
			text, err := request(t, "GET", p.URL+"/metrics", "")
			if err == nil && !bytes.Contains(text, []byte(want)) {
				t.Errorf("no %s in\n%s", want, text)
			}
			return err
		}))
		// systemd copies the files that the configuration may name, and needs a default for each.
		for _, found := range regexp.MustCompile(name+`/([\w.]+)`).FindAllStringSubmatch(string(config), -1) {
			credential := found[1]
			if !bytes.Contains(unit, []byte("\nLoadCredential="+credential+":")) || !bytes.Contains(unit, []byte("\nSetCredential="+credential+":")) {
				t.Errorf("%s.yml names %s, which the unit does not load", name, credential)
			}
		}
	}
}

// release makes a release of programs in bin/, and returns its directory.
func release(t *testing.T, version string, programs ...string) string {
	t.Helper()
	dir := t.TempDir()
	bin := filepath.Join(dir, "linux_"+runtime.GOARCH)
	must(t, os.Mkdir(bin, 0o700))
	for _, name := range programs {
		must(t, os.Symlink(program(t, name), filepath.Join(bin, name)))
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, "tools", "release.sh"), dir)
	cmd.Env = append(os.Environ(), "NFPM="+tool(t, "nfpm"), "CYCLONEDX_GOMOD="+tool(t, "cyclonedx-gomod"), "VERSION="+version, "SOURCE_DATE_EPOCH=1700000000")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return dir
}

// TestRelease makes a release, and installs, upgrades and removes one of its packages. Changed
// configuration must survive that, and be removed by a purge.
func TestRelease(t *testing.T) {
	dpkg, name := host(t, "dpkg"), "etcd_restore_drill"
	first := release(t, "1.2.0", "etcd_exporter", "etcd_remediator", name)
	chart, err := loader.Load(filepath.Join(first, "etcdops-1.2.0.tgz"))
	must(t, err)
	if chart.Metadata.Version != "1.2.0" || chart.Metadata.AppVersion != "1.2.0" {
		t.Errorf("the chart has %+v", chart.Metadata)
	}
	var packed []string
	for _, file := range chart.Files {
		packed = append(packed, file.Name)
	}
	for _, want := range []string{"files/rules.yaml", "files/thresholds.yaml", "files/dashboards/etcdops-overview.json"} {
		if !slices.Contains(packed, want) {
			t.Errorf("the chart has the files %v, but not %s", packed, want)
		}
	}
	for name, secrets := range map[string]bool{"etcd_exporter": true, "etcd_remediator": true, name: false} {
		index, err := os.ReadFile(filepath.Join(first, "images", name, "index.json"))
		if must(t, err); !strings.Contains(string(index), `"ghcr.io/etcdops/`+name+`:1.2.0"`) {
			t.Errorf("the image of %s has another name: %s", name, index)
		}
		content := command(t, host(t, "dpkg-deb"), "--contents", deb(t, first, name))
		want := []string{`-rwxr-xr-x.*/usr/bin/` + name, `-rw-r--r--.*/etc/etcdops/` + name + `.yml`, `/usr/lib/systemd/system/` + name + `.service`, `/sbom.cdx.json`}
		if secrets {
			want = append(want, `drwx------.*/etc/etcdops/`+name+`/`)
		}
		for _, line := range want {
			if !regexp.MustCompile(`(?m)` + line + `$`).MatchString(content) {
				t.Errorf("%s: no %s in\n%s", name, line, content)
			}
		}
	}

	host(t, "systemd-sysusers")
	if os.Geteuid() != 0 {
		t.Skip("dpkg --root needs root")
	}
	dir := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(dir, "var/lib/dpkg/updates"), 0o700), os.MkdirAll(filepath.Join(dir, "var/lib/dpkg/info"), 0o700),
		os.WriteFile(filepath.Join(dir, "var/lib/dpkg/status"), nil, 0o600), os.MkdirAll(filepath.Join(dir, "etc"), 0o700))
	do := func(args ...string) { // scripts run outside with DPKG_ROOT, because there is no shell inside
		command(t, dpkg, append([]string{"--root=" + dir, "--force-script-chrootless", "--force-architecture"}, args...)...)
	}
	config := filepath.Join(dir, "etc/etcdops", name+".yml")
	do("--install", deb(t, first, name))
	command(t, filepath.Join(dir, "usr/bin", name), "--version")
	must(t, os.WriteFile(config, []byte("# changed\n"), 0o600))
	do("--install", deb(t, release(t, "1.2.1", name), name))
	do("--remove", "etcd-restore-drill")
	if text, err := os.ReadFile(config); err != nil || string(text) != "# changed\n" {
		t.Errorf("after an upgrade and a removal, the configuration is %q, %v", text, err)
	}
	do("--purge", "etcd-restore-drill")
	if _, err := os.Stat(config); err == nil {
		t.Error("the configuration is still there after a purge")
	}
}

// deb finds the package of a program. There must be an .rpm as well.
func deb(t *testing.T, dir, program string) string {
	t.Helper()
	name := strings.ReplaceAll(program, "_", "-")
	files, err := filepath.Glob(filepath.Join(dir, name+"_*.deb"))
	if rpms, _ := filepath.Glob(filepath.Join(dir, name+"-*.rpm")); err != nil || len(files) != 1 || len(rpms) != 1 {
		t.Fatalf("packages of %s: %v %v", program, files, rpms)
	}
	return files[0]
}
