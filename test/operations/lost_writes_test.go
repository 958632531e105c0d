// SPDX-License-Identifier: Apache-2.0

//go:build slow && linux

package operations

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/child"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

var outages = flag.Int("outages", 20, "number of runs of TestLostWrites")

const (
	outageVersion = "3.6.16"
	writers       = 16
	writtenPrefix = "/written/"
	backupAge     = 3 * time.Second // age of the backup when quorum is lost
	waitTimeout   = time.Minute
)

// The recovery methods, in the order in which the table lists them.
const (
	memberReturns   = "start one of the killed members again"
	rescueSnapshot  = "snapshot of the running survivor"
	stoppedSurvivor = "`member/snap/db` of the survivor, stopped"
	killedSurvivor  = "`member/snap/db` of the survivor, killed later"
	killedMember    = "`member/snap/db` of a killed member"
	highestRevision = "whichever of these files has the highest revision"
	forcedSurvivor  = "`--force-new-cluster` on the survivor"
	forcedMember    = "`--force-new-cluster` on a killed member"
	lastBackup      = "a backup that is 3 seconds old"
)

// outage is the result of one run.
type outage struct {
	leaderSurvived bool
	rate           float64        // acknowledged writes per second
	lost           map[string]int // number of acknowledged writes that are missing, by recovery method
}

// TestLostWrites produces the table in docs/operations/quorum-loss.md. It kills two of three members
// during writes, recovers with each method, and counts the acknowledged writes that are missing.
func TestLostWrites(t *testing.T) {
	var results []outage
	for run := range *outages {
		t.Run(strconv.Itoa(run), func(t *testing.T) {
			result := measureOutage(t, run%2 == 0)
			t.Logf("%+v", result)
			results = append(results, result)

			if lost := result.lost[memberReturns]; lost > 0 {
				t.Errorf("%d writes were lost although a majority kept its data", lost)
			}
			if result.lost[lastBackup] == 0 {
				t.Error("the old backup is not missing any writes, so the count must be wrong")
			}
		})
	}

	if len(results) > 1 {
		printOutages(results)
	}
}

// measureOutage causes one quorum loss and counts the writes that each recovery method loses.
func measureOutage(t *testing.T, leaderSurvives bool) outage {
	t.Helper()
	ctx := t.Context()
	dir := t.TempDir()
	l, err := lab.Start(ctx, lab.Options{Version: outageVersion, TLS: lab.Plain, Fsync: true})
	must(t, err)
	defer l.Close()

	client, err := l.Client()
	must(t, err)
	began := time.Now()
	stopWriters := startWriters(ctx, client)
	defer stopWriters()

	backup := saveSnapshot(t, l.Member(0), filepath.Join(dir, "backup.db"))
	time.Sleep(backupAge) // the writes during this time are part of the measurement

	survivor, killed := chooseSurvivor(t, l, leaderSurvives)
	// Signal both members before waiting for either so that they die at the same moment.
	must(t, syscall.Kill(killed[0].PID(), syscall.SIGKILL), syscall.Kill(killed[1].PID(), syscall.SIGKILL))
	writing := time.Since(began)
	must(t, killed[0].Kill(), killed[1].Kill())

	awaitNoLeader(t, client, survivor)
	acknowledged := stopWriters()

	// Copying the files of a paused process gives the same result as copying them after SIGKILL.
	must(t, survivor.Pause())
	killedLater := copyData(t, survivor)
	must(t, survivor.Resume())

	rescue := saveSnapshot(t, survivor, filepath.Join(dir, "rescue.db"))
	must(t, survivor.Stop(ctx))
	stopped := copyData(t, survivor)
	first := copyData(t, killed[0])
	second := copyData(t, killed[1])

	must(t, survivor.Restart(ctx), killed[0].Restart(ctx))
	returned := readMember(t, survivor.ClientURL(), acknowledged)
	must(t, l.Close())

	files := map[string]recovered{
		rescueSnapshot:  restoreFile(t, acknowledged, rescue),
		stoppedSurvivor: restoreDatabase(t, acknowledged, stopped),
		killedSurvivor:  restoreDatabase(t, acknowledged, killedLater),
		killedMember:    restoreDatabase(t, acknowledged, first),
	}
	candidates := append(slices.Collect(maps.Values(files)), restoreDatabase(t, acknowledged, second))
	newest := slices.MaxFunc(candidates, func(a, b recovered) int { return int(a.revision - b.revision) })

	lost := map[string]int{
		memberReturns:   returned.lost,
		highestRevision: newest.lost,
		forcedSurvivor:  startMember(t, acknowledged, stopped, "--force-new-cluster").lost,
		forcedMember:    startMember(t, acknowledged, first, "--force-new-cluster").lost,
		lastBackup:      restoreFile(t, acknowledged, backup).lost,
	}
	for method, file := range files {
		lost[method] = file.lost
	}
	return outage{leaderSurvived: leaderSurvives, rate: float64(len(acknowledged)) / writing.Seconds(), lost: lost}
}

// startWriters writes new keys as fast as etcd accepts them. The returned function stops the
// writers and returns the keys that etcd has acknowledged.
func startWriters(ctx context.Context, client *clientv3.Client) func() []string {
	ctx, cancel := context.WithCancel(ctx)
	logs := make([][]string, writers)

	var group sync.WaitGroup
	for writer := range writers {
		group.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				key := fmt.Sprintf("%s%d/%d", writtenPrefix, writer, n)
				if _, err := client.Put(ctx, key, "value"); err == nil {
					logs[writer] = append(logs[writer], key)
				}
			}
		})
	}

	return func() []string {
		cancel()
		group.Wait()
		return slices.Concat(logs...)
	}
}

