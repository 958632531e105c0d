// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/etcdops/etcdops/internal/backup"
)

// The tests that restore real snapshots are in test/drill.

// TestCompare checks that a restored member that differs from its snapshot fails the drill.
func TestCompare(t *testing.T) {
	snapshot := &backup.Contents{StartRevision: 309, Keys: 304}
	lost := []unreadableObjects{
		{Resource: "secrets", Reason: reasonEncryption, Objects: 3},
		{Resource: "x.io/y", Reason: reasonWebhook, Objects: 1},
	}

	for want, found := range map[string]childResult{
		"revision 310": {Revision: 310, Keys: 304},
		"303 keys":     {Revision: 309, Keys: 303},
		"not return all objects: 3 secrets (encryption_key)": {Revision: 309, Keys: 304, Unreadable: lost},
	} {
		d := &Drill{log: slog.New(slog.DiscardHandler), result: backup.DrillResult{Failures: map[string]int64{}}}
		d.APIServer.EncryptionFile = "encryption.yaml"
		err := d.compare(snapshot, found)
		if _, failed := errors.AsType[*failedError](err); !failed || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a failed drill with %q", err, want)
		}
	}
}

// TestNoSpace checks that a small disk is not blamed on the snapshot.
func TestNoSpace(t *testing.T) {
	d := &Drill{Options: Options{Directory: t.TempDir()}}
	err := d.checkPrerequisites(&backup.Verification{Size: 1 << 60, Contents: &backup.Contents{}})
	if _, failed := errors.AsType[*failedError](err); err == nil || failed || !strings.Contains(err.Error(), "iB are free") {
		t.Errorf("got %v, want a plain error about the free space", err)
	}
}

// TestRestorable checks that unsupported storage versions are recognized so that a snapshot from a newer
// etcd is not reported as invalid.
func TestRestorable(t *testing.T) {
	tests := []struct {
		name    string
		storage string
		wantErr bool
	}{
		{name: "no storage version", storage: ""},
		{name: "same minor version", storage: "3.7.0"},
		{name: "newer minor version", storage: "3.8.0", wantErr: true},
		{name: "newer major version", storage: "4.0.0", wantErr: true},
		{name: "malformed version", storage: "3", wantErr: true},
	}
	for _, test := range tests {
		if err := checkStorageVersion(test.storage); (err != nil) != test.wantErr {
			t.Errorf("%s: got error %v, want an error: %t", test.name, err, test.wantErr)
		}
	}
}
