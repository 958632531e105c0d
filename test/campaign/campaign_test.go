// SPDX-License-Identifier: Apache-2.0

package campaign

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
)

var (
	seed    = flag.Uint64("seed", 0, "first seed to run, or 0 to run the regression schedules")
	runs    = flag.Uint64("runs", 1, "number of seeds")
	without = flag.String("without", "", "comma-separated numbers of the faults to skip, such as 2,3")
	binary  = flag.String("remediator", "../../bin/etcd_remediator", "path of the binary to test")
)

// regressions are the schedules that run by default. They are spelled out because adding a kind of
// fault changes the schedule for every seed.
var regressions = []Schedule{
	{
		Name: "member-down", Members: 3,
		Rounds: []Round{
			{Problem: history, Faults: []Fault{
				{Kind: memberIsKilled, Step: remediate.StepDefrag, Offset: 1, Duration: 10 * time.Second},
			}},
			{Problem: fullOfEvents, Faults: []Fault{
				{Kind: "remediator is killed", Step: remediate.StepPrune, AtResponse: true, Duration: time.Second},
			}},
		},
	},
	{
		Name: "death-in-defrag", Members: 3,
		Rounds: []Round{
			{Problem: history, Faults: []Fault{deathInDefrag(history)}},
			{Problem: fullOfHistory, Faults: []Fault{deathInDefrag(fullOfHistory)}},
		},
	},
	{
		Name: "restore", Members: 3,
		Rounds: []Round{
			{Problem: oldEvents, Faults: []Fault{
				{Kind: "cluster is restored", Step: remediate.StepPrune, Duration: time.Second},
			}},
			{Problem: fullOfHistory, Faults: []Fault{
				{Kind: "CORRUPT alarm", Step: remediate.StepDefrag, AtResponse: true, Duration: 8 * time.Second},
			}},
		},
	},
}

// TestCampaign runs fault schedules and checks the remediator's safety guarantees.
func TestCampaign(t *testing.T) {
	schedules := regressions
	if *seed > 0 {
		schedules = nil
		for i := range *runs {
			schedules = append(schedules, NewSchedule(*seed+i).Without(parseNumbers(t, *without)...))
		}
	}

	var mu sync.Mutex
	var total Tally
	t.Cleanup(func() { t.Logf("total: %s", &total) })

	for _, s := range schedules {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			facts := runSchedule(t, s)

			var tally Tally
			tally.Add(facts)
			t.Logf("%s: %s", s.Name, &tally)

			mu.Lock()
			defer mu.Unlock()
			total.Add(facts)
		})
	}
}

func parseNumbers(t *testing.T, list string) (all []int) {
	t.Helper()

	for _, field := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' }) {
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, n)
	}

	return all
}

// runSchedule runs a schedule and reports every broken promise. After a failure, it keeps the logs and writes
// the facts next to them.
func runSchedule(t *testing.T, s Schedule) *Facts {
	t.Helper()
	t.Log(s)

	dir, err := os.MkdirTemp("", "campaign-"+s.Name+"-") //nolint:usetesting // keep the logs after a failure
	if err != nil {
		t.Fatal(err)
	}

	facts, err := Run(t.Context(), s, *binary, dir)
	if err != nil {
		t.Errorf("%s: %v", s.Name, err)
	} else {
		for promise, evidence := range facts.BrokenPromises() {
			t.Errorf("%s broke the promise %q %d times, starting with: %s", s.Name, promise, len(evidence), evidence[0])
		}
	}

	if !t.Failed() {
		os.RemoveAll(dir)
		return facts
	}

	text, err := json.MarshalIndent(facts, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "facts.json"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Logf("The logs and facts.json are in %s", dir)

	return facts
}
