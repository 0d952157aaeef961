//go:build e2e

package clientprops_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const storePassword = "changeit"

// secured starts brokers with a listener for each authentication method.
func secured(t *testing.T, authority *lab.Authority, kdc *lab.KDC) *lab.Lab {
	t.Helper()
	here := authority.TLS(authority.Issue(t, "broker", "127.0.0.1"))
	with := func(p lab.Properties, more ...string) lab.Properties {
		out := maps.Clone(p)
		for i := 0; i < len(more); i += 2 {
			out[more[i]] = more[i+1]
		}
		return out
	}
	logins := []string{
		"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI",
		"sasl.kerberos.service.name", "kafka",
		"gssapi.sasl.jaas.config", krb5Module + fmt.Sprintf(" required isInitiator=false useKeyTab=true storeKey=true keyTab=%q principal=%q;", kdc.Keytabs[brokerPrincipal], brokerPrincipal),
		"plain.sasl.jaas.config", plainModule + fmt.Sprintf(" required user_me=%q;", secret),
		"scram-sha-256.sasl.jaas.config", scramModule + " required;",
		"scram-sha-512.sasl.jaas.config", scramModule + " required;",
		"oauthbearer.sasl.jaas.config", oauthModule + ` required unsecuredLoginStringClaim_sub="broker";`,
	}
	l := lab.Start(t, lab.Options{BrokersOnly: true, Listeners: []lab.Listener{
		{Name: "TLS", Protocol: "SSL", Properties: here},
		{Name: "MUTUAL", Protocol: "SSL", Properties: with(here, "ssl.client.auth", "required")},
		{Name: "ELSEWHERE", Protocol: "SSL", Properties: authority.TLS(authority.Issue(t, "broker", "kafka.example.com"))},
		{Name: "SECURE", Protocol: "SASL_SSL", Properties: with(here, logins...)},
		{Name: "OPEN", Protocol: "SASL_PLAINTEXT", Properties: with(lab.Properties{}, logins...)},
		{Name: "SCRAM", Protocol: "SASL_PLAINTEXT", Properties: with(lab.Properties{}, "sasl.enabled.mechanisms", "SCRAM-SHA-512", "scram-sha-512.sasl.jaas.config", scramModule+" required;")},
	}})
	client, err := kgo.NewClient(kgo.SeedBrokers(l.Source.Bootstrap))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} { // a request may change only one credential per user
		altered, err := kadm.NewClient(client).AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{{User: "me", Mechanism: m, Iterations: 4096, Password: secret}})
		if err == nil {
			err = altered.Error()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return l
}

// javaStores are an authority and a client's certificate in stores that keytool has written.
type javaStores struct{ dir string }

func (s javaStores) at(name string) string { return filepath.Join(s.dir, name) }

