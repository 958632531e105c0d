// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package acceptance

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

const (
	etcdVersion = "3.6.16"
	quotaBytes  = 64 << 20

	// waitTimeout is the timeout for each command, and for each wait that has no documented time limit.
	waitTimeout = 10 * time.Minute
)

// cluster is one scenario's view of nodes cp1 to cp3, at 10.0.0.1 to 10.0.0.3. Methods that do not
// return an error stop the scenario when they fail.
type cluster struct {
	t   *testing.T
	ctx context.Context // canceled by Ctrl-C
	dir string          // contains bin/, parts/, nodes/ and the administrator's home/

	onCall       *onCallReceiver
	measurements []string
}

// workDirectory returns ACCEPTANCE_DIR if it is set. Otherwise, it returns a temporary directory
// that is removed, along with its nodes, when the test ends.
func workDirectory(t *testing.T) string {
	if dir := os.Getenv("ACCEPTANCE_DIR"); dir != "" {
		t.Cleanup(func() {
			t.Logf("The nodes keep running. To stop them: DIR=%[1]s/nodes BIN=%[1]s/bin test/acceptance/node.sh down", dir)
		})
		return dir
	}

	dir, err := os.MkdirTemp("", "etcdops-acceptance-") //nolint:usetesting // the janitor removes it
	if err != nil {
		t.Fatal(err)
	}

	// The janitor runs when the pipe closes, which also happens if this process is killed.
	janitor := exec.CommandContext(context.WithoutCancel(t.Context()), "bash", "-c",
		`cat; DIR=$0/nodes BIN=$0 ./node.sh down && rm -rf --one-file-system "$0"`, dir)
	janitor.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	janitor.Stderr = os.Stderr
	pipe, err := janitor.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := janitor.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		pipe.Close()
		if err := janitor.Wait(); err != nil {
			t.Errorf("remove the nodes in %s: %v", dir, err)
		}
	})
	return dir
}

// prepare puts the cluster into the initial state for a scenario.
func (c *cluster) prepare(s scenario) {
	// This file exists as long as the nodes can be reused for another scenario.
	reusable := filepath.Join(c.dir, "reusable")
	_, nodeErr := c.execute("./node.sh", "on", "1", "true")
	if os.Remove(reusable) != nil || nodeErr != nil {
		c.startNodes()
	}

	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.logDiagnostics()
		} else if !s.destructive {
			c.check(os.WriteFile(reusable, nil, 0o644))
		}
	})

	c.host(`rm -rf "$0/home"; mkdir "$0/home"; ln -s "$(realpath ../../dist)" "$(realpath ../../deploy)" "$0/home"`, c.dir)
	c.removeInstallation()
	if s.withoutOperator {
		c.removeMonitoring()
	} else {
		c.startMonitoring()
	}

	c.shrinkDatabase()
	c.onCall = c.startOnCallReceiver()
}

// shrinkDatabase frees the space left behind by the operator's large CRDs and by earlier scenarios.
// With such a small quota, that space would correctly trigger EtcdFragmented.
func (c *cluster) shrinkDatabase() {
	c.root(1, `revision=$(`+localEtcdctl+` get health -w fields | sed -n 's/^"Revision" : //p')
		`+localEtcdctl+` compact --physical "$revision" || true # the API server may have done so`)
	for node := 1; node <= 3; node++ {
		c.root(node, localEtcdctl+` defrag --command-timeout=1m`)
	}
}

func (c *cluster) startNodes() {
	c.logf("starting three nodes in %s", c.dir)

	programs := strings.Fields(os.Getenv("NODE_TOOLS"))
	for _, name := range []string{etcdbin.Etcd, etcdbin.Etcdctl, etcdbin.Etcdutl} {
		path, err := etcdbin.Path(c.ctx, etcdVersion, name)
		c.check(err)
		programs = append(programs, path)
	}

	// Copy the binaries, because the nodes cannot see all of the host's directories.
	c.host(`mkdir -p "$BIN"
		./node.sh down
		rm -rf --one-file-system "$DIR"
		mkdir -p "$DIR/images"
		cp "$KUBERNETES_BIN"/{kubeadm,kubelet,kubectl,kube-{apiserver,controller-manager,scheduler,proxy},coredns,helm} "$BIN"
		for program in "$0" "$@"; do
			name=${program##*/}
			cp "$program" "$BIN/${name%-v[0-9]*}"
		done
		./node.sh up 3
		for name in operator prometheus-config-reloader prometheus alertmanager; do
			./node.sh image "node.invalid/$name:1" "$BIN/$name" | ./node.sh on 1 ctr -n k8s.io images import -
		done`, programs...)
}

// powerOff cuts the power to node 2 or 3. Node 1 hosts the control plane endpoint and the monitoring.
func (c *cluster) powerOff(node int) {
	c.t.Helper()
	c.logf("powering off cp%d", node)
	c.host(`./node.sh stop "$0"`, strconv.Itoa(node))
}

