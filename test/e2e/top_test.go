// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
)

// TestTopFailover kills the member that top is watching, and then presses Ctrl-C.
func TestTopFailover(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	go writeSteadily(t.Context(), client)

	process, wait := startTop(t, l, "1h")
	killed := awaitWatchedMember(t, l)
	must(t, killed.Kill())
	next := awaitWatchedMember(t, l)
	must(t, process.Signal(syscall.SIGINT))

	check(t, wait().has(0, killed.ClientURL()+": ", "watching "+next.ClientURL(), "kube-node-lease/worker-1"))
}

// TestTopCompacted compacts the revision at which top has to resume its watch.
func TestTopCompacted(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain})
	client, err := l.Client()
	must(t, err)
	go writeSteadily(t.Context(), client)

	process, wait := startTop(t, l, "1h")
	killed := awaitWatchedMember(t, l)
	must(t, process.Signal(syscall.SIGSTOP), killed.Kill())

	await(t, "unwatched revisions are compacted", func() error {
		_, firstErr := client.Put(t.Context(), "/unwatched", "1")
		response, err := client.Put(t.Context(), "/unwatched", "2")
		if err := errors.Join(firstErr, err); err != nil {
			return err
		}
		_, err = client.Compact(t.Context(), response.Header.Revision)
		return err
	})
	must(t, process.Signal(syscall.SIGCONT))
	awaitWatchedMember(t, l)
	must(t, process.Signal(syscall.SIGINT))

	check(t, wait().has(0, "because a compaction overtook the watch"))
}

// TestTopAllMembersLost verifies that top fails if it ends without a member, but still prints the earlier counts.
func TestTopAllMembersLost(t *testing.T) {
	t.Parallel()
	l := startLab(t, lab.Options{TLS: lab.Plain, Members: 1})
	client, err := l.Client()
	must(t, err)
	go writeSteadily(t.Context(), client)

	_, wait := startTop(t, l, "10s")
	must(t, awaitWatchedMember(t, l).Kill())

	check(t, wait().has(1, "kube-node-lease/worker-1"))
}

// startTop starts top. wait returns its result once it has exited.
func startTop(t *testing.T, l *lab.Lab, duration string) (process *child.Process, wait func() result) {
	t.Helper()

	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), exporterBinary, append(flagsFor(l, l.Endpoints()...), "top", "--for="+duration)...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	process, err := child.Start(cmd)
	must(t, err)

	return process, func() result {
		<-process.Done()
		return result{status: cmd.ProcessState.ExitCode(), stdout: stdout.String(), stderr: stderr.String()}
	}
}

// awaitWatchedMember returns a running member that has sent at least 100 changes to a watch.
func awaitWatchedMember(t *testing.T, l *lab.Lab) (watched *lab.Member) {
	t.Helper()
	sentEnough := regexp.MustCompile(`(?m)^etcd_debugging_mvcc_events_total \d{3}`)

	await(t, "top watches a member", func() error {
		for _, m := range l.Members() {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, m.HTTPURL()+"/metrics", nil)
			must(t, err)
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				continue // the member was killed
			}
			metrics, err := io.ReadAll(response.Body)
			must(t, err, response.Body.Close())

			if sentEnough.Match(metrics) {
				watched = m
				return nil
			}
		}
		return errors.New("no member has sent enough changes")
	})
	return watched
}
