package lab

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Realm is that of a [KDC].
const Realm = "LAB.TEST"

const kerbyVersion = "2.0.3"

//go:embed jars/Kdc.java
var kdcSource []byte

// KDC is a Kerberos server, that of Apache Kerby, on 127.0.0.1.
type KDC struct {
	*Process
	// Config is a krb5.conf that has [Realm] as its default.
	Config string
	// Keytabs and Caches are files, by principal: its keys, and its ticket as kinit would leave it.
	Keytabs, Caches map[string]string
}

// StartKDC starts a KDC that stops when t ends. The principals are given without a realm. JVMs
// that t starts afterwards find its krb5.conf through the environment, so t cannot be parallel.
func StartKDC(t testing.TB, principals ...string) *KDC {
	t.Helper()
	jars := jarsFor(t, kerbyVersion, kdcJars)
	port, release, err := harness.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	dir := t.TempDir()
	write := func(name string, data []byte) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	const config = "[libdefaults]\ndefault_realm = %[1]s\nudp_preference_limit = 1\n[realms]\n%[1]s = {\nkdc = 127.0.0.1:%[2]d\n}\n"
	k := &KDC{Config: write("client.conf", fmt.Appendf(nil, config, Realm, port)), Keytabs: map[string]string{}, Caches: map[string]string{}}
	for i, principal := range principals {
		base := filepath.Join(dir, strconv.Itoa(i))
		k.Keytabs[principal], k.Caches[principal] = base+".keytab", base+".cache"
	}
	k.Process = StartProgram(t, Program{
		Name:  "kdc",
		Args:  append([]string{"-cp", filepath.Join(jars, "*"), write("Kdc.java", kdcSource), dir, Realm, strconv.Itoa(port)}, principals...),
		Ready: func(log string) bool { return strings.Contains(log, "the KDC serves") },
	})
	t.Setenv("JDK_JAVA_OPTIONS", os.Getenv("JDK_JAVA_OPTIONS")+` "-Djava.security.krb5.conf=`+k.Config+`"`)
	return k
}
