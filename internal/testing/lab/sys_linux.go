package lab

import "syscall"

// procAttr lets the kernel kill a JVM whose test binary is gone, whatever ended it.
func procAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
