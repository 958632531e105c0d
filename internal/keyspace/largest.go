// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

const (
	// maxEstimateGroups limits the number of groups in an Estimate.
	maxEstimateGroups = 10
	// minMismatch is how many bytes the estimate must differ from the size in use before the difference is
	// reported.
	minMismatch = 4 << 20
	// maxOverhead is the most space that partly empty pages add, as a fraction of the size of the live keys. In
	// that case, each value is just over half a page and needs a page of its own.
	maxOverhead = 1.2
)

// Estimate describes which live keys take up the most space. It does not include old revisions.
type Estimate struct {
	Keys    int64    // exact number of keys
	Bytes   int64    // estimated size of the keys and their values
	Groups  []Usage  // the largest groups, in descending order
	Objects []Object // the largest objects that were read, in descending order

	// UnexplainedBytes is the number of bytes in use that live keys do not account for. It is 0 if page
	// overhead could explain the difference. Only EstimateDatabase sets it.
	UnexplainedBytes int64

	isSampled bool // whether some values were not read
}

// Object holds a key and the size of its value.
type Object struct {
	Key   string `json:"key"`
	Bytes int64  `json:"bytes"`
}

// Usage is the estimated size of a Kubernetes resource or another directory.
type Usage struct {
	Resource  string  `json:"resource,omitempty"`  // name as in kubectl, such as reports.example.com; empty for non-Kubernetes keys
	Namespace string  `json:"namespace,omitempty"` // the namespace with more than half of the resource's bytes, if any
	Prefix    string  `json:"prefix,omitempty"`    // common prefix across all namespaces; empty if the keys are not in a directory
	Share     float64 `json:"share"`               // fraction of the size of all live keys, from 0 to 1; 0 if there are no keys
	Keys      int64   `json:"keys"`                // exact number of keys
	Bytes     int64   `json:"bytes"`               // estimated size of the keys and their values
}

// String returns a phrase such as "about 78% reports.example.com, mostly in namespace ci".
func (u Usage) String() string {
	if u.Share == 0 {
		return "no keys"
	}
	return fmt.Sprintf("about %.0f%% %s", 100*u.Share, u.Name())
}

// Name returns a phrase such as "reports.example.com, mostly in namespace ci".
func (u Usage) Name() string {
	switch {
	case u.Namespace != "":
		return Label([]byte(u.Resource)) + ", mostly in namespace " + Label([]byte(u.Namespace))
	case u.Resource != "":
		return Label([]byte(u.Resource))
	case u.Prefix != "":
		return "keys under " + Label([]byte(u.Prefix))
	default:
		return "keys without a common prefix"
	}
}

// LargestGroup runs EstimateDatabase and returns the largest group, or the zero Usage if there are no keys.
func LargestGroup(ctx context.Context, api API, inUse int64) (Usage, error) {
	estimate, err := EstimateDatabase(ctx, api, inUse)
	if err != nil || len(estimate.Groups) == 0 {
		return Usage{}, err
	}
	return estimate.Groups[0], nil
}

// EstimateDatabase runs EstimateSizes for all keys and checks the result against inUse, the database's size
// in use in bytes. Pass 0 if the size is unknown.
func EstimateDatabase(ctx context.Context, api API, inUse int64) (Estimate, error) {
	estimate, err := EstimateSizes(ctx, api, "")
	if err != nil || inUse == 0 {
		return estimate, err
	}

	difference := inUse - estimate.Bytes
	if difference >= max(minMismatch, int64(maxOverhead*float64(estimate.Bytes))) {
		estimate.UnexplainedBytes = difference
	}

	// Sampling can give a few large values too much weight, so cap the estimate at the size in use. If all values
	// were read, the estimate may rightly be higher because the size in use lags behind the latest writes.
	if estimate.isSampled && -difference > minMismatch {
		estimate.Bytes = inUse
		for i, g := range estimate.Groups {
			estimate.Groups[i].Bytes = int64(g.Share * float64(inUse))
		}
	}
	return estimate, nil
}

