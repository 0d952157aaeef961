package life

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file holds the network in memory. No connection of a life leaves the process.

var (
	listeners sync.Map // of all lives, by address
	networks  atomic.Int64

	errRefused = errors.New("connection refused")
)

// A network holds the servers of one life, and the program that is running there.
type network struct {
	id      int64
	program atomic.Pointer[process]
	// marksProgram makes the program's requests known to the brokers: see [marked].
	marksProgram atomic.Bool
}

func newNetwork() *network { return &network{id: networks.Add(1)} }

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

type listener struct {
	network *network
	address address
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

// listenAs returns a function that listens under a host name, whatever address it is given.
func (n *network) listenAs(host string) func(_, _ string) (net.Listener, error) {
	return func(_, _ string) (net.Listener, error) {
		l := &listener{network: n, address: address(fmt.Sprintf("%s-%d.test:9000", host, n.id)), conns: make(chan net.Conn), closed: make(chan struct{})}
		listeners.Store(string(l.address), l)
		return l, nil
	}
}

func (l *listener) Addr() net.Addr { return l.address }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() {
		listeners.Delete(string(l.address))
		close(l.closed)
	})
	return nil
}

func listenerAt(to string) (*listener, error) {
	found, ok := listeners.Load(to)
	if !ok {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: address(to), Err: errRefused}
	}
	return found.(*listener), nil
}

// dial connects the test itself.
func dial(ctx context.Context, _, to string) (net.Conn, error) {
	l, err := listenerAt(to)
	if err != nil {
		return nil, err
	}
	server, client := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, errRefused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// dialAsCopier connects the worker or the job.
func dialAsCopier(ctx context.Context, network, to string) (net.Conn, error) {
	conn, err := dial(ctx, network, to)
	if err != nil {
		return nil, err
	}
	return &pacedConn{Conn: conn}, nil
}

// A pacedConn delays a client that repeats a request at once, as a consumer of a deleted topic does. The virtual clock would not advance otherwise.
type pacedConn struct {
	net.Conn
	at       time.Time
	requests int // at that time
}

func (c *pacedConn) Write(request []byte) (int, error) {
	if c.requests == 20 {
		time.Sleep(500 * time.Millisecond)
	}
	if now := time.Now(); now.After(c.at) {
		c.at = now
		c.requests = 0
	}
	c.requests++
	return c.Conn.Write(request)
}

// dialAsProgram connects the program that is running in the server's life.
func dialAsProgram(ctx context.Context, network, to string) (net.Conn, error) {
	l, err := listenerAt(to)
	if err != nil {
		return nil, err
	}
	p := l.network.program.Load()
	if p == nil || p.isKilled() {
		return nil, errRefused
	}
	conn, err := dial(ctx, network, to)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = append(p.conns, conn)
	return &programConn{Conn: conn, network: l.network, process: p}, nil
}

// A process is one run of the program. It can be killed at a request.
type process struct {
	// The process is killed when it has sent killAfterWrites requests that change something, and then
	// killAfterRequests of any kind. onKill is nil if it is never killed.
	killAfterWrites, killAfterRequests int
	onKill                             func()

	mu      sync.Mutex
	killed  bool
	conns   []net.Conn
	changes []string // its requests to Connect that change something, such as "PUT /connectors/copy/stop"
}

func (p *process) isKilled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed
}

// allows notes a request, and reports whether the process lives to send it.
func (p *process) allows(request []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.onKill != nil && !p.killed && p.killAfterWrites == 0 {
		p.killed = p.killAfterRequests == 0
		p.killAfterRequests--
		if p.killed {
			p.onKill()
		}
	}
	if p.killed {
		return false
	}
	change := changeOf(request)
	if change != "" {
		p.changes = append(p.changes, change)
	}
	if (change != "" || isProduce(request)) && p.killAfterWrites > 0 {
		p.killAfterWrites--
	}
	return true
}

// exit closes the connections, as the operating system does.
func (p *process) exit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.conns {
		_ = conn.Close() // a pipe has no error
	}
}

// changeOf returns the method and the path of an HTTP request that changes a connector, or "".
func changeOf(request []byte) string {
	for _, method := range []string{"PUT", "POST", "PATCH", "DELETE"} {
		if bytes.HasPrefix(request, []byte(method+" /connectors")) {
			line, _, _ := strings.Cut(string(request), " HTTP/")
			line, _, _ = strings.Cut(line, "?")
			return line
		}
	}
	return ""
}

func isProduce(request []byte) bool {
	const key = 4 // the offset of the API key, after the length
	return len(request) > key+1 && request[key] == 0 && kmsg.Key(request[key+1]) == kmsg.Produce
}

type programConn struct {
	net.Conn
	network *network
	process *process
}

func (c *programConn) Write(request []byte) (int, error) {
	if !c.process.allows(request) {
		return 0, net.ErrClosed
	}
	if c.network.marksProgram.Load() {
		n, err := c.Conn.Write(marked(request))
		return min(n, len(request)), err
	}
	return c.Conn.Write(request)
}

// topicReads are the requests that a login without ACLs on a topic may not make.
var topicReads = []kmsg.Key{kmsg.Metadata, kmsg.ListOffsets, kmsg.Fetch, kmsg.OffsetForLeaderEpoch, kmsg.DescribeConfigs, kmsg.DescribeProducers}

// marked adds an empty tagged field to a request of topicReads, because a fault of kfake
// sees neither the login nor the client id. Brokers ignore a tag that they do not know.
func marked(request []byte) []byte {
	const (
		lengthSize = 4
		headerSize = 8 // the length, the API key and the version
		tag        = 99
	)
	if len(request) <= headerSize || int(binary.BigEndian.Uint32(request)) != len(request)-lengthSize {
		return request
	}
	key := kmsg.Key(binary.BigEndian.Uint16(request[lengthSize:]))
	last := len(request) - 1 // the number of tagged fields, in the versions that the brokers support
	if !slices.Contains(topicReads, key) || request[last] != 0 {
		return request
	}
	longer := slices.Concat(request[:last], []byte{1, tag, 0})
	binary.BigEndian.PutUint32(longer, uint32(len(longer)-lengthSize))
	return longer
}

// isMarked reports whether a request of topicReads has the field that [marked] adds.
func isMarked(r kmsg.Request) bool {
	tags, _ := reflect.TypeAssert[kmsg.Tags](reflect.ValueOf(r).Elem().FieldByName("UnknownTags"))
	return tags.Len() > 0
}
