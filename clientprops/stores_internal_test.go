package clientprops

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func readTLS(t *testing.T, text string) (*tls.Config, error) {
	t.Helper()
	r, err := newReader([]byte("security.protocol=SSL\n"+text), nil)
	if err != nil {
		t.Fatal(err)
	}
	config := r.tls()
	for _, p := range r.problems {
		return nil, p
	}
	return config, nil
}

// inline is a PEM file as the value of a property.
func inline(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/stores/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "\n", `\n`)
}

// handshake connects to a server that has the certificate of own.pem, and requires one from
// the same CA. It returns the client's subject and the length of its chain.
func handshake(t *testing.T, text string) (string, error) {
	t.Helper()
	config, err := readTLS(t, "ssl.endpoint.identification.algorithm=\n"+text)
	if err != nil {
		return "", err
	}
	own, err := tls.LoadX509KeyPair("testdata/stores/own.pem", "testdata/stores/own.pem")
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Client", fmt.Sprint(r.TLS.PeerCertificates[0].Subject, " in ", len(r.TLS.PeerCertificates)))
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{own}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	server.TLS.ClientCAs.AppendCertsFromPEM([]byte(strings.ReplaceAll(inline(t, "ca.pem"), `\n`, "\n")))
	server.StartTLS()
	defer server.Close()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	return resp.Header.Get("Client"), resp.Body.Close()
}

func TestStoresThatKeytoolAndOpensslWrite(t *testing.T) {
	t.Parallel()
	continued := func(file string) string { return strings.ReplaceAll(inline(t, file), `\n`, " \\\n  ") + "\n" }
	for name, text := range map[string]string{
		"PEM":                        "ssl.truststore.type=PEM\nssl.truststore.location=testdata/stores/ca.pem",
		"PEM in the properties":      "ssl.truststore.type=pem\nssl.truststore.certificates=" + inline(t, "ca.pem"),
		"PKCS12":                     "ssl.truststore.type=PKCS12\nssl.truststore.location=testdata/stores/trust.pkcs12\nssl.truststore.password=changeit",
		"PKCS12 of before":           "ssl.truststore.type=PKCS12\nssl.truststore.location=testdata/stores/trust-legacy.pkcs12\nssl.truststore.password=changeit",
		"JKS":                        "ssl.truststore.type=JKS\nssl.truststore.location=testdata/stores/trust.jks\nssl.truststore.password=changeit",
		"PEM on continued lines":     "ssl.truststore.type=PEM\nssl.truststore.certificates=" + continued("ca.pem"),
		"JKS without a password":     "ssl.truststore.location=testdata/stores/trust.jks",
		"a blank after the password": "ssl.truststore.location=testdata/stores/trust.jks \nssl.truststore.password=changeit \t",
		"PKCS12 with a key":          "ssl.truststore.location=testdata/stores/both.pkcs12\nssl.truststore.password=changeit",
		"PKCS12 like cacerts":        "ssl.truststore.location=testdata/stores/trust-open.pkcs12",
		"a needless password":        "ssl.truststore.location=testdata/stores/trust-open.pkcs12\nssl.truststore.password=changeit",
		"JKS by default":             "ssl.truststore.location=testdata/stores/trust.jks\nssl.truststore.password=changeit",
		"PKCS12 where JKS is said":   "ssl.truststore.location=testdata/stores/trust.pkcs12\nssl.truststore.password=changeit",
	} {
		if _, err := handshake(t, "ssl.keystore.type=PEM\nssl.keystore.location=testdata/stores/own.pem\n"+text); err != nil {
			t.Errorf("trust, %s: %v", name, err)
		}
	}
	chain := inline(t, "own.pem")
	for name, text := range map[string]string{
		"PEM":                        "ssl.keystore.type=PEM\nssl.keystore.location=testdata/stores/own.pem",
		"PEM, encrypted":             "ssl.keystore.type=PEM\nssl.keystore.location=testdata/stores/own-encrypted.pem\nssl.key.password=keypass",
		"PEM in the properties":      "ssl.keystore.type=PEM\nssl.keystore.key=" + chain + "\nssl.keystore.certificate.chain=" + chain,
		"PKCS12":                     "ssl.keystore.type=PKCS12\nssl.keystore.location=testdata/stores/own.pkcs12\nssl.keystore.password=changeit",
		"PEM, PBE-SHA1-3DES":         "ssl.keystore.type=PEM\nssl.keystore.location=testdata/stores/own-3des.pem\nssl.key.password=keypass ",
		"PEM on continued lines":     "ssl.keystore.type=PEM\nssl.key.password=keypass\nssl.keystore.key=" + continued("own-3des.pem") + "ssl.keystore.certificate.chain=" + continued("own.pem"),
		"PEM with the CA first":      "ssl.keystore.type=PEM\nssl.keystore.key=" + chain + "\nssl.keystore.certificate.chain=" + inline(t, "ca.pem") + chain,
		"PKCS12 with the CA first":   "ssl.keystore.location=testdata/stores/both.pkcs12\nssl.keystore.password=changeit",
		"JKS with another key first": "ssl.keystore.location=testdata/stores/two-keys.jks\nssl.keystore.password=changeit\nssl.key.password=keypass",
		"PKCS12 of openssl":          "ssl.keystore.type=PKCS12\nssl.keystore.location=testdata/stores/own-openssl.pkcs12\nssl.keystore.password=changeit\nssl.key.password=changeit",
		"JKS":                        "ssl.keystore.location=testdata/stores/own.jks\nssl.keystore.password=changeit\nssl.key.password=keypass",
		"PKCS12 where JKS is said":   "ssl.keystore.location=testdata/stores/own.pkcs12\nssl.keystore.password=changeit",
	} {
		if got, err := handshake(t, "ssl.truststore.type=PEM\nssl.truststore.location=testdata/stores/ca.pem\n"+text); err != nil || got != "CN=me in 2" {
			t.Errorf("key, %s: the server saw %q, %v", name, got, err)
		}
	}
}

