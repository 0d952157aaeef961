package clientprops

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/flinkmm2/flinkmm2/internal/auth/krb5"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

const keyService = "sasl.kerberos.service.name"

var (
	kerberosOptions = []string{"useKeyTab", "keyTab", "principal", "useTicketCache", "ticketCache", "serviceName"}
	// ignoredOptions concern prompts, logs and JVM state. Java's module has no client or
	// renewTicket option, but vendors' guides use both.
	ignoredOptions = []string{"storeKey", "doNotPrompt", "refreshKrb5Config", "debug", "renewTGT", "renewTicket", "isInitiator", "client"}
)

// kerberos logs in as Java's Krb5LoginModule does without a prompt: with the ticket cache
// if possible, and otherwise with the keytab.
func (r *reader) kerberos(options map[string]string) sasl.Mechanism {
	if !r.knownOptions(options) {
		r.get(keyService)
		return nil
	}
	delete(r.literal, keyJAAS) // it names files and a user
	r.out.service = r.serviceName(options["serviceName"])
	login := &krb5.Login{Now: r.now, Settings: kerberosSettings}
	byKeytab, byCache := r.flag(options, "useKeyTab"), r.flag(options, "useTicketCache")
	if !byKeytab && !byCache {
		r.fail(keyJAAS, "set useKeyTab=true or useTicketCache=true: this client does not prompt for a password")
		return nil
	}
	if options["ticketCache"] != "" && !byCache { // Java's module rejects this case, and ignores the next
		r.fail(keyJAAS, "the option ticketCache needs useTicketCache=true: add useTicketCache=true, or remove ticketCache")
	}
	if options["keyTab"] != "" && !byKeytab {
		r.warn(keyJAAS, "the option keyTab has no effect without useKeyTab=true")
	}
	if byCache {
		login.Cache = r.ticketCache(options)
	}
	var err error
	if login.Conf, err = krb5.ReadConf(cmp.Or(r.env("KRB5_CONFIG"), r.systemProperty("java.security.krb5.conf"), "/etc/krb5.conf")); err != nil {
		r.fail(keyMechanism, "GSSAPI needs a krb5.conf, at the path in KRB5_CONFIG or else at /etc/krb5.conf: %w", err)
		return nil
	}
	if name := options["principal"]; name != "" {
		name, realm, _ := strings.Cut(name, "@")
		login.User = krb5.Principal{Name: name, Realm: cmp.Or(realm, login.Conf.DefaultRealm())}
		switch login.User.Realm {
		case "":
			r.fail(keyJAAS, "the option principal has no realm, and %s has no default_realm: write the principal as NAME@REALM", login.Conf.Files)
			return nil
		case login.Conf.DefaultRealm(): // of others, only the brokers' sasl.kerberos.principal.to.local.rules tell
			short, _, _ := strings.Cut(name, "/")
			r.out.principal = "User:" + short
		}
	}
	if byKeytab {
		r.keytab(login, strings.TrimPrefix(options["keyTab"], "FILE:"))
	}
	return gssapiLogin{login, r.out.service}
}

var kerberosSettings = krb5.Settings{
	Principal: "the principal in " + keyJAAS, Keytab: "the keyTab in " + keyJAAS, Cache: "useTicketCache in " + keyJAAS,
	Service: "compare " + keyService + " with the brokers' principal; the host is taken literally from bootstrap.servers or advertised.listeners, so an alias or IP address does not work",
}

// gssapiLogin is the SASL mechanism GSSAPI.
type gssapiLogin struct {
	login   *krb5.Login
	service string
}

func (gssapiLogin) Name() string { return gssapi }

func (g gssapiLogin) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	host = strings.ToLower(strings.TrimSuffix(host, ".")) // RFC 4120, section 6.2.1
	holder, err := g.login.Client(ctx, g.service+"/"+host)
	if err != nil {
		return nil, nil, err
	}
	defer holder.Destroy() // the session has its key by then
	return kerberos.Auth{Client: holder, Service: g.service}.AsMechanism().Authenticate(ctx, net.JoinHostPort(host, port))
}

