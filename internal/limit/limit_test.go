// SPDX-License-Identifier: Apache-2.0

package limit

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := New(1)
		start := time.Now()
		wait := func(want time.Duration) *Turn {
			t.Helper()
			turn, err := limit.Wait(t.Context(), 5*time.Second)
			if err != nil || time.Since(start) != want {
				t.Fatalf("got a turn after %s, want %s: %v", time.Since(start), want, err)
			}
			return turn
		}

		hanging := wait(0)
		working := wait(5 * time.Second)
		if hanging.Extend(time.Second) {
			t.Error("an expired turn was extended")
		}
		hanging.End() // must not free the slot of the other one

		go func() {
			for range 3 {
				time.Sleep(4 * time.Second)
				working.Extend(5 * time.Second)
			}
			working.End()
		}()
		wait(17 * time.Second).End()
	})
}
