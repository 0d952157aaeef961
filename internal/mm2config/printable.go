package mm2config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A PrintableSetting is a setting of a properties file, with a mark such as "<line 7>" in place
// of the text that is not known to be harmless.
type PrintableSetting struct {
	// Value has no default of a shell-style variable. It is otherwise unchanged if
	// [offsetmap.IsSecretSetting] is true of Key, because every output redacts such a value.
	Key, Value string
	Line       int
	// Broken means that the line is not one well-formed setting. It is false if a value is
	// withheld only because its key belongs to a class that this package does not know.
	Broken bool
}

// BrokenLine is the message about a line that is [PrintableSetting.Broken].
const BrokenLine = "the line is not one well-formed setting, and is not shown in full because it may contain a secret: " +
	"write each setting as KEY=VALUE on a line of its own, and end a line with a backslash only to continue its value"

var lineMark = regexp.MustCompile(`<line \d+>$`)

// Withheld returns the mark that [Printable] has put into a key or value, or "".
func Withheld(text string) string { return lineMark.FindString(text) }

// Printable returns what may be printed of each setting of a file, by its key. Java reads any
// text as properties, so one typing error turns a secret into a key, or into a part of another
// value. A key is therefore kept only if it reads as the name of a setting, and a value only as
// far as it has the form that its key allows.
//
//   - A known or misspelled key is kept, and so is a custom key such as com.acme.mode. Any other key,
//     such as a line of a pasted PEM key, becomes the mark.
//   - The value of a known key is kept as far as it is valid, and the mark follows.
//   - The value of an unknown key is kept if it is a boolean, a config provider reference or a number of
//     up to three digits. Any number is kept if the key ends in a unit such as ".ms".
//
// A secret that looks like a valid value, such as a password in place of a topic name, is therefore printed.
func Printable(f userfile.PropertyFile) map[string]PrintableSetting {
	aliases := declaredAliases(f.Values)
	out := make(map[string]PrintableSetting, len(f.Values))
	afterSecret := false
	for _, key := range slices.SortedFunc(maps.Keys(f.Values), func(a, b string) int { return cmp.Compare(f.Lines[a], f.Lines[b]) }) {
		s := PrintableSetting{Key: key, Line: f.Lines[key]}
		mark := fmt.Sprintf("<line %d>", s.Line)
		name := key[:endOfName(key)]
		hasValue := name != key || strings.Trim(f.Values[key], "= ") != "" // base64 ends with "="
		switch {
		case !isName(name, aliases, hasValue, afterSecret):
			s.Key = mark
			s.Broken = true
		case name != key:
			s.Key = name + mark
			s.Broken = true
		default:
			s.Value, s.Broken = printableValue(key, f.Values[key])
			if s.Value == f.Values[key] {
				mark = ""
			}
			s.Value = userfile.HideDefaults(s.Value) + mark
		}
		out[key], afterSecret = s, s.Broken || offsetmap.IsSecretSetting(key)
	}
	return out
}

var (
	valueFollows = regexp.MustCompile(`^["']?(?:[=:＝：\s]+[^,\s]|\s*[=＝],)`)
	nextSetting  = regexp.MustCompile(`(?:^|[\s,;])([a-zA-Z][\w.-]*)\s*[=＝]`)
)

// CheckSecretsApart fails if a typing error in JSON or YAML has made a secret setting
// a part of another key or value, or has changed its name, so that it would not be redacted.
// [Printable] is too strict for these formats: their syntax exposes most errors, and sound
// files have keys and values of any form.
func CheckSecretsApart(config map[string]string) error {
	for key, written := range collect.InOrder(config) {
		value := written
		if strings.Contains(written, "${") {
			value = reference.ReplaceAllString(written, "")
		}
		known := KnownKey(key)
		if !known && isMisspelledSecret(key) && MayBeSecret(key, written) && value != "" {
			return fmt.Errorf("the key %q looks like a misspelled secret setting, whose value would not be redacted: correct its name", userfile.KeyName(key))
		}
		included := func(setting string) error {
			return fmt.Errorf("the value of %q includes %s: give that setting a key of its own, with the same indentation as the other keys", key, setting)
		}
		for _, secret := range kafkaVocabulary().secrets {
			if prefix, rest, found := strings.Cut(key, secret); found && valueFollows.MatchString(rest) {
				return fmt.Errorf("the key that begins with %q includes its value: separate the two with a colon and a space", userfile.KeyName(prefix+secret))
			}
			_, rest, found := strings.Cut(value, secret)
			if !found || !valueFollows.MatchString(rest) {
				continue
			}
			// A plugin may take several settings as one value.
			takesOneValue := known || pluginSetting.MatchString(key)
			if takesOneValue && !offsetmap.IsSecretSetting(key) {
				return included("the setting " + secret)
			}
		}
		if !known || !strings.ContainsAny(value, "=＝") || offsetmap.IsSecretSetting(key) {
			continue
		}
		for _, m := range nextSetting.FindAllStringSubmatchIndex(value, -1) {
			if offsetmap.IsSecretSetting(value[m[2]:m[3]]) && valueFollows.MatchString(value[m[3]:]) {
				return included("a secret setting") // the name may be a part of the secret
			}
		}
	}
	return nil
}

