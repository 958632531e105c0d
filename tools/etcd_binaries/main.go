// SPDX-License-Identifier: Apache-2.0

// Command etcd_binaries builds the etcd versions given as arguments, or by default all versions
// that the tests use.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

func main() {
	versions := os.Args[1:]
	if len(versions) == 0 {
		versions = append(etcdbin.Versions(), "3.6.16"+etcdbin.SkewSuffix)
	}

	for _, version := range versions {
		if _, err := etcdbin.Path(context.Background(), version, etcdbin.Etcd); err != nil {
			fmt.Fprintln(os.Stderr, "etcd_binaries:", err)
			os.Exit(1)
		}
	}
}
