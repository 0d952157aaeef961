package clientprops

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"  //nolint:gosec // to read existing keys
	"crypto/sha1" //nolint:gosec // to read existing keys
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"unicode/utf16"

	"github.com/youmark/pkcs8"

	"github.com/flinkmm2/flinkmm2/internal/credfile"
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

var (
	oidPBES2       = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBESHA13DES = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 3}
)

// decryptKey reads an EncryptedPrivateKeyInfo (RFC 5208, section 6).
func decryptKey(der []byte, password string) (key any, err error) {
	var info struct {
		Scheme pkix.AlgorithmIdentifier
		Data   []byte
	}
	_, err = asn1.Unmarshal(der, &info)
	switch scheme := info.Scheme.Algorithm; {
	case err != nil:
		return nil, errors.New("the key is damaged")
	case password == "":
		return nil, errors.New("the key is encrypted, but ssl.key.password is not set")
	case scheme.Equal(oidPBES2):
		key, err = decryptPBES2(der, password)
	case scheme.Equal(oidPBESHA13DES):
		key, err = decrypt3DES(info.Data, info.Scheme.Parameters.FullBytes, password)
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

// maxIterations is Java's limit for PKCS #12.
const maxIterations = 5_000_000

// decrypt3DES implements pbeWithSHAAnd3-KeyTripleDES-CBC (RFC 7292, appendix C), which
// go-pkcs12 has but does not export.
func decrypt3DES(data, parameters []byte, password string) (any, error) {
	var p struct {
		Salt       []byte
		Iterations int
	}
	if _, err := asn1.Unmarshal(parameters, &p); err != nil || p.Iterations > maxIterations || len(data)%des.BlockSize != 0 {
		return nil, errors.New("invalid parameters")
	}
	block, err := des.NewTripleDESCipher(derive(1, 24, password, p.Salt, p.Iterations)) //nolint:gosec // to read existing keys
	if err != nil {
		return nil, err
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, derive(2, des.BlockSize, password, p.Salt, p.Iterations)).CryptBlocks(plain, data)
	return x509.ParsePKCS8PrivateKey(plain) // which ignores the padding after the key
}

// derive is the key derivation of RFC 7292, appendix B.2. Purpose 1 gives a key, and 2 an IV.
func derive(purpose byte, size int, password string, salt []byte, iterations int) []byte {
	const v = sha1.BlockSize
	fill := func(b []byte) []byte { return bytes.Repeat(b, v)[:(len(b)+v-1)/v*v] }
	var wide []byte
	for _, c := range utf16.Encode([]rune(password + "\x00")) {
		wide = append(wide, byte(c>>8), byte(c&0xff))
	}
	input := slices.Concat(fill([]byte{purpose}), fill(salt), fill(wide))
	var out []byte
	for len(out) < size {
		sum := sha1.Sum(input) //nolint:gosec // to read existing keys
		for range iterations - 1 {
			sum = sha1.Sum(sum[:]) //nolint:gosec // to read existing keys
		}
		out = append(out, sum[:]...)
		for block := range slices.Chunk(input[v:], v) {
			carry := 1
			for i := v - 1; i >= 0; i-- {
				carry += int(block[i]) + int(sum[i%sha1.Size])
				block[i], carry = byte(carry&0xff), carry>>8
			}
		}
	}
	return out[:size]
}
