package clientprops

import (
	"bytes"
	"crypto/sha1" //nolint:gosec // the format prescribes it
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"golang.org/x/crypto/cryptobyte"
)

// loadJKS checks the store's digest only if there is a password, as Java does.
func loadJKS(data []byte, password string, hasPassword bool) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	content, whole := contentOfJKS(data)
	if !whole {
		return store, errors.New("the JKS store is truncated or damaged")
	}
	if !hasPassword { // keystore-go always checks the digest, so it gets that of the empty password
		digest := sha1.Sum(slices.Concat([]byte("Mighty Aphrodite"), content)) //nolint:gosec // the format prescribes it
		data = slices.Concat(content, digest[:])
	}
	err := store.Load(bytes.NewReader(data), []byte(password))
	if err != nil && err.Error() == "got invalid digest" { // keystore-go has no name for it
		return store, errWrongPassword
	}
	return store, storeError(err, hasPassword)
}

// contentOfJKS returns the bytes before a store's digest, and whether they and the digest are complete.
func contentOfJKS(data []byte) (content []byte, whole bool) {
	const keyEntry, timestamp = 1, 8
	s := cryptobyte.String(data)
	var version, entries, tag, size uint32
	var name cryptobyte.String
	blob := func() bool { return s.ReadUint32(&size) && s.Skip(int(size)) }
	ok := s.Skip(4) && s.ReadUint32(&version) && s.ReadUint32(&entries)
	for ; ok && entries > 0; entries-- {
		certificates := uint32(1)
		ok = s.ReadUint32(&tag) && s.ReadUint16LengthPrefixed(&name) && s.Skip(timestamp) &&
			(tag != keyEntry || blob() && s.ReadUint32(&certificates))
		for ; ok && certificates > 0; certificates-- {
			ok = (version == 1 || s.ReadUint16LengthPrefixed(&name)) && blob()
		}
	}
	return data[:len(data)-len(s)], ok && len(s) >= sha1.Size
}

// trustedInJKS returns what Java trusts: the trusted entries, and each key's own certificate.
func trustedInJKS(store keystore.KeyStore) ([]*x509.Certificate, error) {
	var trusted [][]byte
	for _, alias := range store.Aliases() {
		entry, err := store.GetTrustedCertificateEntry(alias)
		if err != nil {
			chain, _ := store.GetPrivateKeyEntryCertificateChain(alias)
			if len(chain) == 0 {
				continue
			}
			entry.Certificate = chain[0]
		}
		trusted = append(trusted, entry.Certificate.Content)
	}
	return parseTrusted(trusted)
}

// clientCertificatesInJKS returns every usable key. The handshake picks one whose CA the broker accepts, as in Java.
func clientCertificatesInJKS(store keystore.KeyStore, password string) ([]tls.Certificate, error) {
	var all []tls.Certificate
	problem := errNoKey
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(password))
		if err != nil {
			problem = errWrongKeyPassword
			continue
		}
		var own tls.Certificate
		if own.PrivateKey, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey); err != nil {
			problem = fmt.Errorf("the key cannot be read: %w", err)
			continue
		}
		for _, c := range entry.CertificateChain {
			own.Certificate = append(own.Certificate, c.Content)
		}
		all = append(all, own)
	}
	if len(all) == 0 {
		return nil, problem
	}
	return all, nil
}
