//go:build unix

package clientprops_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

func TestAFileWithoutAnEndIsRefused(t *testing.T) {
	t.Parallel()
	const zero, unreachable = "/dev/zero", "127.0.0.1:1"
	parse := func(text, conf string) error {
		_, err := clientprops.Parse([]byte(text), env(map[string]string{"KRB5_CONFIG": conf}))
		return err
	}
	_, properties := clientprops.Read(zero)
	_, cache := logIn(t, byCache(zero), unreachable)
	for name, err := range map[string]error{
		"properties":  properties,
		"ticketCache": cache,
		"keyTab":      parse(kerberosFile(byKeytab(zero, "me")), realmAt(t, unreachable)),
		"KRB5_CONFIG": parse(kerberosFile("useTicketCache=true"), zero),
		"include":     parse(kerberosFile("useTicketCache=true"), writeTemp(t, "include "+zero)),
		"truststore":  parse("security.protocol=SSL\nssl.truststore.location="+zero, ""),
	} {
		if err == nil || !strings.Contains(err.Error(), "is 16 MiB") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
