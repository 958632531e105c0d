// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestIsTransient(t *testing.T) {
	errClosing := status.Error(codes.Canceled, "grpc: the client connection is closing")

	for name, test := range map[string]struct {
		err  error
		want bool
	}{
		"timeout":             {err: context.DeadlineExceeded, want: true},
		"leader change":       {err: rpctypes.ErrGRPCLeaderChanged, want: true},
		"replaced connection": {err: errClosing, want: true},
		"permission denied":   {err: rpctypes.ErrGRPCPermissionDenied, want: false},
	} {
		if got := IsTransient(wrapError("Alarm", test.err)); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
