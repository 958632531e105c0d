// SPDX-License-Identifier: Apache-2.0

package config

import (
	"testing"
	"time"
)

func TestForManualRun(t *testing.T) {
	c, err := Parse("etcdops.yml", []byte(base+`remediation:
  policies:
    - name: recover
      action: recover_space
      stable_for: 10m
      require_snapshot: "off"
      compact: {keep: 10m}
      prune_events: {max_keys: 7}
`))
	must(t, err)
	configured := c.Remediation.Policies[0]
	builtIn := DefaultPolicy(ActionRecoverSpace)

	withoutFlags := configured.ForManualRun(Overrides{})
	withFlags := configured.ForManualRun(Overrides{Keep: new(time.Duration(0)), OlderThan: new(time.Hour), MaxKeys: new(9)})
	prunes := func(p Policy, o Overrides) bool { return p.ForManualRun(o).PruneEvents != nil }

	tests := map[string]struct {
		got  any
		want any
	}{
		"a default value in the file is explicit": {got: withoutFlags.Explicit, want: Explicit{StableFor: true, Keep: true}},
		"a value in the file is kept":             {got: withoutFlags.StableFor, want: 10 * time.Minute},
		"manual runs shorten settle":              {got: withoutFlags.Defrag.Settle, want: 5 * time.Second},
		"manual runs shorten stable_for":          {got: builtIn.ForManualRun(Overrides{}).StableFor, want: 10 * time.Second},
		"a flag can set zero":                     {got: withFlags.Compact.Keep, want: time.Duration(0)},
		"a flag is explicit":                      {got: withFlags.Explicit.OlderThan, want: true},
		"a flag overrides the file":               {got: withFlags.PruneEvents.MaxKeys, want: 9},
		"the policy is unchanged":                 {got: configured.PruneEvents.MaxKeys, want: 7},
		"a limit does not enable pruning":         {got: prunes(builtIn, Overrides{MaxKeys: new(9)}), want: false},
		"--prune-events":                          {got: prunes(builtIn, Overrides{PruneEvents: new(true)}), want: true},
		"--no-prune-events":                       {got: prunes(configured, Overrides{PruneEvents: new(false)}), want: false},
	}

	for name, test := range tests {
		if test.got != test.want {
			t.Errorf("%s: got %v, want %v", name, test.got, test.want)
		}
	}
}
