package preflight

import (
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Blocked is like [offsetmap.Blocked], but adds the remedies of the built-in checks to the error.
func Blocked(findings []offsetmap.Finding) error {
	err := offsetmap.Blocked(findings)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		blocked.Remedies = Remedies(findings)
	}
	return err
}

// Remedies returns the remedies for the findings by check id, with placeholders unfilled, as
// the library's errors print them. They name Go methods and options, where [RemediesFor] names
// the program's commands and the fields of its migration file.
//
// Some findings are normal after a plan was started. They get no remedy if
// journal/started is the only finding about the journal.
func Remedies(findings []offsetmap.Finding) map[string]string {
	out, template := map[string]string{}, templates(findings)
	for _, f := range findings {
		if text := template(f); text != "" && (out[f.Check] == "" || !f.Unmade) {
			out[f.Check] = text
		}
	}
	for check, text := range out {
		out[check] = forLibrary(text)
	}
	return out
}

// templates returns a function that gives a finding's remedy, with placeholders unfilled.
// A started plan has a running connector and new offsets. Those findings need no fix, unless
// the journal reports another problem.
func templates(findings []offsetmap.Finding) func(offsetmap.Finding) string {
	started, more := false, false
	for _, f := range findings {
		if f.Check == checkid.JournalStarted {
			started = true
		} else if strings.HasPrefix(f.Check, "journal/") {
			more = true
		}
	}
	return func(f offsetmap.Finding) string {
		if started && !more && (f.Check == checkid.ConnectorState || strings.HasPrefix(f.Check, "offsets/")) {
			return ""
		}
		c, _ := Explain(f.Check)
		return remedyOf(c, f)
	}
}

// abortingChecks are the checks whose remedy aborts a transaction and so loses its records.
// That remedy is given only for a transaction that was actually observed.
var abortingChecks = []string{
	checkid.FlinkSinkTransactions, checkid.FlinkSinkTransactionsOpen, checkid.TargetOpenTransaction, checkid.SourceOpenTransaction,
	checkid.SourceHangingTransaction, checkid.TargetHangingTransaction,
}

const retryRemedy = "The transactions could not be read, so do not change them or the job yet. If a broker or a coordinator is unavailable, wait for it or restore it. If access is denied, grant the ACLs that `flinkmm2 -f <MIGRATION> acls` lists. Then run the step again."

func remedyOf(c Check, f offsetmap.Finding) string {
	if f.Unmade && slices.Contains(abortingChecks, c.ID) {
		return retryRemedy
	}
	return c.Remedy
}

