package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

// Network carries the program's connections to the brokers of both clusters, through proxies that can inject
// faults. The zero value has no links yet.
type Network struct {
	Source, Target *Link
}

// Link is one proxy.
type Link struct{ proxy *toxiproxy.Proxy }

// Front is [lab.Options.Front]. It puts a link in front of a broker's listener.
func (n *Network) Front(name, address string) (advertised string, err error) {
	l, err := NewLink(name, address)
	if err != nil {
		return "", err
	}
	switch name {
	case "source":
		n.Source.Close()
		n.Source = l
	case "target":
		n.Target.Close()
		n.Target = l
	default:
		return "", fmt.Errorf("no broker is named %q", name)
	}
	return l.Address(), nil
}

// Close ends both links.
func (n *Network) Close() {
	n.Source.Close()
	n.Target.Close()
}

// NewLink listens on a port of its own and forwards to an address.
func NewLink(name, address string) (*Link, error) {
	server := toxiproxy.NewServer(toxiproxy.NewMetricsContainer(prometheus.NewRegistry()), zerolog.Nop())
	l := &Link{toxiproxy.NewProxy(server, name, "127.0.0.1:0", address)}
	if err := l.proxy.Start(); err != nil {
		return nil, fmt.Errorf("proxy before %s: %w", name, err)
	}
	return l, nil
}

// Address is host:port.
func (l *Link) Address() string { return l.proxy.Listen }

// Close ends the link and its connections. It does nothing for a nil link.
func (l *Link) Close() {
	if l != nil {
		l.proxy.Stop()
	}
}

// Toxic is a fault of a connection, in toxiproxy's terms.
type Toxic struct {
	Type       string           `json:"type"`
	Stream     string           `json:"stream"` // upstream: what the program sends; downstream: what it gets
	Attributes map[string]int64 `json:"attributes"`
}

// AddToxic applies a fault to all connections of the link.
func (l *Link) AddToxic(t Toxic) error {
	text, err := json.Marshal(t)
	if err != nil {
		return err
	}
	if _, err := l.proxy.Toxics.AddToxicJson(strings.NewReader(string(text))); err != nil {
		return fmt.Errorf("toxic %s: %w", text, err)
	}
	return nil
}

// RemoveToxics removes all faults from the link.
func (l *Link) RemoveToxics(ctx context.Context) { l.proxy.Toxics.ResetToxics(ctx) }
