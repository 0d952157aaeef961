package mm2config

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// printableOf returns the setting in line 3 of a file whose line 2 is a secret setting.
func printableOf(t *testing.T, line string) (key, value string, s PrintableSetting) {
	t.Helper()
	f, err := userfile.Properties([]byte("clusters=east,west\nssl.keystore.password=\n" + line + "\neast->west.transforms=addHDR"))
	if err != nil {
		t.Fatal(err)
	}
	for key, s := range Printable(f) {
		if s.Line == 3 {
			return key, f.Values[key], s
		}
	}
	t.Fatalf("%q is no setting", line)
	return "", "", s
}

func TestPrintable_KeepsSoundSettings(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		`topics = orders, password-resets ,(?i:a)(?=b)[^:]{1, 3}\\.x `,
		"east.bootstrap.servers=SSL://secret-kafka:9092, [fe80::a]:9092",
		"DC1->dr_2.topics.exclude=",
		"name=Orders to the west",
		`ssl.truststore.location=C:\\Program Files\\ssl.keystore.key.jks`,
		"ssl.truststore.location=${file:/etc/sasl.jaas.config:path}",
		"sasl.oauthbearer.token.endpoint.url=https://auth:8443/token?p=b2c&v=2",
		"sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"east->west.transforms.Route.replacement=copy of $1",
		"east->west.transforms.addHDR.header=origin",
		"east->west.transforms.Route.regex=(?<=a)b(?=c)",
		"east.bootstrap.servers=${env:HOST}:${env:PORT},kafka:${env:PORT}",
		"groups=urn:acme:billing.*, Monthly Reports",
		"east->west.groups.exclude=team:test",
		"com.acme.batchSize=5",
		"com.acme.timeout.ms=30000",
		"config.providers.vault.class=com.acme.Vault",
		"east->west.topic.creation.default.cleanup.policy=compact",
		"east->west.use.defaults.from=source",
		"sasl.jaas.config=any text=at all",
		"topics=\"orders，payments\"",
	} {
		if key, value, s := printableOf(t, line); s.Key != key || s.Value != value || s.Broken {
			t.Errorf("%s: got %+v, want it unchanged", line, s)
		}
	}
}

func TestPrintable_NamesTheLineInPlaceOfOtherText(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]PrintableSetting{
		"hunter2":                               {"<line 3>", "", 3, true},
		"hunter=2":                              {"<line 3>", "", 3, true},
		"password1":                             {"<line 3>", "", 3, true},
		"ssl.key.password＝secret":               {"ssl.key.password＝<line 3>", "", 3, true},
		"ssl.key.passwordhunter=2":              {"ssl.key.password<line 3>", "", 3, true},
		"east.ssl.key.pasword=1234":             {"east.ssl.key.pasword", "<line 3>", 3, true},
		"topics=a,\\\nssl.key.password:1234":    {"topics", "a,ssl.key.password:<line 3>", 3, true},
		"tasks.max=1 # hunter2":                 {"tasks.max", "1 #<line 3>", 3, true},
		"ssl.keystore.location=-----BEGIN hunt": {"ssl.keystore.location", "<line 3>", 3, true},
		"ssl.keystore.location=k (password: x)": {"ssl.keystore.location", "k (password:<line 3>", 3, true},
		"groups=a,\\\nssl.key.password:1234":    {"groups", "a,ssl.key.password:<line 3>", 3, true},
		"topcis=orders":                         {"topcis", "<line 3>", 3, false},
		"com.acme.pin=4711":                     {"com.acme.pin", "<line 3>", 3, false},
		"com.acme.timeout.ms=1 pin.ms=4711":     {"com.acme.timeout.ms", "<line 3>", 3, false},
		"transforms.mask.salt=hunter2":          {"transforms.mask.salt", "<line 3>", 3, false},
		"transforms.auth.value.literal=hunter2": {"transforms.auth.value.literal", "<line 3>", 3, false},
		"value.converter.seed=hunter2":          {"value.converter.seed", "<line 3>", 3, false},
		"replication.policy.login=hunter2":      {"replication.policy.login", "<line 3>", 3, false},
		"com.acme.pin=hunter2":                  {"com.acme.pin", "<line 3>", 3, false},
	} {
		if _, _, got := printableOf(t, line); got != want {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
}

func TestMayBeSecret(t *testing.T) {
	for setting, want := range map[[2]string]bool{
		{"transforms.h.value.literal", "Bearer abc"}: true,
		{"custom.pin", "48151623"}:                   true,
		{"transforms.r.replacement", "orders-copy"}:  false,
		{"topics", "orders,payments"}:                false,
	} {
		if got := MayBeSecret(setting[0], setting[1]); got != want {
			t.Errorf("%q: got %t, want %t", setting, got, want)
		}
	}
}

func TestCheckSecretsApartAcceptsValuesThatOnlyNameASecret(t *testing.T) {
	t.Parallel()
	if err := CheckSecretsApart(map[string]string{
		"_comment":                  "sasl.jaas.config: see the vault",
		"client.id":                 "${vault:ssl.key.password:id}",
		"config.properties.exclude": "ssl.key.password , sasl.jaas.config",
		"com.acme.client":           "ssl.key.password=${env:KEY}",
		"ssl.key.password ":         "a",
		"sasl.jaas.configs":         "a",
		"ssl.key.pasword":           "${env:KEY}",
	}); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}
