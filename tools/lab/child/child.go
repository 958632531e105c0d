// SPDX-License-Identifier: Apache-2.0

// Package child runs processes that do not outlive their parent, no matter how it exits.
package child

import (
	"errors"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// Process is a running process. It is the leader of its own process group, so that
// Ctrl-C on a terminal reaches the parent first.
type Process struct {
	*exec.Cmd
	done chan struct{}
}

// starter starts all processes from a single locked thread. The kernel kills a child when the
// thread that started it exits, and Go may terminate other threads at any time.
var starter = sync.OnceValue(func() func(*exec.Cmd) error {
	commands := make(chan *exec.Cmd)
	results := make(chan error)
	go func() {
		runtime.LockOSThread()
		for cmd := range commands {
			results <- cmd.Start()
		}
	}()

	var mu sync.Mutex
	return func(cmd *exec.Cmd) error {
		mu.Lock()
		defer mu.Unlock()
		commands <- cmd
		return <-results
	}
})

// Start starts a command in a new process group. It overwrites cmd.SysProcAttr.
func Start(cmd *exec.Cmd) (*Process, error) {
	cmd.SysProcAttr = attributes()
	if err := starter()(cmd); err != nil {
		return nil, err
	}

	p := &Process{Cmd: cmd, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // the exit status is in ProcessState
	}()
	return p, nil
}

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Ended reports whether the process has exited.
func (p *Process) Ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Signal sends a signal to the process group. It does nothing once the process has exited.
func (p *Process) Signal(signal syscall.Signal) error {
	if p.Ended() {
		return nil // the kernel may have reused the process ID
	}
	if err := syscall.Kill(-p.Process.Pid, signal); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

// Kill kills the process and waits for it to exit.
func (p *Process) Kill() error {
	err := p.Signal(syscall.SIGKILL)
	<-p.done
	return err
}

// Stop sends SIGTERM and waits for the process to exit. If it is still running after the grace
// period, Stop kills it and returns an error.
func (p *Process) Stop(grace time.Duration) error {
	// A stopped process handles SIGTERM only after SIGCONT.
	err := errors.Join(p.Signal(syscall.SIGTERM), p.Signal(syscall.SIGCONT))
	select {
	case <-p.done:
		return err
	case <-time.After(grace):
		return errors.Join(err, p.Kill(), errors.New("killed after "+grace.String()))
	}
}
