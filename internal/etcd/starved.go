// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"runtime"
	"slices"
	"time"
)

// schedulingInterval is how long watchScheduling sleeps at a time.
const schedulingInterval = 50 * time.Millisecond

// watchScheduling starts measuring how late this process wakes up from short sleeps. The returned
// function stops the measurement and reports whether the process spent most of the time waiting for a CPU.
func watchScheduling() (stop func() (starved bool)) {
	began := time.Now()
	done := make(chan struct{})
	sleeps := make(chan int)

	go func() {
		for n := 0; ; n++ {
			select {
			case <-time.After(schedulingInterval):
				runtime.Gosched() // a goroutine woken by a timer would otherwise skip the run queue
			case <-done:
				sleeps <- n
				return
			}
		}
	}()

	return func() bool {
		took := time.Since(began)
		close(done)

		// Any elapsed time that the sleeps do not account for was spent waiting for a CPU.
		count := <-sleeps + 1 // includes the sleep that was interrupted
		slept := time.Duration(count) * schedulingInterval
		return slept < took/2
	}
}

// hasTimeout reports whether a request to any endpoint has timed out.
func (o *Observation) hasTimeout() bool {
	for _, e := range o.Endpoints {
		if slices.ContainsFunc([]error{e.StatusErr, e.MemberListErr, e.ReadErr, e.SerializableErr}, isTimeout) {
			return true
		}
	}
	return false
}
