package clientprops

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

const (
	keyProtocol = "security.protocol"

	plaintext     = "PLAINTEXT"
	ssl           = "SSL"
	saslPlaintext = "SASL_PLAINTEXT"
	saslSSL       = "SASL_SSL"
)

func overTLS(protocol string) bool   { return protocol == ssl || protocol == saslSSL }
func withLogin(protocol string) bool { return protocol == saslPlaintext || protocol == saslSSL }

func (r *reader) security() {
	r.out.protocol = r.choice(keyProtocol, plaintext, plaintext, ssl, saslPlaintext, saslSSL)
	if r.out.protocol == "" {
		r.markRead("ssl.", "sasl.")
	}
	if overTLS(r.out.protocol) {
		r.opt(kgo.DialTLSConfig(r.tls()))
	}
	if withLogin(r.out.protocol) {
		r.login()
	}
	if lookup := r.choice("client.dns.lookup", "", "use_all_dns_ips", "default", "resolve_canonical_bootstrap_servers_only"); strings.HasPrefix(lookup, "resolve") {
		r.fail("client.dns.lookup", "reverse DNS lookup is not supported: put the canonical names into bootstrap.servers, and remove this setting")
	}
}

// tlsVersions are Java's names of the TLS versions, oldest first. Their numbers are consecutive, from [tls.VersionTLS10].
var tlsVersions = []string{"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}

// tls makes the configuration of SslConfigs and DefaultSslEngineFactory.
func (r *reader) tls() *tls.Config {
	config := &tls.Config{RootCAs: r.trusted(), MinVersion: tls.VersionTLS12}
	r.versions(config)
	config.Certificates = r.clientCertificates()
	for _, harmless := range []string{"ssl.keymanager.algorithm", "ssl.trustmanager.algorithm", "ssl.secure.random.implementation"} {
		if _, set := r.get(harmless); set {
			r.note(harmless, "ignored: the setting applies only to a JVM")
		}
	}
	const key = "ssl.endpoint.identification.algorithm"
	switch algorithm, set := r.get(key); {
	case !set, strings.EqualFold(algorithm, "https"):
	case algorithm == "":
		r.warn(key, "the empty value disables host name verification: any host with a certificate from a trusted CA can pose as a broker")
		withoutHostName(config)
	default:
		r.fail(key, "%q is neither https nor empty", algorithm)
	}
	return config
}

// withoutHostName verifies the certificate chain but not the host name.
func withoutHostName(config *tls.Config) {
	roots := config.RootCAs
	config.InsecureSkipVerify = true //nolint:gosec // verified below, except for the host name
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) == 0 {
			return errors.New("the broker presented no certificate")
		}
		between := credfile.Pool(state.PeerCertificates[1:])
		_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
		if err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

func (r *reader) versions(config *tls.Config) {
	const enabled, protocol = "ssl.enabled.protocols", "ssl.protocol"
	r.choice(protocol, "", append([]string{"TLS"}, tlsVersions...)...) // the enabled ones decide
	all, set := r.list(enabled)
	if !set {
		return
	}
	if len(all) == 0 {
		r.fail(enabled, "the value is empty")
		return
	}
	var on []uint16
	for _, name := range all {
		at := slices.Index(tlsVersions, name)
		if at < 0 {
			r.fail(enabled, "%q is not one of %s", name, english.Join(tlsVersions))
			return
		}
		on = append(on, tls.VersionTLS10+uint16(at))
	}
	slices.Sort(on)
	on = slices.Compact(on)
	oldest, newest := on[0], on[len(on)-1]
	if int(newest-oldest) >= len(on) {
		r.fail(enabled, "the list skips a TLS version, but Go's crypto/tls supports only a continuous range")
		return
	}
	config.MinVersion = oldest
	config.MaxVersion = newest
	if config.MinVersion < tls.VersionTLS12 {
		r.warn(enabled, "TLS versions before 1.2 are insecure (RFC 8996)")
	}
}
