// SPDX-License-Identifier: Apache-2.0

//go:build linux

// Package operations runs the commands of the handbook, docs/operations, with real etcd
// members, and compares their output with the pages.
//
//   - A block ```sh is run by `bash -eu -o pipefail`. All blocks of a page share one shell
//     on the administrator's machine.
//   - If its first line is like `# on db2` or `# on db1, then db2`, it is run on these hosts,
//     each time in a new shell.
//   - A block ```text after it contains lines of its output, in this order. `...` matches
//     anything. Spaces and the length of table rules are ignored.
//   - <!-- fails --> before a block: its last command must fail.
//   - <!-- file: /etc/x.yml --> before a block: it is written to that file.
//   - <!-- not run: reason --> before a block: it is ignored.
//   - A comment that begins with a line `<!-- lab` is a block that readers do not see, mostly
//     `lab-cluster db1 db2 db3`, which starts a cluster.
//   - <!-- etcd 3.5.35 --> selects the etcd version in /usr/local/bin. Of several, it is the
//     first; each is in /opt/etcd-vVERSION-linux-amd64. The default is 3.6.16.
//
// Each host has a directory and a loopback address. Addresses (db1 is 10.0.0.1), standard
// ports and absolute paths in the pages are replaced by these, and back in the output.
// Connections between hosts come from 127.0.0.1, so that certificates need localhost. The
// programs in standin/ replace systemctl, journalctl, scp, hostname, chown, crictl and the kubelet.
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

	"github.com/etcdops/etcdops/test/child"
	"github.com/etcdops/etcdops/test/etcdbin"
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

// block is a block of a page.
type block struct {
	line  int
	text  string
	hosts []string // empty: the administrator's machine
	file  string   // to write
	fails bool
	want  []string // lines of the output
}

var (
	// Groups: hidden block; directive, its value, indentation, language, block.
	blocks  = regexp.MustCompile("(?ms)^<!-- lab *\n(.*?)^-->$|(?:^ *<!-- (fails|file:|not run:)([^\n]*?) *-->\\s*\n)?^( *)```([^\n]*)\n(.*?)^ *``` *$")
	version = regexp.MustCompile(`(?m)^<!-- etcd (.*) -->$`)
	onHosts = regexp.MustCompile(`^# on .*\bdb\d`)
)

func parse(t *testing.T, text string) (all []*block) {
	t.Helper()
	for _, at := range blocks.FindAllStringSubmatchIndex(text, -1) {
		group := func(n int) string {
			if at[2*n] < 0 {
				return ""
			}
			return text[at[2*n]:at[2*n+1]]
		}
		b := &block{line: strings.Count(text[:at[1]], "\n") + 1 - strings.Count(group(6), "\n"), text: group(1)}
		if b.text == "" {
			b.text = strings.ReplaceAll("\n"+group(6), "\n"+group(4), "\n")[1:]
			directive, value, language := group(2), strings.TrimSpace(group(3)), group(5)
			switch {
			case directive == "not run:":
				continue
			case directive == "file:":
				b.file = value
			case language == "text" && len(all) > 0:
				all[len(all)-1].want = strings.Split(strings.TrimSpace(b.text), "\n")
				continue
			case language != "sh":
				t.Fatalf("line %d: a block %q that is neither run nor `not run`", b.line, language)
			}
			b.fails = directive == "fails"
		}
		if first, _, _ := strings.Cut(b.text, "\n"); onHosts.MatchString(first) {
			b.hosts = regexp.MustCompile(`\bdb\d\b`).FindAllString(first, -1)
		}
		all = append(all, b)
	}
	return all
}

