package connectrest

import (
	"crypto/x509"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// unreachable returns [ErrUnreachable], with advice if the cause is a failed TLS handshake.
func unreachable(cause error) error {
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](cause); untrusted {
		return hint.Usually(ErrUnreachable, "set the server's CA: {set:connect.caFile}")
	}
	if restapi.RefusesHandshake(cause) {
		return hint.Usually(ErrUnreachable, "give a client certificate that the server trusts: {set:connect.certFile}")
	}
	return ErrUnreachable
}
