// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"runtime"
	"slices"
	"time"
)

// stallProbe is how long watchStalls sleeps at a time.
const stallProbe = 50 * time.Millisecond

// watchStalls measures how late this process is woken from short sleeps. The function that it
// returns ends that, and reports whether the process has waited for a CPU for most of the time.
func watchStalls() (stalled func() bool) {
	began := time.Now()
	stop := make(chan struct{})
	sleeps := make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-time.After(stallProbe):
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
		slept := time.Duration(<-sleeps+1) * stallProbe
		return slept < took/2
	}
}

// hasTimeout reports whether a request to any endpoint has timed out.
func (o *Observation) hasTimeout() bool {
	return slices.ContainsFunc(o.Endpoints, func(e Answers) bool {
		return slices.ContainsFunc([]error{e.StatusErr, e.ListErr, e.ReadErr, e.SerializableErr}, func(err error) bool { return err != nil && isTimeout(err) })
	})
}
