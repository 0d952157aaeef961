package clientprops

import (
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// reader reads settings one by one, and tracks which keys were not read.
type reader struct {
	values   map[string]string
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
	for _, w := range file.Warnings {
		r.warn(w.Key, "%s", w)
	}
	r.expand()
	return r, nil
}

// read reads all settings, each one before those that depend on it.
func (r *reader) read() {
	r.bootstrap()
	if id, set := r.get("client.id"); set && id != "" {
		r.opt(kgo.ClientID(id))
	}
	r.security()
	r.times()
	r.rest()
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

// get returns a setting without the white space around it, as Java's ConfigDef does for
// all but passwords.
func (r *reader) get(key string) (string, bool) {
	r.taken[key] = true
	v, set := r.values[key]
	return strings.TrimSpace(v), set
}

// secret returns a password as it is.
func (r *reader) secret(key string) (string, bool) {
	r.taken[key] = true
	v, set := r.values[key]
	return v, set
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
	r.fail(key, "%q is not one of %s", v, strings.Join(of, ", "))
	return ""
}

func (r *reader) list(key string) (all []string, set bool) {
	v, set := r.get(key)
	for one := range strings.SplitSeq(v, ",") {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all, set
}

// millis returns a timeout, and whether it is set and valid.
func (r *reader) millis(key string, least, most time.Duration) (time.Duration, bool) {
	v, set := r.get(key)
	if !set {
		return 0, false
	}
	n, err := strconv.ParseInt(v, 10, 32)
	switch d := time.Duration(n) * time.Millisecond; {
	case err != nil:
		r.fail(key, "%q is not a number of milliseconds", v)
		return 0, false
	case d < least || d > most:
		r.fail(key, "%d is outside the supported range of %d to %d milliseconds", n, least.Milliseconds(), most.Milliseconds())
		return 0, false
	default:
		return d, true
	}
}

func (r *reader) bootstrap() {
	const key = "bootstrap.servers"
	all, set := r.list(key)
	if set && len(all) == 0 {
		r.fail(key, "the value is empty")
	}
	for _, one := range all {
		host, port, err := net.SplitHostPort(one)
		if n, errPort := strconv.Atoi(port); err != nil || errPort != nil || host == "" || n < 1 || n > 65535 {
			r.fail(key, "%q is not HOST:PORT, such as kafka-1:9092", one)
		}
	}
	r.out.bootstrap = all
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
	if d, ok := r.millis("connections.max.idle.ms", time.Second, 15*time.Minute); ok {
		r.opt(kgo.ConnIdleTimeout(d))
	}
}

// heed warns if a file that contains a secret is world-readable.
func (r *reader) heed(path string) {
	info, err := os.Stat(path)
	if err != nil || len(r.literal) == 0 || info.Mode().Perm()&0o004 == 0 {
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
	for _, name := range func() []string { all, _ := r.list("config.providers"); return all }() {
		key := "config.providers." + name + ".class"
		switch class, set := r.get(key); {
		case !set:
			r.fail("config.providers", "the provider %q is listed, but %s is not set", name, key)
		case class != envProvider || name != "env":
			r.fail(key, "only %s is supported, under the name env: put the values from %q into environment variables, and refer to them as ${env:NAME}", envProvider, name)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.values)) {
		value := r.values[key]
		r.values[key] = reference.ReplaceAllStringFunc(value, func(ref string) string { return r.resolve(key, ref) })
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
