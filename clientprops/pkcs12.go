package clientprops

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"regexp"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

// The content types, bags and attributes of RFC 7292, and Java's attribute for a trusted entry.
const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidPlainKey      = "1.2.840.113549.1.12.10.1.1"
	oidShroudedKey   = "1.2.840.113549.1.12.10.1.2"
	oidCertificate   = "1.2.840.113549.1.12.10.1.3"
	oidFriendlyName  = "1.2.840.113549.1.9.20"
	oidLocalKeyID    = "1.2.840.113549.1.9.21"
	oidTrustedUsage  = "2.16.840.1.113894.746875.1.1"
)

var errDamagedPKCS12 = errors.New("the PKCS12 store is damaged")

// afterMAC matches the errors with which go-pkcs12 refuses the entries of a store whose MAC is right.
var afterMAC = regexp.MustCompile(`items in the authenticated safe|not marked as trusted|expected only certificate bags|^x509: `)

// trustedInPKCS12 returns what Java trusts: the certificates that are marked as trusted, and each
// key's own certificate, but not its issuers. go-pkcs12 does not show the attributes of the entries.
func trustedInPKCS12(data []byte, password string, hasPassword bool) ([]*x509.Certificate, error) {
	safes, err := readSafes(data, password, hasPassword)
	if err != nil {
		return nil, storeError(err, hasPassword)
	}
	keys, certificates, err := entriesOf(safes)
	if err != nil {
		return nil, err
	}
	var trusted [][]byte
	var unmarked []pkcs12Entry
	for _, c := range certificates {
		if c.trusted {
			trusted = append(trusted, c.der)
		} else {
			unmarked = append(unmarked, c)
		}
	}
	for _, key := range keys {
		if own := certificateOf(key, unmarked); own != nil {
			trusted = append(trusted, own)
		}
	}
	if len(trusted) == 0 && len(unmarked) > 0 {
		return nil, errors.New("a certificate is not marked as trusted, so Java ignores it too: import it with keytool -importcert, or use a PEM store")
	}
	return parseTrusted(trusted)
}

// clientCertificatesInPKCS12 returns every usable key, as [clientCertificatesInJKS] does. go-pkcs12 reads
// only one key, and only with the store's password.
func clientCertificatesInPKCS12(data []byte, password, keyPassword string) (all []tls.Certificate, _ error) {
	safes, err := readSafes(data, password, true)
	if err != nil {
		return nil, storeError(err, true)
	}
	_, entries, err := entriesOf(safes)
	if err != nil {
		return nil, err
	}
	var certificates []*x509.Certificate
	for _, e := range entries {
		if c, err := x509.ParseCertificate(e.der); err == nil { // a copy of cacerts has roots that Go rejects
			certificates = append(certificates, c)
		}
	}
	var problem error
	for _, bag := range slices.Concat(safes...) {
		key, err := bag.key(keyPassword)
		if err == nil && key != nil {
			var own []tls.Certificate
			own, err = identity(key, slices.Clone(certificates))
			all = append(all, own...)
		}
		problem = cmp.Or(problem, err)
	}
	if all == nil {
		return nil, cmp.Or(problem, errNoKey)
	}
	return all, nil
}

// key returns nil for a bag that holds no private key.
func (b safeBag) key(password string) (any, error) {
	switch b.Type.String() {
	case oidPlainKey:
		return x509.ParsePKCS8PrivateKey(b.Value.Bytes)
	case oidShroudedKey:
		var info encryptedKey
		if !parses(b.Value.Bytes, &info) {
			return nil, errDamagedPKCS12
		}
		return info.open(password)
	}
	return nil, nil //nolint:nilnil // most bags hold certificates
}

// open decrypts the key with a scheme of PKCS #12, or with PBES2 and AES.
func (k encryptedKey) open(password string) (any, error) {
	var plain struct {
		DER     asn1.RawContent
		Version int
	}
	if err := decryptInto(&plain, k.Scheme, k.Data, password, errWrongKeyPassword); err != nil {
		return nil, err
	}
	return x509.ParsePKCS8PrivateKey(plain.DER)
}

// pkcs12Entry is a key or a certificate.
type pkcs12Entry struct {
	der     []byte // of a certificate
	keyID   []byte
	alias   string
	trusted bool
}

// certificateOf prefers, as Java does, the certificate that has both the ID and the alias of a key,
// then the last one with the ID, then the last one with the alias. It returns nil if there is none.
func certificateOf(key pkcs12Entry, certificates []pkcs12Entry) []byte {
	var byID, byAlias []byte
	for _, c := range certificates {
		switch id, alias := bytes.Equal(c.keyID, key.keyID), key.alias != "" && strings.EqualFold(c.alias, key.alias); {
		case id && alias:
			return c.der
		case id:
			byID = c.der
		case alias:
			byAlias = c.der
		}
	}
	if byID != nil {
		return byID
	}
	return byAlias
}