func TestTheCAInTheChainOfAKeyIsTrustedOnlyIfItWasImported(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"own.jks":                 "me",
		"own.pkcs12":              "me",
		"own-openssl.pkcs12":      "me",
		"own-trusts-other.pkcs12": "other me",
		"own-trusts-ca.pkcs12":    "ca me",
		"both.pkcs12":             "ca other me",
	} {
		data, err := os.ReadFile("testdata/stores/" + file)
		if err != nil {
			t.Fatal(err)
		}
		all, err := trustedIn(data, storeJKS, "changeit", true)
		var names []string
		for _, c := range all {
			names = append(names, c.Subject.CommonName)
		}
		if got := strings.Join(names, " "); err != nil || got != want {
			t.Errorf("%s: trusts %q, %v; want %q", file, got, err, want)
		}
	}
}

func TestAPEMKeystoreInUTF16IsRead(t *testing.T) {
	t.Parallel()
	wide := []byte{0xff, 0xfe}
	for _, c := range []byte(strings.ReplaceAll(inline(t, "own.pem"), `\n`, "\r\n")) {
		wide = append(wide, c, 0)
	}
	if own, err := fromPEM(wide, wide, ""); err != nil || own[0].Leaf.Subject.CommonName != "me" {
		t.Errorf("got %v, want the certificate of me", err)
	}
}

