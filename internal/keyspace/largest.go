// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// largestGroups is the number of groups in an Estimate.
	largestGroups = 10
	// maxComplete is the size in bytes of the largest database whose values may all be read.
	maxComplete = 512 << 20
	// minMismatch is the difference in bytes between a database and its keys below which it does not
	// matter.
	minMismatch = 4 << 20
	// Partly empty pages usually add less than usualOverhead to the size of the keys, and at most
	// maxOverhead: two values of a little more than half a page need two pages.
	usualOverhead = 0.6
	maxOverhead   = 1.2
)

// Estimate says what takes the most bytes among the live keys. Old revisions are not included.
type Estimate struct {
	Keys    int64    // counted
	Bytes   int64    // estimated
	Groups  []Usage  // the largest, in descending order
	Objects []Object // the largest among those that were read, in descending order

	Effort Effort // that it was made with
	// Unexplained is the bytes of the database that are not in live keys, if they are more than any
	// overhead. Only EstimateDatabase sets it.
	Unexplained int64
}

// rest returns the bytes of a database that are not in live keys, or 0 if they are less than the
// given share of their size.
func (e *Estimate) rest(inUse int64, overhead float64) int64 {
	rest := inUse - e.Bytes
	if rest < minMismatch || float64(rest) < overhead*float64(e.Bytes) {
		return 0
	}
	return rest
}

// Object is a key with the size of its value.
type Object struct {
	Key   string
	Bytes int64
}

// Usage is the estimated size of a Kubernetes resource, or of another directory.
type Usage struct {
	Resource  string  // kubectl's name, such as reports.example.com; empty for other keys
	Namespace string  // has more than half of the resource's bytes; empty if none has
	Prefix    string  // of the keys, in all namespaces; empty if they have no directory of their own
	Share     float64 // of the bytes of all live keys, from 0 to 1; 0 if there are no keys
	Keys      int64   // counted
	Bytes     int64   // estimated
}

// String returns a phrase such as "about 78 % reports.example.com, mostly in namespace ci".
func (u Usage) String() string {
	if u.Share == 0 {
		return "no keys"
	}
	return fmt.Sprintf("about %.0f %% %s", 100*u.Share, u.Name())
}

// Name returns a phrase such as "reports.example.com, mostly in namespace ci".
func (u Usage) Name() string {
	switch {
	case u.Namespace != "":
		return Label([]byte(u.Resource)) + ", mostly in namespace " + Label([]byte(u.Namespace))
	case u.Resource != "":
		return Label([]byte(u.Resource))
	case u.Prefix != "":
		return "keys below " + Label([]byte(u.Prefix))
	default:
		return "keys without a common prefix"
	}
}

// Largest returns the largest group of a thorough EstimateDatabase.
func Largest(ctx context.Context, api API, inUse int64) (Usage, error) {
	estimate, err := EstimateDatabase(ctx, api, inUse, Thorough)
	if err != nil || len(estimate.Groups) == 0 {
		return Usage{}, err
	}
	return estimate.Groups[0], nil
}

// EstimateDatabase is EstimateSizes for all keys, checked against the bytes that the database has in
// use; 0 if they are unknown. Samples miss a few large values among many small ones, or count them
// many times. So if the two do not fit, it tries again with more effort: up to 512 MiB, it reads all
// values.
func EstimateDatabase(ctx context.Context, api API, inUse int64, effort Effort) (Estimate, error) {
	estimate, err := EstimateSizes(ctx, api, "", effort)
	if err != nil || inUse == 0 {
		return estimate, err
	}

	more := Thorough
	if inUse <= maxComplete {
		more = Complete
	}
	overhead := usualOverhead
	isTooHigh := estimate.Bytes > inUse+minMismatch
	if more > effort && (isTooHigh || estimate.rest(inUse, overhead) > 0) {
		if better, err := EstimateSizes(ctx, api, "", more); err == nil { // else the first one stays, with its rest
			estimate = better
		}
	}
	if estimate.Effort > Quick {
		overhead = maxOverhead
	}
	estimate.Unexplained = estimate.rest(inUse, overhead)

	// The size in use lags behind the latest writes, so only samples can be too high.
	if estimate.Effort != Complete && estimate.Bytes > inUse+minMismatch {
		estimate.Bytes = inUse
		for i, g := range estimate.Groups {
			estimate.Groups[i].Bytes = int64(g.Share * float64(inUse))
		}
	}
	return estimate, nil
}

