package clientprops

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des" //nolint:gosec // to read existing keys and stores
	"crypto/pbkdf2"
	"crypto/sha1" //nolint:gosec // to read existing keys and stores
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"
)

// The schemes of password-based encryption (RFC 8018, and RFC 7292, appendix C). go-pkcs12 has
// them, but does not export them.
const (
	oidPBES2          = "1.2.840.113549.1.5.13"
	oidPBKDF2         = "1.2.840.113549.1.5.12"
	oidPBESHA13DES    = "1.2.840.113549.1.12.1.3"
	oidPBESHA1RC2Long = "1.2.840.113549.1.12.1.5"
	oidPBESHA1RC2     = "1.2.840.113549.1.12.1.6"
)

var (
	pbkdf2Hashes = map[string]func() hash.Hash{
		"":                    sha1.New,
		"1.2.840.113549.2.7":  sha1.New,
		"1.2.840.113549.2.8":  sha256.New224,
		"1.2.840.113549.2.9":  sha256.New,
		"1.2.840.113549.2.10": sha512.New384,
		"1.2.840.113549.2.11": sha512.New,
		"1.2.840.113549.2.12": sha512.New512_224,
		"1.2.840.113549.2.13": sha512.New512_256,
	}
	// macHashes are those of Java's HmacPBE algorithms. go-pkcs12 has only three of them.
	macHashes = map[string]func() hash.Hash{
		"1.3.14.3.2.26":          sha1.New,
		"2.16.840.1.101.3.4.2.1": sha256.New,
		"2.16.840.1.101.3.4.2.2": sha512.New384,
		"2.16.840.1.101.3.4.2.3": sha512.New,
		"2.16.840.1.101.3.4.2.4": sha256.New224,
		"2.16.840.1.101.3.4.2.5": sha512.New512_224,
		"2.16.840.1.101.3.4.2.6": sha512.New512_256,
	}
	aesCBCKeySizes = map[string]int{"2.16.840.1.101.3.4.1.2": 16, "2.16.840.1.101.3.4.1.22": 24, "2.16.840.1.101.3.4.1.42": 32}
)

// maxIterations is Java's limit for PKCS #12.
const maxIterations = 5_000_000

var errParameters = errors.New("the parameters of the encryption are invalid")

// decrypt returns the plain text with its padding, which an ASN.1 parser ignores. A wrong password
// gives no error, but bytes that do not parse.
func decrypt(scheme pkix.AlgorithmIdentifier, data []byte, password string) ([]byte, error) {
	newCipher := pkcs12Cipher
	if scheme.Algorithm.String() == oidPBES2 {
		newCipher = pbes2Cipher
	}
	block, iv, err := newCipher(scheme, password)
	if err != nil {
		return nil, err
	}
	if len(iv) != block.BlockSize() || len(data)%len(iv) != 0 {
		return nil, errParameters
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, data)
	return plain, nil
}

func pbes2Cipher(scheme pkix.AlgorithmIdentifier, password string) (block cipher.Block, iv []byte, err error) {
	var p struct{ KDF, Cipher pkix.AlgorithmIdentifier }
	var kdf struct {
		Salt       []byte
		Iterations int
		KeySize    int                      `asn1:"optional"`
		Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	if !parses(scheme.Parameters.FullBytes, &p) || !parses(p.KDF.Parameters.FullBytes, &kdf) || kdf.Iterations > maxIterations {
		return nil, nil, errParameters
	}
	newHash, size := pbkdf2Hashes[kdf.Hash.Algorithm.String()], aesCBCKeySizes[p.Cipher.Algorithm.String()]
	if p.KDF.Algorithm.String() != oidPBKDF2 || newHash == nil || size == 0 {
		return nil, nil, errors.New("PBES2 is supported only with PBKDF2 and AES-CBC")
	}
	key, err := pbkdf2.Key(newHash, password, kdf.Salt, kdf.Iterations, size)
	if err != nil {
		return nil, nil, err
	}
	block, err = aes.NewCipher(key)
	return block, p.Cipher.Parameters.Bytes, err
}

func pkcs12Cipher(scheme pkix.AlgorithmIdentifier, password string) (block cipher.Block, iv []byte, err error) {
	var p struct {
		Salt       []byte
		Iterations int
	}
	if !parses(scheme.Parameters.FullBytes, &p) || p.Iterations > maxIterations {
		return nil, nil, errParameters
	}
	key := func(size int) []byte { return derive(sha1.New(), 1, size, password, p.Salt, p.Iterations) } //nolint:gosec // to read existing keys
	switch id := scheme.Algorithm.String(); id {
	case oidPBESHA13DES:
		block, err = des.NewTripleDESCipher(key(24)) //nolint:gosec // to read existing keys and stores
	case oidPBESHA1RC2Long:
		block = newRC2(key(16))
	case oidPBESHA1RC2:
		block = newRC2(key(5))
	default:
		return nil, nil, fmt.Errorf("the encryption scheme %s is not supported", id)
	}
	return block, derive(sha1.New(), 2, des.BlockSize, password, p.Salt, p.Iterations), err //nolint:gosec // to read existing keys
}

// parses reports whether der begins with a value of the type that into points to, and stores it there.
func parses[T any](der []byte, into *T) bool {
	_, err := asn1.Unmarshal(der, into)
	return err == nil
}

// nullPassword stands for a password without even a terminator, as it does in Java. Some tools
// encode the empty password that way.
const nullPassword = "\x00"

// derive is the key derivation of RFC 7292, appendix B.2. Purpose 1 gives a key, 2 an IV, and 3 the key of a MAC.
func derive(h hash.Hash, purpose byte, size int, password string, salt []byte, iterations int) []byte {
	v := h.BlockSize()
	fill := func(b []byte) []byte { return bytes.Repeat(b, v)[:(len(b)+v-1)/v*v] }
	wide, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(password+"\x00"))) // the type has a fixed size
	if password == nullPassword {
		wide = nil
	}
	input := slices.Concat(fill([]byte{purpose}), fill(salt), fill(wide))
	var out []byte
	for len(out) < size {
		sum := input
		for range max(iterations, 1) {
			h.Reset()
			h.Write(sum)
			sum = h.Sum(nil)
		}
		out = append(out, sum...)
		for block := range slices.Chunk(input[v:], v) {
			carry := 1
			for i := v - 1; i >= 0; i-- {
				carry += int(block[i]) + int(sum[i%len(sum)])
				block[i] = byte(carry & 0xff)
				carry >>= 8
			}
		}
	}
	return out[:size]
}
