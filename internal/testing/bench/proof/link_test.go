//go:build slow && e2e && linux

package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const roundTrip = 40 * time.Millisecond

// A link stands for the network between two data centres. It delays every byte by half a round
// trip in each direction, and a new connection by one more round trip. It has no TCP window, no
// loss and no bandwidth limit.
type link struct {
	requests, fetches atomic.Int64 // that clients have sent
	received          atomic.Int64 // the bytes that brokers have sent
	instant           atomic.Bool  // the link only counts, and delays nothing

	t       testing.TB // its end closes the connections
	wg      sync.WaitGroup
	buffers sync.Pool
}

type chunkBuffer [256 << 10]byte

// A chunk is the result of one read, on its way through the link.
type chunk struct {
	buffer *chunkBuffer
	size   int
	due    time.Time
}

// chunksInFlight is far more than loopback delivers in half a round trip.
const chunksInFlight = 4096

// newLink returns a link that works until the end of t.
func newLink(t testing.TB) *link {
	l := &link{t: t, buffers: sync.Pool{New: func() any { return new(chunkBuffer) }}}
	t.Cleanup(l.wg.Wait)
	return l
}

// front returns an address at which clients reach the broker through the link.
func (l *link) front(_, broker string) (string, error) {
	listener, err := new(net.ListenConfig).Listen(l.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(l.t.Context(), func() { _ = listener.Close() })
	l.wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			l.wg.Go(func() { l.serve(client, broker) })
		}
	})
	return listener.Addr().String(), nil
}

// serve carries one connection until either end closes it.
func (l *link) serve(client net.Conn, address string) {
	// The kernel has already completed the handshake, so the first request waits in its place.
	established := time.Now().Add(roundTrip)
	defer client.Close()
	broker, err := new(net.Dialer).DialContext(l.t.Context(), "tcp", address)
	if err != nil {
		return
	}
	defer broker.Close()
	defer context.AfterFunc(l.t.Context(), func() { _ = client.Close() })()
	var wg sync.WaitGroup
	wg.Go(func() { l.carry(broker, io.TeeReader(client, &requestCounter{link: l}), established) })
	l.carry(client, io.TeeReader(broker, byteCounter{&l.received}), established)
	wg.Wait()
}

// carry copies one direction, and then closes to. It keeps reading while earlier bytes wait.
func (l *link) carry(to io.WriteCloser, from io.Reader, established time.Time) {
	inFlight := make(chan chunk, chunksInFlight)
	go func() {
		defer close(inFlight)
		for {
			buffer, _ := l.buffers.Get().(*chunkBuffer)
			size, err := from.Read(buffer[:])
			inFlight <- chunk{buffer, size, time.Now().Add(max(time.Until(established), 0) + roundTrip/2)}
			if err != nil {
				return
			}
		}
	}()
	for c := range inFlight {
		if !l.instant.Load() {
			time.Sleep(time.Until(c.due))
		}
		if _, err := to.Write(c.buffer[:c.size]); err != nil {
			_ = to.Close() // the other direction then ends, and closes from
		}
		l.buffers.Put(c.buffer)
	}
	_ = to.Close()
}

type byteCounter struct{ total *atomic.Int64 }

func (c byteCounter) Write(p []byte) (int, error) {
	c.total.Add(int64(len(p)))
	return len(p), nil
}

// requestCounter counts the Kafka requests in the bytes of one connection.
type requestCounter struct {
	link   *link
	header []byte // what has arrived of a request's size and API key
	rest   int    // the bytes of the current request that follow its header
}

func (c *requestCounter) Write(p []byte) (int, error) {
	const sizeBytes, keyBytes = 4, 2
	for b := p; len(b) > 0; {
		if n := min(c.rest, len(b)); n > 0 {
			b, c.rest = b[n:], c.rest-n
			continue
		}
		if b, c.header = b[1:], append(c.header, b[0]); len(c.header) < sizeBytes+keyBytes {
			continue
		}
		c.link.requests.Add(1)
		if kmsg.Key(binary.BigEndian.Uint16(c.header[sizeBytes:])) == kmsg.Fetch {
			c.link.fetches.Add(1)
		}
		c.rest, c.header = int(binary.BigEndian.Uint32(c.header))-keyBytes, c.header[:0]
	}
	return len(p), nil
}

func TestLinkDelaysAndCountsRequests(t *testing.T) {
	l := newLink(t)
	echo, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	l.wg.Go(func() {
		if conn, err := echo.Accept(); err == nil {
			_, _ = io.Copy(conn, conn)
			_ = conn.Close()
		}
	})
	address, err := l.front("", echo.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for i, key := range []kmsg.Key{kmsg.Metadata, kmsg.Fetch, kmsg.ListOffsets} {
		request := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(nil, 2+1<<20), uint16(key))
		request = append(request, bytes.Repeat([]byte{0, 1, 2, byte(i)}, 1<<18)...)
		if _, err := conn.Write(request); err != nil {
			t.Fatal(err)
		}
		response := make([]byte, len(request))
		if _, err := io.ReadFull(conn, response); err != nil || !bytes.Equal(response, request) {
			t.Fatalf("request %d: want its bytes back unchanged; error: %v", i, err)
		}
		if took, least := time.Since(began), time.Duration(i+2)*roundTrip; took < least {
			t.Errorf("the handshake and %d requests took %s, want at least %s", i+1, took, least)
		}
	}
	if requests, fetches := l.requests.Load(), l.fetches.Load(); requests != 3 || fetches != 1 {
		t.Errorf("counted %d requests and %d fetches, want 3 and 1", requests, fetches)
	}
	if received, want := l.received.Load(), int64(3*(6+1<<20)); received != want {
		t.Errorf("counted %d received bytes, want %d", received, want)
	}
}