// EstimateSizes estimates which Kubernetes resources or other directories take up the most space under
// directory, which must be empty or end with a slash. It requires permission to read all of those keys.
//
// Keys are counted, but values are sampled, so the estimate can miss a few large values among very many
// small values in the same directory. EstimateSizes pauses between requests. Once it has counted the keys, it
// refines the estimate until about 10 seconds have passed or ctx is done, and then returns what it has.
func EstimateSizes(ctx context.Context, api API, directory string) (Estimate, error) {
	e := &estimator{api: &pacer{api: api}, counted: map[[2]string]region{}}
	regions, err := e.estimate(ctx, directory)
	if err != nil {
		return Estimate{}, fmt.Errorf("estimate the size of the keys: %w", err)
	}

	estimate := Estimate{Objects: e.objects}
	regionsByOwner := map[Usage][]region{}
	bytesByOwner := map[Usage]int64{}
	for _, r := range regions {
		owner := ownerOf(r)
		regionsByOwner[owner] = append(regionsByOwner[owner], r)
		bytesByOwner[owner] += r.bytes()
		estimate.Keys += r.keys
		estimate.Bytes += r.bytes()
		estimate.isSampled = estimate.isSampled || r.isSampled()
	}
	if estimate.Bytes == 0 {
		return Estimate{}, nil
	}

	owners := slices.SortedFunc(maps.Keys(regionsByOwner), func(a, b Usage) int {
		return cmp.Or(cmp.Compare(bytesByOwner[b], bytesByOwner[a]), strings.Compare(a.Prefix, b.Prefix))
	})
	for _, owner := range owners[:min(len(owners), maxEstimateGroups)] {
		group := describe(owner, regionsByOwner[owner])
		group.Share = float64(group.Bytes) / float64(estimate.Bytes)
		estimate.Groups = append(estimate.Groups, group)
	}
	return estimate, nil
}

// describe returns the total usage of an owner's regions. If one immediate subdirectory holds more than
// half of the bytes, the result points to that subdirectory: for a Kubernetes resource, it sets Namespace,
// and for any other owner, it describes the subdirectory alone.
func describe(owner Usage, regions []region) Usage {
	subdirectories := map[string]Usage{}
	for _, r := range regions {
		owner.Keys += r.keys
		owner.Bytes += r.bytes()

		relativePath := strings.TrimPrefix(r.directory, owner.Prefix)
		if name, _, _ := strings.Cut(relativePath, "/"); name != "" {
			sum := subdirectories[name]
			subdirectories[name] = Usage{
				Prefix: owner.Prefix + name + "/",
				Keys:   sum.Keys + r.keys,
				Bytes:  sum.Bytes + r.bytes(),
			}
		}
	}

	for name, subdirectory := range subdirectories {
		holdsMostBytes := 2*subdirectory.Bytes > owner.Bytes
		if !holdsMostBytes {
			continue
		}
		if owner.Resource == "" {
			return subdirectory
		}
		owner.Namespace = name
	}
	return owner
}

// ownerOf returns the Kubernetes resource that a region belongs to. For non-Kubernetes keys, it returns the
// top-level directory.
func ownerOf(r region) Usage {
	relativePath := strings.TrimPrefix(r.directory, r.root)
	first, rest, _ := strings.Cut(relativePath, "/")
	second, _, _ := strings.Cut(rest, "/")

	switch {
	case first == "" && second == "": // the keys are not in a named directory
		return Usage{Prefix: r.root}
	case first == "": // the path starts with a slash
		return Usage{Prefix: r.root + "/" + second + "/"}
	case r.root == "": // the keys do not belong to Kubernetes
		return Usage{Prefix: first + "/"}
	default:
		resource, stored := kubernetes.ResourceAt(first, second)
		return Usage{Resource: resource, Prefix: kubernetes.ResourcePrefix(r.root, stored)}
	}
}
