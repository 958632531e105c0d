// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// UnknownDisk ends the refusal that accept_unknown_disk lifts.
const UnknownDisk = "set data_dirs, query it in require_queries, or accept the risk with accept_unknown_disk: true or --accept-unknown-disk"

// disk refuses to defragment without room for the copy of the data in use: a full disk stops the
// member.
func (o Options) disk(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if s.MemberID == "" {
		return nil
	}
	m, err := target(c, s)
	if err != nil {
		return err
	}

	copySize := 1.2 * float64(m.Status.DBInUse)
	if s.Tentative { // a compaction comes first
		copySize = 0
	}

	if dir := c.DataDirs[m.URL]; dir != "" {
		free, volume, err := diskSpace(dir)
		if need := copySize + reserve(volume); err == nil && free < need {
			return remediate.Refuse("%s has %s free in %s, but a defragmentation needs at least %s; free some space or enlarge the disk", m.Label(), display.Size(free), dir, display.Size(need))
		}
		if err != nil {
			return unknownDisk(c, fmt.Sprintf("%s (%v)", m.Label(), err))
		}
		return nil
	}

	queries := slices.DeleteFunc(slices.Clone(c.Policy.RequireQueries), func(q string) bool {
		return !spaceQuery.MatchString(q) || inodeQuery.MatchString(q)
	})
	if len(queries) == 0 || c.Policy.AcceptUnknownDisk {
		var names []string
		for _, voter := range c.Seen.Voters() {
			if voter.Up() && c.DataDirs[voter.URL] == "" {
				names = append(names, voter.Label())
			}
		}
		slices.Sort(names)
		return unknownDisk(c, english.WordSeries(names, "and"))
	}

	for _, query := range queries {
		if err := o.queryDisk(ctx, c, m, query, copySize); err != nil {
			return err
		}
	}
	return nil
}

func unknownDisk(c *remediate.RunContext, members string) error {
	switch {
	case !c.Policy.AcceptUnknownDisk && c.Run.Manual():
		return remediate.Refuse("the free disk space of %s is unknown; confirm the run at a terminal, %s", members, UnknownDisk)
	case !c.Policy.AcceptUnknownDisk:
		return remediate.Refuse("the free disk space of %s is unknown; %s", members, UnknownDisk)
	case c.Run.Manual():
		return remediate.Warn("the free disk space of %s is unknown, and a defragmentation needs 1.2 times the data in use", members)
	default:
		return nil
	}
}

// reserve returns the bytes that must stay free on a volume, for the write-ahead log.
func reserve(volume float64) float64 { return min(volume/10, 1<<30) }

// diskSpace returns the free and the total bytes of the file system of a directory.
func diskSpace(dir string) (free, total float64, err error) {
	space, err := disk.Stat(dir)
	if err != nil {
		return 0, 0, fmt.Errorf("free space of %s: %w", dir, err)
	}
	return float64(space.FreeBytes), float64(space.TotalBytes), nil
}

var (
	spaceQuery = regexp.MustCompile(`(?i)(filesystem|disk|volume|fs)_\w*(free|avail|used|usage)`)
	inodeQuery = regexp.MustCompile(`(?i)_files_|inode`)
	freeBytes  = regexp.MustCompile(`(free|avail)\w*_bytes$`)
)

// queryDisk refuses unless a query returns a series about the file system of that member.
func (o Options) queryDisk(ctx context.Context, c *remediate.RunContext, m etcd.MemberState, query string, copySize float64) error {
	result, err := o.evaluate(ctx, query)
	if err != nil {
		return err
	}
	found := false
	for _, sample := range result {
		// The volume is at least as large as its free space and the database.
		need := copySize + reserve(float64(sample.Value)+float64(m.Status.DBSize))

		switch series := sample.Metric; {
		case !isAbout(series, c, m):
		case series["mountpoint"] != "" && !strings.Contains(query, "mountpoint"):
			return remediate.Refuse("query %s does not select the mountpoint of the data directory of %s", query, m.Label())
		case freeBytes.MatchString(string(series[model.MetricNameLabel])) && float64(sample.Value) < need:
			return remediate.Refuse("%s has %s free according to query %s, but a defragmentation needs %s", m.Label(), display.Size(float64(sample.Value)), query, display.Size(need))
		case sample.Value > 0:
			found = true
		}
	}
	if !found {
		return remediate.Refuse("query %s returns no series for %s: its disk is too full, or no label identifies the member", query, m.Label())
	}
	return nil
}

// isAbout says whether a label of a series identifies the member, and none another one.
func isAbout(series model.Metric, c *remediate.RunContext, m etcd.MemberState) bool {
	if cluster := series["cluster"]; cluster != "" && string(cluster) != c.Name {
		return false
	}
	found := false
	for _, label := range []model.LabelName{"instance", "exported_instance", "node", "nodename", "host", "hostname", "pod", "url", "endpoint", "member", "member_id", "server"} {
		id := identify(string(series[label]), c.Seen.Members)
		if id != 0 && id != m.ID {
			return false
		}
		found = found || id == m.ID
	}
	return found
}

// identify returns the member with that name, id or host; 0 if there is none or several.
func identify(value string, members []etcd.MemberState) (id uint64) {
	for _, m := range members {
		names := []string{m.Name, etcd.FormatID(m.ID)}
		for _, u := range slices.Concat(m.ClientURLs, m.PeerURLs) {
			if host := hostOf(u); host != "localhost" && !net.ParseIP(host).IsLoopback() { // which every host has
				names = append(names, host)
			}
		}
		if value != "" && (slices.Contains(names, value) || slices.Contains(names, hostOf(value))) {
			if id != 0 {
				return 0
			}
			id = m.ID
		}
	}
	return id
}

// hostOf returns the host of a URL or an address.
func hostOf(s string) string {
	if _, rest, ok := strings.Cut(s, "://"); ok {
		s = rest
	}
	s, _, _ = strings.Cut(s, "/")
	if host, _, err := net.SplitHostPort(s); err == nil {
		return host
	}
	return s
}
