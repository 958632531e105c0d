// SPDX-License-Identifier: Apache-2.0

package etcdbin

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// Go programs read the clock without libc, so LD_PRELOAD cannot be used to shift it. Instead,
// a build overlay patches the standard library's time.go. This only affects the wall clock, because
// timers, deadlines and time.Since use the monotonic clock.
const (
	clockCall  = "sec, nsec, mono := runtimeNow()"
	clockPatch = clockCall + "\n\tsec, nsec = skewWall(sec, nsec)"
	clockCode  = `

var wallSkew = func() int64 {
	text, _ := syscall.Getenv("` + SkewEnv + `")
	skew, err := ParseDuration(text + "s")
	if text == "" || err != nil {
		return 0
	}
	return int64(skew)
}()

func skewWall(sec int64, nsec int32) (int64, int32) {
	sum := int64(nsec) + wallSkew%1e9
	sec += wallSkew / 1e9
	if sum < 0 {
		sum, sec = sum+1e9, sec-1
	} else if sum >= 1e9 {
		sum, sec = sum-1e9, sec+1
	}
	return sec, int32(sum)
}
`
)

// writeOverlay writes a patched copy of time.go and the overlay file that replaces the
// original with it.
func writeOverlay(ctx context.Context, dir string) (string, error) {
	root, err := run(ctx, dir, "go", "env", "GOROOT")
	if err != nil {
		return "", err
	}

	original := filepath.Join(strings.TrimSpace(root), "src", "time", "time.go")
	text, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}

	const imports = "import (\n"
	source := string(text)
	if !strings.Contains(source, clockCall) || !strings.Contains(source, imports) {
		return "", errors.New("cannot patch time.go in this Go version")
	}

	source = strings.ReplaceAll(source, clockCall, clockPatch)
	source = strings.Replace(source, imports, imports+"\t\"syscall\"\n", 1) + clockCode

	patched := filepath.Join(dir, "time.go.patched")
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{original: patched}})
	if err != nil {
		return "", err
	}

	name := filepath.Join(dir, "overlay.json")
	return name, errors.Join(os.WriteFile(patched, []byte(source), 0o644), os.WriteFile(name, overlay, 0o644))
}
