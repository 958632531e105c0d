// SPDX-License-Identifier: Apache-2.0

package limit

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestTurns verifies that a hung turn expires and that an extended turn keeps its slot.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := New(1)
		start := time.Now()
		waitUntil := func(want time.Duration) *Turn {
			t.Helper()
			turn, err := limit.Wait(t.Context(), 5*time.Second)
			if err != nil || time.Since(start) != want {
				t.Fatalf("got a turn after %s, want %s: %v", time.Since(start), want, err)
			}
			return turn
		}

		hanging := waitUntil(0)
		working := waitUntil(5 * time.Second)
		if hanging.Extend(time.Second) {
			t.Error("an expired turn was extended")
		}
		hanging.End() // must not release the slot that working holds

		go func() {
			for range 3 {
				time.Sleep(4 * time.Second)
				working.Extend(5 * time.Second)
			}
			working.End()
		}()
		waitUntil(17 * time.Second).End() // working starts at 5s and lasts for 3 * 4s
	})
}