// chooseSurvivor picks the member that survives. If the survivor is a follower, others[0] is the leader.
func chooseSurvivor(t *testing.T, l *lab.Lab, leaderSurvives bool) (survivor *lab.Member, others []*lab.Member) {
	t.Helper()
	i, err := l.Leader(t.Context())
	must(t, err)

	followers := slices.Delete(l.Members(), i, i+1)
	if leaderSurvives {
		return l.Member(i), followers
	}
	return followers[0], []*lab.Member{l.Member(i), followers[1]}
}

func awaitNoLeader(t *testing.T, client *clientv3.Client, m *lab.Member) {
	t.Helper()
	must(t, stack.Await(t.Context(), waitTimeout, "the survivor has no leader", func() error {
		status, err := client.Status(t.Context(), m.ClientURL())
		if err == nil && status.Leader != 0 {
			return fmt.Errorf("the leader is %x", status.Leader)
		}
		return err
	}))
}

func etcdCommand(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	file, err := etcdbin.Path(t.Context(), outageVersion, program)
	must(t, err)
	return exec.CommandContext(t.Context(), file, args...)
}

func runEtcdCommand(t *testing.T, program string, args ...string) {
	t.Helper()
	if output, err := etcdCommand(t, program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, output)
	}
}

func saveSnapshot(t *testing.T, m *lab.Member, file string) string {
	t.Helper()
	runEtcdCommand(t, etcdbin.Etcdctl, "--endpoints="+m.ClientURL(), "snapshot", "save", file)
	return file
}

func copyData(t *testing.T, m *lab.Member) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(m.DataDir())))
	return dir
}

// recovered describes the data in a cluster after a recovery.
type recovered struct {
	revision int64
	lost     int
}

func restoreDatabase(t *testing.T, acknowledged []string, dataDir string) recovered {
	t.Helper()
	return restoreFile(t, acknowledged, filepath.Join(dataDir, "member", "snap", "db"), "--skip-hash-check")
}

func restoreFile(t *testing.T, acknowledged []string, file string, flags ...string) recovered {
	t.Helper()
	dataDir := filepath.Join(t.TempDir(), "restored")
	args := []string{"snapshot", "restore", file, "--data-dir=" + dataDir, "--bump-revision=1000000000", "--mark-compacted"}
	runEtcdCommand(t, etcdbin.Etcdutl, append(args, flags...)...)
	return startMember(t, acknowledged, dataDir)
}

// startMember starts a single-member cluster, reads its keys, and kills it.
func startMember(t *testing.T, acknowledged []string, dataDir string, flags ...string) recovered {
	t.Helper()
	address, release, err := lab.FreeAddress()
	must(t, err)
	defer release()

	url := "http://" + address
	args := []string{
		"--data-dir=" + dataDir,
		"--listen-client-urls=" + url,
		"--advertise-client-urls=" + url,
		"--listen-peer-urls=http://127.0.0.1:0",
		"--heartbeat-interval=10",
		"--election-timeout=100",
	}
	process, err := child.Start(etcdCommand(t, etcdbin.Etcd, append(args, flags...)...))
	must(t, err)
	defer func() { must(t, process.Kill()) }()

	return readMember(t, url, acknowledged)
}

func readMember(t *testing.T, url string, acknowledged []string) recovered {
	t.Helper()

	var response *clientv3.GetResponse
	must(t, stack.Await(t.Context(), waitTimeout, "a linearizable read succeeds", func() error {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
		if err != nil {
			return err
		}
		defer client.Close()

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		response, err = client.Get(ctx, writtenPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		return err
	}))

	present := map[string]bool{}
	for _, kv := range response.Kvs {
		present[string(kv.Key)] = true
	}

	result := recovered{revision: response.Header.Revision}
	for _, key := range acknowledged {
		if !present[key] {
			result.lost++
		}
	}
	return result
}

func printOutages(results []outage) {
	var rates []float64
	for _, result := range results {
		rates = append(rates, result.rate)
	}

	var table strings.Builder
	fmt.Fprintf(&table, "etcd %s, %d runs, %d writers, %.0f to %.0f acknowledged writes per second (median %.0f)\n\n",
		outageVersion, len(results), writers, slices.Min(rates), slices.Max(rates), median(rates))
	table.WriteString("| method | runs with lost writes (leader survived) | runs with lost writes (follower survived) " +
		"| median lost writes | maximum |\n|---|---|---|---|---|\n")

	methods := []string{
		memberReturns,
		rescueSnapshot,
		stoppedSurvivor,
		killedSurvivor,
		killedMember,
		highestRevision,
		forcedSurvivor,
		forcedMember,
		lastBackup,
	}
	for _, method := range methods {
		var lost []float64
		// Both maps are keyed by whether the leader survived.
		runs := map[bool]int{}
		losses := map[bool]int{}
		for _, result := range results {
			lost = append(lost, float64(result.lost[method]))
			runs[result.leaderSurvived]++
			if result.lost[method] > 0 {
				losses[result.leaderSurvived]++
			}
		}
		fmt.Fprintf(&table, "| %s | %d of %d | %d of %d | %g | %g |\n",
			method, losses[true], runs[true], losses[false], runs[false], median(lost), slices.Max(lost))
	}
	fmt.Fprint(os.Stdout, table.String())
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
