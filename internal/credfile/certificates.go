package credfile

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
)

// certificateBegins passes over a certificate that is commented out.
var certificateBegins = regexp.MustCompile(`(?m)^[^#\n]*-----BEGIN CERTIFICATE-----`)

// Certificates returns all certificates of a text in PEM, one at least. One that is damaged is an
// error: encoding/pem and x509.CertPool pass over it, which shows only when its server is asked.
func Certificates(text []byte) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d of it cannot be read: %w", len(all)+1, err)
		}
		all = append(all, c)
	}
	switch begun := len(certificateBegins.FindAllIndex(text, -1)); {
	case len(all) == 0:
		return nil, errors.New("it holds no certificate in PEM (-----BEGIN CERTIFICATE-----)")
	case len(all) < begun:
		return nil, fmt.Errorf("only %d of its %d certificates can be read: the rest is cut short or damaged", len(all), begun)
	}
	return all, nil
}
