// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// rescueLoad fills a database with at least 100 MB.
var rescueLoad = lab.LoadOptions{Keys: 70_000, ValueBytes: 1000}

// BenchmarkRescue measures the time from the loss of the quorum to a verified rescue snapshot. One of
// the three members is killed and another hangs. Run it with -benchtime=1x.
func BenchmarkRescue(b *testing.B) {
	start := func(b *testing.B) *outage {
		l, err := lab.Start(b.Context(), lab.Options{Version: version})
		must(b, err)
		b.Cleanup(func() { must(b, l.Close()) })

		must(b, l.Load(b.Context(), rescueLoad), l.WaitReady(b.Context()))
		return &outage{b: b, lab: l, endpoints: l.Endpoints(), client: connect(b, l, l.Endpoints()...)}
	}

	b.Run("serve", func(b *testing.B) {
		o := start(b)
		o.serve()

		reportRescue(b, filepath.Join(o.lab.Dir(), "state-*", "rescue"), loseQuorum(b, o.lab))
	})

	b.Run("command", func(b *testing.B) {
		o := start(b)
		dir := b.TempDir()

		begun := loseQuorum(b, o.lab)
		command := o.command(remediator, "run", "snapshot", "--yes", "--backup.path="+dir)
		if output, err := command.CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, output)
		}
		reportRescue(b, dir, begun)
	})
}

// loseQuorum returns the time at which the quorum was lost.
func loseQuorum(b *testing.B, l *lab.Lab) time.Time {
	must(b, l.Member(1).Kill(), l.Member(2).Pause())
	b.Logf("quorum lost at %s", time.Now().UTC().Format(time.RFC3339Nano))
	return time.Now()
}

// reportRescue waits for a rescue snapshot in dir, which may be a pattern. The file only
// gets its final name once it is verified.
func reportRescue(b *testing.B, dir string, begun time.Time) {
	var files []string
	must(b, stack.Await(b.Context(), 2*time.Minute, "a rescue snapshot exists", func() error {
		if files, _ = filepath.Glob(filepath.Join(dir, "*-rescue-*.db")); len(files) == 0 {
			return fmt.Errorf("none in %s", dir)
		}
		return nil
	}))
	b.ReportMetric(time.Since(begun).Seconds(), "s")

	info, err := os.Stat(files[0])
	must(b, err)
	b.ReportMetric(float64(info.Size())/1e6, "MB")
	reportLoad(b)
}
