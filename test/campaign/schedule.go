// SPDX-License-Identifier: Apache-2.0

// Package campaign gives etcd_remediator problems to solve in real clusters, injects faults in the
// middle of the remediator's steps, and checks that the safety rules are followed.
//
// Read the files in this order: schedule (what a seed chooses), problems, faults, run (the main
// loop), proxy (which delays and records the remediator's requests), and check (the promises).
package campaign

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/remediate"
)

// Schedule describes what happens to one cluster and its three remediators.
type Schedule struct {
	Name    string
	Members int
	Rounds  []Round
}

// Round is a problem and the faults that occur while the remediator solves it.
type Round struct {
	Problem string // a key of problems
	Faults  []Fault
}

// Fault is a failure to inject. It starts while the proxy is holding the round's first request for Step.
type Fault struct {
	Kind       string // a key of etcdFaults or remediatorFaults
	Step       string
	AtResponse bool // start after etcd has executed the request, while the proxy holds the response
	Offset     int  // 0 affects the member that receives the request, 1 the next member, and so on
	Duration   time.Duration
}

func (f Fault) String() string {
	moment := "request"
	if f.AtResponse {
		moment = "response"
	}

	return fmt.Sprintf("%s (at the %s of %s, member +%d, for %s)", f.Kind, moment, f.Step, f.Offset, f.Duration)
}

// String describes the schedule and numbers its faults. Without accepts these numbers.
func (s Schedule) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s: %d members", s.Name, s.Members)

	number := 0
	for _, round := range s.Rounds {
		fmt.Fprintf(&text, "\n  %s", round.Problem)
		for _, fault := range round.Faults {
			number++
			fmt.Fprintf(&text, "\n    %d: %s", number, fault)
		}
	}

	return text.String()
}

// NewSchedule returns the schedule for a seed: one maintenance round and one outage. Every round has
// an etcd fault, and half of the rounds also have a remediator fault. The two faults may overlap.
func NewSchedule(seed uint64) Schedule {
	const stream = 17 // arbitrary, but changing it changes the schedule for every seed
	random := rand.New(rand.NewPCG(seed, stream))
	s := Schedule{Name: fmt.Sprintf("seed-%d", seed), Members: pick(random, 3, 3, 3, 5)}

	order := []string{pick(random, history, oldEvents, quotaLow), pick(random, fullOfHistory, fullOfEvents)}

	// The outage may come first only if the recovery leaves room in the database for the other problem.
	leavesRoom := order[1] == fullOfHistory
	if leavesRoom && pick(random, false, true) {
		slices.Reverse(order)
	}

	for _, problem := range order {
		newFault := func(kinds map[string]kind) Fault {
			return Fault{
				Kind:       pick(random, slices.Sorted(maps.Keys(kinds))...),
				Step:       pick(random, problems[problem].steps...),
				AtResponse: pick(random, false, true),
				Offset:     random.IntN(3),
				Duration:   time.Duration(pick(random, 2, 4, 8, 12)) * time.Second,
			}
		}

		round := Round{Problem: problem, Faults: []Fault{newFault(etcdFaults)}}
		if slices.Contains(problems[problem].steps, remediate.StepDefrag) && random.IntN(5) == 0 {
			round.Faults[0] = deathInDefrag(problem)
		}
		if pick(random, false, true) {
			round.Faults = append(round.Faults, newFault(remediatorFaults))
		}
		s.Rounds = append(s.Rounds, round)
	}

	return s
}

// deathInDefrag returns the fault that kills the member that is being defragmented. The member stays down for
// longer than the remediator waits before it tries again.
func deathInDefrag(problem string) Fault {
	f := Fault{Kind: memberIsKilled, Step: remediate.StepDefrag, Duration: 15 * time.Second}
	if problems[problem].outage {
		f.Duration = 35 * time.Second
	}

	return f
}

// pick returns a random choice. Repeat a choice to make it more likely.
func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// has reports whether the schedule contains a fault of the given kind.
func (s Schedule) has(kind string) bool {
	return slices.ContainsFunc(s.Rounds, func(r Round) bool {
		return slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.Kind == kind })
	})
}

// Without returns a copy of the schedule without the given faults, which are numbered as in String.
func (s Schedule) Without(numbers ...int) Schedule {
	s.Rounds = slices.Clone(s.Rounds)

	number := 0
	for i, round := range s.Rounds {
		s.Rounds[i].Faults = nil
		for _, fault := range round.Faults {
			number++
			if !slices.Contains(numbers, number) {
				s.Rounds[i].Faults = append(s.Rounds[i].Faults, fault)
			}
		}
	}

	return s
}
