package preflight

import (
	"strings"
	"testing"
)

func TestTheUserOfALogin(t *testing.T) {
	const plain = "org.apache.kafka.common.security.plain.PlainLoginModule"
	for name, c := range map[string]struct{ line, user, err string }{
		"plain":                       {plain + ` required username="me" password="x";`, "me", ""},
		"scram, in single quotes":     {`ScramLoginModule required password='x' username='me';`, "me", ""},
		"an escaped quote":            {plain + ` required username="m\"e" password="x";`, `m"e`, ""},
		"nothing but the module":      {plain + ` required;`, "", "it has no username"},
		"a name without a value":      {plain + ` required username=;`, "", "a value is expected"},
		"an empty name":               {plain + ` required username="" password="x";`, "", "it has no username"},
		"no flag":                     {plain + `;`, "", "a control flag"},
		"another module":              {`com.sun.security.auth.module.Krb5LoginModule required username="me";`, "", "it is no line of"},
		"a module whose name is more": {`NotPlainLoginModule required username="me";`, "", "it is no line of"},
		"no end":                      {plain + ` required username="me" password="x"`, "", `it does not end with ";"`},
		"a quote without an end":      {plain + ` required username="me`, "", "a quote in it does not end"},
		"a backslash at the end":      {plain + ` required username="me\`, "", "a quote in it does not end"},
		"no equals sign":              {plain + ` required username "me" password;`, "", `written as KEY="VALUE"`},
		"a delegation token":          {`ScramLoginModule required username="id" password="x" tokenauth="true";`, "", "it is a delegation token's"},
		"a reference without quotes":  {plain + ` required username=me password=${file:/run/s:p};`, "me", ""},
		"a fault behind a reference":  {`M required a=${env:A} =;`, "", "character 23:"},
		"a name in a comment":         {plain + ` required username="me" /* username="old" */;`, "me", ""},
		"a reference":                 {plain + ` required username="${env:USER}" password="x";`, "", "refers to a config provider"},
	} {
		user, err := jaasUser(c.line)
		if user != c.user || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %q, %v; want %q, %q", name, user, err, c.user, c.err)
		}
	}
}
