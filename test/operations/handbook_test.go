// SPDX-License-Identifier: Apache-2.0

//go:build linux

// Package operations runs the commands in the handbook (docs/operations) against real etcd members
// and compares their output with the pages.
//
//   - An sh block is run with `bash -eu -o pipefail`. All blocks on a page share one shell on the
//     administrator's machine.
//   - If a block's first line looks like `# on db2` or `# on db1, then db2`, the block runs on those
//     hosts instead, each time in a new shell.
//   - A text block after an sh block lists lines that the output must contain, in order. `...` matches
//     anything. Spacing and the length of table rules are ignored.
//   - <!-- fails --> before a block means that the block's last command must fail.
//   - <!-- file: /etc/x.yml --> before a block writes the block to that file.
//   - <!-- not run: reason --> before a block skips it.
//   - A comment whose first line is `<!-- lab` is a block that is hidden from readers. Most hidden
//     blocks run `lab-cluster db1 db2 db3`, which starts a cluster.
//   - <!-- etcd 3.5.35 --> selects the etcd versions. The default is 3.6.16. Each version is installed
//     in /opt/etcd-vVERSION-linux-amd64, and the first is also installed in /usr/local/bin.
//
// Each host is a directory with its own loopback address. The addresses (db1 is 10.0.0.1), standard
// ports, and absolute paths on a page are translated before the page runs and translated back in the
// output. Connections between hosts come from 127.0.0.1, so certificates must include localhost.
// The scripts in standin/ replace systemctl, journalctl, scp, hostname, chown, crictl, and the kubelet.
package operations

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

var root = filepath.Join("..", "..")

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestHandbook(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "docs", "operations", "*.md"))
	must(t, err)
	if len(files) == 0 {
		t.Fatal("no pages")
	}

	t.Run("pages", func(t *testing.T) {
		for _, file := range files {
			t.Run(strings.TrimSuffix(filepath.Base(file), ".md"), func(t *testing.T) {
				t.Parallel()
				text, err := os.ReadFile(file)
				must(t, err)
				runPage(t, string(text))
			})
		}
	})
}

// block is a code block on a page.
type block struct {
	line  int
	text  string
	hosts []string // hosts on which the block runs; empty for the administrator's machine
	file  string   // if set, the block is written to this file instead of being run
	fails bool
	want  []string // expected lines of output
}

var (
	blockPattern = regexp.MustCompile("(?ms)^<!-- lab *\n(?P<hidden>.*?)^-->$" +
		"|(?:^ *<!-- (?P<directive>fails|file:|not run:)(?P<value>[^\n]*?) *-->\\s*\n)?" +
		"^(?P<indent> *)```(?P<language>[^\n]*)\n(?P<code>.*?)^ *``` *$")
	versionPattern = regexp.MustCompile(`(?m)^<!-- etcd (.*) -->$`)
	onHostsPattern = regexp.MustCompile(`^# on .*\bdb\d`)
	hostPattern    = regexp.MustCompile(`\bdb\d\b`)
	tableRule      = regexp.MustCompile(`-{3,}`)
)

// parse returns the blocks on a page that are run or written to a file.
func parse(t *testing.T, text string) (all []*block) {
	t.Helper()
	for _, match := range blockPattern.FindAllStringSubmatchIndex(text, -1) {
		group := func(name string) string { return string(blockPattern.ExpandString(nil, "$"+name, text, match)) }
		lastLine := strings.Count(text[:match[1]], "\n") + 1
		b := &block{line: lastLine - strings.Count(group("code"), "\n"), text: group("hidden")}

		if b.text == "" {
			b.text = strings.ReplaceAll("\n"+group("code"), "\n"+group("indent"), "\n")[1:]
			directive := group("directive")
			language := group("language")
			switch {
			case directive == "not run:":
				continue
			case directive == "file:":
				b.file = strings.TrimSpace(group("value"))
			case language == "text" && len(all) > 0:
				all[len(all)-1].want = strings.Split(strings.TrimSpace(b.text), "\n")
				continue
			case language != "sh":
				t.Fatalf("line %d: a %q block cannot be run and is not marked `not run`", b.line, language)
			}
			b.fails = directive == "fails"
		}

		if first, _, _ := strings.Cut(b.text, "\n"); onHostsPattern.MatchString(first) {
			b.hosts = hostPattern.FindAllString(first, -1)
		}
		all = append(all, b)
	}
	return all
}