// Remedy describes how to fix the findings of a check.
type Remedy struct {
	Check string `json:"check"`
	// Scopes are the scopes of the findings that this remedy fixes.
	Scopes []string `json:"scopes"`
	// Text is the remedy. Commands in it are enclosed in backticks.
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// RemedyFor returns the remedy for a finding, with placeholders filled from the finding's scope
// and from n. The user must fill in any remaining placeholder, such as <OFFSET>. The result is
// empty if the check is not built in.
func RemedyFor(f offsetmap.Finding, n Names) string {
	c, known := Explain(f.Check)
	if !known {
		return ""
	}
	return n.filler().remedy(remedyOf(c, f), f.Scope)
}

// RemediesFor returns the remedies for the findings in order, filled in as by [RemedyFor].
// Findings with the same check and the same remedy text share one [Remedy].
func RemediesFor(findings []offsetmap.Finding, n Names) []Remedy {
	type key struct{ check, text string }
	out, at, template, with := []Remedy{}, map[key]int{}, templates(findings), n.filler()
	for _, f := range findings {
		text := with.remedy(template(f), f.Scope)
		if text == "" {
			continue
		}
		i, known := at[key{f.Check, text}]
		if !known {
			i = len(out)
			at[key{f.Check, text}] = i
			out = append(out, Remedy{Check: f.Check, Scopes: []string{}, Text: text, Commands: commands(text)})
		}
		out[i].Scopes = append(out[i].Scopes, f.Scope)
	}
	return out
}

// Names holds a migration's values for the placeholders in remedies, such as <TOPIC>.
// If a field is empty, its placeholder stays in the text.
type Names struct {
	Source, Target Brokers
	// Worker is the base URL of a Connect worker. User and password are left out.
	Worker    string
	Connector string
	Alias     string // source.cluster.alias
	Group     string // the old job's consumer group
	Job       string // the old job's id
	Migration string // the file that the program is given with -f
	// Program replaces flinkmm2 at the start of a command, for a program that was invoked
	// under another name.
	Program string
	// Topics maps each source topic to its target name, or to "" if that name is unknown.
	// A finding's scope is recognized as a topic only if the topic is listed here.
	Topics map[string]string
}

// Brokers holds the arguments that Kafka's command-line tools need to reach a cluster.
type Brokers struct {
	Servers string // HOST:PORT, comma-separated
	// CommandConfig is the client properties file for --command-config. It is empty if the
	// tools need none. kafka-acls.sh gets [SourceAdminVariable] or [TargetAdminVariable] in its place.
	CommandConfig string
}

// Fill replaces the placeholders in text that apply to the whole migration. Text between
// backticks is a command, in which values are escaped for the shell, JSON or a URL as needed.
func (n Names) Fill(text string) string { return fill(text, n.filler().values) }

// placeholder matches a placeholder such as <TOPIC>.
var placeholder = regexp.MustCompile(`<[A-Z]+(?:-[A-Z]+)*>`)

// sourceOption and targetOption are the keys of the --command-config files. The option is
// inserted after the brokers that it applies to.
const (
	sourceOption = "<SOURCE> --command-config"
	targetOption = "<TARGET> --command-config"
)

// programName begins the commands of the program in a remedy.
const programName = "flinkmm2"

// filler caches the values for filling the remedies of many findings.
type filler struct {
	values map[string]string        // the migration's values by placeholder; an empty value is unknown
	topics map[string]topicNamePair // by source name and by target name
}

// topicNamePair holds a topic's source and target names.
type topicNamePair struct{ source, target string }

func (n Names) filler() filler {
	f := filler{topics: map[string]topicNamePair{}, values: map[string]string{
		"<SOURCE>": n.Source.Servers, "<TARGET>": n.Target.Servers,
		sourceOption: n.Source.CommandConfig, targetOption: n.Target.CommandConfig,
		"<WORKER>": withoutUser(n.Worker), "<CONNECTOR>": n.Connector, "<ALIAS>": n.Alias,
		"<GROUP>": n.Group, "<JOB>": n.Job, "<MIGRATION>": n.Migration, programName: n.Program,
	}}
	for source, target := range n.Topics {
		for _, name := range []string{source, target} {
			topic := topicNamePair{source, target}
			if other, twice := f.topics[name]; twice && other != topic {
				topic = topicNamePair{} // ambiguous: the source name of one topic and the target name of another
			}
			f.topics[name] = topic
		}
	}
	delete(f.topics, "") // the entry for unknown target names
	return f
}

// withoutUser strips the credentials from a URL. It returns "" for an invalid URL, which may
// contain secrets anywhere.
func withoutUser(base string) string {
	u, err := url.Parse(base)
	if err != nil || u.Host == "" {
		return ""
	}
	u.User, u.RawQuery, u.Fragment = nil, "", ""
	return strings.TrimSuffix(u.String(), "/")
}

// remedy fills a remedy for a finding of the scope.
func (f filler) remedy(text, scope string) string {
	if scope == "" {
		return fill(text, f.values)
	}
	values := maps.Clone(f.values)
	values["<SCOPE>"], values["<OTHER>"] = scope, scope
	if _, err := strconv.Atoi(scope); err != nil { // a numeric scope is a count
		values["<TRANSACTIONAL-ID>"] = scope
	}
	place, _, _ := strings.Cut(scope, ":")
	f.place(values, place, strings.Contains(text, mirrorPartition))
	return fill(strings.ReplaceAll(text, "<PARTITION>:<COUNT>", "<SCOPE>"), values)
}

// place adds the partition or topic that a scope names. A stored offset may belong to any
// topic. Any other scope must name one of the migration's topics. If both orders and orders-0
// are topics, the scope orders-0 is ambiguous and nothing is added.
func (f filler) place(values map[string]string, place string, stored bool) {
	topic, whole := f.topics[place]
	tp, err := offsetmap.ParseTopicPartition(place)
	if err == nil {
		ofTopic, known := f.topics[tp.Topic]
		switch {
		case stored:
			topic = topicNamePair{tp.Topic, ofTopic.target}
		case known && whole:
			return
		case known:
			topic = ofTopic
		}
		if stored || known {
			values["<PARTITION>"], values["<N>"] = place, strconv.Itoa(int(tp.Partition))
		}
	}
	values["<TOPIC>"], values["<TARGET-TOPIC>"] = topic.source, topic.target
}

func fill(text string, values map[string]string) string {
	parts := strings.Split(text, "`")
	for i, part := range parts {
		command := i%2 == 1 && i < len(parts)-1
		if args, ok := strings.CutPrefix(part, programName+" "); ok && command && values[programName] != "" {
			part = values[programName] + " " + args
			parts[i] = part
		}
		switch {
		case !placeholder.MatchString(part):
		case command:
			all := words(part)
			for at, word := range all {
				all[at] = fillWord(word, values, all[0] == "kafka-acls.sh")
			}
			parts[i] = strings.Join(all, " ")
		default:
			parts[i] = replace(part, values, func(value string, _, _ int) (string, bool) { return value, true })
		}
	}
	return strings.Join(parts, "`")
}

// words splits a remedy's command into shell words.
func words(command string) []string {
	quoted := false
	return strings.FieldsFunc(command, func(r rune) bool {
		quoted = quoted != (r == '\'')
		return r == ' ' && !quoted
	})
}

// The shell variables that name an administrator's properties files in a kafka-acls.sh command.
// The user who lacks an ACL cannot grant it.
const (
	SourceAdminVariable = "SOURCE_ADMIN_PROPERTIES"
	TargetAdminVariable = "TARGET_ADMIN_PROPERTIES"
)

func fillWord(word string, values map[string]string, asAdmin bool) string {
	switch {
	case !placeholder.MatchString(word):
		return word
	case strings.HasPrefix(word, `'{`):
		return fillJSON(word, values)
	case strings.HasPrefix(word, "'"):
		return word
	}
	put := func(quote func(string) string) string {
		return replace(word, values, func(value string, from, _ int) (string, bool) {
			if from > 0 && strings.HasPrefix(word, "<WORKER>/") {
				value = url.PathEscape(value)
			}
			return quote(value), true
		})
	}
	if placeholder.MatchString(put(func(string) string { return "" })) {
		return put(escape.Argument) // a remaining placeholder is not quoted, so that a shell does not run the command
	}
	out := escape.Argument(put(func(value string) string { return value }))
	if file := values[word+" --command-config"]; file != "" && asAdmin {
		out += ` --command-config "$` + map[string]string{"<SOURCE>": SourceAdminVariable, "<TARGET>": TargetAdminVariable}[word] + `"`
	} else if file != "" {
		out += " --command-config " + escape.Argument(file)
	}
	return out
}

// fillJSON fills a word that is quoted JSON.
func fillJSON(word string, values map[string]string) string {
	inner := strings.Trim(word, "'")
	out := replace(inner, values, func(value string, from, to int) (string, bool) {
		if !strings.HasSuffix(inner[:from], `"`) || !strings.HasPrefix(inner[to:], `"`) {
			return value, json.Valid([]byte(value))
		}
		text, err := json.Marshal(value)
		if err != nil {
			return "", false
		}
		return string(text[1 : len(text)-1]), true
	})
	if out == inner {
		return word
	}
	return escape.Argument(out)
}

// replace substitutes values for placeholders. It skips a value with a backtick, which would
// end a command, or with unprintable characters.
func replace(text string, values map[string]string, as func(value string, from, to int) (string, bool)) string {
	var b strings.Builder
	done := 0
	for _, at := range placeholder.FindAllStringIndex(text, -1) {
		value := values[text[at[0]:at[1]]]
		if value == "" || strings.Contains(value, "`") || escape.Line(value) != value {
			continue
		}
		if out, ok := as(value, at[0], at[1]); ok {
			b.WriteString(text[done:at[0]])
			b.WriteString(out)
			done = at[1]
		}
	}
	return b.String() + text[done:]
}

// commands returns the distinct commands between backticks in a remedy.
func commands(text string) []string {
	out := []string{}
	parts := strings.Split(text, "`")
	for i := 1; i < len(parts)-1; i += 2 {
		if !slices.Contains(out, parts[i]) {
			out = append(out, parts[i])
		}
	}
	return out
}
