// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"runtime"
	"slices"
	"time"
)

// schedulingProbe is how long watchScheduling sleeps at a time.
const schedulingProbe = 50 * time.Millisecond

// watchScheduling starts to measure how late this process wakes up from short sleeps. The returned
// function stops the measurement and reports whether the process spent most of the time waiting for a CPU.
func watchScheduling() (starved func() bool) {
	began := time.Now()
	stop := make(chan struct{})
	sleeps := make(chan int)

	go func() {
		for n := 0; ; n++ {
			select {
			case <-time.After(schedulingProbe):
				runtime.Gosched() // a goroutine woken by a timer would otherwise skip the run queue
			case <-stop:
				sleeps <- n
				return
			}
		}
	}()

	return func() bool {
		took := time.Since(began)
		close(stop)
		slept := time.Duration(<-sleeps+1) * schedulingProbe
		return slept < took/2
	}
}

// hasTimeout reports whether a request to any endpoint has timed out.
func (o *Observation) hasTimeout() bool {
	for _, e := range o.Endpoints {
		if slices.ContainsFunc([]error{e.StatusErr, e.ListErr, e.ReadErr, e.SerializableErr}, isTimeout) {
			return true
		}
	}
	return false
}
