package preflight_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestAMalformedValueIsNamedOnce(t *testing.T) {
	t.Parallel()
	const brokers, login = "source.cluster.bootstrap.servers", "source.cluster.sasl.jaas.config"
	for _, c := range []struct{ key, value, want string }{ // want is empty for a sound value
		{"topics", "orders\u3000", "U+3000"},
		{"topics", "\u00a0orders", "U+00A0"},
		{"topics", "orders\u200b,payments", "U+200B"},
		{"topics", "orders\uff0cpayments", "U+FF0C"},
		{"topics", "orders  # only these", "a comment"},
		{"topics", `"orders"`, "the quotes"},
		{"topics", `["orders", "payments"]`, "remove the brackets"},
		{"topics", "orders;payments", `cannot contain ";"`},
		{"topics", "orders payments", `cannot contain " "`},
		{"topics", "orders | payments", `cannot contain " "`},
		{"topics", " ", "selects no topic"},
		{"topics.exclude", "secret # private", "a comment"},
		{"target.cluster.alias", "new\u3000", "U+3000"},
		{"source.consumer.isolation.level", "read_committed # as before", "a comment"},
		{"source.cluster.sasl.mechanism", "PLAIN # mm2/" + password, `is "PLAIN # ...": a comment`},
		{"source.consumer.client.id", "orders \u2013 copy", ""},
		{"tasks.max", "2\u00a0", "U+00A0"},
		{brokers, "a\uff1a9092", "U+FF1A"},
		{brokers, "a:9092;b:9092", "with commas"},
		{login, `org.apache.flink.kafka.shaded.org.apache.kafka.common.security.plain.PlainLoginModule required password="` + password + `";`, "remove the prefix org.apache.flink.kafka.shaded."},
		{"topics", " orders ,\tpayments\r\n", ""},
		{"topics", `(?i)orders-[^ ]{2}, pay(ments|outs) ?`, ""},
		{brokers, "SSL://a:9092, [::1]:9092", ""},
		{"source.cluster.ssl.key.password", `"a #b"`, ""},
	} {
		_, findings := lint(t, validConfig(c.key, c.value), preflight.LintOptions{Version: version("4.3")})
		findings = slices.DeleteFunc(findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block })
		if c.want == "" && len(findings) > 0 || c.want != "" && (len(findings) != 1 || findings[0].Scope != c.key || !strings.Contains(findings[0].Detail, c.want)) {
			t.Errorf("%s=%q: %v, want %q", c.key, c.value, findings, c.want)
		}
	}
}

func TestAStarThatIsMeantAsAWildcardGetsAWarning(t *testing.T) {
	t.Parallel()
	for topics, want := range map[string]bool{"orders*": true, "orders.*": false, "orders[0-9]*": false} {
		_, findings := lint(t, validConfig("topics", topics), preflight.LintOptions{Version: version("4.3")})
		if got := slices.ContainsFunc(findings, func(f offsetmap.Finding) bool {
			return f.Severity == offsetmap.Warn && strings.HasSuffix(f.Detail, "write orders.*")
		}); got != want {
			t.Errorf("%s: %v", topics, findings)
		}
	}
}
