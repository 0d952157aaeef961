package harness

import (
	"fmt"
	"os"
	"syscall"
)

// reserve binds a socket that never listens, so the kernel does not hand the port out as an ephemeral
// port. A server can still listen on it by number, because both sockets set SO_REUSEADDR.
func reserve(wanted int) (port int, release func(), err error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, os.NewSyscallError("socket", err)
	}
	release = func() { _ = syscall.Close(fd) }
	defer func() {
		if err != nil {
			release()
		}
	}()
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return 0, nil, os.NewSyscallError("setsockopt", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Port: wanted, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return 0, nil, os.NewSyscallError("bind", err)
	}
	addr, err := syscall.Getsockname(fd)
	if err != nil {
		return 0, nil, os.NewSyscallError("getsockname", err)
	}
	inet4, ok := addr.(*syscall.SockaddrInet4)
	if !ok {
		return 0, nil, fmt.Errorf("getsockname: an IPv4 socket has the address type %T", addr)
	}
	return inet4.Port, release, nil
}