// entriesOf lists the keys and certificates. In a store without IDs, Java pairs the first key with
// a later certificate that begins a safe, and ignores the other keys.
func entriesOf(safes [][]safeBag) (keys, certificates []pkcs12Entry, err error) {
	seenKeys := 0
	for _, bags := range safes {
		for i, bag := range bags {
			isKey := bag.Type.String() == oidShroudedKey
			if isKey {
				seenKeys++
			}
			e := bag.entry()
			if mayPair := isKey || i == 0; mayPair && e.keyID == nil && seenKeys == 1 {
				e.keyID = []byte("01")
			}
			switch {
			case isKey && e.keyID != nil:
				keys = append(keys, e)
			case bag.Type.String() == oidCertificate:
				var value dataContent
				if !parses(bag.Value.Bytes, &value) {
					return nil, nil, errDamagedPKCS12
				}
				e.der = value.Data
				certificates = append(certificates, e)
			}
		}
	}
	return keys, certificates, nil
}

// dataContent is a ContentInfo or a CertBag that holds an octet string.
type dataContent struct {
	Type asn1.ObjectIdentifier
	Data []byte `asn1:"tag:0,explicit"`
}

type safeBag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue  `asn1:"tag:0,explicit"`
	Attributes []bagAttribute `asn1:"set,optional"`
}

type bagAttribute struct {
	Type   asn1.ObjectIdentifier
	Values asn1.RawValue `asn1:"set"`
}

// entry reads the attributes. One that does not parse counts as absent.
func (b safeBag) entry() (e pkcs12Entry) {
	for _, a := range b.Attributes {
		switch a.Type.String() {
		case oidFriendlyName:
			parses(a.Values.Bytes, &e.alias)
		case oidLocalKeyID:
			parses(a.Values.Bytes, &e.keyID)
		case oidTrustedUsage:
			e.trusted = true
		}
	}
	return e
}

// pkcs12Store is the PFX of RFC 7292.
type pkcs12Store struct {
	DER     asn1.RawContent
	Version int
	Safes   dataContent
	MAC     struct {
		Digest struct {
			Hash pkix.AlgorithmIdentifier
			Sum  []byte
		}
		Salt       []byte
		Iterations int `asn1:"optional,default:1"`
	} `asn1:"optional"`
}

// checkMAC accepts a store without a MAC, such as cacerts since Java 18.
func (s pkcs12Store) checkMAC(password string) error {
	digest := s.MAC.Digest
	newHash := macHashes[digest.Hash.Algorithm.String()]
	switch {
	case digest.Hash.Algorithm == nil:
		return nil
	case s.MAC.Iterations > maxIterations:
		return errParameters
	case newHash == nil: // go-pkcs12 checks a PBMAC1, and refuses the rest
		if _, err := pkcs12.DecodeTrustStore(s.DER, password); err != nil && !afterMAC.MatchString(err.Error()) {
			return err
		}
		return nil
	}
	h := newHash()
	mac := hmac.New(newHash, derive(h, 3, h.Size(), password, s.MAC.Salt, s.MAC.Iterations))
	mac.Write(s.Safes.Data)
	switch {
	case hmac.Equal(mac.Sum(nil), digest.Sum):
		return nil
	case password == "":
		return s.checkMAC(nullPassword)
	}
	return pkcs12.ErrIncorrectPassword
}

// readSafes returns the bags of each safe of a store. It decrypts the safes, but not the keys in them.
// It checks the MAC only if there is a password, as Java does.
func readSafes(data []byte, password string, hasPassword bool) ([][]safeBag, error) {
	var store pkcs12Store
	if !parses(data, &store) {
		return nil, errors.New("the file is not a PKCS12 store in DER encoding, or is truncated: rewrite it with keytool -importkeystore")
	}
	if err := store.checkMAC(password); err != nil && hasPassword {
		return nil, err
	}
	var contents []struct {
		Type    asn1.ObjectIdentifier
		Content asn1.RawValue `asn1:"tag:0,explicit"`
	}
	if !parses(store.Safes.Data, &contents) {
		return nil, errDamagedPKCS12
	}
	safes := make([][]safeBag, len(contents))
	for i, c := range contents {
		var plain []byte
		var err error
		switch {
		case c.Type.String() == oidEncryptedData:
			safes[i], err = decryptSafe(c.Content.Bytes, password)
		case c.Type.String() != oidData, !parses(c.Content.Bytes, &plain), !parses(plain, &safes[i]):
			err = errDamagedPKCS12
		}
		if err != nil {
			return nil, err
		}
	}
	return safes, nil
}

func decryptSafe(der []byte, password string) (bags []safeBag, err error) {
	var safe struct {
		Version int
		Content struct {
			Type   asn1.ObjectIdentifier
			Scheme pkix.AlgorithmIdentifier
			Data   []byte `asn1:"tag:0"`
		}
	}
	if !parses(der, &safe) {
		return nil, errDamagedPKCS12
	}
	err = decryptInto(&bags, safe.Content.Scheme, safe.Content.Data, password, pkcs12.ErrIncorrectPassword)
	return bags, err
}

// decryptInto decrypts and parses a value. It returns errWrong if the value does not parse, as with a wrong password.
func decryptInto[T any](into *T, scheme pkix.AlgorithmIdentifier, data []byte, password string, errWrong error) error {
	plain, err := decrypt(scheme, data, password)
	switch {
	case err != nil || parses(plain, into):
		return err
	case password == "":
		return decryptInto(into, scheme, data, nullPassword, errWrong)
	}
	return errWrong
}
