package clientprops

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// reader reads settings one by one, and tracks which keys were not read.
type reader struct {
	values   map[string]string
	shown    map[string]mm2config.PrintableSetting
	taken    map[string]bool
	lookup   func(string) (string, bool)
	now      func() time.Time
	literal  map[string]bool // keys whose secret is written in the file itself
	problems []*KeyError
	out      Props
}

func newReader(text []byte, opts []Option) (*reader, error) {
	r := &reader{taken: map[string]bool{}, literal: map[string]bool{}, lookup: os.LookupEnv, now: time.Now}
	for _, o := range opts {
		o(r)
	}
	file, err := userfile.Properties(text)
	if err != nil {
		return nil, err
	}
	r.values = file.Values
	r.shown = mm2config.Printable(file)
	r.withhold()
	for _, w := range file.Warnings {
		r.warn(r.printable(w.Key), "%s", w)
	}
	r.expand()
	return r, nil
}

// withhold replaces the values that messages may quote with their printable parts, so that a
// broken line is reported without the secret in it.
func (r *reader) withhold() {
	for key, s := range r.shown {
		if !s.Broken || !clientKeys()[key] || key == "client.id" || key == "sasl.oauthbearer.scope" { // these two take any text, and are never quoted
			continue
		}
		if strings.HasSuffix(key, ".location") {
			if _, err := os.Stat(reference.ReplaceAllStringFunc(userfile.Trim(r.values[key]), r.variable)); err == nil {
				continue
			}
		}
		r.values[key] = s.Value
		report := r.warn
		if key == keyTokenURL || key == keyService { // no later step would refuse the shortened value
			report = r.fail
		}
		report(key, "line %d: %s", s.Line, mm2config.BrokenLine)
	}
}

// variable returns the value of a reference such as ${env:NAME}.
func (r *reader) variable(ref string) string { return r.env(reference.FindStringSubmatch(ref)[4]) }

// read reads all settings, each one before those that depend on it.
func (r *reader) read() {
	if id, set := r.get("client.id"); set && id != "" {
		r.opt(kgo.ClientID(id))
	}
	r.security()
	r.bootstrap()
	r.times()
	r.checkUnreadKeys()
}

func (r *reader) opt(o ...kgo.Opt) { r.out.opts = append(r.out.opts, o...) }

// fail records a problem with a key. If the key's value may hold a secret, the arguments
// must not contain any part of it.
func (r *reader) fail(key, format string, args ...any) {
	r.problems = append(r.problems, &KeyError{key, fmt.Errorf(format, args...)})
}

func (r *reader) note(key, format string, args ...any) {
	r.out.notes = append(r.out.notes, Note{Key: key, Text: fmt.Sprintf(format, args...)})
}

func (r *reader) warn(key, format string, args ...any) {
	r.out.notes = append(r.out.notes, Note{Key: key, Text: fmt.Sprintf(format, args...), Warning: true})
}

// get returns a setting without the blanks around it. Kafka's ConfigDef trims every value,
// including passwords.
func (r *reader) get(key string) (string, bool) {
	r.taken[key] = true
	v, set := r.values[key]
	return userfile.Trim(v), set
}

func (r *reader) env(name string) string {
	value, _ := r.lookup(name)
	return value
}

// choice returns the allowed value that a setting matches, in its canonical spelling. It returns
// byDefault if the setting is absent, and "" if the value is not allowed.
func (r *reader) choice(key, byDefault string, of ...string) string {
	v, set := r.get(key)
	if !set {
		return byDefault
	}
	for _, one := range of {
		if strings.EqualFold(v, one) {
			return one
		}
	}
	r.fail(key, "%q is not one of %s%s", userfile.HideDefaults(v), strings.Join(of, ", "), userfile.LikelyMistake(v))
	return ""
}

func (r *reader) list(key string) (all []string, set bool) {
	v, set := r.get(key)
	return slices.DeleteFunc(mm2config.SplitList(v), func(one string) bool { return one == "" }), set
}

