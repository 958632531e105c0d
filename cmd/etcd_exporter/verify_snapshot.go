// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"io"

	"github.com/etcdops/etcdops/internal/verifysnapshot"
)

const verifyCommand = "verify-snapshot"

func (f *flags) addVerifyCommand() {
	verify := f.app.Command(verifyCommand, "Verify snapshot files. The exit status is 0 if all of them are valid.")
	verify.Arg("FILE", "Snapshot files. Compressed and encrypted files are unpacked in $TMPDIR.").Required().StringsVar(&f.files)
	addOutputFlag(verify, &f.output)
	verify.Flag("contents", "Also show what takes up space in the snapshot, or what changed between two snapshots. "+
		"(default: off)").BoolVar(&f.contents)
}

func (f *flags) verifySnapshots(ctx context.Context, stdout, stderr io.Writer) int {
	valid, err := verifysnapshot.Run(ctx, f.files, f.ageIdentityFile, f.output, f.contents, stdout)
	if err != nil {
		printError(stderr, err)
	}
	if err != nil || !valid {
		return 1
	}
	return 0
}
