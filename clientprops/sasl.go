package clientprops

import (
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/flinkmm2/flinkmm2/internal/auth/jaas"
)

const (
	keyMechanism = "sasl.mechanism"
	keyJAAS      = "sasl.jaas.config"
	keyLogin     = "sasl.login.callback.handler.class"
	keyClient    = "sasl.client.callback.handler.class"

	gssapi      = "GSSAPI"
	plainLogin  = "PLAIN"
	scram256    = "SCRAM-SHA-256"
	scram512    = "SCRAM-SHA-512"
	oauthBearer = "OAUTHBEARER"
	awsIAM      = "AWS_MSK_IAM"
)

// modules are the login modules of the mechanisms.
var modules = map[string]string{
	plainLogin:  "org.apache.kafka.common.security.plain.PlainLoginModule",
	scram256:    "org.apache.kafka.common.security.scram.ScramLoginModule",
	scram512:    "org.apache.kafka.common.security.scram.ScramLoginModule",
	oauthBearer: "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
	awsIAM:      "software.amazon.msk.auth.iam.IAMLoginModule",
	gssapi:      "com.sun.security.auth.module.Krb5LoginModule",
}

// login adds the mechanism that sasl.mechanism and the JAAS config describe.
func (r *reader) login() {
	mechanism := r.choice(keyMechanism, gssapi, plainLogin, scram256, scram512, oauthBearer, awsIAM, gssapi)
	if mechanism == "" {
		r.markRead("sasl.")
		return
	}
	r.out.mechanism = mechanism
	module, ok := r.module(mechanism)
	if !ok {
		r.markRead("sasl.")
		return
	}
	if module.Module != modules[mechanism] {
		r.warn(keyJAAS, "the shaded login module is read as %s; only the job's jar has the shaded class, so use Kafka's name in the connector's config", modules[mechanism])
	}
	if own := r.mechanism(mechanism, module.Options); own != nil {
		r.opt(kgo.SASL(own))
	}
	r.classes(mechanism)
}

// module returns the mechanism's login module, from sasl.jaas.config or else from a JAAS file.
func (r *reader) module(mechanism string) (jaas.Login, bool) {
	if line, set := r.get(keyJAAS); set {
		module, err := jaas.Parse(line)
		switch {
		case err != nil:
			r.fail(keyJAAS, "%w", err)
		case unshaded(module.Module) != modules[mechanism]:
			r.wrongModule(mechanism, unshaded(module.Module))
		default:
			return module, true
		}
		return module, false
	}
	_, selfContained := r.values[keyClientID]
	selfContained = selfContained && mechanism == oauthBearer
	if file := r.jaasFile(); file != "" {
		module, err := r.loginInFile(file, mechanism)
		if err == nil {
			r.warn(keyJAAS, "not set, so the login comes from the JAAS file %s (-D%s)", file, propertyJAAS)
			return module, true
		}
		if !selfContained {
			r.fail(keyJAAS, "not set, and the JAAS file %s (-D%s) cannot be used: %w", file, propertyJAAS, err)
			return module, false
		}
	}
	if mechanism != oauthBearer {
		r.fail(keyJAAS, "missing: %s needs a JAAS config such as %s or a JAAS file in KAFKA_OPTS=-D%s=FILE", r.describeMechanism(mechanism), sampleLine(mechanism), propertyJAAS)
	}
	return jaas.Login{Module: modules[mechanism]}, mechanism == oauthBearer
}

// unshaded removes the prefix that a job's jar gives to Kafka's classes, such as
// org.apache.flink.kafka.shaded.
func unshaded(class string) string {
	for _, root := range []string{".org.apache.kafka.", ".software.amazon.msk."} {
		if at := strings.LastIndex(class, root); at >= 0 {
			return class[at+1:]
		}
	}
	return class
}

// markRead marks keys as read when an earlier problem prevents checking them.
func (r *reader) markRead(prefixes ...string) {
	for key := range r.values {
		if clientKeys()[key] && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(key, p) }) {
			r.taken[key] = true
		}
	}
}

// describeMechanism names the mechanism, and says so if GSSAPI was chosen only by default.
func (r *reader) describeMechanism(mechanism string) string {
	if _, set := r.values[keyMechanism]; !set {
		return mechanism + " (Java's default where " + keyMechanism + " is not set)"
	}
	return mechanism
}

func sampleLine(mechanism string) string {
	switch mechanism {
	case gssapi:
		return modules[mechanism] + ` required useKeyTab=true keyTab="..." principal="...";`
	case awsIAM:
		return modules[mechanism] + " required;"
	case oauthBearer:
		return modules[mechanism] + ` required clientId="..." clientSecret="...";`
	default:
		return modules[mechanism] + ` required username="..." password="...";`
	}
}

// wrongModule prints the module's name only if it is a known one: other text may be a secret.
func (r *reader) wrongModule(mechanism, module string) {
	said := "the login module"
	known := slices.Sorted(maps.Values(modules))
	if slices.Contains(known, module) {
		said = module
	}
	r.fail(keyJAAS, "%s does not match %s %s: use a JAAS config such as %s", said, keyMechanism, r.describeMechanism(mechanism), sampleLine(mechanism))
}

func (r *reader) mechanism(name string, options map[string]string) sasl.Mechanism {
	switch name {
	case oauthBearer:
		return r.bearer(options)
	case awsIAM:
		return r.iam(options)
	case gssapi:
		return r.kerberos(options)
	}
	user, password := options["username"], options["password"]
	switch {
	case user == "":
		r.fail(keyJAAS, "the option username is missing")
		return nil
	case password == "":
		r.fail(keyJAAS, "the option password is missing")
		return nil
	}
	if strings.HasPrefix(user, "“") || strings.HasPrefix(password, "“") {
		r.warn(keyJAAS, `a value begins with a typographic quote, which is sent as part of it: use " instead`)
	}
	isToken := strings.EqualFold(options["tokenauth"], "true")
	r.others(options, "username", "password", "tokenauth")
	if !isToken || name == plainLogin {
		r.out.principal = "User:" + user
	}
	switch login := (scram.Auth{User: user, Pass: password, IsToken: isToken}); name {
	case scram256:
		return login.AsSha256Mechanism()
	case scram512:
		return login.AsSha512Mechanism()
	default:
		return plain.Auth{User: user, Pass: password}.AsMechanism()
	}
}

// others warns about options that the module does not have. It does not print their names,
// because after a missing quote they are part of a password.
func (r *reader) others(options map[string]string, known ...string) {
	for name := range options {
		if !slices.Contains(known, name) {
			r.warn(keyJAAS, "options other than %s are ignored", strings.Join(known, ", "))
			return
		}
	}
}

// loginHandlers get a token with client credentials: the KIP-768 class, under its old and new name.
var loginHandlers = []string{
	"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
	"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
}

const iamHandler = "software.amazon.msk.auth.iam.IAMClientCallbackHandler"

// classes rejects handler classes that change how the mechanism works.
func (r *reader) classes(mechanism string) {
	if class, _ := r.get(keyLogin); mechanism != oauthBearer && class != "" {
		r.fail(keyLogin, "a Java class cannot be loaded, and %s needs none: remove this setting", mechanism)
	}
	class, _ := r.get(keyClient)
	if supported := mechanism == awsIAM && unshaded(class) == iamHandler; class != "" && !supported {
		r.fail(keyClient, "a Java class cannot be loaded, and only %s with %s is supported: remove this setting", iamHandler, awsIAM)
	}
}
