package restapi

import (
	"errors"
	"fmt"
	"net"
)

// CheckToken says why a bearer token cannot be sent, and never repeats it.
func CheckToken(token string) error {
	if token == "" {
		return errors.New("it is empty")
	}
	for i := range len(token) {
		if token[i] <= ' ' || token[i] >= 0x7f {
			return fmt.Errorf("byte %d is none that a token can hold", i)
		}
	}
	return nil
}

// RefusesHandshake reports whether the server has ended the TLS handshake.
func RefusesHandshake(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error" && handshakeAlert[op.Err.Error()]
}

// handshakeAlert are the alerts that end a connection before any request is
// handled (RFC 8446, section 6.2), by the texts of crypto/tls, whose type for
// them is not exported.
var handshakeAlert = map[string]bool{
	"tls: handshake failure":              true,
	"tls: bad certificate":                true,
	"tls: unsupported certificate":        true,
	"tls: revoked certificate":            true,
	"tls: expired certificate":            true,
	"tls: unknown certificate":            true,
	"tls: unknown certificate authority":  true,
	"tls: access denied":                  true,
	"tls: protocol version not supported": true,
	"tls: insufficient security level":    true,
	"tls: unrecognized name":              true,
	"tls: certificate required":           true,
	"tls: no application protocol":        true,
}
