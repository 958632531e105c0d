// SPDX-License-Identifier: Apache-2.0

// Package clockskew estimates the offset of a server's clock from the local clock. It uses only the Date
// headers of HTTP responses, so it needs no agent on the server.
//
// A Date header has a resolution of one second, but every response bounds the offset, regardless of the
// latency in each direction:
//
//	Date - received < offset < Date + 1s - sent
//
// A request that is in flight when the server's clock ticks to the next second halves the possible range,
// down to about one round-trip time. The package does no I/O and never reads the clock itself.
package clockskew

import (
	"fmt"
	"time"
)

const (
	// maxBoundAge is the number of samples after which a bound is discarded unless a newer sample has
	// confirmed it. This is how steps of the server's clock are detected.
	maxBoundAge = 12
	// widenAfter is the number of samples after which an unconfirmed bound is widened, so that the next
	// samples test the bound again. The amount doubles with each further sample.
	widenAfter = 7
	// timerSlack is how late a sleeping caller is expected to wake up.
	timerSlack = time.Millisecond
	// driftDivisor converts an elapsed time to the maximum drift between two unsynchronized clocks, which
	// is assumed to be 100 ppm. A typical crystal oscillator is off by 20 to 50 ppm.
	driftDivisor = 10_000
	// maxRoundTrip is the longest round-trip time of a valid sample.
	maxRoundTrip = time.Minute
	// maxOffset rejects implausible dates. A wrong clock may show 1970 or 2038, but not year 1 or 9999.
	// It also stays within the 292 years that a time.Duration can hold.
	maxOffset = 100 * 365 * 24 * time.Hour
)

// Estimator estimates the clock offset of one server. The zero value is ready to use. An Estimator is not
// safe for concurrent use.
type Estimator struct {
	asOf      time.Time     // when the latest sample was received; zero before the first
	lo        time.Duration // lower bound of the offset at asOf
	hi        time.Duration // upper bound of the offset at asOf
	loAge     int           // samples since lo was last confirmed
	hiAge     int           // samples since hi was last confirmed
	roundTrip time.Duration // recent round-trip time, smoothed against single slow responses
}

// Add adds a sample, which consists of the time when a request was sent, the time when its response was
// received, and the response's Date header. sent and received should come from time.Now, because their
// monotonic readings distinguish steps of the local clock from steps of the server's clock.
//
// Add returns an error and ignores the sample if its times are implausible.
func (e *Estimator) Add(sent, received, date time.Time) error {
	// The two durations differ if the local clock was stepped or the machine was suspended in between.
	monotonic := received.Sub(sent)
	wall := wallSub(received, sent)
	roundTrip := max(monotonic, wall)
	if shortest := min(monotonic, wall); shortest < 0 || roundTrip > maxRoundTrip {
		return fmt.Errorf("invalid round-trip time %v", shortest)
	}

	offset := wallSub(date, received)
	if offset.Abs() >= maxOffset {
		return fmt.Errorf("invalid server time: the year is %d, but the local year is %d", date.Year(), received.Year())
	}

	drift := maxDrift(roundTrip)
	lo := offset - drift
	hi := offset + time.Second + roundTrip + drift
	if e.asOf.IsZero() {
		*e = Estimator{lo: lo, hi: hi, asOf: received, roundTrip: roundTrip}
		return nil
	}

	oldLo, oldHi := e.boundsAt(received)
	e.asOf = received
	e.roundTrip = min(roundTrip, 2*e.roundTrip) // one slow response can at most double it

	// An upper bound of the offset is a lower bound of the negated offset.
	e.lo, e.loAge = e.mergeLowerBound(lo, oldLo, e.loAge+1)
	e.hi, e.hiAge = e.mergeLowerBound(-hi, -oldHi, e.hiAge+1)
	e.hi = -e.hi

	// Contradictory bounds mean that a clock was stepped, so start over from this sample.
	if e.lo > e.hi {
		*e = Estimator{lo: lo, hi: hi, asOf: received, roundTrip: e.roundTrip}
	}
	return nil
}

// mergeLowerBound combines the lower bound from a new sample with an old one of the given age. It returns
// the resulting bound and its age.
func (e *Estimator) mergeLowerBound(sample, old time.Duration, age int) (time.Duration, int) {
	if sample >= old || age >= maxBoundAge {
		return sample, 0
	}

	if age >= widenAfter {
		old -= (e.roundTrip + timerSlack) << (age - widenAfter)
	}
	return old, age
}

// boundsAt returns the bounds of the offset at a later time. Drift widens both bounds, and a step of the
// local clock since the latest sample widens one of them.
func (e *Estimator) boundsAt(now time.Time) (lo, hi time.Duration) {
	monotonic := now.Sub(e.asOf)
	wall := wallSub(now, e.asOf)

	// The monotonic clock stops while the machine is suspended, but the clocks keep drifting.
	drift := maxDrift(max(monotonic.Abs(), wall))

	// The wall clock follows a step of the local clock, whereas the monotonic clock does not.
	step := wall - monotonic
	step = min(max(step, -maxOffset), maxOffset) // prevents an overflow below

	lo = e.lo - drift - max(step, 0)
	hi = e.hi + drift + max(-step, 0)
	return max(lo, -maxOffset), min(hi, maxOffset)
}

// Estimate returns the server's clock minus the local clock at the given time. ok is false before the
// first sample.
//
// The true offset is within maxError of the result, provided that the clocks drift by at most 100 ppm.
// After a step of the server's clock, this holds again within 12 samples. A step of the local clock
// increases maxError immediately, if the times have monotonic readings.
func (e *Estimator) Estimate(now time.Time) (offset, maxError time.Duration, ok bool) {
	if e.asOf.IsZero() {
		return 0, 0, false
	}

	lo, hi := e.boundsAt(now)
	width := hi - lo
	return lo + width/2, (width + 1) / 2, true
}

// Next returns the best time for the next request, which is less than a second after now. If the estimate
// is exact, the server's clock ticks while that request is in flight, so the response halves the range.
func (e *Estimator) Next(now time.Time) time.Time {
	offset, _, ok := e.Estimate(now)
	if !ok {
		return now
	}

	// phase is how far into its current second the server would be on receiving a request sent now.
	phase := (time.Duration(now.Nanosecond()) + offset%time.Second + e.roundTrip/2) % time.Second
	return now.Add((time.Second - phase) % time.Second)
}

// maxDrift returns how far two clocks can drift apart in the given time, rounded up.
func maxDrift(elapsed time.Duration) time.Duration { return elapsed/driftDivisor + 1 }

// wallSub returns a - b according to the wall clock. Time.Sub would use the monotonic clock.
func wallSub(a, b time.Time) time.Duration { return a.Round(0).Sub(b.Round(0)) }
