package stores

import (
	"context"
	"net"
	"net/netip"
	"strings"
)

// fakeDNS maps a host to its addresses, and an address to its names. Spaces separate the values.
type fakeDNS map[string]string

func (d fakeDNS) LookupAddr(_ context.Context, key string) ([]string, error) {
	if d[key] == "" {
		return nil, &net.DNSError{Err: "no such host", Name: key, IsNotFound: true}
	}
	return strings.Fields(d[key]), nil
}

func (d fakeDNS) LookupNetIP(ctx context.Context, _, host string) (all []netip.Addr, err error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	values, err := d.LookupAddr(ctx, host)
	for _, value := range values {
		all = append(all, netip.MustParseAddr(value))
	}
	return all, err
}

// WithDNS finds canonical host names only in records, which have the form of fakeDNS.
func WithDNS(records map[string]string) Option {
	return func(o *options) error {
		o.dns = fakeDNS(records)
		return nil
	}
}
