//go:build !linux

package harness

import (
	"errors"
	"fmt"
	"net"
)

// reserve only checks that the port is free at this moment.
func reserve(wanted int) (port int, release func(), err error) {
	l, err := net.Listen("tcp4", loopback(wanted))
	if err != nil {
		return 0, nil, fmt.Errorf("looking for a free port: %w", err)
	}
	addr, ok := l.Addr().(*net.TCPAddr)
	if !ok {
		return 0, nil, errors.Join(fmt.Errorf("a TCP listener has the address type %T", l.Addr()), l.Close())
	}
	return addr.Port, func() {}, l.Close()
}
