package clientprops_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

func TestASlipInASecurityKeyNeverWeakensTheConnection(t *testing.T) {
	t.Parallel()
	for text, meant := range map[string]string{
		"secuirty.protcl=SSL":                                    "security.protocol",
		"Security.Protocol=${env:PROTOCOL}":                      "security.protocol",
		"KAFKA_SECURITY_PROTOCOL=$PROTOCOL":                      "security.protocol",
		"securityProtocol=sasl_ssl":                              "security.protocol",
		"export PROTOCOL=SASL_SSL":                               "security.protocol",
		"properties.security.protocol=SASL_SSL":                  "security.protocol",
		"'properties.security.protocol' = 'SASL_SSL',":           "security.protocol",
		`{"security.protocol": "SSL", "client.id": "a"}`:         "security.protocol",
		"security.protocol＝SSL":                                  "security.protocol",
		"\u00a0security.protocol=SSL":                            "security.protocol",
		"security.protocol=SSL\nssl.trustore.location=/ca.jks":   "ssl.truststore.location",
		"security.protocol=SSL\nssl.key.password＝hunter2":        "ssl.key.password",
		"security.protocol=SASL_SSL\nsasl.mechanisms=PLAIN":      "sasl.mechanism",
		"security.protocol=SSL\nconsumer.ssl.keystore.type=PEM ": "ssl.keystore.type",
	} {
		_, err := clientprops.Parse([]byte(text), noEnv)
		if got := fmt.Sprint(err); !strings.Contains(got, "did you mean "+meant+"?") || strings.Contains(got, secret) {
			t.Errorf("%q: %v; want a question about %s", text, err, meant)
		}
	}
}

func TestOtherUnknownKeysAreIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"topic=orders":                                           "topic: unknown client setting, ignored",
		"commit.offsets.on.checkpoint=true":                      "commit.offsets.on.checkpoint: unknown client setting, ignored",
		"our.own=${vault:hunter2}":                               "our.own: unknown client setting, ignored",
		"client.di=a":                                            "client.di: unknown client setting, ignored: did you mean client.id?",
		"security.protocol=SSL\nssl.client.auth=required":        "ssl.client.auth: unknown client setting, ignored",
		"security.protocol=SSL\nconsumer.security.protocol=SSL ": "consumer.security.protocol: unknown client setting, ignored",
		"# a wrapped password\nhunter2":                          "line 2: unknown client setting, ignored",
		"ssl.key.passwordhunter2":                                "line 1: unknown client setting, ignored",
		"our.password＝hunter2 x":                                 "line 1: unknown client setting with the full-width character U+FF1D in place of '=', ignored",
	} {
		p, err := clientprops.Parse([]byte(text), noEnv)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if notes := p.Notes(); !slices.ContainsFunc(notes, func(n clientprops.Note) bool { return n.Warning && n.String() == want }) || strings.Contains(fmt.Sprint(notes), secret) {
			t.Errorf("%q: %v; want the warning %s", text, notes, want)
		}
	}
}

func TestAnEmptyFileGivesAWarning(t *testing.T) {
	t.Parallel()
	p, err := clientprops.Read(privateFile(t, ""), noEnv)
	if err != nil || !strings.Contains(fmt.Sprint(p.Notes()), "has no settings, so the connection uses PLAINTEXT") {
		t.Errorf("got %v, %v", p, err)
	}
}

func TestAFileOfUnknownKeysIsRefused(t *testing.T) {
	t.Parallel()
	var text []byte
	for i := range 2000 {
		text = fmt.Appendf(text, "message.%d=text\n", i)
	}
	if _, err := clientprops.Parse(text, noEnv); !strings.Contains(fmt.Sprint(err), "this and 1999 other keys are unknown") {
		t.Errorf("got %v", err)
	}
}
