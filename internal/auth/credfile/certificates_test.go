package credfile

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"slices"
	"testing"
)

func TestAnOldRootDoesNotSpoilABundle(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7e7e)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	text := func(der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}) }
	good, negative := text(der), text(bytes.Replace(der, []byte{0x7e, 0x7e}, []byte{0xfe, 0x7e}, 1))
	if all, err := Authorities(slices.Concat(negative, good)); len(all) != 1 {
		t.Errorf("%d certificates: %v", len(all), err)
	}
	if _, err := Certificates(slices.Concat(negative, good)); err == nil {
		t.Error("a chain has lost a link")
	}
	for name, bundle := range map[string][]byte{"the old root alone": negative, "one that is cut short": slices.Concat(good, text(der[:100]))} {
		if _, err := Authorities(bundle); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}
