package clientprops_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

// secret is used wherever a text holds a secret. No output may contain it.
const secret = "hunter2"

const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
	oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
	iamModule   = "software.amazon.msk.auth.iam.IAMLoginModule"
	krb5Module  = "com.sun.security.auth.module.Krb5LoginModule"
	shaded      = "org.apache.flink.kafka.shaded."
	saslPlain   = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	oauthURL    = "sasl.oauthbearer.token.endpoint.url=https://auth/token\n"
	oauthClass  = "sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler\n"
)

func env(of map[string]string) clientprops.Option {
	return clientprops.WithEnv(func(name string) (string, bool) { v, set := of[name]; return v, set })
}

var noEnv = env(nil)

func TestWhatIsRead(t *testing.T) {
	t.Parallel()
	const login = "sasl.jaas.config=" + plainModule + ` required username="me" password="hunter2";`
	aws := env(map[string]string{"AWS_ACCESS_KEY_ID": "AKIA", "AWS_SECRET_ACCESS_KEY": secret})
	for name, c := range map[string]struct {
		text, want string
		notes      string
		env        clientprops.Option
	}{
		"nothing":                   {text: "# no setting\n", want: "PLAINTEXT"},
		"bootstrap":                 {text: "bootstrap.servers = a:1 , [::1]:2\n", want: "PLAINTEXT to a:1,[::1]:2"},
		"a protocol prefix":         {text: "bootstrap.servers=PLAINTEXT://a:1,b:2", want: "PLAINTEXT to a:1,b:2"},
		"another protocol's prefix": {text: "bootstrap.servers=SSL://a:1", want: "PLAINTEXT to a:1", notes: "! bootstrap.servers: the prefix SSL:// is ignored, as in Kafka's own tools: security.protocol is PLAINTEXT"},
		"saved on Windows":          {text: "# \xc6\xbd\r\n" + strings.ReplaceAll(saslPlain, "\n", "\r\n") + strings.Replace(login, "required", "required \\\r\n", 1), want: "SASL_PLAINTEXT PLAIN as User:me"},
		"shaded":                    {text: saslPlain + strings.Replace(login, "=", "="+shaded, 1), want: "SASL_PLAINTEXT PLAIN as User:me", notes: "! sasl.jaas.config: the shaded login module is read as " + plainModule + "; only the job's jar has the shaded class, so use Kafka's name in the connector's config"},
		"never idle":                {text: "connections.max.idle.ms=-1", want: "PLAINTEXT", notes: "! connections.max.idle.ms: -1 is outside the supported range of 1000 to 900000 milliseconds: 900000 is used"},
		"a short timeout":           {text: "request.timeout.ms=1", want: "PLAINTEXT", notes: "! request.timeout.ms: 1 is outside the supported range of 100 to 900000 milliseconds: 100 is used"},
		"in small letters":          {text: "security.protocol=ssl", want: "SSL"},
		"PLAIN":                     {text: saslPlain + login, want: "SASL_PLAINTEXT PLAIN as User:me"},
		"on several lines":          {text: saslPlain + "sasl.jaas.config=" + plainModule + " required \\\n  username=\"me\" \\\n  password=\"hunter2\";\n", want: "SASL_PLAINTEXT PLAIN as User:me"},
		"SCRAM":                     {text: "security.protocol=SASL_SSL\nsasl.mechanism=scram-sha-512\nsasl.jaas.config=" + scramModule + " required username='me' password='hunter2';", want: "SASL_SSL SCRAM-SHA-512 as User:me"},
		"a delegation token":        {text: "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=" + scramModule + " required username=id password=x tokenauth=true;", want: "SASL_SSL SCRAM-SHA-256"},
		"OAUTHBEARER":               {text: "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n" + oauthURL + oauthClass + "sasl.jaas.config=" + oauthModule + ` required clientId="a" clientSecret="hunter2" scope="s" extension_logicalCluster="c";`, want: "SASL_SSL OAUTHBEARER"},
		"OAUTHBEARER of Kafka 4.1":  {text: "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n" + oauthURL + "sasl.oauthbearer.jwt.retriever.class=org.apache.kafka.common.security.oauthbearer.ClientCredentialsJwtRetriever\nsasl.oauthbearer.client.credentials.client.id=a\nsasl.oauthbearer.client.credentials.client.secret=hunter2\nsasl.oauthbearer.scope=s\n", want: "SASL_SSL OAUTHBEARER"},
		"over HTTP":                 {text: "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=http://auth/t\n" + oauthClass + "sasl.jaas.config=" + oauthModule + ` required clientId="a" clientSecret="hunter2";`, want: "SASL_SSL OAUTHBEARER", notes: "! sasl.oauthbearer.token.endpoint.url: clientSecret is sent to this URL unencrypted"},
		"AWS_MSK_IAM":               {text: "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=" + iamModule + " required;\nsasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler\n", want: "SASL_SSL AWS_MSK_IAM", env: aws},
		"a variable":                {text: saslPlain + "sasl.jaas.config=" + plainModule + ` required username="${env:KAFKA_USER}" password="${env:P}";`, want: "SASL_PLAINTEXT PLAIN as User:me", env: env(map[string]string{"KAFKA_USER": "me", "P": secret})},
		"the provider of variables": {
			text: "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\nbootstrap.servers=${env:B}\n",
			want: "PLAINTEXT to a:1", env: env(map[string]string{"B": "a:1"}),
		},
		"no reference":              {text: "client.id=${a}\nbootstrap.servers=a:1\n", want: "PLAINTEXT to a:1"},
		"keys of other clients":     {text: "acks=all\nkey.serializer=X\nbasic.auth.user.info=a:hunter2\n", want: "PLAINTEXT", notes: "acks: ignored by this client|basic.auth.user.info: ignored: the setting belongs to a serializer or another program|key.serializer: ignored by this client"},
		"TLS that is not on":        {text: "ssl.truststore.location=/nowhere\nsasl.mechanism=PLAIN\n", want: "PLAINTEXT", notes: "! sasl.mechanism: ignored, because security.protocol is PLAINTEXT|! ssl.truststore.location: ignored, because security.protocol is PLAINTEXT"},
		"no host name":              {text: "security.protocol=SSL\nssl.endpoint.identification.algorithm=\n", want: "SSL", notes: "! ssl.endpoint.identification.algorithm: the empty value disables host name verification: any host with a certificate from a trusted CA can pose as a broker"},
		"the host name":             {text: "security.protocol=SSL\nssl.endpoint.identification.algorithm=HTTPS\n", want: "SSL"},
		"versions":                  {text: "security.protocol=SSL\nssl.enabled.protocols=TLSv1.3,TLSv1.2\nssl.protocol=TLSv1.3\n", want: "SSL"},
		"an old version":            {text: "security.protocol=SSL\nssl.enabled.protocols=TLSv1.1,TLSv1.2\n", want: "SSL", notes: "! ssl.enabled.protocols: TLS versions before 1.2 are insecure (RFC 8996)"},
		"options of another module": {text: saslPlain + "sasl.jaas.config=" + plainModule + ` required username="me" password="hunter2" user_alice="hunter2";`, want: "SASL_PLAINTEXT PLAIN as User:me", notes: "! sasl.jaas.config: options other than username, password, tokenauth are ignored"},
		"time limits":               {text: "request.timeout.ms=20000\ndefault.api.timeout.ms=60000\nsocket.connection.setup.timeout.ms=10000\nconnections.max.idle.ms=540000\n", want: "PLAINTEXT"},
		"escapes":                   {text: `client.id=\u0061\:b` + "\nbootstrap.servers:a\\:1\n", want: "PLAINTEXT to a:1"},
	} {
		if c.env == nil {
			c.env = noEnv
		}
		p, err := clientprops.Parse([]byte(c.text), c.env)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var notes []string
		for _, n := range p.Notes() {
			mark := ""
			if n.Warning {
				mark = "! "
			}
			notes = append(notes, mark+n.String())
		}
		if got := strings.Join(notes, "|"); p.String() != c.want || got != c.notes {
			t.Errorf("%s: %s, %s\nwant %s, %s", name, p, got, c.want, c.notes)
		}
		client, err := kgo.NewClient(p.Options()...)
		if err != nil {
			t.Errorf("%s: franz-go does not take the options: %v", name, err)
			continue
		}
		client.Close()
	}
}

