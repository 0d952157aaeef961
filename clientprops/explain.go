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

	"github.com/flinkmm2/flinkmm2/internal/auth/awscreds"

	"github.com/flinkmm2/flinkmm2/internal/auth/krb5"
)

// Explain returns a hint for an error from a client that uses these properties: which
// settings to check, and what to do. It returns "" unless err is a TLS or authentication failure.
func (p Props) Explain(err error) string {
	var host x509.HostnameError
	var authority x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	var roots x509.SystemRootsError
	var record tls.RecordHeaderError
	var alert *net.OpError
	var first *kgo.ErrFirstReadEOF
	var token *TokenError
	var kerberos *krb5.Error
	switch {
	case err == nil:
		return ""
	case errors.As(err, &token):
		return explainToken(token)
	case errors.As(err, &kerberos):
		return kerberos.Hint
	case errors.Is(err, awscreds.ErrFailed):
		return "AWS_MSK_IAM needs AWS credentials: test them with `aws sts get-caller-identity`, and check awsProfileName and awsRoleArn in sasl.jaas.config"
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return p.explainLogin()
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return fmt.Sprintf("the listener does not accept sasl.mechanism %s: set one of the broker's sasl.enabled.mechanisms", p.mechanism)
	case errors.Is(err, kerr.IllegalSaslState):
		return fmt.Sprintf("the listener does not use SASL: security.protocol is %s, but the listener uses %s", p.Protocol(), p.without())
	case errors.As(err, &host):
		return "the broker's certificate does not match the host in bootstrap.servers or advertised.listeners: " +
			"use a name from the certificate's subjectAltName (the CN is ignored), or set ssl.endpoint.identification.algorithm= (empty) to skip host name verification"
	case errors.As(err, &authority), errors.As(err, &roots):
		return "ssl.truststore.* does not contain the CA that signed the broker's certificate; without a trust store, this machine's CAs are used"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the broker's certificate has expired or is not valid yet: compare its validity period with this machine's clock"
	case errors.As(err, &invalid):
		return "the broker's certificate, or one of its issuers in ssl.truststore.*, is not valid for this use"
	case errors.As(err, &record), overTLS(p.protocol) && errors.As(err, &first) && strings.Contains(err.Error(), "after a dial"):
		return fmt.Sprintf("the server does not use TLS: security.protocol is %s, but the listener uses PLAINTEXT or SASL_PLAINTEXT, or the port is wrong", p.Protocol())
	case errors.As(err, &alert) && alert.Op == "remote error": // of crypto/tls
		return "the broker refused the TLS connection: if the broker requires a client certificate (ssl.client.auth), " +
			"ssl.keystore.* must contain one that the broker trusts; otherwise check ssl.enabled.protocols"
	case strings.Contains(err.Error(), "appear to be a tls alert"): // which has no type in franz-go
		return fmt.Sprintf("the listener uses TLS: security.protocol is %s, but the listener uses SSL or SASL_SSL", p.Protocol())
	case errors.As(err, &first) && !strings.Contains(err.Error(), "is restarting"): // then the same settings have worked before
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
		return "the broker rejected the token: check clientId, and compare the issuer, audience and scope with the broker's sasl.oauthbearer.expected.*"
	case gssapi:
		return fmt.Sprintf(
			"the broker rejected the ticket that the KDC issued for %s/HOST: compare %s with the listener's principal, and check the clocks; "+
				"otherwise the broker's keytab is out of date, or its sasl.kerberos.principal.to.local.rules have no rule for the user",
			p.service, keyService)
	case awsIAM:
		return "the broker rejected the AWS credentials: they need kafka-cluster:Connect on the cluster, and must not have expired"
	case "":
		return "the broker rejected the login"
	default:
		return fmt.Sprintf(
			"the broker rejected %s with %s: the username or password in sasl.jaas.config is wrong, or the user has no credentials for %s",
			strings.TrimPrefix(p.principal, "User:"), p.mechanism, p.mechanism)
	}
}

func (p Props) explainClosed() string {
	switch p.Protocol() {
	case plaintext:
		return "the broker closed the connection: security.protocol is PLAINTEXT, but the listener uses another protocol, such as SASL_SSL"
	case ssl:
		return "the broker closed the connection: the listener requires SASL (SASL_SSL) or a client certificate (ssl.keystore.*)"
	default:
		return fmt.Sprintf("the broker closed the connection: compare security.protocol %s and sasl.mechanism %s with the listener's settings", p.Protocol(), p.mechanism)
	}
}

func explainToken(e *TokenError) string {
	switch {
	case e.Status == 0:
		return "no OAuth token: check sasl.oauthbearer.token.endpoint.url; to trust the endpoint's certificate, set ssl.truststore.* as options in sasl.jaas.config"
	case e.Code == "invalid_scope":
		return "no OAuth token: the server does not grant the scope in sasl.jaas.config to this client"
	case e.Status == 400 || e.Status == 401 || e.Status == 403:
		return "no OAuth token: clientId or clientSecret in sasl.jaas.config is wrong; " +
			"set sasl.oauthbearer.header.urlencode=true if they contain characters other than letters and digits and the server decodes them"
	default:
		return "no OAuth token: see the log of the server at sasl.oauthbearer.token.endpoint.url"
	}
}
