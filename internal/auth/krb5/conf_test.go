package krb5

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestKrb5ConfOfDistributions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "d"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"krb5.conf": `includedir DIR/d/
includedir DIR/absent
[libdefaults]
  default_realm = LATE.TEST
  dns_canonicalize_hostname = fallback
  B.TEST = {
    dns_lookup_kdc = false
  }
include DIR/more
[realms]
  A.TEST = {
    kdc = one # the first
    auth_to_local_names = {
      kdc = somebody
    }
    auth_to_local = RULE:[1:$1@$0](.{3}@A.TEST)s/@.*//
    kdc = https://proxy/KdcProxy
    kdc = [::1]
  }
`,
		"more":        "[realms]\r\nB.TEST =\r\n{\r\nkdc = two:750\r\n}\r\n[domain_realm]\r\n.B.example = B.TEST\r\n",
		"d/site.conf": "[libdefaults]\ndefault_realm = A.TEST\n",
		"d/old.bak":   "[libdefaults]\ndefault_realm = OLD.TEST\n",
		"circle":      "include DIR/circle\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, err := ReadConf(filepath.Join(dir, "absent") + string(filepath.ListSeparator) + filepath.Join(dir, "krb5.conf"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string][]string{"A.TEST": {"one:88", "[::1]:88"}, "B.TEST": {"two:750"}}, c.kdcs); diff != "" {
		t.Errorf("KDCs (-want +got):\n%s", diff)
	}
	if got := c.config(); c.DefaultRealm() != "A.TEST" || !got.LibDefaults.DNSLookupKDC || got.ResolveRealm("kafka.b.example") != "B.TEST" {
		t.Errorf("defaults %v, domains %v", c.defaults, c.domains)
	}
	if _, err := ReadConf(filepath.Join(dir, "circle")); err == nil || !strings.Contains(err.Error(), "in a cycle") {
		t.Errorf("a file that includes itself: %v", err)
	}
}
