// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"

	"github.com/etcdops/etcdops/test/internal/need"
)

var units = filepath.Join(root, "deploy", "systemd")

// TestUnits checks that systemd accepts every line of the units and rates their exposure as low.
func TestUnits(t *testing.T) {
	analyze := hostTool(t, "systemd-analyze")
	binDir := filepath.Dir(program(t, "etcd_exporter"))
	files, err := filepath.Glob(filepath.Join(units, "*"))
	must(t, err)

	// systemd-analyze checks that the binaries exist, so give it copies of the units that point to bin/.
	dir := t.TempDir()
	var copies []string
	for _, file := range files {
		if !slices.Contains([]string{".service", ".socket", ".timer"}, filepath.Ext(file)) {
			continue
		}
		copied := filepath.Join(dir, filepath.Base(file))
		writeFile(t, copied, strings.ReplaceAll(readFile(t, file), "\nExecStart=", "\nExecStart="+binDir+"/"))
		copies = append(copies, copied)
	}

	// Warnings do not affect the exit status, so treat any output as a failure.
	if output := command(t, analyze, append([]string{"verify", "--man=no"}, copies...)...); output != "" {
		t.Errorf("systemd-analyze verify:\n%s", output)
	}
	for _, file := range copies {
		if filepath.Ext(file) == ".service" {
			// The threshold is on a scale of 0 to 100, so 15 is an exposure level of 1.5.
			command(t, analyze, "security", "--offline=true", "--threshold=15", file)
		}
	}
}

// TestDefaults starts the binaries the way their units do, with the packaged configuration files.
func TestDefaults(t *testing.T) {
	execStart := regexp.MustCompile(`(?m)^ExecStart=(.+)$`)

	for name, want := range map[string]string{
		"etcd_exporter":   "etcdops_exporter_config_last_reload_successful 1",
		"etcd_remediator": `etcdops_remediation_dry_run{action="recover_space",cluster="default"} 1`,
	} {
		dir := t.TempDir()
		config := readFile(t, units, name+".yml")
		writeFile(t, filepath.Join(dir, name+".yml"), strings.ReplaceAll(config, "/var/lib/", dir+"/"))

		unit := readFile(t, units, name+".service")
		args := []string{program(t, name)}
		for _, arg := range strings.Fields(execStart.FindString(unit))[1:] {
			needsSystemd := strings.HasPrefix(arg, "$") || arg == "--web.systemd-socket"
			if !needsSystemd {
				args = append(args, strings.ReplaceAll(arg, "/etc/etcdops", dir))
			}
		}

		p := start(t, append(args, "--web.listen-address=127.0.0.1:0")...)
		await(t, name+" serves metrics", func() error {
			text, err := request(t, "GET", p.URL+"/metrics", "")
			if err == nil && !bytes.Contains(text, []byte(want)) {
				t.Errorf("the metrics do not contain %s:\n%s", want, text)
			}
			return err
		})

		// The unit must load every credential that the configuration mentions and provide a default for each.
		for _, found := range regexp.MustCompile(name+`/([\w.]+)`).FindAllStringSubmatch(config, -1) {
			credential := found[1]
			isLoaded := strings.Contains(unit, "\nLoadCredential="+credential+":")
			hasDefault := strings.Contains(unit, "\nSetCredential="+credential+":")
			if !isLoaded || !hasDefault {
				t.Errorf("%s.yml mentions %s, which the unit does not load", name, credential)
			}
		}
	}
}

// release packages the given binaries from bin/ and returns the release directory.
func release(t *testing.T, version string, programs ...string) string {
	t.Helper()
	dir := t.TempDir()
	bin := filepath.Join(dir, "linux_"+runtime.GOARCH)
	must(t, os.Mkdir(bin, 0o700))
	for _, name := range programs {
		must(t, os.Symlink(program(t, name), filepath.Join(bin, name)))
	}

	cmd := exec.CommandContext(t.Context(), filepath.Join(root, "tools", "release.sh"), dir)
	cmd.Env = append(os.Environ(),
		"NFPM="+tool(t, "nfpm"),
		"CYCLONEDX_GOMOD="+tool(t, "cyclonedx-gomod"),
		"VERSION="+version,
		"SOURCE_DATE_EPOCH=1700000000",
	)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return dir
}

// TestRelease builds a release, checks its chart, images, and packages, and installs one of the packages.
func TestRelease(t *testing.T) {
	dpkg := hostTool(t, "dpkg")
	dir := release(t, "1.2.0", "etcd_exporter", "etcd_remediator", "etcd_restore_drill")
	checkChart(t, dir, "1.2.0")

	for _, test := range []struct {
		name       string
		hasSecrets bool
	}{
		{name: "etcd_exporter", hasSecrets: true},
		{name: "etcd_remediator", hasSecrets: true},
		{name: "etcd_restore_drill"},
	} {
		index := readFile(t, dir, "images", test.name, "index.json")
		if !strings.Contains(index, `"ghcr.io/etcdops/`+test.name+`:1.2.0"`) {
			t.Errorf("the %s image has the wrong name: %s", test.name, index)
		}
		checkPackageContents(t, dir, test.name, test.hasSecrets)
	}

	testPackageLifecycle(t, dpkg, dir)
	testImage(t, dir)
}

