// SPDX-License-Identifier: Apache-2.0

package limit

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestSlots verifies that a hung slot expires and that an extended slot stays reserved.
func TestSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := New(1)
		start := time.Now()
		waitUntil := func(want time.Duration) *Slot {
			t.Helper()
			slot, err := limit.Wait(t.Context(), 5*time.Second)
			if err != nil || time.Since(start) != want {
				t.Fatalf("got a slot after %s, want %s: %v", time.Since(start), want, err)
			}
			return slot
		}

		hanging := waitUntil(0)
		working := waitUntil(5 * time.Second)
		hanging.Extend(time.Second)
		hanging.Release() // must not release the slot that working holds

		go func() {
			for range 3 {
				time.Sleep(4 * time.Second)
				working.Extend(5 * time.Second)
			}
			working.Release()
		}()
		waitUntil(17 * time.Second).Release() // working starts at 5s and lasts for 3 * 4s
	})
}
