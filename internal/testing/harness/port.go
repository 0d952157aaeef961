package harness

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"testing"
)

// ReservePort returns a free loopback port. Until release is called, only a server that asks for it by number
// gets it, such as a broker that restarts. On systems other than Linux, another program can still take it.
func ReservePort() (port int, release func(), err error) { return reserve(0) }

// ClosedAddress returns a loopback address that refuses connections. It is reserved, as by [ReservePort],
// until the test ends, so the test can start a server on it at any time.
func ClosedAddress(t testing.TB) string {
	t.Helper()
	return hold(t, 0)
}

// KeepClosed reserves the port of a server that the test has just closed, given its address or its HTTP URL.
// Otherwise a server of another test can get that port, and answer this test's clients. This works only on Linux.
func KeepClosed(t testing.TB, address string) {
	t.Helper()
	parsed, err := netip.ParseAddrPort(strings.TrimPrefix(address, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	hold(t, int(parsed.Port()))
}

// Brokers is an in-memory Kafka cluster.
type Brokers interface {
	ListenAddrs() []string
	Close()
}

// CloseBrokers closes a cluster, and calls [KeepClosed] for each of its brokers.
func CloseBrokers(t testing.TB, cluster Brokers) {
	t.Helper()
	addresses := cluster.ListenAddrs() // a closed cluster does not report them
	cluster.Close()
	for _, address := range addresses {
		KeepClosed(t, address)
	}
}

func hold(t testing.TB, wanted int) (address string) {
	t.Helper()
	// This waits because a child process that is starting can briefly keep a closed server's socket open.
	Eventually(t, func() error {
		port, release, err := reserve(wanted)
		if err != nil {
			return fmt.Errorf("reserve %s: %w", loopback(wanted), err)
		}
		t.Cleanup(release)
		address = loopback(port)
		return nil
	})
	return address
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
