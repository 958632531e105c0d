// SPDX-License-Identifier: Apache-2.0

package bench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/etcdops/etcdops/test/lab"
	"github.com/etcdops/etcdops/test/stack"
)

const quorumLost = "EtcdQuorumLost"

// rescueLoad fills a database with at least 100 MB.
var rescueLoad = lab.LoadOptions{Keys: 70_000, ValueBytes: 1000}

// BenchmarkRescue measures the time from an alert or a command to a verified rescue snapshot. One of
// the three members is killed and another hangs. Run it with -benchtime=1x.
func BenchmarkRescue(b *testing.B) {
	start := func(b *testing.B) *outage {
		l, err := lab.Start(b.Context(), lab.Options{Version: version})
		must(b, err)
		b.Cleanup(func() { must(b, l.Close()) })

		must(b, l.Load(b.Context(), rescueLoad), l.WaitReady(b.Context()))
		return &outage{b: b, lab: l, endpoints: l.Endpoints()}
	}

	b.Run("alert", func(b *testing.B) {
		o := start(b)
		loseQuorum(b, o.lab)
		server := o.serve()

		begun := time.Now()
		o.notify(server, quorumLost)
		reportRescue(b, filepath.Join(o.lab.Dir(), "state", "rescue"), begun)
	})

	b.Run("command", func(b *testing.B) {
		o := start(b)
		loseQuorum(b, o.lab)
		dir := b.TempDir()

		begun := time.Now()
		command := o.command(remediator, "run", "snapshot", "--yes", "--backup.path="+dir)
		if output, err := command.CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, output)
		}
		reportRescue(b, dir, begun)
	})
}

// BenchmarkStackRescue measures the time from Prometheus firing the alert to a verified rescue snapshot.
// It uses the shipped rules, routes and policies in real time and takes about five minutes.
func BenchmarkStackRescue(b *testing.B) {
	s, err := stack.Start(b.Context(), stack.Options{Root: "../..", Shipped: true, Lab: lab.Options{QuotaBytes: 2 << 30}})
	must(b, err)
	b.Cleanup(func() { must(b, s.Close()) })
	must(b, s.Lab.Load(b.Context(), rescueLoad), s.Lab.WaitReady(b.Context()))

	lost := time.Now()
	loseQuorum(b, s.Lab)
	must(b, stack.Await(b.Context(), 5*time.Minute, "the alert fires", func() error {
		if firing, err := s.Firing(b.Context(), quorumLost); !firing {
			return errors.Join(err, errors.New("not yet"))
		}
		return nil
	}))
	b.ReportMetric(time.Since(lost).Seconds(), "s-until-alert")
	reportRescue(b, filepath.Join(s.Dir(), "state", "rescue"), time.Now())

	must(b, stack.Await(b.Context(), time.Minute, "operators are paged", func() error {
		isPage := func(n stack.Notice) bool { return n.Name() == quorumLost && n.To == "critical" }
		if !slices.ContainsFunc(s.Receiver.Notices(lost), isPage) {
			return errors.New("not yet")
		}
		return nil
	}))
}

func loseQuorum(b *testing.B, l *lab.Lab) { must(b, l.Member(1).Kill(), l.Member(2).Pause()) }

// reportRescue waits for a rescue snapshot. The file only gets its final name once it is verified.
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