// testImage verifies a compressed snapshot inside the exporter's image, as the image's user and without any volume.
func testImage(t *testing.T, releaseDir string) {
	dir := t.TempDir()
	blobs, err := filepath.Glob(filepath.Join(releaseDir, "images/etcd_exporter/blobs/sha256/*"))
	must(t, err, os.Chmod(dir, 0o755))
	for _, blob := range blobs {
		if isLayer := !strings.HasPrefix(readFile(t, blob), "{"); isLayer {
			command(t, hostTool(t, "tar"), "-xpf", blob, "-C", dir)
		}
	}

	snapshot := filepath.Join(dir, "etcd.db.gz")
	writeFile(t, snapshot, readFile(t, root, "internal/backup/testdata/etcd-3.7.db.gz"))
	must(t, os.Chmod(snapshot, 0o644), os.Chmod(filepath.Join(dir, "bin"), 0o755))

	cmd := exec.CommandContext(t.Context(), "/bin/etcd_exporter", "verify-snapshot", "/etcd.db.gz")
	cmd.Dir = "/"
	cmd.Env = []string{"PATH=/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: dir, Credential: &syscall.Credential{Uid: 65532, Gid: 65532}}
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("verify-snapshot in the image: %v\n%s", err, output)
	}
}

func checkChart(t *testing.T, releaseDir, version string) {
	chart, err := loader.Load(filepath.Join(releaseDir, "etcdops-"+version+".tgz"))
	must(t, err)
	if chart.Metadata.Version != version || chart.Metadata.AppVersion != version {
		t.Errorf("the chart metadata is %+v, want version %s", chart.Metadata, version)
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
}

func checkPackageContents(t *testing.T, releaseDir, name string, hasSecrets bool) {
	want := []string{
		`-rwxr-xr-x.*/usr/bin/` + name,
		`-rw-r--r--.*/etc/etcdops/` + name + `.yml`,
		`/usr/lib/systemd/system/` + name + `.service`,
		`/sbom.cdx.json`,
	}
	if hasSecrets {
		want = append(want, `drwx------.*/etc/etcdops/`+name+`/`)
	}

	contents := command(t, hostTool(t, "dpkg-deb"), "--contents", deb(t, releaseDir, name))
	for _, line := range want {
		if !regexp.MustCompile(`(?m)` + line + `$`).MatchString(contents) {
			t.Errorf("%s: no %s in\n%s", name, line, contents)
		}
	}
}

// testPackageLifecycle installs, upgrades, removes, and purges a package. A modified configuration file
// must survive everything but the purge.
func testPackageLifecycle(t *testing.T, dpkg, releaseDir string) {
	const name = "etcd_restore_drill"
	hostTool(t, "systemd-sysusers")
	if os.Geteuid() != 0 {
		need.Tool(t, errors.New("dpkg --root requires root"))
	}

	dir := t.TempDir()
	for _, subdir := range []string{"etc", "var/lib/dpkg/updates", "var/lib/dpkg/info"} {
		must(t, os.MkdirAll(filepath.Join(dir, subdir), 0o700))
	}
	writeFile(t, filepath.Join(dir, "var/lib/dpkg/status"), "")

	// The target directory has no shell, so maintainer scripts run without a chroot and use DPKG_ROOT.
	runDpkg := func(args ...string) {
		command(t, dpkg, append([]string{"--root=" + dir, "--force-script-chrootless", "--force-architecture"}, args...)...)
	}
	runDpkg("--install", deb(t, releaseDir, name))
	command(t, filepath.Join(dir, "usr/bin", name), "--version")

	config := filepath.Join(dir, "etc/etcdops", name+".yml")
	writeFile(t, config, "# changed\n")
	runDpkg("--install", deb(t, release(t, "1.2.1", name), name))
	runDpkg("--remove", "etcd-restore-drill")
	if text := readFile(t, config); text != "# changed\n" {
		t.Errorf("after an upgrade and a removal, the configuration is %q", text)
	}

	runDpkg("--purge", "etcd-restore-drill")
	if _, err := os.Stat(config); err == nil {
		t.Error("the configuration still exists after a purge")
	}
}

// deb returns the path of a program's .deb package. It also checks that the program has an .rpm package.
func deb(t *testing.T, dir, program string) string {
	t.Helper()
	name := strings.ReplaceAll(program, "_", "-")
	debs, err := filepath.Glob(filepath.Join(dir, name+"_*.deb"))
	must(t, err)
	rpms, err := filepath.Glob(filepath.Join(dir, name+"-*.rpm"))
	must(t, err)

	if len(debs) != 1 || len(rpms) != 1 {
		t.Fatalf("want one .deb and one .rpm for %s, got %v and %v", program, debs, rpms)
	}
	return debs[0]
}
