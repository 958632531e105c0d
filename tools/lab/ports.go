// SPDX-License-Identifier: Apache-2.0

package lab

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
)

// Ports are chosen below the ephemeral range so that an outgoing connection cannot take a killed
// member's port before the member restarts.
const (
	lowestPort  = 10240
	highestPort = 32000
)

// portLocks reserves a lab's ports for the lab's lifetime. Other processes look for free ports at the
// same time, so each reservation is a file lock.
type portLocks struct {
	mu    sync.Mutex
	files []*os.File
}

// reserve locks and returns a port that nothing is listening on.
func (l *portLocks) reserve() (int, error) {
	dir := filepath.Join(os.TempDir(), "etcd-lab-ports")
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return 0, err
	}

	const maxAttempts = 100
	for range maxAttempts {
		port := lowestPort + rand.IntN(highestPort-lowestPort)
		file, err := os.OpenFile(filepath.Join(dir, strconv.Itoa(port)), os.O_CREATE|os.O_RDWR, 0o666)
		if err != nil {
			return 0, err
		}

		locked := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
		if !locked || !canListen(port) {
			file.Close()
			continue
		}

		l.mu.Lock()
		l.files = append(l.files, file)
		l.mu.Unlock()
		return port, nil
	}
	return 0, errors.New("no free port")
}

func canListen(port int) bool {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return false
	}
	listener.Close()
	return true
}

// FreeAddress returns a loopback address that nothing is listening on. The address stays reserved
// until release is called.
func FreeAddress() (address string, release func(), err error) {
	locks := &portLocks{}
	port, err := locks.reserve()
	return fmt.Sprintf("127.0.0.1:%d", port), locks.release, err
}

func (l *portLocks) release() {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, file := range l.files {
		file.Close()
	}
	l.files = nil
}

func (l *Lab) url(port int) string {
	if l.options.TLS == Plain {
		return fmt.Sprintf("http://127.0.0.1:%d", port)
	}
	return fmt.Sprintf("https://127.0.0.1:%d", port)
}
