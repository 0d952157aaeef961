package config

import (
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func TestAnAccessThatCannotWorkIsRefusedByItsField(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{"secret": "hunter2\n", "empty": "\n", "lines": "hunter2\nhunter3\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for section, want := range map[string]string{
		"urls: [https://w], user: li":                                          "either user and passwordFile, or tokenFile",
		"urls: [https://w], user: li, passwordFile: secret, tokenFile: secret": "either user and passwordFile, or tokenFile",
		"urls: [https://w], user: li, passwordFile: hunter2":                   "passwordFile: no such file",
		"urls: [https://w], user: li, passwordFile: empty":                     "is empty",
		"urls: [https://w], tokenFile: lines":                                  "is not allowed in a token",
		"urls: ['https://li:hunter2@w'], tokenFile: secret":                    "a login is given twice",
		"urls: [https://w], caFile: secret":                                    "no PEM certificate found",
		"urls: [https://w, http://v], caFile: secret":                          "no effect on an http:// URL",
		"urls: [https://w], certFile: secret":                                  "both certFile and keyFile",
		"urls: [https://w], certFile: secret, keyFile: secret":                 "want a certificate and its key in PEM",
		"urls: [https://w], certFile: secret, keyFile: hunter2":                "keyFile: no such file",
	} {
		var c ConnectSection
		if err := strictyaml.Unmarshal([]byte("{"+section+"}"), &c); err != nil {
			t.Fatal(err)
		}
		c.Resolve(dir)
		var p Problems
		if c.CheckWorkers("connect", c.URLs, &p); len(p) != 1 || !strings.Contains(p[0].Error(), want) || strings.Contains(p[0].Error(), "hunter2") {
			t.Errorf("%s: %v, want %s", section, p, want)
		}
	}
}

func TestAPasswordFileThatHoldsMoreThanAPassword(t *testing.T) {
	t.Parallel()
	x := Access{User: "li", PasswordFile: filepath.Join(t.TempDir(), "password")}
	privateKey := lab.NewAuthority(t, "ca").Issue(t, "li").Key
	for text, want := range map[string]string{
		"\ufeff h\u00fcnter 2 ": "",
		"\xff\xfe \x00h\x00\xfc\x00n\x00t\x00e\x00r\x00 \x002\x00 \x00\r\x00\n\x00": "", //nolint:dupword // UTF-16
		"hunter2\x00":         "a control character",
		"hunter2\nhunter3\n":  "more than one line",
		privateKey:            "a key or a certificate",
		" h\u00fcnter 2 \r\n": "",
	} {
		if err := os.WriteFile(x.PasswordFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		switch _, secret, err := x.load("https://w"); {
		case want == "" && secret != " h\u00fcnter 2 ":
			t.Errorf("%q is read as %q, %v", text, secret, err)
		case want != "" && (err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")):
			t.Errorf("%.30q: %v, want %s", text, err, want)
		}
	}
}

func TestADamagedCertificateBesideGoodOnes(t *testing.T) {
	t.Parallel()
	x, good := Access{CAFile: filepath.Join(t.TempDir(), "ca.pem")}, lab.NewAuthority(t, "ca").PEM
	lines := strings.SplitAfter(good, "\n")
	half := strings.Join(lines[:3], "")
	for text, sound := range map[string]bool{
		good + half:                       false,
		"\ufeff" + good + "\ufeff" + good: true,
		half + good:                       false,
		good + half + "-----END CERTIFICATE-----\n":           false,
		good + "# " + strings.Join(lines, "# ") + "\n" + good: true,
	} {
		if err := os.WriteFile(x.CAFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := x.load("https://w"); (err == nil) != sound {
			t.Errorf("%v:\n%s", err, text)
		}
	}
}

func TestALoginOverHTTPBesideHTTPS(t *testing.T) {
	t.Parallel()
	token := Access{TokenFile: filepath.Join(t.TempDir(), "token")}
	if err := os.WriteFile(token.TokenFile, []byte("hunter2"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		Access
		urls    string
		refused bool
	}{
		{token, "https://w HTTP://v", true},
		{Access{}, "https://li:a@w http://li:a@v", true},
		{token, "http://w http://v", false},
		{Access{}, "https://li:a@w http://v", false},
	} {
		if _, _, err := c.load(strings.Fields(c.urls)...); (err != nil) != c.refused {
			t.Errorf("%s: %v", c.urls, err)
		}
	}
}

func TestAPasswordFromTheEnvironmentNeedsNoEncoding(t *testing.T) {
	const password = "a/b?c#d@e:f %41$1"
	t.Setenv(PasswordVariable, password)
	urls, _ := WithoutPasswords(PasswordVariable, []string{"https://li:old@one@connect:8083/a@b"}...)
	if err := fillPassword(&urls[0]); err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(urls[0])
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := u.User.Password(); got != password || u.User.Username() != "li" || u.Host != "connect:8083" {
		t.Error(u)
	}
}

func TestATokenInThePlaceOfTheUserIsNotWritten(t *testing.T) {
	t.Setenv(PasswordVariable, "new")
	for _, typed := range []string{"http://hunter2@w", "http://hunter2:@w", "http://${env:CONNECT_PASSWORD}@w"} {
		urls, _ := WithoutPasswords(PasswordVariable, []string{typed}...)
		if urls[0] != "http://${env:CONNECT_PASSWORD}@w" {
			t.Errorf("%s is written as %s", typed, urls[0])
		}
		if err := fillPassword(&urls[0]); err != nil || urls[0] != "http://new@w" {
			t.Errorf("%s is read as %s, %v", typed, urls[0], err)
		}
	}
}

func TestDifferentPasswordsGetDifferentVariables(t *testing.T) {
	t.Parallel()
	urls, variables := WithoutPasswords(PasswordVariable, []string{"http://a:one@h1", "http://b:two@h2", "http://c:one@h3", "http://d:${env:CONNECT_PASSWORD_2}@h4", "http://h5"}...)
	want := []string{"http://a:${env:CONNECT_PASSWORD}@h1", "http://b:${env:CONNECT_PASSWORD_3}@h2", "http://c:${env:CONNECT_PASSWORD}@h3", "http://d:${env:CONNECT_PASSWORD_2}@h4", "http://h5"}
	if !slices.Equal(urls, want) || !slices.Equal(variables, []string{"CONNECT_PASSWORD", "CONNECT_PASSWORD_3"}) {
		t.Error(urls, variables)
	}
}