// EstimateSizes estimates which Kubernetes resources, or which other directories, take the most
// bytes. It counts the keys of each directory and samples their values, so it can miss a few large
// values among very many small ones of the same directory. It needs permission to read all keys
// below the given directory, which is empty or ends with a slash.
func EstimateSizes(ctx context.Context, api API, directory string, effort Effort) (Estimate, error) {
	e := &estimator{limits: effort.limits(), api: api, large: map[[2]string]etcd.RangeResponse{}}
	regions, err := e.estimate(ctx, directory)
	if err != nil {
		return Estimate{}, fmt.Errorf("estimate the size of the keys: %w", err)
	}

	estimate := Estimate{Objects: e.objects, Effort: effort}
	owned := map[Usage][]region{}
	sizes := map[Usage]int64{}
	for _, r := range regions {
		owner := ownerOf(r)
		owned[owner] = append(owned[owner], r)
		sizes[owner] += r.bytes()
		estimate.Keys += r.keys
		estimate.Bytes += r.bytes()
	}
	if estimate.Bytes == 0 {
		return Estimate{Effort: effort}, nil
	}

	owners := slices.SortedFunc(maps.Keys(owned), func(a, b Usage) int {
		return cmp.Or(cmp.Compare(sizes[b], sizes[a]), strings.Compare(a.Prefix, b.Prefix))
	})
	for _, owner := range owners[:min(len(owners), largestGroups)] {
		group := describe(owner, owned[owner])
		group.Share = float64(group.Bytes) / float64(estimate.Bytes)
		estimate.Groups = append(estimate.Groups, group)
	}
	return estimate, nil
}

// describe sums up the regions of an owner. A directory right below its prefix that has most of the
// bytes becomes the namespace of a resource, and replaces any other owner.
func describe(owner Usage, regions []region) Usage {
	subdirectories := map[string]Usage{}
	for _, r := range regions {
		owner.Keys += r.keys
		owner.Bytes += r.bytes()

		if name, _, _ := strings.Cut(strings.TrimPrefix(r.directory, owner.Prefix), "/"); name != "" {
			sum := subdirectories[name]
			subdirectories[name] = Usage{Prefix: owner.Prefix + name + "/", Keys: sum.Keys + r.keys, Bytes: sum.Bytes + r.bytes()}
		}
	}

	for name, part := range subdirectories {
		switch hasMost := 2*part.Bytes > owner.Bytes; {
		case hasMost && owner.Resource != "":
			owner.Namespace = name
		case hasMost:
			return part
		}
	}
	return owner
}

// ownerOf returns the resource that a region belongs to, or else its top directory.
func ownerOf(r region) Usage {
	first, rest, _ := strings.Cut(strings.TrimPrefix(r.directory, r.root), "/")
	second, _, _ := strings.Cut(rest, "/")
	oneLevel := r.root + first + "/"
	twoLevels := oneLevel + second + "/"
	isAPIGroup := strings.Contains(first, ".")

	switch {
	case first == "" && second == "":
		return Usage{}
	case first == "":
		return Usage{Prefix: twoLevels}
	case r.root == "", isAPIGroup && second == "":
		return Usage{Prefix: oneLevel}
	case isAPIGroup:
		return Usage{Resource: second + "." + first, Prefix: twoLevels}

	// Kubernetes stores a few resources under other names.
	case first == "services" && second == "specs":
		return Usage{Resource: "services", Prefix: twoLevels}
	case first == "services" && second == "endpoints":
		return Usage{Resource: "endpoints", Prefix: twoLevels}
	case first == "minions":
		return Usage{Resource: "nodes", Prefix: oneLevel}
	case first == "controllers":
		return Usage{Resource: "replicationcontrollers", Prefix: oneLevel}
	default:
		return Usage{Resource: first, Prefix: oneLevel}
	}
}