// runPage runs all blocks on a page as one script and checks each block's output.
func runPage(t *testing.T, text string) {
	versions := []string{"3.6.16"}
	if found := versionPattern.FindStringSubmatch(text); found != nil {
		versions = strings.Fields(found[1])
	}
	s := newSite(t)
	s.install(t, versions)

	blocks := parse(t, text)
	blockFile := func(i int) string { return filepath.Join(s.dir, fmt.Sprint("block", i)) }
	script := "trap 'kill $(jobs -p) 2>/dev/null || :' EXIT\n"
	for i, b := range blocks {
		script += fmt.Sprintf("exec >>%s.out 2>&1 </dev/null\n", blockFile(i))
		script += s.command(t, b, blockFile(i)) + "\n"
	}
	exit := s.run(t, script)

	last := 0
	for i, b := range blocks {
		printed, err := os.ReadFile(blockFile(i) + ".out")
		if err != nil {
			break // the script did not reach this block
		}
		last = i

		output := s.toPage(string(printed))
		t.Logf("line %d\n%s", b.line, output)
		if err := compare(b.want, output); err != nil {
			t.Errorf("line %d: %v", b.line, err)
		}
	}
	if !exit.Success() || last != len(blocks)-1 {
		t.Errorf("line %d: %v\n%s", blocks[last].line, exit, blocks[last].text)
	}
}

// command saves a block to file, or to one file per host. It returns the shell command that runs the block.
func (s *site) command(t *testing.T, b *block, file string) string {
	t.Helper()
	save := func(file, host string) { must(t, os.WriteFile(file, []byte(s.toLab(host, b.text)), 0o600)) }
	if b.file != "" {
		save(file, workstation)
		return fmt.Sprintf("install -D -m 0600 %s %s", file, s.toLab(workstation, b.file))
	}

	var commands []string
	if len(b.hosts) == 0 {
		save(file, workstation)
		commands = append(commands, "source "+file)
	}
	for _, host := range b.hosts {
		save(file+"."+host, host)
		commands = append(commands, fmt.Sprintf("(cd %s/home; exec env -i %s bash --norc -eu -o pipefail %s.%s)",
			s.home(host), strings.Join(s.environment(host), " "), file, host))
	}

	command := strings.Join(commands, "\n")
	if b.fails {
		return "set +e\n(set -e; " + command + ")\nstatus=$?\nset -e\n[ $status != 0 ]"
	}
	return command
}

// run runs a script on the administrator's machine and waits for it to exit.
func (s *site) run(t *testing.T, script string) *os.ProcessState {
	t.Helper()
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "bash", "--norc", "-eu", "-o", "pipefail", "-c", script)
	cmd.Dir = filepath.Join(s.home(workstation), "home")
	cmd.Env = s.environment(workstation)
	shell, err := child.Start(cmd)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(s.dir, "shell.pid"), []byte(strconv.Itoa(shell.Process.Pid)), 0o600))

	select {
	case <-shell.Done():
	case <-time.After(10 * time.Minute):
		t.Error("the page did not finish within 10 minutes")
		must(t, shell.Kill())
	}
	return shell.ProcessState
}

