package harness

import (
	"errors"
	"net"
	"net/http/httptest"
	"syscall"
	"testing"
)

func TestClosedPortsRefuseConnectionsAndStayTaken(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	KeepClosed(t, server.URL)
	// If a bind without SO_REUSEADDR fails, the kernel does not hand the port out as an ephemeral port either.
	exclusive := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var set error
		err := c.Control(func(fd uintptr) { set = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 0) })
		return errors.Join(err, set)
	}}
	for _, address := range []string{server.Listener.Addr().String(), ClosedAddress(t)} {
		if _, err := new(net.Dialer).DialContext(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("connect to %s: got %v, want a refusal", address, err)
		}
		if _, err := exclusive.Listen(t.Context(), "tcp", address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("listen on %s: got %v, want the port to be taken", address, err)
		}
	}
}