func TestWhatIsRefused(t *testing.T) {
	t.Parallel()
	oauth := "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n"
	for text, want := range map[string]string{
		"a=\\u00zz": `line 1: \u needs four hexadecimal digits`,

		"sasl.jaas.config=hunter2\x00":                               "line 1: there is a NUL byte",
		"bootstrap.servers=":                                         "bootstrap.servers: the value is empty",
		"security.protocol=SSL # ours":                               "put a comment on a line of its own",
		"security.protocol=SSL\u3000":                                "U+3000",
		"security.protocol='SSL'":                                    "remove the quotes",
		"KafkaClient {\n};":                                          "KafkaClient: this is an entry of a JAAS file",
		"bootstrap.servers=a":                                        `bootstrap.servers: "a" is not HOST:PORT`,
		"bootstrap.servers=a:99999":                                  `"a:99999" is not HOST:PORT`,
		"bootstrap.controllers=a:1":                                  "bootstrap.controllers: connecting to controllers is not supported",
		"security.protocl=SSL":                                       "security.protocl: unknown client setting: did you mean security.protocol?",
		"security.protocol=TLS\nssl.x=1":                             `security.protocol: "TLS" is not one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL`,
		"request.timeout.ms=soon":                                    `request.timeout.ms: "soon" is not a number of milliseconds`,
		"client.dns.lookup=resolve_canonical_bootstrap_servers_only": "client.dns.lookup: reverse DNS lookup is not supported",
		"client.id=${file:/x:hunter2}":                               `client.id: the config provider "file" is not supported: use ${env:NAME}`,
		"client.id=${hunter 2:x}":                                    `client.id: the config provider "..."`,
		"client.id=${env:GONE}":                                      "client.id: the environment variable GONE is not set",
		"client.id=${env:/p:K}":                                      "client.id: a reference does not have the form ${env:NAME}",
		"config.providers=vault":                                     `config.providers: the provider "vault" is listed, but config.providers.vault.class is not set`,
		"config.providers=v\nconfig.providers.v.class=X":             "config.providers.v.class: only org.apache.kafka.common.config.provider.EnvVarConfigProvider is supported",

		"security.protocol=SSL\nssl.enabled.protocols=":                      "ssl.enabled.protocols: the value is empty",
		"security.protocol=SSL\nssl.enabled.protocols=SSLv3":                 `ssl.enabled.protocols: "SSLv3" is not one of TLSv1, TLSv1.1, TLSv1.2, TLSv1.3`,
		"security.protocol=SSL\nssl.enabled.protocols=TLSv1.1,TLSv1.3":       "the list skips a TLS version",
		"security.protocol=SSL\nssl.protocol=SSL":                            "ssl.protocol",
		"security.protocol=SSL\nssl.endpoint.identification.algorithm=ldaps": `"ldaps" is neither https nor empty`,
		"security.protocol=SSL\nssl.cipher.suites=X":                         "ssl.cipher.suites: cipher suites cannot be chosen",
		"security.protocol=SSL\nssl.provider=X":                              "ssl.provider",
		"security.protocol=SSL\nssl.engine.factory.class=X":                  "ssl.engine.factory.class: a Java class cannot be loaded",
		"security.providers=X":                                               "security.providers",

		"security.protocol=SASL_SSL": "sasl.jaas.config: missing: GSSAPI (Java's default where sasl.mechanism is not set) needs a JAAS config such as " + krb5Module,
		"security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI\nsasl.kerberos.service.name=kafka\nsasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required password=hunter2;": "sasl.jaas.config: the option password is not supported",
		"security.protocol=SASL_SSL\nsasl.mechanism=LDAP": `sasl.mechanism: "LDAP" is not one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM, GSSAPI`,
		saslPlain: "sasl.jaas.config: missing: PLAIN needs a JAAS config such as " + plainModule + " required username=",
		saslPlain + "sasl.jaas.config=" + plainModule + ` required username="me" password="hunter2"`:                             `sasl.jaas.config: the JAAS config does not end with ";"`,
		saslPlain + "sasl.jaas.config=" + plainModule + ` required username="me";`:                                               "sasl.jaas.config: the option password is missing",
		saslPlain + "sasl.jaas.config=" + plainModule + ` required password="hunter2";`:                                          "sasl.jaas.config: the option username is missing",
		saslPlain + "sasl.jaas.config=" + scramModule + ` required username="me" password="hunter2";`:                            "sasl.jaas.config: " + scramModule + " does not match sasl.mechanism PLAIN",
		saslPlain + "sasl.jaas.config=" + `hunter2 required username="me" password="x";`:                                         "sasl.jaas.config: the login module does not match",
		saslPlain + "sasl.jaas.config=KafkaClient { " + plainModule + " required; };":                                            "keep only the text between the braces",
		saslPlain + "sasl.login.class=X\nsasl.jaas.config=" + plainModule + ` required username=a password=b;`:                   "sasl.login.class: a Java class cannot be loaded",
		saslPlain + oauthClass + "sasl.jaas.config=" + plainModule + ` required username=a password=b;`:                          "sasl.login.callback.handler.class: a Java class cannot be loaded, and PLAIN needs none",
		saslPlain + "sasl.client.callback.handler.class=X\nsasl.jaas.config=" + plainModule + ` required username=a password=b;`: "sasl.client.callback.handler.class: a Java class cannot be loaded",

		oauth + "sasl.jaas.config=" + oauthModule + ` required unsecuredLoginStringClaim_sub="hunter2";`:                                                                                                          "sasl.jaas.config: the unsecuredLogin... options create an unsigned token",
		oauth + "sasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret="hunter2";`:                                                                                                                "sasl.login.callback.handler.class: missing: without a handler Java creates an unsigned token",
		oauth + oauthURL + "sasl.login.callback.handler.class=com.example.Own\nsasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret="hunter2";`:                                                  "sasl.login.callback.handler.class: a custom class cannot be loaded",
		oauth + oauthURL + "sasl.oauthbearer.jwt.retriever.class=org.apache.kafka.common.security.oauthbearer.FileJwtRetriever\nsasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret="hunter2";`: "sasl.oauthbearer.jwt.retriever.class: only client credentials",
		oauth + oauthClass + "sasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret="hunter2";`:                                                                                                   "sasl.oauthbearer.token.endpoint.url: missing",
		oauth + oauthClass + "sasl.oauthbearer.token.endpoint.url=file:/x\nsasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret="hunter2";`:                                                      "sasl.oauthbearer.token.endpoint.url: the value is not an http or https URL",
		oauth + oauthClass + "sasl.oauthbearer.token.endpoint.url=https://a:hunter2@x/\nsasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret=b;`:                                                 "sasl.oauthbearer.token.endpoint.url: a user name in the URL",
		oauth + oauthClass + oauthURL + "sasl.jaas.config=" + oauthModule + ` required clientId=a;`:                                                                                                               "sasl.jaas.config: the option clientSecret is missing, and sasl.oauthbearer.client.credentials.client.secret is not set",
		oauth + oauthClass + oauthURL + "sasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret=b ssl.truststore.location="/nowhere";`:                                                             "sasl.jaas.config: option ssl.truststore.location: open /nowhere",
		oauth + oauthURL + "sasl.oauthbearer.assertion.file=x\nsasl.jaas.config=" + oauthModule + ` required clientId=a clientSecret=b;`:                                                                          "sasl.oauthbearer.assertion.file: assertions",

		"security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=" + iamModule + ` required awsRoleSecretAccessKey="hunter2";`: "awsRoleArn must be set together",
	} {
		p, err := clientprops.Parse([]byte(text), noEnv)
		if err == nil || p != nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v; want %s", text, p, err, want)
		}
		if strings.Contains(fmt.Sprintf("%v %+v %#v", err, err, err), secret) {
			t.Errorf("%q: the error tells the secret: %v", text, err)
		}
	}
}