func newJavaStores(t *testing.T, authority *lab.Authority, own lab.Certificate) javaStores {
	t.Helper()
	s := javaStores{t.TempDir()}
	java, err := lab.FindJava()
	if err != nil {
		t.Fatal(err)
	}
	keytool := func(args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(java), "keytool"), append([]string{"-noprompt"}, args...)...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("keytool %q: %v\n%s", args, err, out)
		}
	}
	write := func(name string, data []byte) {
		t.Helper()
		if err := os.WriteFile(s.at(name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("ca.pem", []byte(authority.PEM))
	write("own.pem", []byte(own.Key+own.Cert))
	ca, err := x509.ParseCertificates(authority.DER())
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := pkcs12.Modern.WithRand(rand.Reader).Encode(own.Private, own.Leaf, ca, storePassword)
	if err != nil {
		t.Fatal(err)
	}
	write("bundle.p12", bundle)
	for _, kind := range []string{"jks", "pkcs12"} {
		keytool("-importcert", "-alias", "ca", "-file", s.at("ca.pem"), "-storetype", kind, "-keystore", s.at("trust."+kind), "-storepass", storePassword)
		keytool("-importkeystore", "-srckeystore", s.at("bundle.p12"), "-srcstoretype", "pkcs12", "-srcstorepass", storePassword,
			"-destkeystore", s.at("own."+kind), "-deststoretype", kind, "-deststorepass", storePassword)
	}
	// The CA is imported first, so its certificate precedes the key's.
	keytool("-importcert", "-alias", "ca", "-file", s.at("ca.pem"), "-storetype", "pkcs12", "-keystore", s.at("both.pkcs12"), "-storepass", storePassword)
	keytool("-importkeystore", "-srckeystore", s.at("bundle.p12"), "-srcstorepass", storePassword, "-destkeystore", s.at("both.pkcs12"), "-deststorepass", storePassword)
	return s
}

// ask makes one request with properties: who connects, and whether in time.
func ask(t *testing.T, bootstrap, text string, opts ...clientprops.Option) (*clientprops.Props, error) {
	t.Helper()
	p, err := clientprops.Parse([]byte("bootstrap.servers="+bootstrap+"\n"+text), opts...)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return p, connect(t, p)
}

func connect(t *testing.T, p *clientprops.Props) error {
	t.Helper()
	client, err := kgo.NewClient(append(p.Options(), kgo.RetryTimeout(10*time.Second))...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got, err := kadm.NewClient(client).BrokerMetadata(ctx)
	if err == nil && got.Cluster != lab.SourceClusterID {
		t.Errorf("the cluster is %q", got.Cluster)
	}
	return err
}

// TestRealBrokers reaches real brokers by each protocol, mechanism and store, and is refused
// by them in each way that a file can be wrong.
func TestRealBrokers(t *testing.T) {
	lab.Require(t, lab.JVM)
	authority, other := lab.NewAuthority(t, "authority"), lab.NewAuthority(t, "authority")
	kdc := lab.StartKDC(t, brokerPrincipal, "other/127.0.0.1", "me", "mm2/host.example.com")
	l := secured(t, authority, kdc)
	stores := newJavaStores(t, authority, authority.Issue(t, "me"))
	tokens := newTokenServer(t, "me", time.Hour)
	to := func(listener string) string { return l.Source.Listeners[listener] }
	oneLine := func(pem string) string { return strings.ReplaceAll(pem, "\n", `\n`) }

	trustPEM := "ssl.truststore.type=PEM\nssl.truststore.location=" + stores.at("ca.pem") + "\n"
	trustInline := "ssl.truststore.type=PEM\nssl.truststore.certificates=" + oneLine(authority.PEM) + "\n"
	trustOther := "ssl.truststore.type=PEM\nssl.truststore.certificates=" + oneLine(other.PEM) + "\n"
	trustPKCS12 := "ssl.truststore.type=PKCS12\nssl.truststore.location=" + stores.at("trust.pkcs12") + "\nssl.truststore.password=" + storePassword + "\n"
	trustJKS := "ssl.truststore.location=" + stores.at("trust.jks") + "\nssl.truststore.password=" + storePassword + "\n"
	ownPEM := "ssl.keystore.type=PEM\nssl.keystore.location=" + stores.at("own.pem") + "\n"
	ownPKCS12 := "ssl.keystore.type=PKCS12\nssl.keystore.location=" + stores.at("own.pkcs12") + "\nssl.keystore.password=" + storePassword + "\n"
	ownJKS := "ssl.keystore.location=" + stores.at("own.jks") + "\nssl.keystore.password=" + storePassword + "\n"
	login := func(mechanism, user, password string) string {
		module := scramModule
		if mechanism == "PLAIN" {
			module = plainModule
		}
		return "sasl.mechanism=" + mechanism + "\nsasl.jaas.config=" + module + fmt.Sprintf(" required username=%q password=%q;\n", user, password)
	}
	const overSSL, saslSSL, saslOpen = "security.protocol=SSL\n", "security.protocol=SASL_SSL\n", "security.protocol=SASL_PLAINTEXT\n"

	t.Run("Kerberos", func(t *testing.T) { kerberosLogins(t, kdc, l.Source, trustPEM) })

	for name, c := range map[string]struct{ to, text string }{
		"PLAINTEXT":                    {l.Source.Bootstrap, ""},
		"SSL, PEM":                     {to("TLS"), overSSL + trustPEM},
		"SSL, PEM in the properties":   {to("TLS"), overSSL + trustInline},
		"SSL, PKCS12":                  {to("TLS"), overSSL + trustPKCS12},
		"SSL, JKS":                     {to("TLS"), overSSL + trustJKS},
		"SSL, TLS 1.2 alone":           {to("TLS"), overSSL + trustPEM + "ssl.enabled.protocols=TLSv1.2\n"},
		"both sides, PEM":              {to("MUTUAL"), overSSL + trustPEM + ownPEM},
		"both sides, PKCS12":           {to("MUTUAL"), overSSL + trustPKCS12 + ownPKCS12},
		"SSL, JKS without a password":  {to("TLS"), overSSL + "ssl.truststore.location=" + stores.at("trust.jks")},
		"both sides, one PKCS12":       {to("MUTUAL"), overSSL + strings.NewReplacer("trust.pkcs12", "both.pkcs12", "own.pkcs12", "both.pkcs12").Replace(trustPKCS12+ownPKCS12)},
		"both sides, JKS":              {to("MUTUAL"), overSSL + trustJKS + ownJKS},
		"another host, unchecked":      {to("ELSEWHERE"), overSSL + trustPEM + "ssl.endpoint.identification.algorithm=\n"},
		"SASL_SSL PLAIN":               {to("SECURE"), saslSSL + trustJKS + login("PLAIN", "me", secret)},
		"SASL_SSL SCRAM-SHA-256":       {to("SECURE"), saslSSL + trustPKCS12 + login("SCRAM-SHA-256", "me", secret)},
		"SASL_SSL SCRAM-SHA-512":       {to("SECURE"), saslSSL + trustPEM + login("SCRAM-SHA-512", "me", secret)},
		"SASL_SSL OAUTHBEARER":         {to("SECURE"), saslSSL + trustPEM + oauthProperties(tokens.URL, secret, "kafka")},
		"SASL_PLAINTEXT PLAIN":         {to("OPEN"), saslOpen + login("PLAIN", "me", secret)},
		"SASL_PLAINTEXT SCRAM-SHA-512": {to("OPEN"), saslOpen + login("SCRAM-SHA-512", "me", secret)},
		"SASL_PLAINTEXT OAUTHBEARER":   {to("OPEN"), saslOpen + oauthProperties(tokens.URL, secret, "kafka")},
	} {
		t.Run(name, func(t *testing.T) {
			if p, err := ask(t, c.to, c.text); err != nil {
				t.Errorf("%v\n%s", err, p.Explain(err))
			}
		})
	}

	for name, c := range map[string]struct{ to, text, err, hint string }{
		"another password, PLAIN":         {to("SECURE"), saslSSL + trustPEM + login("PLAIN", "me", "x"+secret), "SASL_AUTHENTICATION_FAILED", "the broker rejected me with PLAIN: the username or password in sasl.jaas.config"},
		"another password, SCRAM-SHA-256": {to("SECURE"), saslSSL + trustPEM + login("SCRAM-SHA-256", "me", "x"+secret), "SASL_AUTHENTICATION_FAILED", "the broker rejected me with SCRAM-SHA-256"},
		"another password, SCRAM-SHA-512": {to("OPEN"), saslOpen + login("SCRAM-SHA-512", "me", "x"+secret), "SASL_AUTHENTICATION_FAILED", "the broker rejected me with SCRAM-SHA-512"},
		"an unknown user":                 {to("OPEN"), saslOpen + login("SCRAM-SHA-512", "you", secret), "SASL_AUTHENTICATION_FAILED", "the broker rejected you with SCRAM-SHA-512"},
		"another secret of the client":    {to("OPEN"), saslOpen + oauthProperties(tokens.URL, "x"+secret, "kafka"), "token endpoint " + tokens.URL + ": status 401 Unauthorized, invalid_client", "clientId or clientSecret"},
		"another scope":                   {to("OPEN"), saslOpen + oauthProperties(tokens.URL, secret, "all"), "400 Bad Request, invalid_scope", "the server does not grant the scope"},
		"no server of tokens":             {to("OPEN"), saslOpen + "sasl.login.retry.backoff.max.ms=200\n" + oauthProperties("http://127.0.0.1:1/", secret, "kafka"), "token endpoint http://127.0.0.1:1/: dial tcp", "no OAuth token: check sasl.oauthbearer.token.endpoint.url"},
		"another mechanism":               {to("SCRAM"), saslOpen + login("PLAIN", "me", secret), "UNSUPPORTED_SASL_MECHANISM", "the listener does not accept sasl.mechanism PLAIN"},
		"another authority":               {to("TLS"), overSSL + trustOther, "certificate signed by unknown authority", "ssl.truststore.* does not contain the CA"},
		"authorities of the machine":      {to("TLS"), overSSL, "certificate signed by unknown authority", "ssl.truststore.* does not contain the CA"},
		"another authority, host unasked": {to("ELSEWHERE"), overSSL + trustOther + "ssl.endpoint.identification.algorithm=\n", "certificate signed by unknown authority", "ssl.truststore.* does not contain the CA"},
		"another host":                    {to("ELSEWHERE"), overSSL + trustPEM, "certificate", "the broker's certificate does not match the host in bootstrap.servers"},
		"no certificate of the client":    {to("MUTUAL"), overSSL + trustPEM, "tls: ", "ssl.keystore.* must contain one"},
		"TLS to a plain listener":         {l.Source.Bootstrap, overSSL + trustPEM, "", "the server does not use TLS"},
		"SASL_SSL to a plain listener":    {l.Source.Bootstrap, saslSSL + trustPEM + login("PLAIN", "me", secret), "", "the server does not use TLS"},
		"SASL_SSL to SASL_PLAINTEXT":      {to("OPEN"), saslSSL + trustPEM + login("PLAIN", "me", secret), "", "the server does not use TLS"},
		"PLAINTEXT to a TLS listener":     {to("TLS"), "", "", "security.protocol is PLAINTEXT"},
		"PLAINTEXT to SASL_SSL":           {to("SECURE"), "", "", "security.protocol is PLAINTEXT"},
		"PLAINTEXT to SASL_PLAINTEXT":     {to("OPEN"), "", "", "security.protocol is PLAINTEXT"},
		"SASL_PLAINTEXT to SASL_SSL":      {to("SECURE"), saslOpen + login("PLAIN", "me", secret), "", "the listener uses TLS"},
		"SSL to SASL_SSL":                 {to("SECURE"), overSSL + trustPEM, "", "the listener requires SASL (SASL_SSL)"},
		"SASL_PLAINTEXT to PLAINTEXT":     {l.Source.Bootstrap, saslOpen + login("PLAIN", "me", secret), "", "the listener does not use SASL"},
		"SASL_SSL to SSL":                 {to("TLS"), saslSSL + trustPEM + login("PLAIN", "me", secret), "", "the listener does not use SASL: security.protocol is SASL_SSL, but the listener uses SSL"},
	} {
		t.Run(name, func(t *testing.T) {
			from := time.Now()
			p, err := ask(t, c.to, c.text)
			if err == nil || !strings.Contains(err.Error(), c.err) || !strings.Contains(p.Explain(err), c.hint) {
				t.Fatalf("%v\nexplained: %q\nwant %s, %s", err, p.Explain(err), c.err, c.hint)
			}
			if strings.Contains(err.Error()+p.Explain(err), secret) {
				t.Errorf("the secret is told: %v, %s", err, p.Explain(err))
			}
			if took := time.Since(from); took > 15*time.Second {
				t.Errorf("%v came after %s", err, took)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("nothing but the time was over: %v", err)
			}
		})
	}
}

const brokerPrincipal = "kafka/127.0.0.1"

// kerberosLogins are a part of TestRealBrokers, whose brokers they share.
func kerberosLogins(t *testing.T, kdc *lab.KDC, broker *lab.Broker, trust string) {
	open := broker.Listeners["OPEN"]
	here := env(map[string]string{"KRB5_CONFIG": kdc.Config, "KRB5CCNAME": "FILE:" + kdc.Caches["me"]})
	mine := byKeytab(kdc.Keytabs["me"], "me")
	stale := writeKeytab(t, "me@"+lab.Realm, aes128)

	for name, c := range map[string]struct{ to, text string }{
		"a keytab":                {open, kerberosFile(mine)},
		"a keytab over TLS":       {broker.Listeners["SECURE"], kerberosFile(mine) + "security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI\n" + trust},
		"a principal with a host": {open, kerberosFile(byKeytab(kdc.Keytabs["mm2/host.example.com"], "mm2/host.example.com@"+lab.Realm))},
		"a cache":                 {open, kerberosFile(byCache(kdc.Caches["mm2/host.example.com"]))},
		"the cache of KRB5CCNAME": {open, kerberosFile("useTicketCache=true principal=me")},
		"a cache before a keytab": {open, kerberosFile("useTicketCache=true " + byKeytab(stale, "me"))},
		"a keytab for no cache":   {open, kerberosFile(byCache("/nowhere") + " " + mine)},
	} {
		t.Run(name, func(t *testing.T) {
			if p, err := ask(t, c.to, c.text, here); err != nil {
				t.Errorf("%v\n%s", err, p.Explain(err))
			}
		})
	}

	for name, c := range map[string]struct{ to, text, err, hint string }{
		"an unknown service":   {open, kerberosFile(mine) + "sasl.kerberos.service.name=kafak\n", "KDC_ERR_S_PRINCIPAL_UNKNOWN", "the KDC does not know kafak/127.0.0.1@LAB.TEST: compare sasl.kerberos.service.name"},
		"another service":      {open, kerberosFile(mine) + "sasl.kerberos.service.name=other\n", "SASL_AUTHENTICATION_FAILED", "the broker rejected the ticket that the KDC issued for other/HOST"},
		"another key":          {open, kerberosFile(byKeytab(stale, "me")), "kerberos: me@LAB.TEST", "keyTab in sasl.jaas.config does not have the KDC's current key"},
		"an unknown user":      {open, kerberosFile(byKeytab(writeKeytab(t, "you@"+lab.Realm, aes128), "you")), "KDC_ERR_C_PRINCIPAL_UNKNOWN", "the principal in sasl.jaas.config is unknown to the KDC"},
		"the cache of another": {open, kerberosFile("useTicketCache=true principal=you"), "is the ticket cache of me@LAB.TEST", "kinit -c"},
		"another mechanism":    {broker.Listeners["SCRAM"], kerberosFile(mine), "UNSUPPORTED_SASL_MECHANISM", "the listener does not accept sasl.mechanism GSSAPI"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := ask(t, c.to, c.text, here)
			explained(t, p, err, c.err, c.hint)
		})
	}

	const week = 7 * 24 * time.Hour
	var ahead atomic.Int64
	clock := clientprops.WithClock(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
	put := func(t *testing.T, from, to string) {
		t.Helper()
		data, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	t.Run("a ticket is kept, and got anew at its end", func(t *testing.T) {
		defer ahead.Store(0)
		file := filepath.Join(t.TempDir(), "keytab")
		put(t, kdc.Keytabs["me"], file)
		p, err := ask(t, open, kerberosFile(byKeytab(file, "me")), here, clock)
		if err != nil {
			t.Fatal(err)
		}
		put(t, stale, file) // by which it shows whether the KDC is asked
		for _, after := range []time.Duration{0, 23 * time.Hour} {
			ahead.Store(int64(after))
			if err := connect(t, p); err != nil {
				t.Fatalf("after %s of a day: %v", after, err)
			}
		}
		ahead.Store(int64(week))
		explained(t, p, connect(t, p), "kerberos: me@LAB.TEST", "keyTab in sasl.jaas.config")
		put(t, kdc.Keytabs["me"], file)
		if err := connect(t, p); err != nil {
			t.Error(err)
		}
	})

	t.Run("a cache is read anew", func(t *testing.T) {
		defer ahead.Store(0)
		file := filepath.Join(t.TempDir(), "cache")
		p, err := ask(t, open, kerberosFile(byCache(file)), here, clock)
		explained(t, p, err, "no such file", "kinit -c")
		put(t, kdc.Caches["me"], file)
		if err := connect(t, p); err != nil {
			t.Fatal(err)
		}
		ahead.Store(int64(week))
		explained(t, p, connect(t, p), "expired at", "useTicketCache in sasl.jaas.config needs a valid ticket")
	})
}