// compare returns an error unless the output contains the lines in want, in order.
func compare(want []string, output string) error {
	normalize := func(line string) string { // column widths vary between runs
		return tableRule.ReplaceAllString(strings.Join(strings.Fields(line), " "), "---")
	}

	rest := strings.Split(output, "\n")
	for _, line := range want {
		text := normalize(line)
		if text == "" || text == "..." {
			continue
		}

		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\.\.\.`, ".*") + "$")
		at := slices.IndexFunc(rest, func(got string) bool { return pattern.MatchString(normalize(got)) })
		if at < 0 {
			return fmt.Errorf("this line is missing from the output or is out of order: %s", line)
		}
		rest = rest[at+1:]
	}
	return nil
}

// workstation is the administrator's machine.
const workstation = "desk"

var hosts = []string{workstation, "db1", "db2", "db3", "db4", "db5"}

// site holds the directories and addresses of the hosts on one page.
type site struct {
	dir            string
	hostPrefix     string            // address prefix that replaces "10.0.0."
	loopbackPrefix string            // prefix of the addresses that replace each host's 127.0.0.1
	ports          map[string]string // actual ports, keyed by the port on the page
}

func newSite(t *testing.T) *site {
	t.Helper()
	dir, err := os.MkdirTemp("", "etcdops-page-") //nolint:usetesting // processes write to it until they are killed
	must(t, err)

	// Pages run in parallel, so each gets its own random pair of /24 networks in 127.0.0.0/8.
	second := 1 + rand.IntN(250)
	third := 2 * rand.IntN(120)
	s := &site{
		dir:            dir,
		hostPrefix:     fmt.Sprintf("127.%d.%d.", second, third),
		loopbackPrefix: fmt.Sprintf("127.%d.%d.", second, third+1),
		ports:          map[string]string{},
	}

	t.Cleanup(func() {
		files, err := filepath.Glob(filepath.Join(dir, "*.pid"))
		for _, file := range files {
			text, _ := os.ReadFile(file)
			if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
				_ = syscall.Kill(-pid, syscall.SIGKILL)
			}
		}
		must(t, err, os.RemoveAll(dir))
	})

	for _, port := range []string{"2379", "2380", "2381", "9090", "9093", "10379", "10380"} {
		for s.ports[port] == "" {
			free := 10240 + rand.IntN(21000) // below the ephemeral range
			if listener, err := net.ListenTCP("tcp", &net.TCPAddr{Port: free}); err == nil {
				must(t, listener.Close())
				s.ports[port] = strconv.Itoa(free)
			}
		}
	}

	for _, host := range hosts {
		for _, sub := range []string{"etc/default", "var/lib", "var/backups", "var/log", "opt", "srv", "home", "tmp", "usr/local/bin"} {
			must(t, os.MkdirAll(filepath.Join(s.home(host), sub), 0o755))
		}
	}
	return s
}

// install links the etcd and etcdops binaries into the hosts' directories and copies the scripts from
// standin/.
func (s *site) install(t *testing.T, versions []string) {
	t.Helper()
	link := func(file string, elements ...string) {
		t.Helper()
		name := filepath.Join(elements...)
		must(t, os.MkdirAll(filepath.Dir(name), 0o755), os.Symlink(file, name))
	}

	for i, version := range versions {
		for _, program := range []string{etcdbin.Etcd, etcdbin.Etcdctl, etcdbin.Etcdutl} {
			if program == etcdbin.Etcdutl && strings.HasPrefix(version, "3.4.") {
				continue // etcdutl was added in 3.5
			}
			file, err := etcdbin.Path(t.Context(), version, program)
			must(t, err)
			for _, host := range hosts {
				link(file, s.home(host), "opt", "etcd-v"+version+"-linux-amd64", program)
				if i == 0 {
					link(file, s.home(host), "usr/local/bin", program)
				}
			}
		}
	}

	for _, program := range []string{"etcd_exporter", "etcd_remediator", "etcd_restore_drill"} {
		file, err := filepath.Abs(filepath.Join(root, "bin", program))
		must(t, err)
		link(file, s.home(workstation), "usr/local/bin", program)
	}

	bin := filepath.Join(s.dir, "bin")
	must(t, os.MkdirAll(bin, 0o755))
	files, err := filepath.Glob("standin/*")
	must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err, os.WriteFile(filepath.Join(bin, filepath.Base(file)), text, 0o755))
	}
}

// home returns a host's root directory.
func (s *site) home(host string) string { return filepath.Join(s.dir, host) }

// loopback returns the address that replaces 127.0.0.1 on a host.
func (s *site) loopback(host string) string {
	if host == workstation {
		return s.loopbackPrefix + "100"
	}
	return s.loopbackPrefix + strings.TrimPrefix(host, "db")
}

var (
	pagePort     = regexp.MustCompile(`:(2379|2380|2381|9090|9093|10379|10380)\b`)
	pageLoopback = regexp.MustCompile(`\b127\.0\.0\.1\b|\blocalhost(:\d)`)
	// A path after a colon is not matched because it belongs to another host or is part of a URL.
	pagePath = regexp.MustCompile(`(^|[\s"'=,(<>@{])(/(?:etc|var|opt|srv|tmp|usr/local)\b)`)
)

// toLab translates the addresses, ports, and paths in a page's text for use on a host.
func (s *site) toLab(host, text string) string {
	text = pagePath.ReplaceAllString(text, "${1}"+s.home(host)+"${2}")
	text = pageLoopback.ReplaceAllString(text, s.loopback(host)+"${1}")
	text = strings.ReplaceAll(text, "10.0.0.", s.hostPrefix)
	return pagePort.ReplaceAllStringFunc(text, func(port string) string { return ":" + s.ports[port[1:]] })
}

// toPage reverses toLab in the output of commands.
func (s *site) toPage(text string) string {
	for _, host := range hosts {
		text = strings.ReplaceAll(text, s.home(host)+"/", "/")
		text = strings.ReplaceAll(text, s.loopback(host), "127.0.0.1")
	}
	text = strings.ReplaceAll(text, s.hostPrefix, "10.0.0.")
	for page, port := range s.ports {
		text = strings.ReplaceAll(text, ":"+port, ":"+page)
	}
	return text
}

func (s *site) environment(host string) []string {
	home := s.home(host)
	return []string{
		"PATH=" + s.dir + "/bin:" + home + "/usr/local/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"HOME=" + home + "/home",
		"TMPDIR=" + home + "/tmp",
		"LANG=C.UTF-8",
		"LAB_HOST=" + host,
		"LAB_DIR=" + s.dir,
		"LAB_NET=" + s.hostPrefix,
		"LAB_CLIENT_PORT=" + s.ports["2379"],
		"LAB_PEER_PORT=" + s.ports["2380"],
	}
}
