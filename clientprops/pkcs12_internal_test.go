package clientprops

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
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
