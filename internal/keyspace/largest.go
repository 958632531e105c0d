// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"fmt"
	"strings"
)

// Usage is an estimate of what takes the most bytes among the live keys.
type Usage struct {
	Resource  string  // kubectl's name, such as reports.example.com; empty for other keys
	Namespace string  // has more than half of the resource's bytes; empty if none has
	Prefix    string  // of the keys, in all namespaces; empty if they have no directory of their own
	Share     float64 // of the bytes of all live keys, from 0 to 1; 0 if there are no keys
}

// String returns a phrase such as "about 78 % reports.example.com, mostly in namespace ci".
func (u Usage) String() string {
	percent := 100 * u.Share
	switch {
	case u.Share == 0:
		return "no keys"
	case u.Namespace != "":
		return fmt.Sprintf("about %.0f %% %s, mostly in namespace %s", percent, Label([]byte(u.Resource)), Label([]byte(u.Namespace)))
	case u.Resource != "":
		return fmt.Sprintf("about %.0f %% %s", percent, Label([]byte(u.Resource)))
	case u.Prefix != "":
		return fmt.Sprintf("about %.0f %% keys below %s", percent, Label([]byte(u.Prefix)))
	default:
		return fmt.Sprintf("about %.0f %% keys without a common prefix", percent)
	}
}

// Largest estimates which Kubernetes resource, or which other directory, takes the most bytes. It
// counts the keys of each directory and samples their values, so it can miss a few large values
// among very many small ones of the same directory. It needs permission to read all keys.
func Largest(ctx context.Context, api API) (Usage, error) {
	regions, err := (&estimator{api: api}).estimate(ctx)
	if err != nil {
		return Usage{}, fmt.Errorf("estimate the size of the keys: %w", err)
	}

	var total int64
	var largest Usage
	sizes := map[Usage]int64{}
	for _, r := range regions {
		owner := ownerOf(r)
		total += r.bytes()
		sizes[owner] += r.bytes()
		if sizes[owner] > sizes[largest] {
			largest = owner
		}
	}
	if total == 0 {
		return Usage{}, nil
	}

	size := sizes[largest]
	for name, part := range subdirectories(regions, largest) {
		switch hasMost := 2*part > sizes[largest]; {
		case hasMost && largest.Resource != "":
			return Usage{Resource: largest.Resource, Namespace: name, Prefix: largest.Prefix, Share: float64(size) / float64(total)}, nil
		case hasMost:
			return Usage{Prefix: largest.Prefix + name + "/", Share: float64(part) / float64(total)}, nil
		}
	}

	largest.Share = float64(size) / float64(total)
	return largest, nil
}

// subdirectories returns the bytes in each directory right below the prefix of an owner.
func subdirectories(regions []region, owner Usage) map[string]int64 {
	sizes := map[string]int64{}
	for _, r := range regions {
		name, _, _ := strings.Cut(strings.TrimPrefix(r.directory, owner.Prefix), "/")
		if name != "" && ownerOf(r) == owner {
			sizes[name] += r.bytes()
		}
	}
	return sizes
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