func (r *reader) knownOptions(options map[string]string) bool {
	if _, set := options["password"]; set { // name no other option: after a missing quote, it may be part of the password
		r.fail(keyJAAS, "the option password is not supported: use a keytab (useKeyTab) or a ticket from kinit (useTicketCache)")
		return false
	}
	known := true
	for _, name := range collect.SortedKeys(options) {
		if !slices.Contains(kerberosOptions, name) && !slices.Contains(ignoredOptions, name) {
			r.fail(keyJAAS, "the option %q is not supported: the supported options are %s", name, strings.Join(kerberosOptions, ", "))
			known = false
		}
	}
	if strings.EqualFold(options["isInitiator"], "false") {
		r.fail(keyJAAS, "the option isInitiator=false is only for brokers: remove it")
	}
	return known
}

// flag rejects values that Java would silently treat as false.
func (r *reader) flag(options map[string]string, name string) bool {
	value, set := options[name]
	on, err := mm2config.ParseFlag(name, value)
	if set && err != nil {
		r.fail(keyJAAS, "the option %s must be true or false", name)
	}
	return on
}

// serviceName follows Kafka's KerberosLogin, which rejects two conflicting service names.
func (r *reader) serviceName(option string) string {
	name, _ := r.get(keyService)
	switch {
	case name == "" && option == "":
		r.fail(keyService, "missing: set the first part of the brokers' principal, such as kafka for kafka/HOST@REALM")
	case name != "" && option != "" && name != option:
		r.fail(keyService, "%q differs from the option serviceName in %s: remove one of them", name, keyJAAS)
	case strings.ContainsAny(cmp.Or(name, option), "/@"):
		r.fail(keyService, "set only the first part of the brokers' principal, such as kafka for kafka/HOST@REALM")
	}
	return cmp.Or(name, option)
}

func (r *reader) keytab(login *krb5.Login, file string) {
	if file == "" || login.User.Name == "" {
		r.fail(keyJAAS, "useKeyTab=true needs the options keyTab and principal")
		return
	}
	if r.isContent("the option keyTab", file) {
		return
	}
	login.Keytab = file
	// If both are configured, the keytab may be missing as long as the cache has a ticket.
	if err := login.CheckKeytab(); err != nil && login.Cache == "" {
		r.fail(keyJAAS, "option keyTab: %w", err)
	}
	if info, err := os.Stat(file); err == nil && info.Mode().Perm()&0o004 != 0 {
		r.warn(keyJAAS, "every user of this machine can read the keytab %s: restrict it with chmod o-r", file)
	}
}

// encodedFile matches the start of a keytab or ticket cache in base64 or hex. Both files
// start with the byte 5 and a version from 1 to 4.
var encodedFile = regexp.MustCompile(`(?:^|[\s:,])(?:BQ[EIMQ]|050[1-4])[\w+/\s-]{40}`)

// isContent rejects a file's content given in place of its path, because errors and hints print the path.
func (r *reader) isContent(from, path string) bool {
	if _, err := os.Stat(path); err == nil || !encodedFile.MatchString(path) {
		return false
	}
	r.fail(keyJAAS, "%s looks like the content of a file, not a path (its text is withheld): decode it into a file, and give that file's path", from)
	return true
}

// cacheType requires at least two letters, because a single letter is a Windows drive.
var cacheType = regexp.MustCompile(`^([A-Za-z]{2,}):`)

// ticketCache returns the file. It is not opened yet: commands that reach no broker work without a ticket.
// default_ccache_name of krb5.conf does not count, as in Java.
func (r *reader) ticketCache(options map[string]string) string {
	byDefault := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
	name, from, remedy := options["ticketCache"], "the option ticketCache", `set ticketCache="`+byDefault+`"`
	if name == "" {
		name, _ = r.lookup("KRB5CCNAME")
		from = "KRB5CCNAME"
		remedy = "`export KRB5CCNAME=FILE:" + byDefault + "`"
	}
	if m := cacheType.FindStringSubmatch(name); m != nil {
		if !strings.EqualFold(m[1], "FILE") {
			r.fail(keyJAAS, "%s names a ticket cache of type %s, but only FILE is supported: run %s, and %s", from, m[1], krb5.Kinit(byDefault, options["principal"]), remedy)
		}
		name = name[len(m[0]):]
	}
	if r.isContent(from, name) {
		return ""
	}
	return cmp.Or(name, byDefault)
}
