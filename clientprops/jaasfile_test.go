package clientprops_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

const jaasOption = "-Djava.security.auth.login.config="

func privateFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheLoginComesFromTheJAASFileOfKafkaOpts(t *testing.T) {
	t.Parallel()
	const usual = "KafkaClient {\n  " + plainModule + " required\n  username=\"me\"\n  password=\"hunter2\";\n};\n"
	for name, c := range map[string]struct{ file, before, properties string }{
		"usual":               {file: usual},
		"as a URL":            {file: usual, before: "=file:"},
		"saved on Windows":    {file: "\ufeff// \xc6\xbd\xcc\xa8\r\n" + strings.ReplaceAll(usual, "\n", "\r\n")},
		"among other entries": {file: "Client { a.B optional principal=*; };\n/* ours */" + usual + "KafkaServer { " + plainModule + " required username=admin password=x; };"},
		"after Kerberos":      {file: strings.Replace(usual, "{", "{ "+krb5Module+" optional useTicketCache=true;", 1)},
		"shaded":              {file: strings.Replace(usual, plainModule, shaded+plainModule, 1)},
		"a system property":   {file: strings.Replace(usual, `"me"`, `"${login}"`, 1)},
		"the key wins":        {file: "broken", properties: "sasl.jaas.config=" + plainModule + " required username=me password=hunter2;"},
	} {
		opts := "-Xmx1g " + jaasOption + "/earlier " + jaasOption + c.before + `"` + privateFile(t, c.file) + `" -Dlogin=me`
		m := mechanism(t, saslPlain+c.properties, env(map[string]string{"KAFKA_OPTS": opts}))
		if _, sent, err := m.Authenticate(t.Context(), "broker:9092"); err != nil || string(sent) != "\x00me\x00"+secret {
			t.Errorf("%s: sent %q, %v", name, sent, err)
		}
	}
}

func TestAFaultInAJAASFileIsNamed(t *testing.T) {
	t.Parallel()
	const start = "KafkaClient {\n" + plainModule + " required\nusername=me\n"
	for file, want := range map[string]string{
		start + "password=hunter2\n};":                        `line 5: ";" is expected after the last option`,
		start + "password=hunter2;\n}":                        `";" is expected after "}"`,
		start + "password=hunter2;":                           "the JAAS config ends here",
		start + "password=\"hunter2;\n};":                     "line 4: a quote is not closed",
		start + "password=hunter2；\n};":                       "U+FF1B",
		start + "password=\"${hunter2}\";};":                  "a system property that KAFKA_OPTS does not set",
		"# ours\n" + start:                                    "line 1: an entry such as KafkaClient { ... }; is expected (a comment begins with //)",
		plainModule + " required password=hunter2;":           `line 1: "{" is expected`,
		"KafkaClient {};\nKafkaClient {};":                    "line 2: an entry is given twice",
		"KafkaServer { " + plainModule + " required a=b; };":  "PLAIN needs an entry such as KafkaClient { " + plainModule,
		"KafkaClient { " + scramModule + " required a=b; };/": "PLAIN needs an entry such as KafkaClient { " + plainModule,
	} {
		path := privateFile(t, file)
		_, err := clientprops.Parse([]byte(saslPlain), env(map[string]string{"KAFKA_OPTS": "'" + jaasOption + path + "'"}))
		if text := fmt.Sprint(err); !strings.Contains(text, want) || !strings.Contains(text, path) || strings.Contains(text, secret) {
			t.Errorf("%q: %v; want %s", file, err, want)
		}
	}
}

func TestOversizedFilesAreRefusedUnread(t *testing.T) {
	t.Parallel()
	huge := privateFile(t, "")
	if err := os.Truncate(huge, 1<<30); err != nil {
		t.Fatal(err)
	}
	if _, err := clientprops.Read(huge, noEnv); !errors.Is(err, userfile.ErrTooLarge) {
		t.Errorf("properties: %v", err)
	}
	for name, text := range map[string]string{
		"truststore": "security.protocol=SSL\nssl.truststore.location=" + huge,
		"keystore":   "security.protocol=SSL\nssl.keystore.location=" + huge,
		"JAAS file":  saslPlain,
		"keytab":     "security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=" + krb5Module + ` required serviceName=kafka useKeyTab=true principal="me@A" keyTab="` + huge + `";`,
	} {
		_, err := clientprops.Parse([]byte(text), env(map[string]string{"KAFKA_OPTS": jaasOption + "'" + huge + "' -Djava.security.krb5.conf=" + os.DevNull}))
		if !errors.Is(err, userfile.ErrTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
