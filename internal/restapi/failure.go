package restapi

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
)

// A Failure holds the parts of the error text of a failed request.
type Failure struct {
	Method, URL string
	Status      int // 0 if there was no response
	Message     string
	Cause       error
	Attempts    int
	Hint        string
}

// String names the request, the response, the cause and the hint, in that order.
func (f Failure) String() string {
	text := f.Method + " " + f.URL
	if f.Status != 0 {
		text += fmt.Sprintf(": status %d", f.Status)
		if f.Message != "" {
			text += ": " + f.Message
		}
	}
	if f.Cause != nil {
		text += ": " + f.Cause.Error()
	}
	if f.Attempts > 1 {
		text += fmt.Sprintf(" (after %d attempts)", f.Attempts)
	}
	if f.Hint != "" {
		text += "; " + f.Hint
	}
	return text
}

// NonNil returns the errors that are not nil, for an Unwrap method.
func NonNil(errs ...error) []error {
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// AddCause appends err to cause, which may be nil.
func AddCause(cause, err error) error {
	if cause == nil {
		return err
	}
	return fmt.Errorf("%w: %w", cause, err)
}

// NotConnected reports whether err is a failure of TLS, DNS or dialing, after which no
// request was sent. The hint, which may be empty, uses peer as its word for the server.
func NotConnected(err error, peer string) (retry Retry, hint string, ok bool) {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return Never, "the CA that signed the " + peer + "'s certificate is not trusted: add the CA certificate to this client's configuration", true
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return Never, "the " + peer + "'s certificate does not match the host of the base URL, has expired, or is not valid yet", true
	}
	if RefusesHandshake(err) {
		return Never, "the " + peer + " refused the TLS handshake: it may require a client certificate", true
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return Never, "the " + peer + " speaks plain HTTP: use http:// in the base URL", true
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		if dns.IsNotFound {
			return Quickly, "", true
		}
		return Patiently, "", true
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && (op.Op == "dial" || op.Op == "proxyconnect") {
		return Patiently, "", true
	}
	return Never, "", false
}

// RefusesHandshake reports whether the server has ended the TLS handshake.
func RefusesHandshake(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error" && slices.Contains(handshakeAlerts, op.Err.Error())
}

// handshakeAlerts lists the alerts that end a connection before any request is handled
// (RFC 8446, section 6.2). They are crypto/tls's error texts, because its alert type is
// not exported.
var handshakeAlerts = []string{
	"tls: handshake failure",
	"tls: bad certificate",
	"tls: unsupported certificate",
	"tls: revoked certificate",
	"tls: expired certificate",
	"tls: unknown certificate",
	"tls: unknown certificate authority",
	"tls: access denied",
	"tls: protocol version not supported",
	"tls: insufficient security level",
	"tls: unrecognized name",
	"tls: certificate required",
	"tls: no application protocol",
}
