package clientprops

import (
	"bytes"
	"crypto/tls"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func javaFile(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile("testdata/stores/java/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestTrustedInPKCS12AgreesWithJava(t *testing.T) {
	t.Parallel()
	for line := range strings.Lines(string(javaFile(t, "trusted.txt"))) {
		file, want, _ := strings.Cut(strings.TrimSpace(line), "=")
		password := "changeit"
		if strings.HasPrefix(file, "empty") {
			password = ""
		}
		all, err := trustedIn(javaFile(t, file), storePKCS12, password, true)
		var names []string
		for _, c := range all {
			names = append(names, c.Subject.CommonName)
		}
		slices.Sort(names)
		if got := strings.Join(names, " "); err != nil || got != want {
			t.Errorf("%s: trusts %q, %v; want %q", file, got, err, want)
		}
		if _, err := trustedIn(javaFile(t, file), storePKCS12, "hunter2", true); !errors.Is(err, errWrongPassword) {
			t.Errorf("%s with a wrong password: got %v, want %v", file, err, errWrongPassword)
		}
	}
}

func TestTrustedInPKCS12RefusesAChangedStore(t *testing.T) {
	t.Parallel()
	whole := javaFile(t, "NONE.p12") // only the MAC protects its certificates
	for _, name := range []string{"other", "\x00c\x00a"} {
		changed := strings.Replace(string(whole), name, strings.ToUpper(name), 1)
		if _, err := trustedIn([]byte(changed), storePKCS12, "changeit", true); !errors.Is(err, errWrongPassword) {
			t.Errorf("with %q changed: got %v, want %v", name, err, errWrongPassword)
		}
	}
}

// Without a MAC, damaged bytes reach the parser.
func TestTrustedInPKCS12ReturnsCertificatesOrAnErrorForADamagedStore(t *testing.T) {
	t.Parallel()
	whole := javaFile(t, "nomac.p12")
	for i := range whole {
		damaged := slices.Clone(whole)
		damaged[i] ^= 0x11
		if all, err := trustedIn(damaged, storePKCS12, "changeit", true); (err == nil) != (len(all) > 0) {
			t.Errorf("byte %d: got %d certificates and %v, want one of the two", i, len(all), err)
		}
	}
}

func TestCertificateOfPrefersTheIDAndThenTheAlias(t *testing.T) {
	t.Parallel()
	entry := func(der, id, alias string) pkcs12Entry {
		return pkcs12Entry{der: []byte(der), keyID: []byte(id), alias: alias}
	}
	all := []pkcs12Entry{entry("both", "1", "ME"), entry("id", "1", "x"), entry("alias", "2", "me"), entry("neither", "3", "")}
	for i, want := range []string{"both", "id", "alias", ""} {
		if got := string(certificateOf(entry("", "1", "me"), all[i:])); got != want {
			t.Errorf("got the certificate %q, want %q", got, want)
		}
	}
}

func TestClientCertificatesInPKCS12_OpensWhatJavaOpens(t *testing.T) {
	t.Parallel()
	const trust = "ssl.truststore.type=PEM\nssl.truststore.location=testdata/stores/ca.pem\n"
	for file, keyPassword := range map[string]string{
		"key-password": "keypass", "two-keys": "", "nomac": "", "sha224": "", "sha384": "", "sha512": "", "sha512-224": "", "sha512-256": "",
		"java-sha384": "", "legacy": "", "plain-key": "", "empty": "",
	} {
		password := "changeit"
		if file == "empty" {
			password = ""
		}
		store := "ssl.keystore.location=testdata/stores/keys/" + file + ".p12\n"
		text := store + "ssl.keystore.password=" + password
		if keyPassword != "" {
			text += "\nssl.key.password=" + keyPassword
		}
		if got, err := handshake(t, trust+text); err != nil || got != "CN=me in 2" {
			t.Errorf("%s: the server saw %q, %v; want the client with its CA", file, got, err)
		}
		if _, err := readTLS(t, store+"ssl.keystore.password=hunter2"); !errors.Is(err, errWrongPassword) {
			t.Errorf("%s with a wrong password: got %v, want %v", file, err, errWrongPassword)
		}
		if _, err := readTLS(t, text+"\nssl.key.password=hunter2"); file != "plain-key" && !errors.Is(err, errWrongKeyPassword) {
			t.Errorf("%s with a wrong key password: got %v, want %v", file, err, errWrongKeyPassword)
		}
	}
}

func TestTrustedInPKCS12_ChecksTheMACOnlyWithAPassword(t *testing.T) {
	t.Parallel()
	if all, err := trustedIn(javaFile(t, "NONE.p12"), storePKCS12, "", false); err != nil || len(all) == 0 {
		t.Errorf("got %d certificates and %v, want those that are not encrypted", len(all), err)
	}
	if _, err := trustedIn(javaFile(t, "../keys/sha384.p12"), storePKCS12, "changeit", true); err != nil {
		t.Errorf("with a MAC of SHA-384: got %v, want no error", err)
	}
}

func TestCheckMAC_ChecksAPBMAC1(t *testing.T) {
	t.Parallel()
	own, err := tls.LoadX509KeyPair("testdata/stores/own.pem", "testdata/stores/own.pem")
	if err != nil {
		t.Fatal(err)
	}
	data, err := pkcs12.Modern2026.Encode(own.PrivateKey, own.Leaf, nil, "changeit") // Java 17 and openssl 3.0 cannot write one
	if err != nil {
		t.Fatal(err)
	}
	if _, err := clientCertificatesInPKCS12(data, "changeit", "changeit"); err != nil {
		t.Errorf("got %v, want no error", err)
	}
	data[bytes.LastIndex(data, []byte{0x04, 0x20})+2] ^= 1
	if _, err := clientCertificatesInPKCS12(data, "changeit", "changeit"); err == nil {
		t.Error("a store with a changed MAC was opened; want an error")
	}
}