// powerOn boots a node. It does not wait for the node's pods.
func (c *cluster) powerOn(node int) {
	c.t.Helper()
	c.logf("powering on cp%d", node)
	c.host(`./node.sh start "$0"`, strconv.Itoa(node))
}

// admin runs a script on the administrator's machine, logs it, and returns its combined output.
// The machine has kubectl, helm, dist/ and deploy/, and can reach the nodes with ssh and scp. The
// script stops at the first command that fails.
func (c *cluster) admin(script string) string {
	c.t.Helper()

	output, err := c.tryAdmin(script)
	c.report("admin", script, output, err)
	return output
}

// tryAdmin is like admin, but returns errors and logs nothing.
func (c *cluster) tryAdmin(script string) (string, error) {
	shims, err := filepath.Abs("shims")
	if err != nil {
		return "", err
	}

	home := filepath.Join(c.dir, "home")
	return c.execute("./node.sh", "switch", "env", "-C", home, "HOME="+home,
		"PATH="+shims+":"+c.dir+"/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"KUBECONFIG="+c.dir+"/nodes/cp1/etc/upper/kubernetes/admin.conf",
		"bash", "-e", "-o", "pipefail", "-c", script)
}

// root runs a script as root in /root on a node, logs it, and returns its combined output. The node
// has kubectl, crictl, etcdctl, etcdutl and sudo, but no ssh.
func (c *cluster) root(node int, script string) string {
	c.t.Helper()

	output, err := c.tryRoot(node, script)
	c.report(fmt.Sprintf("root@cp%d", node), script, output, err)
	return output
}

// tryRoot is like root, but returns errors and logs nothing.
func (c *cluster) tryRoot(node int, script string) (string, error) {
	return c.execute("./node.sh", "on", strconv.Itoa(node), "bash", "-e", "-o", "pipefail", "-c", script)
}

// host runs a script in this package's directory, with the arguments as $0, $1 and so on.
func (c *cluster) host(script string, arguments ...string) string {
	c.t.Helper()

	output, err := c.execute("bash", append([]string{"-e", "-o", "pipefail", "-c", script}, arguments...)...)
	if err != nil {
		c.t.Fatalf("%s\n%s%v", script, output, err)
	}
	return output
}

// execute runs a command with the environment that node.sh expects, and returns its combined output.
func (c *cluster) execute(program string, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.ctx, waitTimeout)
	defer cancel()

	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, program, arguments...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"),
		"KUBERNETES_BIN=" + os.Getenv("KUBERNETES_BIN"),
		"DIR=" + filepath.Join(c.dir, "nodes"),
		"BIN=" + filepath.Join(c.dir, "bin"),
		"PARTS=" + filepath.Join(c.dir, "parts"),
		"QUOTA=" + strconv.Itoa(quotaBytes),
		"SHARES=2048",
	}

	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second

	err := cmd.Run()
	return output.String(), err
}

// report logs a script and its output, and stops the scenario if the script failed.
func (c *cluster) report(user, script, output string, err error) {
	c.t.Helper()

	c.logf("%s$ %s\n%s", user, strings.TrimSpace(script), strings.TrimSpace(output))
	c.check(err)
}

// await calls condition every second until it returns nil, and returns how long that took.
func (c *cluster) await(what string, limit time.Duration, condition func() error) time.Duration {
	c.t.Helper()
	c.logf("waiting until %s", what)

	began := time.Now()
	for {
		err := condition()
		if err == nil {
			return time.Since(began)
		}
		if time.Since(began) > limit {
			c.t.Fatalf("waited %s until %s: %v", limit, what, err)
		}

		select {
		case <-c.ctx.Done():
			c.t.Fatal("interrupted")
		case <-time.After(time.Second):
		}
	}
}

// awaitAdmin waits until a script succeeds on the administrator's machine.
func (c *cluster) awaitAdmin(what string, limit time.Duration, script string) time.Duration {
	c.t.Helper()

	return c.await(what, limit, func() error {
		if output, err := c.tryAdmin(script); err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return nil
	})
}

// logDiagnostics logs pods, warning events and container logs before the nodes are removed.
func (c *cluster) logDiagnostics() {
	output, _ := c.tryAdmin(`set +e
		kubectl --request-timeout=10s get pods -A -o wide
		kubectl --request-timeout=10s -n etcdops get events --field-selector=type=Warning | cut -c-300 | tail -n 20
		for node in cp1 cp2 cp3; do ssh $node 'tail -v -n 20 /var/log/pods/etcdops_*/*/*.log' | cut -c-400; done`)
	c.logf("after the failure:\n%s", output)
}

func (c *cluster) logf(format string, arguments ...any) {
	c.t.Helper()
	c.t.Logf("%s %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, arguments...))
}

func (c *cluster) check(err error) {
	c.t.Helper()

	if err != nil {
		c.t.Fatal(err)
	}
}
