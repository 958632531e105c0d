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
	for _, test := range []struct {
		err  error
		want bool
	}{
		{err: context.DeadlineExceeded, want: true},
		{err: rpctypes.ErrGRPCLeaderChanged, want: true},
		{err: status.Error(codes.Canceled, "grpc: the client connection is closing"), want: true},
		{err: rpctypes.ErrGRPCPermissionDenied, want: false},
	} {
		if got := IsTransient(wrapError("Alarm", test.err)); got != test.want {
			t.Errorf("%v: got %t, want %t", test.err, got, test.want)
		}
	}
}