var aliasList = regexp.MustCompile(`^clusters$|(?:^|\.)(?:transforms|predicates|config\.providers|topic\.creation\.groups)$`)

// declaredAliases returns the words of the names that a file defines for use in its keys.
func declaredAliases(values map[string]string) map[string]bool {
	aliases := map[string]bool{}
	for key, value := range values {
		if aliasList.MatchString(key) {
			list, _ := printableValue(key, value)
			for _, word := range keyWords(list) {
				aliases[word] = true
			}
		}
	}
	return aliases
}

// vocabulary holds the names of the settings of all components and versions.
type vocabulary struct {
	names, words map[string]bool
	secrets      []string // the names of type PASSWORD
}

var kafkaVocabulary = sync.OnceValue(func() vocabulary {
	v := vocabulary{names: map[string]bool{}, words: map[string]bool{}}
	v.names["use.defaults.from"] = true // read by DefaultConfigPropertyFilter, so no connector defines it
	for _, names := range Names() {
		for name := range names {
			v.names[name] = true
		}
	}
	for _, k := range Source() {
		v.names[k.Name] = true
		if k.Kind == "PASSWORD" {
			v.secrets = append(v.secrets, k.Name)
		}
	}
	for name := range v.names {
		for _, word := range keyWords(name) {
			v.words[word] = true
		}
	}
	return v
})

