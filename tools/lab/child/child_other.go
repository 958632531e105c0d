// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package child

import "syscall"

// attributes omits Pdeathsig, because only Linux can kill a child when its parent exits.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
