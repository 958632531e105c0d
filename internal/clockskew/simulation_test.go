// SPDX-License-Identifier: Apache-2.0

package clockskew

import (
	"math/rand/v2"
	"testing"
	"time"
	"unsafe"
)

// simulation models a local clock, a server's clock, and a loopback connection between them. Points in time
// are durations since start, measured on the local monotonic clock.
type simulation struct {
	rng            *rand.Rand
	start          time.Time
	now            time.Duration
	monotonic      bool          // whether local times have monotonic readings
	server         []segment     // the server's offset from the local clock, ignoring localSteps
	localSteps     []step        // steps of the local wall clock
	maxWakeupDelay time.Duration // how late a sleeping caller can wake up
}

// segment is a period in which the server's clock drifts at a constant rate.
type segment struct {
	start  time.Duration
	offset time.Duration // at start
	ppm    int64
}

// step is a sudden change in a clock's time.
type step struct {
	at time.Duration
	by time.Duration
}

// sample holds the arguments of Estimator.Add.
type sample struct {
	sent     time.Time
	received time.Time
	date     time.Time
}

// epoch is a fixed wall time so that a run depends only on its seed.
var epoch = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// newSimulation returns a simulation that starts at a random fraction of a second after epoch.
func newSimulation(seed uint64, monotonic bool) *simulation {
	rng := rand.New(rand.NewPCG(seed, 1))
	start := epoch.Add(time.Duration(rng.Int64N(int64(time.Second))))
	if monotonic {
		now := time.Now()
		start = now.Add(start.Sub(now))
	}

	return &simulation{rng: rng, start: start, monotonic: monotonic}
}

// randomDuration returns a random duration from lo to hi, inclusive.
func (sim *simulation) randomDuration(lo, hi time.Duration) time.Duration {
	return lo + time.Duration(sim.rng.Int64N(int64(hi-lo)+1))
}

// randomDrift returns a drift from -limit to limit ppm, inclusive.
func (sim *simulation) randomDrift(limit int64) int64 { return sim.rng.Int64N(2*limit+1) - limit }

// latency returns a round-trip time of 0.2ms to 1ms, split randomly between the two directions.
func (sim *simulation) latency() (there, back time.Duration) {
	roundTrip := 200*time.Microsecond + time.Duration(sim.rng.Int64N(int64(800*time.Microsecond)))
	there = time.Duration(sim.rng.Float64() * float64(roundTrip))
	return there, roundTrip - there
}

// changeServerClock makes the server's clock jump at the given time and then drift at a new rate.
func (sim *simulation) changeServerClock(at, jump time.Duration, ppm int64) {
	sim.server = append(sim.server, segment{start: at, offset: sim.serverOffset(at) + jump, ppm: ppm})
}

// serverOffset returns how far the server's clock is ahead at the given time, ignoring local steps.
func (sim *simulation) serverOffset(at time.Duration) time.Duration {
	const million = 1_000_000

	var offset time.Duration
	for _, s := range sim.server {
		if s.start > at {
			break
		}

		// Split the multiplication to avoid an overflow.
		elapsed := at - s.start
		drift := int64(elapsed/million)*s.ppm + int64(elapsed%million)*s.ppm/million
		offset = s.offset + time.Duration(drift)
	}
	return offset
}

// localOffset returns the sum of the local clock's steps up to the given time.
func (sim *simulation) localOffset(at time.Duration) time.Duration {
	var sum time.Duration
	for _, s := range sim.localSteps {
		if s.at <= at {
			sum += s.by
		}
	}
	return sum
}

// trueOffset returns the server's wall clock minus the local wall clock at sim.now.
func (sim *simulation) trueOffset() time.Duration {
	return sim.serverOffset(sim.now) - sim.localOffset(sim.now)
}

// localTime returns what time.Now would return at the given time.
func (sim *simulation) localTime(at time.Duration) time.Time {
	t := sim.start.Add(at)
	if sim.monotonic {
		return stepWall(t, sim.localOffset(at))
	}
	return t.Add(sim.localOffset(at))
}

// request simulates a request and advances sim.now to the arrival of the response.
func (sim *simulation) request() sample {
	there, back := sim.latency()
	sent := sim.now
	handled := sent + there
	sim.now = handled + back

	serverTime := sim.start.Round(0).Add(handled + sim.serverOffset(handled))
	return sample{sent: sim.localTime(sent), received: sim.localTime(sim.now), date: serverTime.Truncate(time.Second)}
}

// sleepUntilNext advances sim.now to the time that the estimator suggests, plus a random wakeup delay.
func (sim *simulation) sleepUntilNext(t testing.TB, e *Estimator) {
	t.Helper()

	now := sim.localTime(sim.now)
	wait := e.NextSampleTime(now).Sub(now)
	if wait < 0 || wait >= time.Second {
		t.Fatalf("Next returned a wait of %v, want less than 1s", wait)
	}

	sim.now += wait
	if sim.maxWakeupDelay > 0 {
		sim.now += sim.randomDuration(0, sim.maxWakeupDelay)
	}
}

// stepWall moves the wall clock reading of t without changing its monotonic reading, which t must have.
// Package time always moves both, so stepWall has to rely on the memory layout of time.Time. TestWallClockStep
// detects a change in that layout.
func stepWall(t time.Time, by time.Duration) time.Time {
	type layout struct {
		wall uint64
		ext  int64 // the monotonic reading, in nanoseconds
		loc  *time.Location
	}

	moved := t.Add(by)
	(*layout)(unsafe.Pointer(&moved)).ext -= int64(by)
	return moved
}

func TestWallClockStep(t *testing.T) {
	t.Parallel()

	now := time.Now()
	for _, by := range []time.Duration{0, time.Millisecond, -3 * time.Hour} {
		got := stepWall(now, by)
		if monotonic := got.Sub(now); monotonic != 0 {
			t.Errorf("a step of %v moved the monotonic reading by %v", by, monotonic)
		}
		if wall := wallSub(got, now); wall != by {
			t.Errorf("a step of %v moved the wall clock by %v", by, wall)
		}
	}
}
