package restapi

import (
	"errors"
	"fmt"
	"net"
	"strings"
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

// CheckPassword says why the text of a file is not a password alone, and never repeats it.
// Basic authentication allows no control character (RFC 7617, section 2).
func CheckPassword(text string) error {
	begins := func(prefix string) bool { return strings.HasPrefix(text, prefix) }
	switch {
	case begins("\xef\xbb\xbf"), begins("\xff\xfe"), begins("\xfe\xff"):
		return errors.New("it begins with a byte order mark: save it as UTF-8 without one")
	case strings.Contains(text, "-----BEGIN "):
		return errors.New("it holds a key or a certificate, not a password")
	case strings.ContainsAny(text, "\r\n"):
		return errors.New("it has more than one line")
	case strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return errors.New("it holds a control character, as UTF-16 does: save the password alone, as UTF-8")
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
