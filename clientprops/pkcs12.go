package clientprops

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"regexp"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

// The content types, bags and attributes of RFC 7292, and Java's attribute for a trusted entry.
const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidShroudedKey   = "1.2.840.113549.1.12.10.1.2"
	oidCertificate   = "1.2.840.113549.1.12.10.1.3"
	oidFriendlyName  = "1.2.840.113549.1.9.20"
	oidLocalKeyID    = "1.2.840.113549.1.9.21"
	oidTrustedUsage  = "2.16.840.1.113894.746875.1.1"
)

var errDamagedPKCS12 = errors.New("the PKCS12 store is damaged")

// afterMAC matches the errors with which go-pkcs12 refuses the entries of a store whose MAC is
// right. Java also accepts a store without a MAC, such as cacerts since Java 18.
var afterMAC = regexp.MustCompile(`no MAC in data|items in the authenticated safe|not marked as trusted|expected only certificate bags|^x509: `)

// trustedInPKCS12 returns what Java trusts: the certificates that are marked as trusted, and each
// key's own certificate, but not its issuers. go-pkcs12 only checks the MAC, because it does not
// show the attributes of the entries.
func trustedInPKCS12(data []byte, password string, hasPassword bool) ([]*x509.Certificate, error) {
	if _, err := pkcs12.DecodeTrustStore(data, password); err != nil && !afterMAC.MatchString(err.Error()) {
		return nil, storeError(err, hasPassword)
	}
	safes, err := readSafes(data, password)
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

// readSafes returns the bags of each safe of a store. It decrypts the safes, but not the keys in them.
func readSafes(data []byte, password string) ([][]safeBag, error) {
	var store struct {
		Version int
		Safes   dataContent
	}
	var contents []struct {
		Type    asn1.ObjectIdentifier
		Content asn1.RawValue `asn1:"tag:0,explicit"`
	}
	if !parses(data, &store) || !parses(store.Safes.Data, &contents) {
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
	plain, err := decrypt(safe.Content.Scheme, safe.Content.Data, password)
	switch {
	case err != nil || parses(plain, &bags):
		return bags, err
	case password == "":
		return decryptSafe(der, nullPassword)
	}
	return nil, pkcs12.ErrIncorrectPassword
}
