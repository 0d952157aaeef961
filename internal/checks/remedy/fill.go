package remedy

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Names has the fields of preflight.Names, which documents them. Convert a value of that type with
// Names[preflight.Brokers](names).
type Names[Brokers ~brokers] struct {
	Source, Target                                           Brokers
	Worker, Connector, Alias, Group, Job, Migration, Program string
	Topics                                                   map[string]string
}

type brokers = struct{ Servers, CommandConfig string }

// A Filler puts the values of one migration in the place of placeholders.
type Filler struct {
	values map[string]string        // the migration's values by placeholder; an empty value is unknown
	topics map[string]topicNamePair // by source name and by target name
}

// Filler returns the filler for the names.
func (n Names[Brokers]) Filler() Filler {
	from, to := brokers(n.Source), brokers(n.Target)
	f := Filler{topics: map[string]topicNamePair{}, values: map[string]string{
		"<SOURCE>": from.Servers, "<SOURCE> --command-config": from.CommandConfig,
		"<TARGET>": to.Servers, "<TARGET> --command-config": to.CommandConfig,
		"<WORKER>": WithoutUser(n.Worker), "<CONNECTOR>": n.Connector, "<ALIAS>": n.Alias,
		"<GROUP>": n.Group, "<JOB>": n.Job, "<MIGRATION>": n.Migration, ProgramName: n.Program,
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

// Fill replaces the placeholders in text that apply to the whole migration.
func (f Filler) Fill(text string) string { return fill(text, f.values) }

// mirrorPartition is how Connect names a partition of this connector.
const mirrorPartition = `{"cluster":"<ALIAS>","topic":"<TOPIC>","partition":<N>}`

// Placeholder matches a placeholder such as <TOPIC>.
var Placeholder = regexp.MustCompile(`<[A-Z]+(?:-[A-Z]+)*>`)

// topicNamePair holds a topic's source and target names.
type topicNamePair struct{ source, target string }

// WithoutUser strips the credentials from a URL. It returns "" for an invalid URL, which may
// contain secrets anywhere.
func WithoutUser(base string) string {
	u, err := url.Parse(base)
	if err != nil || u.Host == "" {
		return ""
	}
	u.User = nil
	u.RawQuery = ""
	u.Fragment = ""
	return strings.TrimSuffix(u.String(), "/")
}

// wantedPlaceholders stand for [offsetmap.Finding.Wanted], which only findings about a target topic have.
var wantedPlaceholders = []string{"<PARTITIONS>", "<BYTES>", "<MS>", "<POLICY>"}

// fillFinding fills the remedy of a finding.
func (f Filler) fillFinding(text string, finding offsetmap.Finding) string {
	scope := finding.Scope
	if scope == "" {
		return fill(text, f.values)
	}
	values := maps.Clone(f.values)
	values["<SCOPE>"], values["<OTHER>"] = scope, scope
	if _, err := strconv.Atoi(scope); err != nil { // a numeric scope is a count
		values["<TRANSACTIONAL-ID>"] = scope
	}
	if group, isGroup := strings.CutPrefix(scope, "group/"); isGroup {
		values["<CONSUMER-GROUP>"] = group
	}
	place, _, _ := strings.Cut(scope, ":")
	f.place(values, place, strings.Contains(text, mirrorPartition))
	if finding.Check == checkid.TargetOtherWriters {
		values["<TARGET-TOPIC>"] = place
	}
	if finding.Wanted != "" {
		values["<TARGET-TOPIC>"] = scope // the names lack a topic that an update adds
		for _, placeholder := range wantedPlaceholders {
			values[placeholder] = finding.Wanted
		}
	}
	return fill(strings.ReplaceAll(text, "<PARTITION>:<COUNT>", "<SCOPE>"), values)
}

// place adds the partition or topic that a scope names. A stored offset may belong to any
// topic. Any other scope must name one of the migration's topics. If both orders and orders-0
// are topics, the scope orders-0 is ambiguous and nothing is added.
func (f Filler) place(values map[string]string, place string, stored bool) {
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
		if args, ok := strings.CutPrefix(part, ProgramName+" "); ok && command && values[ProgramName] != "" {
			part = values[ProgramName] + " " + args
			parts[i] = part
		}
		switch {
		case !Placeholder.MatchString(part):
		case command:
			all := words(part)
			for at, word := range all {
				all[at] = fillWord(word, values, all[0] == "kafka-acls.sh")
			}
			parts[i] = strings.Join(all, " ")
		default:
			parts[i] = fillProse(part, values)
		}
	}
	return strings.Join(parts, "`")
}

// fillProse fills the text between commands. It escapes the values in a request of Connect's REST API.
func fillProse(text string, values map[string]string) string {
	return replace(text, values, func(value string, from int) (string, bool) {
		switch {
		case strings.HasSuffix(text[:from], "<WORKER>/connectors/"):
			return url.PathEscape(value), true
		case strings.HasSuffix(text[:from], `":"`):
			return inJSONString(value)
		case strings.HasSuffix(text[:from], `":`):
			return value, json.Valid([]byte(value))
		default:
			return value, true
		}
	})
}

// inJSONString escapes a value for use between the quotes of a JSON string.
func inJSONString(value string) (string, bool) {
	text, err := json.Marshal(value)
	if err != nil {
		return "", false
	}
	return string(text[1 : len(text)-1]), true
}

// words splits a remedy's command into shell words.
func words(command string) []string {
	quoted := false
	return strings.FieldsFunc(command, func(r rune) bool {
		quoted = quoted != (r == '\'')
		return r == ' ' && !quoted
	})
}

func fillWord(word string, values map[string]string, asAdmin bool) string {
	switch {
	case !Placeholder.MatchString(word):
		return word
	case strings.HasPrefix(word, "'"):
		return word
	}
	put := func(quote func(string) string) string {
		return replace(word, values, func(value string, _ int) (string, bool) { return quote(value), true })
	}
	if Placeholder.MatchString(put(func(string) string { return "" })) {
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

// replace substitutes values for placeholders. It skips a value with a backtick, which would
// end a command, or with unprintable characters.
func replace(text string, values map[string]string, as func(value string, from int) (string, bool)) string {
	var b strings.Builder
	done := 0
	for _, at := range Placeholder.FindAllStringIndex(text, -1) {
		value := values[text[at[0]:at[1]]]
		if value == "" || strings.Contains(value, "`") || escape.Line(value) != value {
			continue
		}
		if out, ok := as(value, at[0]); ok {
			b.WriteString(text[done:at[0]])
			b.WriteString(out)
			done = at[1]
		}
	}
	return b.String() + text[done:]
}

// The shell variables that name an administrator's properties files in a kafka-acls.sh command.
const (
	SourceAdminVariable = "SOURCE_ADMIN_PROPERTIES"
	TargetAdminVariable = "TARGET_ADMIN_PROPERTIES"
)
