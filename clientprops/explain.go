package clientprops

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Explain says which settings an error of a client with these properties is about, and
// what to do. It is empty for an error that is not about how the client connects.
func (p Props) Explain(err error) string {
	var host x509.HostnameError
	var authority x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	var roots x509.SystemRootsError
	var record tls.RecordHeaderError
	var alert *net.OpError
	var first *kgo.ErrFirstReadEOF
	var token *TokenError
	var kerberos *kerberosError
	switch {
	case err == nil:
		return ""
	case errors.As(err, &token):
		return explainToken(token)
	case errors.As(err, &kerberos):
		return kerberos.hint
	case errors.Is(err, errNoCredentials):
		return "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return p.explainLogin()
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return fmt.Sprintf("the listener does not take sasl.mechanism %s: set the one that it does (the broker's sasl.enabled.mechanisms)", p.mechanism)
	case errors.Is(err, kerr.IllegalSaslState):
		return fmt.Sprintf("the listener takes no login: security.protocol is %s, and the listener's is %s", p.Protocol(), p.without())
	case errors.As(err, &host):
		return "the certificate of the broker is not for the host of bootstrap.servers, or of advertised.listeners: use a name that is in it (subjectAltName; CN alone does not count here); ssl.endpoint.identification.algorithm= (empty) leaves that check out"
	case errors.As(err, &authority), errors.As(err, &roots):
		return "ssl.truststore.* does not have the authority that signed the broker's certificate; without a trust store those of this machine are trusted"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the certificate of the broker has expired, or is not valid yet: compare it with the clock of this machine"
	case errors.As(err, &invalid):
		return "the certificate of the broker, or one above it in ssl.truststore.*, may not be used so"
	case errors.As(err, &record), overTLS(p.protocol) && errors.As(err, &first) && strings.Contains(err.Error(), "after a dial"):
		return fmt.Sprintf("what answers there does not speak TLS: security.protocol is %s, and the listener's is PLAINTEXT or SASL_PLAINTEXT, or it is another port", p.Protocol())
	case errors.As(err, &alert) && alert.Op == "remote error": // of crypto/tls
		return "the broker refuses the TLS connection: where it asks for a certificate of the client (ssl.client.auth), ssl.keystore.* has to have one that its trust store knows; else compare ssl.enabled.protocols"
	case strings.Contains(err.Error(), "appear to be a tls alert"): // which has no type in franz-go
		return fmt.Sprintf("the listener speaks TLS: security.protocol is %s, and the listener's is SSL or SASL_SSL", p.Protocol())
	case errors.As(err, &first):
		return p.explainClosed()
	default:
		return ""
	}
}

func (p Props) without() string {
	if p.protocol == saslSSL {
		return ssl
	}
	return plaintext
}

func (p Props) explainLogin() string {
	switch p.mechanism {
	case oauthBearer:
		return "the broker does not take the token: compare issuer, audience and scope with what it expects (sasl.oauthbearer.expected.*), and clientId"
	case gssapi:
		return fmt.Sprintf("the broker does not take the ticket that the KDC gave for %s/HOST: compare %s with the principal of the listener, and the clocks; else its keytab is out of date, or its sasl.kerberos.principal.to.local.rules have no rule for the user", p.service, keyService)
	case awsIAM:
		return "the broker does not take the credentials of the environment: they need kafka-cluster:Connect on the cluster, and have not to be expired"
	case "":
		return "the broker refuses the login"
	default:
		return fmt.Sprintf("the broker refuses %s with %s: username or password of sasl.jaas.config is another one, or the user has no credentials for %s", strings.TrimPrefix(p.principal, "User:"), p.mechanism, p.mechanism)
	}
}

func (p Props) explainClosed() string {
	switch p.Protocol() {
	case plaintext:
		return "the broker closes the connection: security.protocol is PLAINTEXT, and the listener's is another one, such as SASL_SSL"
	case ssl:
		return "the broker closes the connection: its listener takes a login (SASL_SSL), or asks for a certificate of the client (ssl.keystore.*)"
	default:
		return fmt.Sprintf("the broker closes the connection: compare security.protocol %s and sasl.mechanism %s with its listener", p.Protocol(), p.mechanism)
	}
}

func explainToken(e *TokenError) string {
	switch {
	case e.Status == 0:
		return "no token: compare sasl.oauthbearer.token.endpoint.url, and trust its certificate by ssl.truststore.* as options in sasl.jaas.config"
	case e.Code == "invalid_scope":
		return "no token: the server does not give the scope of sasl.jaas.config to this client"
	case e.Status == 400 || e.Status == 401 || e.Status == 403:
		return "no token: clientId or clientSecret of sasl.jaas.config is another one; sasl.oauthbearer.header.urlencode=true where they hold other characters than letters and digits, and the server decodes them"
	default:
		return "no token: look at the log of the server at sasl.oauthbearer.token.endpoint.url"
	}
}
