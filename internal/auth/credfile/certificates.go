package credfile

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
)

// certificateBegins does not match a certificate that is commented out.
var certificateBegins = regexp.MustCompile(`(?m)^[^#\n]*-----BEGIN CERTIFICATE-----`)

// Certificates returns all certificates in PEM text. It fails if there are none, or if one is
// damaged: encoding/pem and x509.CertPool would skip it, and only a later connection would fail.
func Certificates(text []byte) ([]*x509.Certificate, error) {
	return certificates(text, false)
}

// Authorities is like [Certificates], for a bundle of CAs. It omits intact certificates that Go
// rejects, such as old roots with a negative serial number, so that the others remain usable.
func Authorities(text []byte) ([]*x509.Certificate, error) {
	return certificates(text, true)
}

// Pool returns a pool of the certificates.
func Pool(all []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool
}

func certificates(text []byte, omitIntact bool) (all []*x509.Certificate, err error) {
	text = Text(text)
	var left []error
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err == nil {
			all = append(all, c)
			continue
		}
		err = fmt.Errorf("certificate %d cannot be read: %w", len(all)+len(left)+1, err)
		var intact struct{ Signed, Algorithm, Signature asn1.RawValue }
		if extra, damage := asn1.Unmarshal(block.Bytes, &intact); !omitIntact || damage != nil || len(extra) > 0 {
			return nil, err
		}
		left = append(left, err)
	}
	switch begun := len(certificateBegins.FindAllIndex(text, -1)); {
	case len(all) == 0 && len(left) > 0:
		return nil, left[0]
	case len(all) == 0:
		return nil, errors.New("no PEM certificate found (-----BEGIN CERTIFICATE-----)")
	case len(all)+len(left) < begun:
		return nil, fmt.Errorf("only %d of %d certificates can be read: the rest are truncated or damaged", len(all), begun)
	}
	return all, nil
}
