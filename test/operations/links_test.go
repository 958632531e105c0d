// SPDX-License-Identifier: Apache-2.0

//go:build linux

package operations

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	markdownCode    = regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]*`")
	relativeLink    = regexp.MustCompile(`\]\(([^)\s:]+)\)`)
	markdownHeading = regexp.MustCompile(`(?m)^#+ +(.+?) *$`)
	notInAnchor     = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestLinks checks that every relative link in a Markdown file points to an existing file and heading.
func TestLinks(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "git", "ls-files", "*.md")
	cmd.Dir = root
	files, err := cmd.Output()
	must(t, err)

	for file := range strings.FieldsSeq(string(files)) {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			continue // the file was deleted, but the deletion is not committed yet
		}

		prose := markdownCode.ReplaceAllString(string(text), "")
		for _, match := range relativeLink.FindAllStringSubmatch(prose, -1) {
			checkLink(t, file, match[1])
		}
	}
}

func checkLink(t *testing.T, file, link string) {
	t.Helper()
	name, anchor, _ := strings.Cut(link, "#")
	target := filepath.Join(root, file)
	if name != "" {
		target = filepath.Join(filepath.Dir(target), name)
	}

	info, err := os.Stat(target)
	if err != nil {
		t.Errorf("%s: broken link %s", file, link)
		return
	}
	if anchor == "" || info.IsDir() {
		return
	}

	content, err := os.ReadFile(target)
	must(t, err)
	if !hasHeading(string(content), anchor) {
		t.Errorf("%s: the link %s points to a heading that does not exist", file, link)
	}
}

// hasHeading reports whether text has a heading for which GitHub generates the given anchor.
func hasHeading(text, anchor string) bool {
	for _, heading := range markdownHeading.FindAllStringSubmatch(text, -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), "")
		if strings.ReplaceAll(name, " ", "-") == anchor {
			return true
		}
	}
	return false
}
