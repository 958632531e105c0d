// SPDX-License-Identifier: Apache-2.0

//go:build linux

package operations

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// prelude puts the reader on db1, where the programs would find the local member by themselves.
const prelude = `<!-- lab
export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379
mkdir -p /var/lib/etcd
-->
`

var (
	faultBlock    = regexp.MustCompile(`(?ms)^<!-- lab\n.*?^-->\n`)
	remediatorRun = regexp.MustCompile(`(?m)^etcd_remediator run .*`)

	// commandFirst matches a title, at most one line of text, and a shell block.
	commandFirst = regexp.MustCompile("^# \\w+\n\n(.+\n\n)?(<!--.*-->\n)?```sh\n")
)

// readRunbooks returns the text of each alert's runbook.
func readRunbooks(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "docs", "runbooks", "Etcd*.md"))
	must(t, err)

	runbooks := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		runbooks[strings.TrimSuffix(filepath.Base(file), ".md")] = string(text)
	}
	return runbooks
}

// TestRunbooks runs a runbook's commands while the alert's fault is present. The runbook's first
// hidden block causes the fault and runs before all other blocks. Every critical alert has one.
func TestRunbooks(t *testing.T) {
	tested := 0
	for alert, text := range readRunbooks(t) {
		fault := faultBlock.FindString(text)
		if fault == "" {
			continue
		}

		// The lab's members do not use TLS by default, and there is no terminal on which to confirm a run.
		page := strings.Replace(text, fault, "", 1)
		page = strings.ReplaceAll(page, "https://10.0.0.", "http://10.0.0.")
		page = remediatorRun.ReplaceAllString(page, "$0 --yes")

		tested++
		t.Run(alert, func(t *testing.T) {
			t.Parallel()
			runPage(t, prelude+fault+page)
		})
	}

	if tested < 8 {
		t.Errorf("only %d runbooks are tested", tested)
	}
}

func TestRunbooksAreShortAndStartWithACommand(t *testing.T) {
	const maxAverageWords = 250

	runbooks := readRunbooks(t)
	words := 0
	for alert, text := range runbooks {
		words += len(strings.Fields(text))
		if !commandFirst.MatchString(text) {
			t.Errorf("%s does not start with a command", alert)
		}
	}

	if words > maxAverageWords*len(runbooks) {
		t.Errorf("the runbooks average %d words, want at most %d", words/len(runbooks), maxAverageWords)
	}
}