// All problems are reported at once, by key.
func TestAllProblemsAreReported(t *testing.T) {
	t.Parallel()
	_, err := clientprops.Parse([]byte("request.timeout.ms=x\nsecurity.protocol=SSL\nssl.truststore.location=/nowhere\nbootstrap.servers=a\n"), noEnv)
	var keys []string
	for line := range strings.SplitSeq(fmt.Sprint(err), "\n") {
		key, _, _ := strings.Cut(line, ":")
		keys = append(keys, key)
	}
	if want := []string{"bootstrap.servers", "request.timeout.ms", "ssl.truststore.location"}; !slices.Equal(keys, want) {
		t.Errorf("%v; want %q", err, want)
	}
}

func TestNoPrintedFormShowsASecret(t *testing.T) {
	t.Parallel()
	text := "bootstrap.servers=a:1\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=" + scramModule + ` required username="me" password="hunter2";`
	p, err := clientprops.Parse([]byte(text), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	logger := slog.New(slog.NewJSONHandler(&log, nil))
	logger.Info("by value", "props", *p)
	logger.Info("by pointer", "props", p)
	slog.New(slog.NewTextHandler(&log, nil)).Info("as text", "props", p)
	log.WriteString(p.String())
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		for _, v := range []any{p, *p, []any{p}, map[string]any{"p": *p}, p.Options()} {
			fmt.Fprintf(&log, verb, v)
		}
	}
	all := log.String()
	for _, hidden := range []string{secret, fmt.Sprintf("%x", secret)} {
		if strings.Contains(all, hidden) {
			t.Errorf("%q is told: %s", hidden, all)
		}
	}
	if want := "SASL_SSL SCRAM-SHA-256 as User:me to a:1"; fmt.Sprintf("%+v", p) != want {
		t.Errorf("%+v; want %s", p, want)
	}
}

