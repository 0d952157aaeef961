package workspace

import (
	"maps"
	"os"
	"testing"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
)

// The connector needs the service name to log in. It must not get the program's own credentials.
func TestTheConnectorGetsTheServiceNameOfKerberos(t *testing.T) {
	t.Parallel()
	props, err := clientprops.Parse([]byte("security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true serviceName=kafka;"),
		clientprops.WithEnv(func(name string) (string, bool) { return map[string]string{"KRB5_CONFIG": os.DevNull}[name], true }))
	if err != nil {
		t.Fatal(err)
	}
	const own = "${env:LOGIN}"
	for _, c := range []struct{ typed, want connectrest.Config }{
		{
			connectrest.Config{"sasl.jaas.config": own},
			connectrest.Config{"sasl.jaas.config": own, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI", "sasl.kerberos.service.name": "kafka"},
		},
		{
			connectrest.Config{"sasl.jaas.config": own, "sasl.mechanism": "PLAIN"},
			connectrest.Config{"sasl.jaas.config": own, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"},
		},
	} {
		var p config.Problems
		if got := forConnector("Setup.Source", config.Cluster{Side: "source", Props: *props}, c.typed, &p); !maps.Equal(got, c.want) || len(p) > 0 {
			t.Errorf("%v, %v; want %v", map[string]string(got), p, map[string]string(c.want))
		}
	}
}
