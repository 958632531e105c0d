// SPDX-License-Identifier: Apache-2.0

// Package etcdbin provides etcd release binaries for tests. Each binary is built on first use,
// except for etcd 3.4, which is extracted from Debian's packages. The binaries are cached in the
// git-ignored .tools directory, or in $ETCDOPS_TOOLS.
package etcdbin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// Names of the binaries in an etcd release.
const (
	Etcd    = "etcd"
	Etcdctl = "etcdctl"
	Etcdutl = "etcdutl"
)

// A version that ends in SkewSuffix is built with a patched clock. Its wall clock is shifted by the
// number of seconds in the environment variable named by SkewEnv.
const (
	SkewSuffix = "-skew"
	SkewEnv    = "GO_WALL_SKEW_SECONDS"
)

var versionPattern = regexp.MustCompile(`^3\.\d{1,3}\.\d{1,3}(` + SkewSuffix + `)?$`)

// Versions returns the versions that the tests use, oldest first.
func Versions() []string { return []string{"3.4.23", "3.5.35", "3.6.16", "3.7.3"} }

// Path returns the path of an etcd binary, building it first if necessary. The version has the
// form 3.6.16 or 3.6.16-skew.
func Path(ctx context.Context, version, program string) (string, error) {
	if !versionPattern.MatchString(version) {
		return "", fmt.Errorf("invalid etcd version %q", version)
	}

	tools, err := toolsDir()
	if err != nil {
		return "", err
	}

	target := filepath.Join(tools, "etcd", version, program)
	if _, err := os.Stat(target); err == nil {
		return target, nil
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return "", err
	}

	// Test packages run in parallel, and may need the same program.
	unlock, err := lock(ctx, filepath.Join(tools, "etcd", "."+version+".lock"))
	if err != nil {
		return "", fmt.Errorf("wait for etcd %s: %w", version, err)
	}
	defer unlock()
	if _, err := os.Stat(target); err == nil { // another process has built it
		return target, nil
	}

	fmt.Fprintf(os.Stderr, "Building %s %s. This only happens once.\n", program, version)
	work, err := os.MkdirTemp(filepath.Join(tools, "etcd"), ".work-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)

	build := buildProgram
	if strings.HasPrefix(version, "3.4.") {
		build = unpackProgram
	}
	built, err := build(ctx, work, version, program)
	if err != nil {
		return "", fmt.Errorf("build %s %s: %w", program, version, err)
	}
	return target, os.Rename(built, target)
}

// toolsDir returns $ETCDOPS_TOOLS, or .tools in the repository that contains the working directory
// or this program.
func toolsDir() (string, error) {
	if dir := os.Getenv("ETCDOPS_TOOLS"); dir != "" {
		return filepath.Abs(dir)
	}

	working, err := os.Getwd()
	if err != nil {
		return "", err
	}
	program, err := os.Executable()
	if err != nil {
		return "", err
	}

	for _, dir := range []string{working, filepath.Dir(program)} {
		for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			text, _ := os.ReadFile(filepath.Join(dir, "go.mod"))
			if strings.HasPrefix(string(text), "module github.com/etcdops/etcdops\n") {
				return filepath.Join(dir, ".tools"), nil
			}
		}
	}
	return "", errors.New("not inside the etcdops repository: set $ETCDOPS_TOOLS")
}

// lock locks a file until unlock is called or the process ends.
func lock(ctx context.Context, name string) (unlock func(), err error) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}

	for {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { file.Close() }, nil
		}

		select {
		case <-ctx.Done():
			file.Close()
			return nil, errors.Join(ctx.Err(), err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// buildProgram builds a program from its module. `go install` rejects modules with replace
// directives, such as etcd's, so the program is built as a tool of a temporary module.
func buildProgram(ctx context.Context, work, version, program string) (string, error) {
	release := strings.TrimSuffix(version, SkewSuffix)
	module := "go.etcd.io/etcd/" + program + "/v3"
	if program == Etcd {
		module = "go.etcd.io/etcd/server/v3"
	}

	target := filepath.Join(work, program)
	build := []string{"go", "build", "-trimpath", "-o", target}
	if version != release {
		overlay, err := writeOverlay(ctx, work)
		if err != nil {
			return "", fmt.Errorf("patch the clock: %w", err)
		}
		build = append(build, "-overlay", overlay)
	}

	steps := [][]string{
		{"go", "mod", "init", "w"},
		{"go", "get", "-tool", module + "@v" + release},
		append(build, module),
	}
	for _, step := range steps {
		if _, err := run(ctx, work, step...); err != nil {
			return "", err
		}
	}
	return target, nil
}

// unpackProgram extracts an etcd 3.4 program from Debian's package, without installing the
// package. etcd 3.4 was not published as Go modules.
func unpackProgram(ctx context.Context, work, version, program string) (string, error) {
	name := "etcd-client"
	if program == Etcd {
		name = "etcd-server"
	}

	// By default, apt drops root privileges and is then unable to write to this directory.
	download := []string{"apt-get", "-q", "-o", "APT::Sandbox::User=root", "download", name}
	if _, err := run(ctx, work, download...); err != nil { // the package lists may be missing or too old
		if _, updateErr := run(ctx, work, "apt-get", "-q", "update"); updateErr != nil {
			return "", errors.Join(err, updateErr)
		}
		if _, err := run(ctx, work, download...); err != nil {
			return "", err
		}
	}

	found, err := filepath.Glob(filepath.Join(work, name+"_"+version+"-*.deb"))
	if err != nil || len(found) != 1 {
		return "", fmt.Errorf("this distribution has no %s %s", name, version)
	}

	_, err = run(ctx, work, "dpkg", "-x", found[0], "root")
	return filepath.Join(work, "root", "usr", "bin", program), err
}

// run runs a command without the Go settings of the calling environment, and returns its output.
func run(ctx context.Context, dir string, command ...string) (string, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PWD="+dir, "GOFLAGS=-buildvcs=false", "GOWORK=off", "CGO_ENABLED=0",
		"GOOS=", "GOARCH=", "GOEXPERIMENT=", "DEBIAN_FRONTEND=noninteractive")

	output, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, exit.Stderr)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", strings.Join(command, " "), err)
	}
	return string(output), nil
}