// runPage writes one script with all blocks, runs it, and compares the outputs.
func runPage(t *testing.T, text string) {
	l := newPlace(t)
	versions := []string{"3.6.16"}
	if found := version.FindStringSubmatch(text); found != nil {
		versions = strings.Fields(found[1])
	}
	l.install(t, versions)
	all := parse(t, text)
	var script strings.Builder
	fmt.Fprintf(&script, "trap 'kill $(jobs -p) 2>/dev/null || :' EXIT\n")
	output := func(i int) string { return filepath.Join(l.dir, fmt.Sprintf("block%d.out", i)) }
	for i, b := range all {
		name := filepath.Join(l.dir, fmt.Sprintf("block%d", i))
		fmt.Fprintf(&script, "exec >>%s 2>&1 </dev/null\n", output(i))
		if b.file != "" {
			must(t, os.WriteFile(name, []byte(l.toLab(desk, b.text)), 0o600))
			fmt.Fprintf(&script, "install -D -m 0600 %s %s\n", name, l.toLab(desk, b.file))
			continue
		}
		var commands []string
		for _, host := range b.hosts {
			must(t, os.WriteFile(name+"."+host, []byte(l.toLab(host, b.text)), 0o600))
			commands = append(commands, fmt.Sprintf("(cd %s/home; exec env -i %s bash --norc -eu -o pipefail %s.%s)", l.home(host), strings.Join(l.environment(host), " "), name, host))
		}
		if len(b.hosts) == 0 {
			must(t, os.WriteFile(name, []byte(l.toLab(desk, b.text)), 0o600))
			commands = []string{"source " + name}
		}
		command := strings.Join(commands, "\n")
		if b.fails {
			command = "set +e\n(set -e; " + command + ")\nstatus=$?\nset -e\n[ $status != 0 ]"
		}
		fmt.Fprintln(&script, command)
	}
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "bash", "--norc", "-eu", "-o", "pipefail", "-c", script.String())
	cmd.Dir, cmd.Env = filepath.Join(l.home(desk), "home"), l.environment(desk)
	shell, err := child.Start(cmd)
	must(t, err, os.WriteFile(filepath.Join(l.dir, "shell.pid"), []byte(strconv.Itoa(shell.Process.Pid)), 0o600))
	select {
	case <-shell.Done():
	case <-time.After(10 * time.Minute):
		t.Error("the page takes more than 10 minutes")
		must(t, shell.Kill())
	}
	last := 0
	for i, b := range all {
		printed, err := os.ReadFile(output(i))
		if err != nil {
			break
		}
		last = i
		t.Logf("line %d\n%s", b.line, l.toPage(string(printed)))
		if err := compare(b.want, l.toPage(string(printed))); err != nil {
			t.Errorf("line %d: %v", b.line, err)
		}
	}
	if !shell.ProcessState.Success() || last != len(all)-1 {
		t.Errorf("line %d: %v\n%s", all[last].line, shell.ProcessState, all[last].text)
	}
}