// A file's mode is checked only if the file itself contains a secret.
func TestAFileThatOthersReadIsWarnedOf(t *testing.T) {
	t.Parallel()
	login := saslPlain + "sasl.jaas.config=" + plainModule + ` required username="me" password="%s";`
	for name, c := range map[string]struct {
		text  string
		mode  os.FileMode
		warns bool
	}{
		"by everybody":               {fmt.Sprintf(login, secret), 0o644, true},
		"by its group":               {fmt.Sprintf(login, secret), 0o640, false},
		"by its owner":               {fmt.Sprintf(login, secret), 0o600, false},
		"the secret is elsewhere":    {fmt.Sprintf(login, "${env:P}"), 0o644, false},
		"there is no secret":         {"bootstrap.servers=a:1\n", 0o644, false},
		"a password of a key store":  {"security.protocol=PLAINTEXT\nssl.key.password=hunter2\n", 0o644, true},
		"a secret of other programs": {"basic.auth.user.info=a:hunter2\n", 0o644, true},
	} {
		path := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(path, []byte(c.text), c.mode); err != nil {
			t.Fatal(err)
		}
		p, err := clientprops.Read(path, env(map[string]string{"P": secret}))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		warns := slices.ContainsFunc(p.Notes(), func(n clientprops.Note) bool { return n.Key == "" && n.Warning && strings.Contains(n.Text, path) })
		if warns != c.warns {
			t.Errorf("%s: %v", name, p.Notes())
		}
	}
	if _, err := clientprops.Read(filepath.Join(t.TempDir(), "gone")); !os.IsNotExist(err) {
		t.Errorf("a file that is not there: %v", err)
	}
}