// millis returns a duration, and whether it is set and valid. Java has no upper limits, so a
// value outside the range is replaced by the nearest one.
func (r *reader) millis(key string, least, most time.Duration) (time.Duration, bool) {
	v, set := r.get(key)
	if !set {
		return 0, false
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if wronglyNegative := n < 0 && key != keyIdle; err != nil || wronglyNegative {
		r.fail(key, "%q is not a number of milliseconds%s", v, userfile.LikelyMistake(v))
		return 0, false
	}
	used := min(max(n, least.Milliseconds()), most.Milliseconds())
	if n < 0 { // never close an idle connection
		used = most.Milliseconds()
	}
	if used != n {
		r.warn(key, "%d is outside the supported range of %d to %d milliseconds: %d is used", n, least.Milliseconds(), most.Milliseconds(), used)
	}
	return time.Duration(used) * time.Millisecond, true
}

const keyIdle = "connections.max.idle.ms"

// bootstrap runs after the protocol is known.
func (r *reader) bootstrap() {
	const key = "bootstrap.servers"
	value, set := r.get(key)
	var err error
	if r.out.bootstrap, err = userfile.Brokers(value); err != nil {
		r.fail(key, "%w", err)
	} else if set && len(r.out.bootstrap) == 0 {
		r.fail(key, "the value is empty")
	}
	prefix, _, has := strings.Cut(strings.ToUpper(value), "://")
	if secure := overTLS(prefix) || withLogin(prefix); has && secure && prefix != r.out.protocol {
		r.warn(key, "the prefix %s:// is ignored, as in Kafka's own tools: %s is %s", prefix, keyProtocol, r.out.protocol)
	}
}

// times reads the timeouts that franz-go also has. Other limits, such as retries, are left
// to the caller.
func (r *reader) times() {
	const day = 24 * time.Hour
	if d, ok := r.millis("request.timeout.ms", 100*time.Millisecond, 15*time.Minute); ok {
		r.opt(kgo.RequestTimeoutOverhead(d))
	}
	if d, ok := r.millis("default.api.timeout.ms", time.Millisecond, day); ok {
		r.opt(kgo.RetryTimeout(d))
	}
	if d, ok := r.millis("socket.connection.setup.timeout.ms", time.Millisecond, 15*time.Minute); ok {
		r.opt(kgo.DialTimeout(d))
	}
	if d, ok := r.millis(keyIdle, time.Second, 15*time.Minute); ok {
		r.opt(kgo.ConnIdleTimeout(d))
	}
}

// warnIfWorldReadable warns if a file, which contains a secret, is world-readable.
func (r *reader) warnIfWorldReadable(path string) {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm()&0o004 == 0 {
		return
	}
	r.warn("", "%s contains a secret, and every user of this machine can read it: restrict it with chmod o-r", path)
}

var envName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// reference is what Kafka's ConfigTransformer looks for.
var reference = regexp.MustCompile(`\$\{([^}]*?):(([^}]*?):)?([^}]*?)\}`)

const envProvider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"

// expand resolves references to config providers.
func (r *reader) expand() {
	providers, _ := r.list("config.providers")
	for _, name := range providers {
		key := "config.providers." + name + ".class"
		switch class, set := r.get(key); {
		case !set:
			r.fail("config.providers", "the provider %q is listed, but %s is not set", name, key)
		case class != envProvider || name != "env":
			r.fail(key, "only %s is supported, under the name env: put the values from %q into environment variables, and refer to them as ${env:NAME}", envProvider, name)
		}
	}
	for key, value := range collect.InOrder(r.values) {
		if clientKeys()[key] { // other keys are ignored, and may use another program's references
			r.values[key] = reference.ReplaceAllStringFunc(value, func(ref string) string { return r.resolve(key, ref) })
		}
		if offsetmap.IsSecretSetting(key) && reference.ReplaceAllString(value, "") == value {
			r.literal[key] = true
		}
	}
}

func (r *reader) resolve(key, ref string) string {
	m := reference.FindStringSubmatch(ref)
	provider, path, name := m[1], m[3], m[4]
	switch {
	case provider != "env":
		if !envName.MatchString(provider) {
			provider = "..."
		}
		r.fail(key, "the config provider %q is not supported: use ${env:NAME} to read an environment variable", provider)
	case path != "" || !envName.MatchString(name):
		r.fail(key, "a reference does not have the form ${env:NAME} with a valid variable name")
	default:
		if v, found := r.lookup(name); found {
			return v
		}
		r.fail(key, "the environment variable %s is not set", name)
	}
	return ""
}
