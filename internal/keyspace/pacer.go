// SPDX-License-Identifier: Apache-2.0

package keyspace

import (
	"context"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	// pauseFactor is how much longer a pause is than the work that precedes it. A pacer thus blocks writers for
	// a fifth of the time at most, which leaves room for the key counts and the estimate to overlap.
	pauseFactor = 4
	// minPause is the shortest pause. Shorter ones are added up because timers are not precise enough.
	minPause = 5 * time.Millisecond
	// maxPause limits the pause after a request that was held up by something else, such as a defragmentation.
	maxPause = 2 * time.Second
	// slowWork is how long etcd may work on any request before a pause follows. A request can be slow without
	// counting many keys, because deleted keys stay in the index until they are compacted.
	slowWork = 25 * time.Millisecond
	// freeRequests is how many cheap requests are sent without pauses. A typical scan needs no more.
	freeRequests = 500
)

// pacer is an API that pauses between requests, so that writers can catch up. It is not safe for
// concurrent use.
type pacer struct {
	api       API
	roundTrip time.Duration // of the fastest request for few keys; this time is spent in the network, not in etcd
	pause     time.Duration // to be made before the next request

	requests    int
	requestTime time.Duration // excludes the pauses
}

// Range implements API.
func (p *pacer) Range(ctx context.Context, req etcd.RangeRequest) (etcd.RangeResponse, error) {
	if p.pause >= minPause {
		if timeutil.Sleep(ctx, min(p.pause, maxPause)) != nil {
			return etcd.RangeResponse{}, ctx.Err()
		}
		p.pause = 0
	}

	start := time.Now()
	response, err := p.api.Range(ctx, req)
	took := time.Since(start)
	p.requests++
	p.requestTime += took

	work := took - p.roundTrip
	hasManyKeys := response.Count > fewKeys
	hasValues := !req.KeysOnly && len(response.Keys) > 0
	if hasManyKeys || hasValues || work > slowWork || p.requests > freeRequests {
		p.pause += pauseFactor * max(work, 0)
	}
	if !hasManyKeys && (p.roundTrip == 0 || took < p.roundTrip) {
		p.roundTrip = took
	}
	return response, err
}
