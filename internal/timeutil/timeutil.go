// SPDX-License-Identifier: Apache-2.0

// Package timeutil provides a sleep that can be canceled.
package timeutil

import (
	"context"
	"time"
)

// Sleep pauses for d or until ctx is done, whichever comes first. It returns the cause of the
// cancellation if ctx is done, and nil otherwise.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}
