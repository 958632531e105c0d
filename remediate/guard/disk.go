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

// UnknownDiskHint is the suffix of the refusal that accept_unknown_disk overrides.
const UnknownDiskHint = "set data_dirs, add a disk space query to require_queries, " +
	"or accept the risk with accept_unknown_disk: true or --accept-unknown-disk"

// copyFactor is how much disk space to allow for the copy that a defragmentation writes, as a multiple of the
// database's in-use size.
const copyFactor = 1.2

// checkDiskSpace refuses to defragment a member whose disk has no room for a copy of the data in use. A full
// disk would stop the member.
func (o Options) checkDiskSpace(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if s.MemberID == "" { // a preflight step that targets no particular member
		return nil
	}
	m, err := targetMember(c, s)
	if err != nil {
		return err
	}

	copySize := copyFactor * float64(m.Status.DBInUse)
	if s.Tentative { // the size after the compaction is not known yet
		copySize = 0
	}

	if dir := c.DataDirs[m.URL]; dir != "" {
		return checkDataDir(c, m, dir, copySize)
	}

	queries := diskSpaceQueries(c.Policy.RequireQueries)
	if len(queries) == 0 || c.Policy.AcceptUnknownDisk {
		return unknownDiskVerdict(c, votersWithoutDataDir(c))
	}

	for _, query := range queries {
		if err := o.checkDiskQuery(ctx, c, m, query, copySize); err != nil {
			return err
		}
	}
	return nil
}

// diskSpaceQueries returns the queries that appear to measure disk space. Queries about inodes do not count.
func diskSpaceQueries(queries []string) []string {
	var selected []string
	for _, query := range queries {
		if diskSpaceQueryPattern.MatchString(query) && !inodeQueryPattern.MatchString(query) {
			selected = append(selected, query)
		}
	}
	return selected
}

// checkDataDir checks the free space of a member whose data directory is on this host.
func checkDataDir(c *remediate.RunContext, m etcd.MemberState, dir string, copySize float64) error {
	free, volume, err := diskSpace(dir)
	if err != nil {
		return unknownDiskVerdict(c, fmt.Sprintf("%s (%v)", m.DisplayName(), err))
	}

	if need := copySize + walReserve(volume); free < need {
		return remediate.Refuse("%s has %s free in %s, but a defragmentation needs at least %s; free some space or enlarge the disk",
			m.DisplayName(), display.Size(free), dir, display.Size(need))
	}
	return nil
}

// votersWithoutDataDir lists the names of the reachable voters that have no entry in data_dirs.
func votersWithoutDataDir(c *remediate.RunContext) string {
	var names []string
	for _, voter := range c.Observation.Voters() {
		if voter.Up() && c.DataDirs[voter.URL] == "" {
			names = append(names, voter.DisplayName())
		}
	}

	slices.Sort(names)
	return english.WordSeries(names, "and")
}

// unknownDiskVerdict returns the verdict for members whose free disk space is unknown. It refuses unless the
// policy accepts the risk, in which case manual runs get a warning and all other runs are simply allowed.
func unknownDiskVerdict(c *remediate.RunContext, members string) error {
	switch {
	case !c.Policy.AcceptUnknownDisk && c.Run.Manual():
		return remediate.Refuse("the free disk space on %s is unknown; confirm the run at a terminal, %s",
			members, UnknownDiskHint)
	case !c.Policy.AcceptUnknownDisk:
		return remediate.Refuse("the free disk space on %s is unknown; %s", members, UnknownDiskHint)
	case c.Run.Manual():
		return remediate.Warn("the free disk space on %s is unknown; defragmentation needs %g times the in-use database size",
			members, copyFactor)
	default:
		return nil
	}
}

// walReserve returns how many bytes must stay free for the write-ahead log on a volume of the given size:
// one-tenth of the volume, up to 1 GiB.
func walReserve(volume float64) float64 { return min(volume/10, 1<<30) }

// diskSpace returns the free and total bytes of the file system that contains dir.
func diskSpace(dir string) (free, total float64, err error) {
	space, err := disk.Stat(dir)
	if err != nil {
		return 0, 0, fmt.Errorf("read free space of %s: %w", dir, err)
	}
	return float64(space.FreeBytes), float64(space.TotalBytes), nil
}

