package clientprops

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"

	"github.com/youmark/pkcs8"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
)

var pemBlock = regexp.MustCompile(`(-----BEGIN [A-Z ]+-----)\s*([A-Za-z0-9+/=\s]*?)\s*(-----END [A-Z ]+-----)`)

// unfold puts the markers of PEM blocks on lines of their own. Kafka needs no line ends, and
// a value that is continued with backslashes has none.
func unfold(text []byte) []byte {
	return pemBlock.ReplaceAll(credfile.Text(text), []byte("\n$1\n$2\n$3\n"))
}

// fromPEM reads a key, which may be encrypted, and the chain of its certificate.
func fromPEM(keyText, chainText []byte, password string) ([]tls.Certificate, error) {
	chain, err := credfile.Certificates(unfold(chainText))
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(unfold(keyText)); block != nil; block, rest = pem.Decode(rest) {
		var key any
		switch block.Type {
		case "PRIVATE KEY":
			if key, err = x509.ParsePKCS8PrivateKey(block.Bytes); err != nil {
				return nil, fmt.Errorf("the key cannot be read: %w", err)
			}
		case "ENCRYPTED PRIVATE KEY":
			if key, err = decryptKey(block.Bytes, password); err != nil {
				return nil, err
			}
		case "RSA PRIVATE KEY", "EC PRIVATE KEY":
			return nil, fmt.Errorf("the key is not PKCS #8, which Java requires (%s): convert it with openssl pkcs8 -topk8", block.Type)
		default:
			continue
		}
		return identity(key, chain)
	}
	return nil, errors.New("no PEM private key found (-----BEGIN PRIVATE KEY-----)")
}

// encryptedKey is an EncryptedPrivateKeyInfo (RFC 5208, section 6).
type encryptedKey struct {
	Scheme pkix.AlgorithmIdentifier
	Data   []byte
}

// decryptKey reads an [encryptedKey].
func decryptKey(der []byte, password string) (key any, err error) {
	var info encryptedKey
	if !parses(der, &info) {
		return nil, errors.New("the key is damaged")
	}
	switch scheme := info.Scheme.Algorithm.String(); {
	case password == "":
		return nil, errors.New("the key is encrypted, but ssl.key.password is not set")
	case scheme == oidPBES2:
		key, err = decryptPBES2(der, password)
	case scheme == oidPBESHA13DES:
		key, err = info.open(password)
	default:
		return nil, fmt.Errorf("the key's encryption scheme %s is not supported: encrypt the key again with openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES", scheme)
	}
	if err != nil {
		return nil, errors.New("the key cannot be read: ssl.key.password is wrong, or the key is damaged")
	}
	return key, nil
}

func decryptPBES2(der []byte, password string) (key any, err error) {
	defer func() {
		if recover() != nil { // pkcs8 does not check the lengths of the IV and the data
			err = errors.New("invalid parameters")
		}
	}()
	return pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
}
