// SPDX-License-Identifier: Apache-2.0

package clockskew

import (
	"fmt"
	"testing"
	"time"
)

const (
	// maxPPM is the highest drift that the estimator allows for, in parts per million.
	maxPPM = 100
	// samplesToConverge is how many samples it takes to narrow the error to less than 10ms.
	samplesToConverge = 9
)

// TestConvergence verifies that the error is half a second after one sample and below 10ms after nine.
func TestConvergence(t *testing.T) {
	t.Parallel()

	for _, interval := range []time.Duration{time.Second, 2 * time.Second, 5 * time.Second} {
		var worst time.Duration
		for seed := range uint64(300) {
			sim := newSimulation(seed, true)
			sim.maxWakeupDelay = time.Millisecond
			sim.changeServerClock(0, sim.randomDuration(-10*time.Minute, 10*time.Minute), sim.randomDrift(maxPPM))

			var e Estimator
			offset, maxError := sampleOnce(t, sim, &e)
			if maxError < 500*time.Millisecond || maxError > 501*time.Millisecond {
				t.Fatalf("seed %d: the error after one sample is %v, want about 500ms", seed, maxError)
			}

			for range samplesToConverge - 1 {
				sim.now += interval
				offset, maxError = sampleOnce(t, sim, &e)
			}

			actualError := (offset - sim.trueOffset()).Abs()
			if max(maxError, actualError) >= 10*time.Millisecond {
				t.Fatalf("seed %d, every %v: got %v ± %v after 9 samples, want %v", seed, interval, offset, maxError, sim.trueOffset())
			}
			worst = max(worst, maxError)
		}

		t.Logf("every %v: the largest error after 9 samples is %v", interval, worst)
	}
}

// sampleOnce takes a sample at the time that the estimator suggests and returns the new estimate.
func sampleOnce(t *testing.T, sim *simulation, e *Estimator) (offset, maxError time.Duration) {
	t.Helper()

	sim.sleepUntilNext(t, e)
	s := sim.request()
	if err := e.Add(s.sent, s.received, s.date); err != nil {
		t.Fatal(err)
	}

	offset, maxError, _ = e.Estimate(sim.localTime(sim.now))
	return offset, maxError
}

// schedule describes how regularly samples are taken.
type schedule struct {
	minInterval    time.Duration
	maxInterval    time.Duration
	maxWakeupDelay time.Duration
}

// TestSteadyState verifies that the error stays small after it has converged. The error would jump back to
// half a second if a bound reached maxBoundAge without being confirmed.
func TestSteadyState(t *testing.T) {
	t.Parallel()

	tests := []struct {
		schedule schedule
		want     time.Duration
	}{
		{
			schedule: schedule{minInterval: time.Second, maxInterval: time.Second, maxWakeupDelay: time.Millisecond},
			want:     7 * time.Millisecond,
		},
		{
			schedule: schedule{minInterval: 5 * time.Second, maxInterval: 15 * time.Second, maxWakeupDelay: time.Millisecond},
			want:     10 * time.Millisecond,
		},
		{
			schedule: schedule{minInterval: 15 * time.Second, maxInterval: 15 * time.Second, maxWakeupDelay: time.Millisecond},
			want:     10 * time.Millisecond,
		},
		{
			schedule: schedule{minInterval: time.Minute, maxInterval: time.Minute, maxWakeupDelay: time.Millisecond},
			want:     35 * time.Millisecond,
		},
		{
			// The caller wakes up later than timerSlack allows for.
			schedule: schedule{minInterval: 5 * time.Second, maxInterval: 15 * time.Second, maxWakeupDelay: 10 * time.Millisecond},
			want:     35 * time.Millisecond,
		},
	}

	for _, test := range tests {
		s := test.schedule
		t.Run(fmt.Sprintf("every %v to %v, late %v", s.minInterval, s.maxInterval, s.maxWakeupDelay), func(t *testing.T) {
			t.Parallel()

			var worst time.Duration
			for seed := range uint64(30) {
				worst = max(worst, worstSteadyError(t, seed, s))
			}
			if worst >= test.want {
				t.Errorf("the largest error is %v, want less than %v", worst, test.want)
			}
		})
	}
}

