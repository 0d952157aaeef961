package clientprops

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
	"github.com/flinkmm2/flinkmm2/internal/auth/jaas"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

const propertyJAAS = "java.security.auth.login.config"

var (
	jvmOption = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\S)+`)
	unquote   = strings.NewReplacer(`"`, "", "'", "")
)

// systemProperty returns a -D option of the JVM that Kafka's scripts would start. The last one counts.
func (r *reader) systemProperty(name string) (value string) {
	for _, option := range jvmOption.FindAllString(r.env("JAVA_TOOL_OPTIONS")+" "+r.env("KAFKA_OPTS"), -1) {
		if after, is := strings.CutPrefix(unquote.Replace(option), "-D"+name+"="); is {
			value = after
		}
	}
	return value
}

// jaasFile returns the JAAS file of Kafka's tools. Java also accepts "==" and a file URL.
func (r *reader) jaasFile() string {
	return strings.TrimPrefix(strings.TrimPrefix(r.systemProperty(propertyJAAS), "="), "file:")
}

var propertyReference = regexp.MustCompile(`\$\{[^}]*\}`)

// loginInFile returns the mechanism's module from the entry KafkaClient of a JAAS file.
func (r *reader) loginInFile(path, mechanism string) (jaas.Login, error) {
	data, err := credfile.Read(path)
	if err != nil {
		return jaas.Login{}, err
	}
	text, err := userfile.Decode(data)
	if err != nil {
		return jaas.Login{}, err
	}
	entries, err := jaas.ParseFile(text)
	if err != nil {
		return jaas.Login{}, err
	}
	logins := entries["KafkaClient"]
	at := slices.IndexFunc(logins, func(l jaas.Login) bool { return unshaded(l.Module) == modules[mechanism] })
	if at < 0 {
		return jaas.Login{}, fmt.Errorf("%s needs an entry such as KafkaClient { %s };", r.describeMechanism(mechanism), sampleLine(mechanism))
	}
	login := logins[at]
	for name, value := range login.Options {
		login.Options[name] = propertyReference.ReplaceAllStringFunc(value, func(ref string) string {
			property := ref[2 : len(ref)-1]
			found := r.systemProperty(property)
			if found == "" {
				found = map[string]string{"/": "/", "user.home": r.env("HOME"), "user.name": r.env("USER")}[property]
			}
			if found == "" {
				err = fmt.Errorf("an option of %s has a ${...} reference to a system property that KAFKA_OPTS does not set", login.Name())
			}
			return found
		})
	}
	if login.Options["password"]+login.Options["clientSecret"] != "" {
		r.warnIfWorldReadable(path)
	}
	return login, err
}
