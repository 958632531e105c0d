// SPDX-License-Identifier: Apache-2.0

// Package clockskew estimates the offset of a server's clock from the local clock. It uses only the Date
// headers of HTTP responses, so it needs no agent on the server.
//
// A Date header has a resolution of one second, but every response bounds the offset, regardless of the
// latency in each direction:
//
//	Date - received < offset < Date + 1s - sent
//
// A request that is in flight when the server's clock ticks to the next second halves the range of possible
// offsets. Repeating this narrows the range to about one round-trip time. The package does no I/O and never
// reads the clock itself.
package clockskew

import (
	"fmt"
	"time"
)

const (
	// maxBoundAge is the number of samples after which a bound is discarded unless a newer sample has
	// confirmed it. Discarding old bounds lets the estimate follow a step in the server's clock.
	maxBoundAge = 12
	// widenAfter is the number of samples after which an unconfirmed bound is widened so that the next
	// samples retest it. The bound is widened twice as much with each further sample.
	widenAfter = 7
	// timerSlack is how late a sleeping caller is expected to wake up.
	timerSlack = time.Millisecond
	// driftDivisor converts an elapsed time to the maximum drift between two unsynchronized clocks, which
	// is assumed to be 100 ppm. A typical crystal oscillator is off by 20 to 50 ppm.
	driftDivisor = 10_000
	// maxRoundTrip is the longest round-trip time of a valid sample.
	maxRoundTrip = time.Minute
	// maxOffset is the largest plausible offset. A wrong clock may show 1970 or 2038, but not the year 1 or
	// 9999. The limit also keeps offsets within the 292 years that a time.Duration can hold.
	maxOffset = 100 * 365 * 24 * time.Hour
)

// Estimator estimates the clock offset of one server. The zero value is ready to use. An Estimator is not
// safe for concurrent use.
type Estimator struct {
	asOf      time.Time     // when the latest sample was received; zero before the first
	lo        time.Duration // lower bound on the offset at asOf
	hi        time.Duration // upper bound on the offset at asOf
	loAge     int           // samples since lo was last confirmed
	hiAge     int           // samples since hi was last confirmed
	roundTrip time.Duration // recent round-trip time, smoothed to dampen isolated slow responses
}

// Add adds a sample, which consists of a request's send time, the response's arrival time, and the
// response's Date header. sent and received should come from time.Now because monotonic readings are needed
// to tell whether the local clock or the server's clock was stepped.
//
// Add returns an error and ignores the sample if its times are implausible.
func (e *Estimator) Add(sent, received, date time.Time) error {
	// The two durations differ if the local clock was stepped or the machine was suspended in between.
	monotonic := received.Sub(sent)
	wall := wallSub(received, sent)
	roundTrip := max(monotonic, wall)
	if shortest := min(monotonic, wall); shortest < 0 || roundTrip > maxRoundTrip {
		return fmt.Errorf("invalid round-trip time: %v on the monotonic clock, %v on the wall clock", monotonic, wall)
	}

	offset := wallSub(date, received)
	if offset.Abs() >= maxOffset {
		return fmt.Errorf("invalid server time: the year is %d, but the local year is %d", date.Year(), received.Year())
	}

	// Apply the inequality from the package comment, allowing for drift during the request.
	drift := maxDrift(roundTrip)
	lo := offset - drift
	hi := offset + time.Second + roundTrip + drift
	if e.asOf.IsZero() {
		*e = Estimator{lo: lo, hi: hi, asOf: received, roundTrip: roundTrip}
		return nil
	}

	oldLo, oldHi := e.boundsAt(received)
	e.asOf = received
	e.roundTrip = min(roundTrip, 2*e.roundTrip) // one slow response can at most double the estimate

	// An upper bound on the offset is a lower bound on the negated offset, so mergeLowerBound handles both.
	e.lo, e.loAge = e.mergeLowerBound(lo, oldLo, e.loAge+1)
	e.hi, e.hiAge = e.mergeLowerBound(-hi, -oldHi, e.hiAge+1)
	e.hi = -e.hi

	// Contradictory bounds mean that a clock was stepped, so start over from this sample.
	if e.lo > e.hi {
		*e = Estimator{lo: lo, hi: hi, asOf: received, roundTrip: e.roundTrip}
	}
	return nil
}

// mergeLowerBound combines the lower bound from a new sample with the previous lower bound, which is age
// samples old. It returns the resulting bound and its age.
func (e *Estimator) mergeLowerBound(sample, old time.Duration, age int) (time.Duration, int) {
	if sample >= old || age >= maxBoundAge {
		return sample, 0
	}

	if age >= widenAfter {
		old -= (e.roundTrip + timerSlack) << (age - widenAfter)
	}
	return old, age
}

// boundsAt returns the bounds on the offset at a time after the latest sample. Drift widens both bounds. If
// the local clock has been stepped forward, the lower bound also drops by the size of the step, and a
// backward step raises the upper bound likewise.
func (e *Estimator) boundsAt(now time.Time) (lo, hi time.Duration) {
	monotonic := now.Sub(e.asOf)
	wall := wallSub(now, e.asOf)

	// The monotonic clock stops while the machine is suspended, but the clocks keep drifting.
	drift := maxDrift(max(monotonic.Abs(), wall))

	// The wall clock is affected by a step, but the monotonic clock is not.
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
// If the server's clock is stepped, the guarantee holds again within 12 samples. If the local clock is
// stepped, maxError increases immediately, as long as the times have monotonic readings.
func (e *Estimator) Estimate(now time.Time) (offset, maxError time.Duration, ok bool) {
	if e.asOf.IsZero() {
		return 0, 0, false
	}

	lo, hi := e.boundsAt(now)
	width := hi - lo
	halfWidthRoundedUp := (width + 1) / 2
	return lo + width/2, halfWidthRoundedUp, true
}

// NextSampleTime returns the best time for the next request, which is less than a second after now. If the estimate
// is exact, the server's clock ticks while that request is in flight, so the response halves the range.
func (e *Estimator) NextSampleTime(now time.Time) time.Time {
	offset, _, ok := e.Estimate(now)
	if !ok {
		return now
	}

	// phase is the fractional second that the server's clock would show when a request sent now arrives.
	phase := (time.Duration(now.Nanosecond()) + offset%time.Second + e.roundTrip/2) % time.Second
	return now.Add((time.Second - phase) % time.Second)
}

// maxDrift returns how far two clocks can drift apart in the given time, rounded up.
func maxDrift(elapsed time.Duration) time.Duration { return elapsed/driftDivisor + 1 }

// wallSub returns a - b according to the wall clock. Time.Sub would use the monotonic clock.
func wallSub(a, b time.Time) time.Duration { return a.Round(0).Sub(b.Round(0)) }