// These patterns recognize queries and metrics that measure free disk space.
var (
	diskSpaceQueryPattern  = regexp.MustCompile(`(?i)(filesystem|disk|volume|fs)_\w*(free|avail|used|usage)`)
	inodeQueryPattern      = regexp.MustCompile(`(?i)_files_|inode`)
	freeBytesMetricPattern = regexp.MustCompile(`(free|avail)\w*_bytes$`)
)

// checkDiskQuery refuses unless the query returns a positive value for the member's file system. If the value
// is a number of free bytes, it must also be large enough for the defragmentation.
func (o Options) checkDiskQuery(
	ctx context.Context,
	c *remediate.RunContext,
	m etcd.MemberState,
	query string,
	copySize float64,
) error {
	result, err := o.evaluate(ctx, query)
	if err != nil {
		return err
	}

	hasPositiveValue := false
	for _, sample := range result {
		if !describesMember(sample.Metric, c, m) {
			continue
		}

		if err := checkDiskSample(sample, m, query, copySize); err != nil {
			return err
		}
		if sample.Value > 0 {
			hasPositiveValue = true
		}
	}

	if !hasPositiveValue {
		return remediate.Refuse("query %s returns no positive value for %s; "+
			"either the member's disk is too full, or no series has a label that identifies the member",
			query, m.DisplayName())
	}
	return nil
}

// checkDiskSample refuses if a member's sample may be from the wrong file system or shows too few free bytes.
func checkDiskSample(sample *model.Sample, m etcd.MemberState, query string, copySize float64) error {
	hasMountpoint := sample.Metric["mountpoint"] != ""
	if hasMountpoint && !strings.Contains(query, "mountpoint") {
		return remediate.Refuse("query %s does not select the mountpoint of %s's data directory",
			query, m.DisplayName())
	}

	// The value can be compared with a size only if the metric name identifies it as a number of free bytes.
	if !freeBytesMetricPattern.MatchString(string(sample.Metric[model.MetricNameLabel])) {
		return nil
	}

	// The volume's size is unknown, but it is at least the free space plus the database size.
	free := float64(sample.Value)
	minVolume := free + float64(m.Status.DBSize)
	if need := copySize + walReserve(minVolume); free < need {
		return remediate.Refuse("%s has %s free according to query %s, but a defragmentation needs %s",
			m.DisplayName(), display.Size(free), query, display.Size(need))
	}
	return nil
}

// memberLabels lists the labels whose values may identify a member.
var memberLabels = []model.LabelName{
	"instance", "exported_instance", "node", "nodename", "host", "hostname",
	"pod", "url", "endpoint", "member", "member_id", "server",
}

// describesMember reports whether one of the series' labels identifies m and none identifies another member or
// another cluster.
func describesMember(series model.Metric, c *remediate.RunContext, m etcd.MemberState) bool {
	if cluster := series["cluster"]; cluster != "" && string(cluster) != c.ClusterName {
		return false
	}

	found := false
	for _, label := range memberLabels {
		id := matchMember(string(series[label]), c.Observation.Members)
		if id != 0 && id != m.ID {
			return false
		}
		found = found || id == m.ID
	}
	return found
}

// matchMember returns the ID of the member whose name, ID, or host matches a label value. It returns 0 unless
// exactly one member matches.
func matchMember(value string, members []etcd.MemberState) (id uint64) {
	if value == "" {
		return 0
	}

	for _, m := range members {
		names := namesOf(m)
		if slices.Contains(names, value) || slices.Contains(names, hostOf(value)) {
			if id != 0 { // the value is ambiguous
				return 0
			}
			id = m.ID
		}
	}
	return id
}

// namesOf returns a member's name, ID, and hosts. It omits loopback addresses, which every host has.
func namesOf(m etcd.MemberState) []string {
	names := []string{m.Name, etcd.FormatID(m.ID)}
	for _, u := range slices.Concat(m.ClientURLs, m.PeerURLs) {
		host := hostOf(u)
		isLoopback := host == "localhost" || net.ParseIP(host).IsLoopback()
		if !isLoopback {
			names = append(names, host)
		}
	}
	return names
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
