// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"regexp"
	"slices"
	"testing"

	"github.com/coreos/go-semver/semver"
)

func hasIssue(version, number string) bool {
	return slices.ContainsFunc(KnownIssues(version), func(i Issue) bool { return i.ID == number })
}

// Each range must stay within one minor version because the table promises that a patch release fixes the
// issue. An invalid version in a range would cause a panic during a scrape.
func TestIssues(t *testing.T) {
	validNumber := regexp.MustCompile(`^(\d{4,5}|CVE-\d{4}-\d{4,}|GHSA(-[0-9a-z]{4}){3})$`)
	seen := map[string]bool{}

	for _, i := range Issues() {
		isComplete := validNumber.MatchString(i.ID) && i.Description != "" && len(i.Ranges) > 0
		hasSeverity := i.Severity == "critical" || i.Severity == "warning"
		if !isComplete || !hasSeverity || seen[i.ID] {
			t.Errorf("incomplete or duplicate issue %+v", i)
		}
		seen[i.ID] = true

		for _, r := range i.Ranges {
			from := semver.New(r.From)
			fixed := semver.New(r.Fixed)
			lastAffected := *fixed
			lastAffected.Patch--

			sameMinor := from.Major == fixed.Major && from.Minor == fixed.Minor
			coversBothEnds := hasIssue(r.From, i.ID) && hasIssue(lastAffected.String(), i.ID)
			if !sameMinor || !coversBothEnds || hasIssue(r.Fixed, i.ID) {
				t.Errorf("issue %s: invalid range from %s to %s", i.ID, from, fixed)
			}
		}
	}
}

// Issue 14685 affects 3.5.0 through 3.5.5. A version that cannot be parsed has no known issues.
func TestKnownIssues(t *testing.T) {
	for version, want := range map[string]bool{
		"3.5.5":                    true,
		"3.5.6":                    false,
		"3.5.5+vendor.1":           true,
		"3.5.6-rc.0":               true,
		"3.4.9":                    false,
		"":                         false,
		"3.5":                      false,
		"v3.5.5":                   false,
		"3.5.5\t":                  false,
		"\x00\xff":                 false,
		"99999999999999999999.5.5": false,
	} {
		if got := hasIssue(version, "14685"); got != want {
			t.Errorf("hasIssue(%q, 14685) = %t, want %t", version, got, want)
		}
	}
}
