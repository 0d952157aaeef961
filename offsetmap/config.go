package offsetmap

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// SecretMark replaces a secret in messages, plans and digests.
const SecretMark = "<secret>"

// secretKeys are substrings of the names of Kafka and Connect settings with secret values:
// those of type PASSWORD in their ConfigDefs, and those that plugins add. Dots, dashes and
// underscores are removed.
var secretKeys = []string{
	"password", "passwd", "passphrase", "secret", "jaas", "token", "credential", "authorization",
	"privatekey", "accesskey", "accountkey", "encryptionkey", "saskey", "apikey", "keystorekey", "userinfo", "basicauth", "connectionstring",
	"keystorecertificatechain", "truststorecertificates", // PASSWORD in SslConfigs: a PEM text may hold a key
}

// publicEndings are suffixes of setting names that contain one of secretKeys but are not
// secret, such as sasl.oauthbearer.token.endpoint.url.
var publicEndings = []string{"tokenendpointurl", "credentialssource", "class", "provider", "type"}

var separatorRemover = strings.NewReplacer(".", "", "-", "", "_", "")

// providerReference is what a ConfigProvider resolves in the worker:
// ${provider:[path:]key} (org.apache.kafka.common.config.ConfigTransformer).
var providerReference = regexp.MustCompile(`\$\{[^}:]+:[^}]*\}`)

// urlUser is the start of a URL with a user and password, up to the last "@" of its host part.
var urlUser = regexp.MustCompile(`[a-z]*://[^/?#\s]+@`)

// azureContainer is the start of a location in Azure's storage, which has a container in place of a user.
var azureContainer = regexp.MustCompile(`^(?:abfs|wasb)s?://[a-z0-9$][a-z0-9-]*@$`)

// RedactConfig returns a copy of a connector's config with secrets replaced by
// [SecretMark]. Secrets are the values of settings for which [IsSecretSetting] is true, the
// credentials in URLs, and the default in ${NAME:-default}. References to config providers are kept.
func RedactConfig(config map[string]string) map[string]string {
	return redactEach(config, RedactSetting)
}

func redactEach(config map[string]string, redactOne func(key, value string) string) map[string]string {
	out := make(map[string]string, len(config))
	for k, v := range config {
		out[k] = redactOne(k, v)
	}
	return out
}

// RedactSetting redacts the value of one setting, as [RedactConfig] does.
func RedactSetting(key, value string) string {
	return redactCredentials(key, userfile.HideDefaults(value))
}

// redactCredentials is the redaction that digests cover. Stored plans depend on it, so it must not change.
func redactCredentials(key, value string) string {
	if IsSecretSetting(key) {
		return redact(value)
	}
	return redactUsers(value)
}

// redactUsers redacts the credentials in URLs.
func redactUsers(value string) string {
	if !strings.Contains(value, "@") { // the search below is slow, and reading a plan repeats it for every text
		return value
	}
	return urlUser.ReplaceAllStringFunc(value, func(start string) string {
		if azureContainer.MatchString(start) {
			return start
		}
		scheme, user, _ := strings.Cut(start, "://")
		return scheme + "://" + redact(user[:len(user)-1]) + "@"
	})
}

// hasUser reports whether text contains a URL with credentials.
func hasUser(text string) bool { return redactUsers(text) != text }

// IsSecretSetting reports whether a setting's name indicates a secret value. The name is
// the only clue, because a Connect worker does not mark secret values.
func IsSecretSetting(key string) bool {
	key = separatorRemover.Replace(strings.ToLower(key))
	for _, end := range publicEndings {
		if strings.HasSuffix(key, end) {
			return false
		}
	}
	for _, part := range secretKeys {
		if strings.Contains(key, part) {
			return true
		}
	}
	return false
}

// redact replaces everything but references to config providers.
func redact(v string) string {
	var b strings.Builder
	last := 0
	for _, at := range providerReference.FindAllStringIndex(v, -1) {
		if at[0] > last {
			b.WriteString(SecretMark)
		}
		b.WriteString(v[at[0]:at[1]])
		last = at[1]
	}
	if last < len(v) {
		b.WriteString(SecretMark)
	}
	return b.String()
}

// ConfigDigest returns the digest of a connector's config with its secrets redacted. Two
// configs that differ only in a password have the same digest, so the digest reveals
// nothing about the password. The digest does cover the default in ${NAME:-default}, which
// [RedactConfig] hides. It returns an error if a setting is not UTF-8.
func ConfigDigest(config map[string]string) (string, error) {
	for k, v := range config {
		if !utf8.ValidString(k) || !utf8.ValidString(v) {
			return "", fmt.Errorf("config setting %q is not UTF-8", k)
		}
	}
	raw, err := json.Marshal(redactEach(config, redactCredentials))
	if err != nil {
		return "", err
	}
	return Digest(raw)
}
