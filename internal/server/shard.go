// SPDX-License-Identifier: Apache-2.0

package server

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

// Shard is a kingpin.Value that selects the clusters that one process monitors. The zero value selects all
// clusters.
type Shard struct {
	index int // zero-based
	count int
}

// Set parses a shard in the form I/N.
func (s *Shard) Set(text string) error {
	indexText, countText, _ := strings.Cut(text, "/")
	index, indexErr := strconv.Atoi(indexText)
	count, countErr := strconv.Atoi(countText)
	if indexErr != nil || countErr != nil || index < 0 || index >= count {
		return fmt.Errorf("invalid --shard=%.40s: use I/N with I from 0 to N-1, such as 0/3, 1/3 and 2/3", text)
	}

	*s = Shard{index: index, count: count}
	return nil
}

// String formats the shard as I/N.
func (s *Shard) String() string { return fmt.Sprintf("%d/%d", s.index, s.total()) }

// total returns the number of shards, which is 1 for the zero value.
func (s *Shard) total() int { return max(s.count, 1) }

// indexOf returns the index of the shard that a cluster belongs to. Different exporter versions must agree
// on the result, so the hash function must never change.
func (s *Shard) indexOf(cluster string) int {
	sum := sha256.Sum256([]byte(cluster))
	return int(binary.BigEndian.Uint64(sum[:]) % uint64(s.total()))
}

// has reports whether a cluster belongs to this shard.
func (s *Shard) has(cluster string) bool { return s.indexOf(cluster) == s.index }