// keyWords splits a key at everything but letters and digits.
func keyWords(key string) []string {
	return strings.FieldsFunc(key, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// endOfName returns where the name in a key ends if Java has not recognized the separator.
func endOfName(key string) int {
	end := len(key)
	for _, secret := range kafkaVocabulary().secrets {
		if at := strings.Index(key, secret); at >= 0 {
			end = min(end, at+len(secret))
		}
	}
	if at := strings.IndexAny(key, "＝："); at >= 0 && at <= end {
		return at + len("＝")
	}
	return end
}

var (
	// customName and customWord are the form of a key that only a plugin or another program knows.
	customName = regexp.MustCompile(`^[^[:punct:]\s](?:[\w.>-]|[^[:ascii:]]){0,200}$`)
	customWord = regexp.MustCompile(`^(?:[a-z0-9]+|[A-Z0-9]+|[A-Za-z][a-z]+(?:[A-Z][a-z]+)*\d?)$`)
)

// isName reports whether a key consists of Kafka's words, is a misspelled setting, or has the
// form of a custom setting.
func isName(key string, aliases map[string]bool, hasValue, afterSecret bool) bool {
	v, dotted := kafkaVocabulary(), strings.Contains(key, ".")
	if v.names[key] {
		return true
	}
	words := keyWords(key)
	bareWord := !hasValue && !dotted
	if len(words) == 0 || bareWord {
		return false
	}
	words = slices.DeleteFunc(words, func(word string) bool { return aliases[word] || v.words[strings.ToLower(word)] })
	if len(words) == 0 {
		return true
	}
	mayContinueSecret := afterSecret && !dotted
	readsAsCustom := hasValue && !mayContinueSecret && !slices.ContainsFunc(words, func(word string) bool { return !customWord.MatchString(word) })
	plausible := OwnKey(key) || KnownKey(key) || readsAsCustom
	if customName.MatchString(key) && plausible {
		return true
	}
	for name := range v.names {
		if d := typos(key, name); d <= MostTypos && d < len(key)/2 {
			return true
		}
	}
	return false
}

// settingIn returns the known setting that a key names after its prefixes, or "".
func settingIn(key string) string {
	for more := true; more; _, key, more = strings.Cut(key, ".") {
		if kafkaVocabulary().names[key] {
			return key
		}
	}
	return ""
}

// isMisspelledSecret reports whether a key ends with a secret setting, apart from typos.
func isMisspelledSecret(key string) bool {
	for more := true; more; _, key, more = strings.Cut(key, ".") {
		if slices.ContainsFunc(kafkaVocabulary().secrets, func(secret string) bool { return typos(key, secret) <= MostTypos }) {
			return true
		}
	}
	return false
}

// Each form matches the harmless beginning of a value.
var (
	// listForm is a list of words, numbers, classes, addresses or regexes.
	listForm = regexp.MustCompile(`^\s*(?::?\$\{[^}]*\}|\(\?[a-z<-]*[:=]|\[[\w:.%^-]*\]|(?:\s+[\w.-]+)?:+\d+\b|:[/\\]|\s*,\s*|[^\s#=:＝：])*`)
	// textForm is a name, path, URL or regex. It ends at a comment, or at the separator of another setting.
	textForm = regexp.MustCompile(`^\s*(?:\$\{[^}]*\}|\(\?<?=|[?&][\w-]+=[^\s&]*|\s+/?[^\s#/=＝：]|[^\s=＝：])*`)
	// switchForm is all that is harmless under an unknown key. A longer number may be a PIN.
	// "->" is the rest of "A -> B".
	switchForm = regexp.MustCompile(`^(?:(?i:true|false|-?\d{1,3}|\$\{[^}]*\})\s*$|->)?`)
	// afterForm matches the character that ended a form, which tells the user what is wrong.
	afterForm = regexp.MustCompile(`^\s*(?:#|//|[=:＝：])?`)
)

var (
	textSetting = regexp.MustCompile(`(?:^|\.)(?:name|id|rack|location|path|file|cmd|url|scope|aud|iss|sub|audience|issuer|separator|listeners|origin|config|version|groups(?:\.exclude|\.blacklist)?)$`)
	// pluginSetting matches the settings of Kafka's own plugins that name a class, a field, a header
	// or a topic, and a cluster's alias. It leaves out the literals that a transformation inserts.
	pluginSetting = regexp.MustCompile(`(?:^|\.)(?:alias|topic\.creation\..+|config\.providers\.[^.]+\.class|converter\.schema\.registry\.url|` +
		`(?:transforms|predicates)\..+\.(?:type|predicate|regex|replacement|pattern|headers?|operation|fields?|include|exclude|renames|spec|format))$`)
	// quantity matches a setting whose key says what its number counts.
	quantity = regexp.MustCompile(`^[^=]*\.(?:ms|seconds|bytes|size|records)=-?\d+\s*$`)
	// keyMaterial matches PEM, or a key store in base64, which is often pasted in place of a path.
	keyMaterial = regexp.MustCompile(`-----[A-Z]|^(?:MI|/u3\+7Q|LS0tLS)[A-Za-z0-9+/]{60}`)
	reference   = regexp.MustCompile(`\$\{[^}]*\}`)
	assignment  = regexp.MustCompile(`([\w.-]+)(\s*[=:＝：]|\s+\S)`)
)

// PluginKey reports whether a key can be read only by a class that the config names, which may be
// a replication policy. The form of its value is not known.
func PluginKey(key string) bool { return OwnKey(key) || settingIn(key) == "" }

// KnownKey reports whether a key names one of Kafka's settings after its prefixes.
func KnownKey(key string) bool { return settingIn(key) != "" }

// MayBeSecret reports whether a value belongs to a plugin or an unknown key, and is not known to be harmless.
func MayBeSecret(key, value string) bool {
	if KnownKey(key) {
		return false
	}
	shown, _ := printableValue(key, value)
	return shown != value
}

// printableValue returns the harmless beginning of a value, and whether the line is broken.
func printableValue(key, value string) (shown string, broken bool) {
	name, form := settingIn(key), listForm
	switch {
	case offsetmap.IsSecretSetting(cmp.Or(name, key)), userfile.Trim(value) == "":
		return value, false
	case name == "" && isMisspelledSecret(key):
		return "", true
	case textSetting.MatchString(name), name == "" && pluginSetting.MatchString(key):
		form = textForm
	case quantity.MatchString(key + "=" + value):
		return value, false
	case name == "":
		form = switchForm
	}
	if form == textForm && keyMaterial.MatchString(value) {
		return "", name != ""
	}
	end := len(form.FindString(value))
	if form != switchForm {
		end += len(afterForm.FindString(value[end:]))
	}
	secret := endOfSecretName(value)
	shown = value[:min(end, secret)]
	malformed := name != "" && shown != value
	return shown, secret < len(value) || malformed
}

// endOfSecretName returns where the value of a second, secret setting begins in a value. It
// returns the value's length if there is none.
func endOfSecretName(value string) int {
	value = reference.ReplaceAllStringFunc(value, func(ref string) string { return strings.Repeat("$", len(ref)) })
	for at := 0; ; {
		m := assignment.FindStringSubmatchIndex(value[at:])
		if m == nil {
			return len(value)
		}
		name, end := value[at+m[2]:at+m[3]], at+m[3]
		assigned := strings.HasSuffix(value[:at+m[1]], "=") || strings.HasPrefix(value[end:], ": ") // "secret-kafka:9092" is an address
		assignsSecret := assigned && offsetmap.IsSecretSetting(name)
		if assignsSecret ||
			slices.ContainsFunc(kafkaVocabulary().secrets, func(secret string) bool { return strings.HasSuffix(name, secret) }) {
			return end + len(afterForm.FindString(value[end:]))
		}
		at = end
	}
}