func TestBootstrapIsGivenToTheClient(t *testing.T) {
	t.Parallel()
	p, err := clientprops.Parse([]byte("bootstrap.servers=a:1,b:2\nclient.id=me\n"), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(p.Options()...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if diff := cmp.Diff([]string{"a:1", "b:2"}, client.OptValue(kgo.SeedBrokers)); diff != "" || client.OptValue(kgo.ClientID) != "me" {
		t.Errorf("%s, %v", diff, client.OptValue(kgo.ClientID))
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"a=b", saslPlain + "sasl.jaas.config=" + plainModule + ` required username="a" password="b";`, "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=-----BEGIN CERTIFICATE-----\n",
		"client.id=${env:X}", "x=${", "a\\\n b", "bootstrap.servers=[::1]:1,,", "config.providers=a,b\n", "ssl.truststore.location=\nsecurity.protocol=SSL",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, ".location") || strings.Contains(text, `\u`) {
			return // no file is to be read
		}
		p, err := clientprops.Parse([]byte(text), noEnv)
		if (p == nil) != (err != nil) {
			t.Errorf("%q: %v beside %v", text, p, err)
		}
	})
}

// Each example of the page is read; the files of its stores are not here.
func TestTheExamplesOfThePageAreRead(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(page), "```properties\n")[1:]
	if len(parts) < 6 {
		t.Fatalf("the page has %d examples", len(parts))
	}
	variables := env(map[string]string{"KAFKA_PASSWORD": "a", "CLIENT_SECRET": "b", "TRUST_PASSWORD": "c", "STORE_PASSWORD": "d", "AWS_ACCESS_KEY_ID": "e", "AWS_SECRET_ACCESS_KEY": "f", "KRB5_CONFIG": os.DevNull})
	for _, part := range parts {
		text, _, _ := strings.Cut(part, "```")
		p, err := clientprops.Parse([]byte(text), variables)
		if err == nil && len(p.Notes()) == 0 {
			continue
		}
		for line := range strings.SplitSeq(fmt.Sprint(err), "\n") {
			if !strings.Contains(line, "no such file or directory") {
				t.Errorf("%s\n%s", line, text)
			}
		}
	}
}
