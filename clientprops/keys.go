package clientprops

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// refusedKeys maps unsupported connection settings to their error messages.
var refusedKeys = map[string]string{ //nolint:gosec // names of settings, no credentials
	"bootstrap.controllers":        "connecting to controllers is not supported: list brokers in bootstrap.servers",
	"security.providers":           "JVM security providers cannot be loaded: use PEM, PKCS12 or JKS stores",
	"ssl.engine.factory.class":     "a Java class cannot be loaded: use ssl.truststore.* and ssl.keystore.*",
	"ssl.provider":                 "JVM security providers cannot be loaded: remove this setting",
	"ssl.cipher.suites":            "cipher suites cannot be chosen: remove this setting to use the defaults of Go's crypto/tls",
	"sasl.login.class":             "a Java class cannot be loaded: remove this setting to use the standard login for sasl.mechanism",
	"sasl.oauthbearer.assertion.*": "assertions (RFC 7521) are not supported: use client credentials, with a token endpoint that accepts them",
}

// foreignPrefixes match the keys of serializers and other programs, which appear in shared files.
var foreignPrefixes = []string{"schema.registry.", "basic.auth.", "bearer.auth.", "confluent.", "key.", "value.", "auto.register.schemas", "use.latest.version", "specific.avro.reader"}

// checkUnreadKeys checks the keys that no other step has read.
func (r *reader) checkUnreadKeys() {
	known := clientKeys()
	var unknown []string
	for _, key := range collect.SortedKeys(r.values) {
		if r.taken[key] {
			continue
		}
		why, refused := refusedKeys[key]
		if strings.HasPrefix(key, "sasl.oauthbearer.assertion.") {
			why = refusedKeys["sasl.oauthbearer.assertion.*"]
			refused = true
		}
		unusedTLS := strings.HasPrefix(key, "ssl.") && !overTLS(r.out.protocol)
		unusedSASL := strings.HasPrefix(key, "sasl.") && !withLogin(r.out.protocol)
		switch {
		case known[key] && unusedTLS, known[key] && unusedSASL:
			r.warn(key, "ignored, because security.protocol is %s", r.out.protocol)
		case refused:
			r.fail(r.name(key), "%s", why)
		case known[key]:
			r.note(key, "ignored by this client")
		case slices.ContainsFunc(foreignPrefixes, func(p string) bool { return strings.HasPrefix(key, p) }):
			r.note(r.name(key), "ignored: the setting belongs to a serializer or another program")
		default:
			unknown = append(unknown, key)
		}
	}
	if len(unknown) > maxUnknownKeys {
		r.fail(r.name(unknown[0]), "this and %d other %s are unknown: the file is not the properties file of a Kafka client", len(unknown)-1, english.Agree(len(unknown)-1, "key", "keys"))
		return
	}
	for _, key := range unknown {
		r.unknown(key)
	}
}

// maxUnknownKeys is far more than a job adds to its client's settings.
const maxUnknownKeys = 1000

var (
	ordinaryKey = regexp.MustCompile(`^[A-Za-z][\w.-]{0,200}$`)
	separators  = regexp.MustCompile(`[^a-z0-9]+`)
	// secureValue matches a protocol other than PLAINTEXT at the end of a line in any syntax.
	secureValue = regexp.MustCompile(`(?i)(^|[\s=:'"])(ssl|sasl_ssl|sasl_plaintext)\W*$`)
)

// printable returns the key, or "" if it may contain a part of a secret.
func (r *reader) printable(key string) string {
	if r.shown[key].Key != key {
		return ""
	}
	return key
}

func (r *reader) name(key string) string {
	return cmp.Or(r.printable(key), fmt.Sprintf("line %d", r.shown[key].Line))
}

// unknown ignores a key as Java does, unless the connection might then be less secure than
// its author meant.
func (r *reader) unknown(key string) {
	what := "unknown client setting"
	if odd := userfile.Lookalike(key); odd != "" {
		what += " with " + odd
	}
	if key == "KafkaClient" || key == "KafkaClient{" {
		r.fail("KafkaClient", "this is an entry of a JAAS file: put the text between its braces into %s, or set KAFKA_OPTS=-D%s=FILE", keyJAAS, propertyJAAS)
		return
	}
	if meant := r.missedSecurityKey(key); meant != "" {
		r.fail(r.name(key), "%s: did you mean %s?", what, meant)
		return
	}
	if meant := misspelled(r.printable(key), collect.SortedKeys(clientKeys())); meant != "" {
		r.warn(key, "%s, ignored: did you mean %s?", what, meant)
		return
	}
	r.warn(r.name(key), "%s, ignored", what)
}

// missedSecurityKey returns a TLS or SASL setting that the file lacks, and that an unknown key
// resembles: misspelled, in another style, or after a prefix such as Flink SQL's "properties.".
func (r *reader) missedSecurityKey(key string) string {
	var missing []string
	for known := range clientKeys() {
		_, set := r.values[known]
		group, _, _ := strings.Cut(known, ".")
		if secures := known == keyProtocol || group == "ssl" || group == "sasl"; secures && !set {
			missing = append(missing, known)
		}
	}
	if slices.Contains(missing, keyProtocol) && secureValue.MatchString(r.values[key]) {
		return keyProtocol
	}
	slices.Sort(missing)
	dotted := strings.Trim(separators.ReplaceAllString(strings.ToLower(key[:min(len(key), 200)]), "."), ".")
	for _, known := range missing {
		inOddKey := !ordinaryKey.MatchString(key) && strings.Contains(dotted, known)
		if inOddKey || strings.HasSuffix("."+dotted, "."+known) {
			return known
		}
	}
	return misspelled(dotted, missing)
}

// misspelled returns the candidate that differs from a key only by typos or in style, if any.
func misspelled(key string, candidates []string) string {
	near, distance := mm2config.Suggest(key, candidates)
	if near == nil || distance > mm2config.SameWords {
		return ""
	}
	return near[0]
}

// clientKeys are the keys of all Java clients, in every release that was examined.
var clientKeys = sync.OnceValue(func() map[string]bool {
	all := map[string]bool{}
	names := mm2config.Names()
	for _, of := range []mm2config.Definition{mm2config.Consumer, mm2config.Producer, mm2config.Admin} {
		for key := range names[of] {
			all[key] = true
		}
	}
	return all
})
