// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"runtime"
	"slices"
	"time"
)

// schedulingProbe is how long watchScheduling sleeps at a time.
const schedulingProbe = 50 * time.Millisecond

// watchScheduling measures how late this process is woken from short sleeps. The function that it
// returns ends that, and reports whether the process has waited for a CPU for most of the time.
func watchScheduling() (starved func() bool) {
	began := time.Now()
	stop := make(chan struct{})
	sleeps := make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-time.After(schedulingProbe):
				runtime.Gosched() // a goroutine that a timer wakes would skip the queue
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
	return slices.ContainsFunc(o.Endpoints, func(e Answers) bool {
		return slices.ContainsFunc([]error{e.StatusErr, e.ListErr, e.ReadErr, e.SerializableErr}, func(err error) bool { return err != nil && isTimeout(err) })
	})
}
