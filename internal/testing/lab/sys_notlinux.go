//go:build !linux

package lab

import "syscall"

// procAttr: only Linux ends a child with its parent. Elsewhere an interrupt reaches the JVMs by the terminal, whose
// foreground group they share with the tests.
func procAttr() *syscall.SysProcAttr { return nil }