// compare returns an error unless the output contains these lines in this order.
func compare(want []string, output string) error {
	plain := func(line string) string { // without what differs in tables
		return regexp.MustCompile(`-{3,}`).ReplaceAllString(strings.Join(strings.Fields(line), " "), "---")
	}
	rest := strings.Split(output, "\n")
	for _, line := range want {
		if text := plain(line); text != "" && text != "..." {
			pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\.\.\.`, ".*") + "$")
			at := slices.IndexFunc(rest, func(l string) bool { return pattern.MatchString(plain(l)) })
			if at < 0 {
				return fmt.Errorf("the output has no such line at this place: %s", line)
			}
			rest = rest[at+1:]
		}
	}
	return nil
}

// desk is the administrator's machine.
const desk = "desk"

var hosts = []string{desk, "db1", "db2", "db3", "db4", "db5"}

// place has the directories and addresses of a page's hosts.
type place struct {
	dir       string
	net, loop string            // prefixes of the addresses that replace 10.0.0.N and 127.0.0.1
	ports     map[string]string // by the port in the page
}

func newPlace(t *testing.T) *place {
	t.Helper()
	dir, err := os.MkdirTemp("", "etcdops-page-") //nolint:usetesting // processes write to it until they are killed
	must(t, err)
	a, b := 1+rand.IntN(250), 2*rand.IntN(120)
	l := &place{dir: dir, net: fmt.Sprintf("127.%d.%d.", a, b), loop: fmt.Sprintf("127.%d.%d.", a, b+1), ports: map[string]string{}}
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
		for l.ports[port] == "" { // below the range of outgoing connections
			free := 10240 + rand.IntN(21000)
			if listener, err := net.ListenTCP("tcp", &net.TCPAddr{Port: free}); err == nil {
				must(t, listener.Close())
				l.ports[port] = strconv.Itoa(free)
			}
		}
	}
	for _, host := range hosts {
		for _, sub := range []string{"etc/default", "var/lib", "var/backups", "var/log", "opt", "srv", "home", "tmp", "usr/local/bin"} {
			must(t, os.MkdirAll(filepath.Join(l.home(host), sub), 0o755))
		}
	}
	return l
}

// install links the programs to where the hosts have them.
func (l *place) install(t *testing.T, versions []string) {
	t.Helper()
	link := func(file string, elements ...string) {
		t.Helper()
		name := filepath.Join(elements...)
		must(t, os.MkdirAll(filepath.Dir(name), 0o755), os.Symlink(file, name))
	}
	for i, version := range versions {
		for _, program := range []string{etcdbin.Etcd, etcdbin.Etcdctl, etcdbin.Etcdutl} {
			if program == etcdbin.Etcdutl && strings.HasPrefix(version, "3.4.") {
				continue // new in 3.5
			}
			file, err := etcdbin.Path(t.Context(), version, program)
			must(t, err)
			for _, host := range hosts {
				link(file, l.home(host), "opt", "etcd-v"+version+"-linux-amd64", program)
				if i == 0 {
					link(file, l.home(host), "usr/local/bin", program)
				}
			}
		}
	}
	for _, program := range []string{"etcd_exporter", "etcd_remediator", "etcd_restore_drill"} {
		file, err := filepath.Abs(filepath.Join(root, "bin", program))
		must(t, err)
		link(file, l.home(desk), "usr/local/bin", program)
	}
	files, err := filepath.Glob("standin/*")
	must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err, os.MkdirAll(filepath.Join(l.dir, "bin"), 0o755), os.WriteFile(filepath.Join(l.dir, "bin", filepath.Base(file)), text, 0o755))
	}
}

// home is a host's root directory.
func (l *place) home(host string) string { return filepath.Join(l.dir, host) }

// loopback replaces the host's 127.0.0.1.
func (l *place) loopback(host string) string {
	if host == desk {
		return l.loop + "100"
	}
	return l.loop + strings.TrimPrefix(host, "db")
}

var (
	pagePort = regexp.MustCompile(`:(2379|2380|2381|9090|9093|10379|10380)\b`)
	pageLoop = regexp.MustCompile(`\b127\.0\.0\.1\b|\blocalhost(:\d)`)
	// A path after a colon belongs to another host, or is part of a URL.
	pagePath = regexp.MustCompile(`(^|[\s"'=,(<>@{])(/(?:etc|var|opt|srv|tmp|usr/local)\b)`)
)

// toLab replaces addresses, ports and paths of a page.
func (l *place) toLab(host, text string) string {
	text = pagePath.ReplaceAllString(text, "${1}"+l.home(host)+"${2}")
	text = pageLoop.ReplaceAllString(text, l.loopback(host)+"${1}")
	text = strings.ReplaceAll(text, "10.0.0.", l.net)
	return pagePort.ReplaceAllStringFunc(text, func(port string) string { return ":" + l.ports[port[1:]] })
}

// toPage reverts toLab in the output of commands.
func (l *place) toPage(text string) string {
	for _, host := range hosts {
		text = strings.ReplaceAll(text, l.home(host)+"/", "/")
		text = strings.ReplaceAll(text, l.loopback(host), "127.0.0.1")
	}
	text = strings.ReplaceAll(text, l.net, "10.0.0.")
	for page, port := range l.ports {
		text = strings.ReplaceAll(text, ":"+port, ":"+page)
	}
	return text
}

func (l *place) environment(host string) []string {
	home := l.home(host)
	return []string{
		"PATH=" + l.dir + "/bin:" + home + "/usr/local/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"HOME=" + home + "/home", "TMPDIR=" + home + "/tmp", "LANG=C.UTF-8", "LAB_HOST=" + host, "LAB_DIR=" + l.dir, "LAB_NET=" + l.net,
		"LAB_CLIENT_PORT=" + l.ports["2379"], "LAB_PEER_PORT=" + l.ports["2380"],
	}
}
