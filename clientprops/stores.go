package clientprops

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
)

// Store types. Java accepts PKCS12 for JKS and JKS for PKCS12 (keystore.type.compat), so
// the first bytes of a binary file decide its type.
const (
	storePEM    = "PEM"
	storePKCS12 = "PKCS12"
	storeJKS    = "JKS"
)

// trusted returns the trusted CAs, or nil to use the system's CAs.
func (r *reader) trusted() *x509.CertPool {
	const location, inline, password = "ssl.truststore.location", "ssl.truststore.certificates", "ssl.truststore.password" //nolint:gosec // names
	kind := r.choice("ssl.truststore.type", storeJKS, storePEM, storePKCS12, storeJKS)
	path, fromFile := r.get(location)
	text, fromText := r.get(inline)
	secret, hasSecret := r.get(password)
	var all []*x509.Certificate
	var err error
	key := location
	switch {
	case kind == "":
		return nil
	case fromFile && fromText:
		r.fail(inline, "%s is also set: remove one of the two", location)
		return nil
	case fromText && kind != storePEM:
		r.fail(inline, "certificates in the properties need ssl.truststore.type=PEM")
		return nil
	case !fromFile && !fromText:
		return nil
	case kind == storePEM && hasSecret:
		r.fail(password, "a PEM store has no password: remove this setting")
		return nil
	case fromText:
		key = inline
		all, err = credfile.Authorities(unfold([]byte(text)))
	default:
		var data []byte
		data, err = readStore(path)
		if err == nil {
			all, err = trustedIn(data, kind, secret, hasSecret)
		}
	}
	if err != nil {
		r.failStore(key, password, err)
		return nil
	}
	return credfile.Pool(all)
}

func readStore(path string) ([]byte, error) {
	if path == "" {
		return nil, errors.New("the value is empty")
	}
	data, err := credfile.Read(path)
	if err != nil {
		return nil, err // names the path
	}
	if len(data) == 0 {
		return nil, fmt.Errorf("%s is empty", path)
	}
	return data, nil
}

var (
	errNoPassword       = errors.New("the store needs a password, but none is set")
	errWrongPassword    = errors.New("the password is wrong, or the store is damaged")
	errWrongKeyPassword = errors.New("the key's password is wrong (ssl.key.password)")
	errNoKey            = errors.New("the store contains no key: is it the trust store?")
)

var passwordMistake = regexp.MustCompile(`^["'].*["']$|\s#|^[\pZ\p{Cf}]|[\pZ\p{Cf}]$`)

// failStore reports a store that does not open. It names the setting of the password if that is the likely cause.
func (r *reader) failStore(key, passwordKey string, err error) {
	password, _ := r.get(passwordKey)
	switch {
	case !errors.Is(err, errWrongPassword) && !errors.Is(err, errNoPassword):
		r.fail(key, "%w", err)
	case slices.ContainsFunc(r.problems, func(p *KeyError) bool { return p.Key == passwordKey }): // the cause is reported
	case passwordMistake.MatchString(password):
		r.fail(key, "%w (%s): quotes, a # comment and invisible characters on the line are part of the password", err, passwordKey)
	default:
		r.fail(key, "%w (%s)", err, passwordKey)
	}
}

// binaryType detects whether a binary store is PKCS12 or JKS.
func binaryType(data []byte) (string, error) {
	switch {
	case bytes.HasPrefix(data, []byte("\xfe\xed\xfe\xed")):
		return storeJKS, nil
	case bytes.HasPrefix(data, []byte("\xce\xce\xce\xce")):
		return "", errors.New("JCEKS stores are not supported: convert the store to PKCS12 with keytool -importkeystore")
	case bytes.HasPrefix(data, []byte("/u3+7Q")), bytes.HasPrefix(data, []byte("MI")):
		return "", errors.New("the file is in base64: decode it with base64 -d")
	case bytes.Contains(data[:min(len(data), 8)], []byte("\uFFFD")):
		return "", errors.New("the store was damaged by a conversion to UTF-8, such as Maven's resource filtering: copy the original file")
	case data[0] == 0x30:
		return storePKCS12, nil
	case bytes.Contains(data, []byte("-----BEGIN")):
		return "", errors.New("the file is in PEM format: set the store type to PEM (ssl.truststore.type, ssl.keystore.type); the default is JKS")
	default:
		return "", errors.New("the file is neither a JKS nor a PKCS12 store")
	}
}

func trustedIn(data []byte, kind, password string, hasPassword bool) ([]*x509.Certificate, error) {
	if kind == storePEM {
		return credfile.Authorities(unfold(data))
	}
	kind, err := binaryType(data)
	if err != nil {
		return nil, err
	}
	if kind == storeJKS {
		store, err := loadJKS(data, password, hasPassword)
		if err != nil {
			return nil, err
		}
		return trustedInJKS(store)
	}
	return trustedInPKCS12(data, password, hasPassword)
}