func TestADamagedJKSStoreIsNamed(t *testing.T) {
	t.Parallel()
	whole, err := os.ReadFile("testdata/stores/trust.jks")
	if err != nil {
		t.Fatal(err)
	}
	const afterType = "X.509"
	for text, want := range map[string]string{
		string(whole[:len(whole)-1]):                                          "truncated or damaged",
		strings.Replace(string(whole), afterType+"\x00", afterType+"\xff", 1): "truncated or damaged",
		strings.ToValidUTF8(string(whole), "\uFFFD"):                          "a conversion to UTF-8",
		base64.StdEncoding.EncodeToString(whole):                              "decode it with base64 -d",
	} {
		path := filepath.Join(t.TempDir(), "trust.jks")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readTLS(t, "ssl.truststore.location="+path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestStoresThatAreRefused(t *testing.T) {
	t.Parallel()
	trust := "ssl.truststore.location=testdata/stores/"
	own := "ssl.keystore.location=testdata/stores/"
	for text, want := range map[string]string{
		trust + "gone":             "ssl.truststore.location: open testdata/stores/gone",
		"ssl.truststore.location=": "ssl.truststore.location: the value is empty",
		trust + "ca.pem":           "ssl.truststore.location: the file is in PEM format: set the store type to PEM",
		trust + "README.md":        "the file is neither a JKS nor a PKCS12 store",
		trust + "trust.jceks\nssl.truststore.password=changeit":       "JCEKS stores are not supported",
		trust + "java/unmarked.p12\nssl.truststore.password=changeit": "a certificate is not marked as trusted",
		trust + "trust.pkcs12":                                                     "the store needs a password, but none is set (ssl.truststore.password)",
		trust + "trust.jks\nssl.truststore.password=hunter2":                       "the password is wrong",
		trust + "trust.pkcs12\nssl.truststore.password=hunter2":                    "the password is wrong",
		trust + "ca.pem\nssl.truststore.type=PEM\nssl.truststore.password=hunter2": "ssl.truststore.password: a PEM store has no password",
		trust + "README.md\nssl.truststore.type=PEM":                               "no PEM certificate found",
		trust + "ca.pem\nssl.truststore.type=PEM\nssl.truststore.certificates=x":   "ssl.truststore.certificates: ssl.truststore.location is also set",
		"ssl.truststore.certificates=x":                                            "ssl.truststore.certificates: certificates in the properties need ssl.truststore.type=PEM",
		"ssl.truststore.type=BCFKS":                                                `ssl.truststore.type: "BCFKS" is not one of PEM, PKCS12, JKS`,
		"ssl.truststore.type=PEM\nssl.truststore.certificates=-----BEGIN CERTIFICATE-----\\nAAAA\\n-----END CERTIFICATE-----": "certificate 1 cannot be read",
		own + "own.jks\nssl.keystore.password=changeit\nssl.key.password=hunter2":                                             "the key's password is wrong",
		own + "own.jks\nssl.keystore.password=hunter2":                                                                        "the password is wrong",
		own + "own.jks": "none is set (ssl.keystore.password)",
		own + "own.pkcs12\nssl.keystore.password=hunter2":                                                                             "the password is wrong",
		own + "trust.jks\nssl.keystore.password=changeit":                                                                             "the store contains no key: is it the trust store?",
		own + "own.pem\nssl.keystore.type=PEM\nssl.keystore.password=hunter2":                                                         "ssl.keystore.password: a PEM store has no password",
		own + "own-encrypted.pem\nssl.keystore.type=PEM":                                                                              "the key is encrypted, but ssl.key.password is not set",
		own + "own-encrypted.pem\nssl.keystore.type=PEM\nssl.key.password=hunter2":                                                    "ssl.key.password is wrong",
		own + "own-3des.pem\nssl.keystore.type=PEM\nssl.key.password=hunter2":                                                         "ssl.key.password is wrong",
		own + "trust.pkcs12\nssl.keystore.password=changeit":                                                                          "the store contains no key",
		"ssl.keystore.type=PEM\nssl.keystore.key=" + inline(t, "own.pem") + "\nssl.keystore.certificate.chain=" + inline(t, "ca.pem"): "no certificate in the store belongs to the private key",
		trust + "trust.jks\nssl.truststore.password=hunter2\u00a0":                                                                    "invisible characters on the line are part of the password",
		own + "own.pkcs12\nssl.keystore.password='hunter2'":                                                                           "quotes, a # comment",
		own + "own-sec1.pem\nssl.keystore.type=PEM":                                                                                   "the key is not PKCS #8, which Java requires (EC PRIVATE KEY)",
		own + "ca.pem\nssl.keystore.type=PEM":                                                                                         "no PEM private key found",
		own + "own.pem\nssl.keystore.type=PEM\nssl.keystore.key=x":                                                                    "ssl.keystore.key: ssl.keystore.location is also set",
		"ssl.keystore.type=PEM\nssl.keystore.key=x":                                                                                   "ssl.keystore.key and ssl.keystore.certificate.chain must be set together",
		"ssl.keystore.key=x\nssl.keystore.certificate.chain=x":                                                                        "a key in the properties needs ssl.keystore.type=PEM",
	} {
		_, err := readTLS(t, text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%q: %v; want %s", text, err, want)
		}
	}
}

func TestAnUnsetVariableIsNoWrongPassword(t *testing.T) {
	t.Parallel()
	_, err := Parse([]byte("security.protocol=SSL\nssl.truststore.location=testdata/stores/trust.jks\nssl.truststore.password=${env:FLINKMM2_UNSET}"))
	if text := fmt.Sprint(err); !strings.Contains(text, "FLINKMM2_UNSET is not set") || strings.Contains(text, "wrong") {
		t.Errorf("the error is %v, want only the unset variable", err)
	}
}

func TestVersionsAreThoseOfJava(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]uint16{
		"":                                       {tls.VersionTLS12, 0},
		"ssl.enabled.protocols=TLSv1.3":          {tls.VersionTLS13, tls.VersionTLS13},
		"ssl.enabled.protocols=TLSv1.3, TLSv1.2": {tls.VersionTLS12, tls.VersionTLS13},
		"ssl.enabled.protocols=TLSv1,TLSv1.1,TLSv1.2": {tls.VersionTLS10, tls.VersionTLS12},
	} {
		config, err := readTLS(t, text)
		if err != nil || config.MinVersion != want[0] || config.MaxVersion != want[1] {
			t.Errorf("%s: %v, %v", text, config, err)
		}
	}
}