// worstSteadyError returns the largest error during the 500 samples that follow convergence. The error is
// measured just before each sample, when it peaks.
func worstSteadyError(t *testing.T, seed uint64, s schedule) (worst time.Duration) {
	t.Helper()

	isMonotonic := seed%2 == 0
	sim := newSimulation(seed, isMonotonic)
	sim.maxWakeupDelay = s.maxWakeupDelay

	// The maximum drift keeps the true offset at one of the bounds. Every fourth seed varies the drift.
	drifts := []int64{-maxPPM, 0, maxPPM, sim.randomDrift(maxPPM)}
	variesDrift := seed%4 == 3
	sim.changeServerClock(0, sim.randomDuration(-time.Second, time.Second), drifts[seed%4])

	var e Estimator
	for n := 1; n <= samplesToConverge+500; n++ {
		sampleOnce(t, sim, &e)
		sim.now += sim.randomDuration(s.minInterval, s.maxInterval)

		offset, maxError, _ := e.Estimate(sim.localTime(sim.now))
		if (offset - sim.trueOffset()).Abs() > maxError {
			t.Fatalf("seed %d: got %v ± %v after %d samples, want %v", seed, offset, maxError, n, sim.trueOffset())
		}
		if n >= samplesToConverge {
			worst = max(worst, maxError)
		}

		if variesDrift && n%50 == 0 {
			sim.changeServerClock(sim.now, 0, sim.randomDrift(maxPPM))
		}
	}
	return worst
}

// TestStep verifies that the estimate is correct again within 12 samples after the server's clock is
// stepped, and that stepping the local clock never makes it wrong. In both cases, the error must shrink
// again.
func TestStep(t *testing.T) {
	t.Parallel()

	sizes := []time.Duration{
		time.Millisecond, 5 * time.Millisecond, 100 * time.Millisecond, 700 * time.Millisecond,
		time.Second, 30 * time.Second, 10 * time.Minute, 5 * time.Hour,
	}
	clocks := map[string]struct {
		local            bool
		wantUntilCorrect int // samples
	}{
		"server clock": {local: false, wantUntilCorrect: 12},
		"local clock":  {local: true, wantUntilCorrect: 0},
	}

	for _, size := range sizes {
		for name, clock := range clocks {
			t.Run(fmt.Sprintf("%s steps by %v", name, size), func(t *testing.T) {
				t.Parallel()

				var untilCorrect, untilPrecise int
				for seed := range uint64(100) {
					by := size
					if seed%2 == 1 {
						by = -size
					}

					correct, precise := samplesToRecover(t, seed, by, clock.local)
					untilCorrect = max(untilCorrect, correct)
					untilPrecise = max(untilPrecise, precise)
				}

				if untilCorrect > clock.wantUntilCorrect {
					t.Errorf("the estimate was correct after %d samples, want at most %d", untilCorrect, clock.wantUntilCorrect)
				}
				if untilPrecise > 20 {
					t.Errorf("the error was below 10ms after %d samples, want at most 20", untilPrecise)
				}
			})
		}
	}
}

// samplesToRecover steps either the local clock or the server's clock. correct is the number of samples
// until the true offset stays within the bounds, and precise is the number until the error also stays below
// 10ms.
func samplesToRecover(t *testing.T, seed uint64, by time.Duration, local bool) (correct, precise int) {
	t.Helper()

	sim := newSimulation(seed, true)
	ppm := sim.randomDrift(maxPPM)
	sim.changeServerClock(0, sim.randomDuration(-time.Second, time.Second), ppm)

	// Let the estimate converge. The number of samples varies so that the step hits bounds of different ages.
	var e Estimator
	for range 15 + sim.rng.IntN(15) {
		sampleOnce(t, sim, &e)
		sim.now += 5 * time.Second
	}

	if local {
		sim.localSteps = append(sim.localSteps, step{at: sim.now, by: by})
	} else {
		sim.changeServerClock(sim.now, by, ppm)
	}

	for n := range 40 {
		offset, maxError, _ := e.Estimate(sim.localTime(sim.now))
		if (offset - sim.trueOffset()).Abs() > maxError {
			correct = n + 1
			precise = n + 1
		}
		if maxError >= 10*time.Millisecond {
			precise = n + 1
		}

		sampleOnce(t, sim, &e)
		sim.now += 5 * time.Second
	}
	return correct, precise
}

func TestRejectedSamples(t *testing.T) {
	t.Parallel()

	monotonic := newSimulation(1, true).start // a time with a monotonic reading
	year9999 := epoch.AddDate(9999-epoch.Year(), 0, 0)
	samples := map[string]sample{
		"received before sent":   {sent: epoch, received: epoch.Add(-time.Second), date: epoch},
		"stepped back in flight": {sent: monotonic, received: stepWall(monotonic.Add(time.Millisecond), -time.Hour), date: epoch},
		"server in year 1":       {sent: epoch, received: epoch, date: time.Time{}},
		"server in year 9999":    {sent: epoch, received: epoch, date: year9999},
		"client in year 9999":    {sent: year9999, received: year9999, date: epoch},
	}

	for name, s := range samples {
		var e Estimator
		if err := e.Add(epoch, epoch, epoch); err != nil {
			t.Fatal(err)
		}

		before := e
		if err := e.Add(s.sent, s.received, s.date); err == nil || e != before {
			t.Errorf("%s: got error %v and state %+v, want an error and no change", name, err, e)
		}
	}
}