// parseTrusted parses the trusted certificates of a binary store.
func parseTrusted(all [][]byte) ([]*x509.Certificate, error) {
	if len(all) == 0 {
		return nil, errors.New("the store contains no trusted certificate")
	}
	var bundle []byte
	for _, der := range all {
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return credfile.Authorities(bundle) // a copy of cacerts has roots that Go rejects
}

// storeError words the error of a store that does not open.
func storeError(err error, hasPassword bool) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, pkcs12.ErrIncorrectPassword) && !hasPassword:
		return errNoPassword
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return errWrongPassword
	default:
		return fmt.Errorf("the store cannot be read: %w", err)
	}
}

// clientCertificates returns the client's certificates, if any.
func (r *reader) clientCertificates() []tls.Certificate {
	const location, password, keyPassword = "ssl.keystore.location", "ssl.keystore.password", "ssl.key.password" //nolint:gosec // names
	const inlineKey, inlineChain = "ssl.keystore.key", "ssl.keystore.certificate.chain"
	kind := r.choice("ssl.keystore.type", storeJKS, storePEM, storePKCS12, storeJKS)
	path, fromFile := r.get(location)
	key, hasKey := r.get(inlineKey)
	chain, hasChain := r.get(inlineChain)
	storeSecret, hasSecret := r.get(password)
	keySecret, hasKeySecret := r.get(keyPassword)
	if !hasKeySecret {
		keySecret = storeSecret
	}
	hasInline := hasKey || hasChain
	var own []tls.Certificate
	var err error
	at := location
	switch {
	case kind == "":
	case fromFile && hasInline:
		r.fail(inlineKey, "%s is also set: remove one of the two", location)
	case hasInline && kind != storePEM:
		r.fail(inlineKey, "a key in the properties needs ssl.keystore.type=PEM")
	case hasKey != hasChain:
		r.fail(inlineKey, "%s and %s must be set together", inlineKey, inlineChain)
	case !fromFile && !hasKey:
	case kind == storePEM && hasSecret:
		r.fail(password, "a PEM store has no password: set the key's password in %s", keyPassword)
	case hasKey:
		at = inlineKey
		own, err = fromPEM([]byte(key), []byte(chain), keySecret)
	default:
		var data []byte
		data, err = readStore(path)
		if err == nil {
			own, err = clientCertificatesIn(data, kind, storeSecret, keySecret, hasSecret)
		}
	}
	if err != nil {
		r.failStore(at, password, err)
	}
	return own
}

func clientCertificatesIn(data []byte, kind, password, keyPassword string, hasPassword bool) ([]tls.Certificate, error) {
	if kind == storePEM {
		return fromPEM(data, data, keyPassword)
	}
	kind, err := binaryType(data)
	if err != nil {
		return nil, err
	}
	if !hasPassword {
		return nil, errNoPassword
	}
	if kind == storeJKS {
		store, err := loadJKS(data, password, true)
		if err != nil {
			return nil, err
		}
		return clientCertificatesInJKS(store, keyPassword)
	}
	return clientCertificatesInPKCS12(data, password, keyPassword)
}

// identity pairs a key with its certificate and that certificate's issuers. A store may list
// them in any order, and among unrelated certificates.
func identity(key any, all []*x509.Certificate) ([]tls.Certificate, error) {
	signer, canSign := key.(crypto.Signer)
	at := slices.IndexFunc(all, func(c *x509.Certificate) bool {
		public, ok := c.PublicKey.(interface{ Equal(x crypto.PublicKey) bool })
		return ok && canSign && public.Equal(signer.Public())
	})
	if at < 0 {
		return nil, errors.New("no certificate in the store belongs to the private key")
	}
	own := tls.Certificate{PrivateKey: key, Leaf: all[at]}
	for at >= 0 {
		last := all[at]
		own.Certificate = append(own.Certificate, last.Raw)
		all = slices.DeleteFunc(all, last.Equal)
		at = slices.IndexFunc(all, func(c *x509.Certificate) bool { return issued(c, last) })
	}
	return []tls.Certificate{own}, nil
}

// issued reports whether c names ca as its issuer.
func issued(ca, c *x509.Certificate) bool {
	keyFits := len(ca.SubjectKeyId) == 0 || len(c.AuthorityKeyId) == 0 || bytes.Equal(ca.SubjectKeyId, c.AuthorityKeyId)
	return keyFits && bytes.Equal(ca.RawSubject, c.RawIssuer)
}
