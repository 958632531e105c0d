// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"github.com/etcdops/etcdops/remediate/server"
)

func (f *flags) runCheckConfig(ctx context.Context) int {
	problems, err := server.CheckConfig(ctx, f.configFile, f.serve.Logger)
	if err != nil {
		fmt.Fprintln(f.stderr, err)
		return exitUsage
	}

	// These are only warnings because the file itself is valid.
	for _, problem := range problems {
		fmt.Fprintln(f.stdout, "warning:", problem)
	}
	fmt.Fprintln(f.stdout, "the configuration is valid")
	return exitDone
}
