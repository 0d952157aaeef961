package lint

import (
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// optionInLine matches one option of a JAAS config.
var optionInLine = regexp.MustCompile(`([\w.-]+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s;=]+))`)

// aroundOptions matches a JAAS config without its options: module, flag and references. Anything
// else, such as a comment or a mistyped option, may hold a password.
var aroundOptions = regexp.MustCompile(`^(?:[\w.$]+|\$\{[^}:]+:[^}]*\})\s+(?i:required|requisite|sufficient|optional)(?:[\s;]|\$\{[^}:]+:[^}]*\})*$`)

// publicOptions are options of the login modules of Kafka, Java and Amazon MSK that name no secret.
// Every other option must be a config provider reference.
var publicOptions = []string{
	"username", "clientId", "scope", "serviceName", "principal", "realm", "keyTab", "useKeyTab", "storeKey", "useTicketCache", "ticketCache",
	"doNotPrompt", "refreshKrb5Config", "renewTGT", "isInitiator", "debug", "tokenauth",
	"awsProfileName", "awsRoleArn", "awsRoleSessionName", "awsStsRegion", "awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs", "awsAddDefaultProviders",
}

// isKerberosSwitch recognizes the remaining options of Krb5LoginModule, and two options from
// vendors' guides. It also checks the value, because storePass may be a password in another
// module.
func isKerberosSwitch(name, value string) bool {
	return slices.Contains([]string{"useFirstPass", "tryFirstPass", "storePass", "clearPass", "renewTicket", "client"}, name) &&
		(strings.EqualFold(value, "true") || strings.EqualFold(value, "false"))
}

// onlyReferences matches a value that consists only of config provider references.
var onlyReferences = regexp.MustCompile(`^(?:\$\{[^}:]+:[^}]*\})+$`)

// PlaintextSecrets returns the sorted keys whose values contain a secret instead of a reference to a config provider.
func PlaintextSecrets(config connectrest.Config) (keys []string) {
	for key, value := range collect.InOrder(config) {
		name := key
		if strings.HasSuffix(key, ".sasl.jaas.config") {
			name = "sasl.jaas.config"
		}
		if hasSecret(name, value) {
			keys = append(keys, key)
		}
	}
	return keys
}

// hasDefault reports whether a value has a shell-style variable with a default, which may be redacted already.
func hasDefault(value string) bool {
	return strings.Contains(userfile.HideDefaults(value), offsetmap.SecretMark)
}

// hasSecret reports whether a value contains a plaintext secret. A JAAS config does if it
// cannot be parsed, or if an option that may be secret is not a reference. Any other secret
// setting does unless its whole value is a reference.
func hasSecret(key, value string) bool {
	value = userfile.Trim(value)
	if hasDefault(value) {
		return true
	}
	if !offsetmap.IsSecretSetting(key) {
		return offsetmap.RedactSetting(key, value) != value
	}
	if value == "" || onlyReferences.MatchString(value) {
		return false
	}
	if key != "sasl.jaas.config" {
		return true
	}
	for _, m := range optionInLine.FindAllStringSubmatch(value, -1) {
		name, given := m[1], m[2]+m[3]+m[4]
		if !slices.Contains(publicOptions, name) && !isKerberosSwitch(name, given) && !onlyReferences.MatchString(given) {
			return true
		}
	}
	return !aroundOptions.MatchString(optionInLine.ReplaceAllString(value, ""))
}
