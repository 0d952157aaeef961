//go:build volume && linux

package volume

import (
	"encoding/binary"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// A link is a tun device that returns each packet after half a round trip, with its addresses exchanged.
// A client that connects to the far address therefore reaches a server that listens on the near one.
type link struct {
	lab.Listener
	roundTrip atomic.Int64
	// received counts the bytes of the IP packets that come from serverPort.
	received, serverPort atomic.Int64
}

// requireOwnNetwork refuses to change the machine's network, whose loopback is up before the first test.
var requireOwnNetwork = sync.OnceValue(func() error {
	devices, err := net.Interfaces()
	for _, device := range devices {
		if device.Flags&net.FlagUp != 0 {
			return fmt.Errorf("device %s is up, so this is not a new network namespace: use make volume or make bench-copy", device.Name)
		}
	}
	return err
})

func newLink(t testing.TB, name string, subnet int) *link {
	t.Helper()
	must(t, requireOwnNetwork())
	l := &link{
		Name: name, Protocol: "PLAINTEXT", Host: fmt.Sprintf("10.77.%d.1", subnet), Advertised: fmt.Sprintf("10.77.%d.2", subnet),
	}
	device, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	must(t, err)
	request, err := unix.NewIfreq(name)
	must(t, err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	must(t, unix.IoctlIfreq(device, unix.TUNSETIFF, request))
	// With segmentation offload, a packet has up to 64 KiB, and the link takes little processor time.
	must(t, unix.IoctlSetInt(device, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4))
	for _, command := range []string{
		"link set lo up",
		"address add " + l.Host + " dev " + name,
		"link set " + name + " txqueuelen 20000 up",
		"route add " + l.Advertised + " dev " + name + " congctl cubic",
	} {
		if out, err := exec.Command("ip", strings.Fields(command)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v\n%s", command, err, out)
		}
	}
	var closed atomic.Bool
	var forwarding sync.WaitGroup
	forwarding.Go(func() { l.forward(device, &closed) })
	t.Cleanup(func() {
		closed.Store(true)
		forwarding.Wait()
		unix.Close(device)
	})
	return l
}

const virtioHeader, ipHeader = 10, 20

type packet struct {
	due  time.Time
	size int
	data [66 << 10]byte
}

// forward runs on a thread with a high priority, so that busy JVMs do not lengthen the delay.
func (l *link) forward(device int, closed *atomic.Bool) {
	runtime.LockOSThread()
	unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), -10)
	unused := sync.Pool{New: func() any { return new(packet) }}
	var queue []*packet
	for !closed.Load() {
		wait := 100 * time.Millisecond
		if len(queue) > 0 {
			wait = time.Until(queue[0].due)
		}
		if wait <= 0 {
			unix.Write(device, queue[0].data[:queue[0].size]) // TCP repeats a packet that is lost
			unused.Put(queue[0])
			queue = queue[1:]
			continue
		}
		p := unused.Get().(*packet)
		if p.read(device) {
			if port := binary.BigEndian.Uint16(p.data[virtioHeader+ipHeader:]); int64(port) == l.serverPort.Load() {
				l.received.Add(int64(p.size - virtioHeader))
			}
			p.due = time.Now().Add(time.Duration(l.roundTrip.Load()) / 2)
			queue = append(queue, p)
			continue
		}
		unused.Put(p)
		unix.Ppoll([]unix.PollFd{{Fd: int32(device), Events: unix.POLLIN}}, new(unix.NsecToTimespec(int64(wait))), nil)
	}
}

// read reads an IPv4 packet, and exchanges its addresses. That does not change its checksums.
func (p *packet) read(device int) bool {
	p.size, _ = unix.Read(device, p.data[:])
	header := p.data[virtioHeader:]
	if p.size <= 0 || header[0]>>4 != 4 {
		return false
	}
	source := [4]byte(header[12:16])
	copy(header[12:16], header[16:20])
	copy(header[16:20], source[:])
	return true
}
