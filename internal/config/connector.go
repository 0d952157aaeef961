package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Form is one of the ways in which people keep the config of MirrorMaker 2.
type Form int

// The forms that [ReadConnectors] tells apart.
const (
	FlatJSON  Form = iota + 1 // the body of PUT /connectors/NAME/config
	Connector                 // YAML, properties, the body of POST /connectors, or the response of GET /connectors/NAME
	Dedicated                 // the properties of connect-mirror-maker.sh
	Strimzi                   // KafkaConnector or KafkaMirrorMaker2 resources, also those of IBM Event Streams
)

// A ConnectorFile is what [ReadConnectors] found in a file.
type ConnectorFile struct {
	Form Form
	// Configs has at least one element, and more only for [Strimzi]. For [Dedicated], the
	// element holds the properties. Of a properties file, it holds only the text that
	// [mm2config.Printable] keeps.
	Configs []connectrest.Config
	// Lines holds the line of each key in Configs, if the file has properties.
	Lines map[string]int
	// exact is the whole config of a properties file.
	exact    connectrest.Config
	Warnings []userfile.Warning

	eventStreams bool // the resources are those of IBM Event Streams
	commentLine  int  // of the first comment that YAML has read as a key or value, or 0
}

// Exact returns the first config as it is written, for sending it to a worker. It fails for a
// malformed line, whose secret would be printed in plans and findings.
func (f ConnectorFile) Exact() (connectrest.Config, error) {
	for _, w := range f.Warnings {
		if w.Kind == userfile.Malformed {
			return nil, fmt.Errorf("%s; if the line is correct, write the config as JSON", w)
		}
	}
	if f.exact != nil {
		return f.exact, nil
	}
	return f.Configs[0], nil
}

// ErrNotDedicated is the error about a file that should have the form [Dedicated].
var ErrNotDedicated = errors.New("this is not a properties file for connect-mirror-maker.sh: it names no clusters")

var errNoConfig = errors.New("there are no settings in it")

// ReadConnectors reads a connector config or mm2.properties. The content decides the form.
// Errors do not repeat the path.
func ReadConnectors(path string) (f ConnectorFile, _ error) {
	data, err := userfile.Read(path, userfile.ConfigFile)
	if errors.Is(err, fs.ErrNotExist) {
		return ConnectorFile{}, errors.New("there is no such file")
	} else if err != nil {
		return ConnectorFile{}, errors.Unwrap(err)
	}
	text, err := userfile.Decode(data)
	if err != nil {
		return ConnectorFile{}, err
	}
	meant := !inBraces.MatchString(text) && meantAsProperties(path, text)
	switch {
	case strings.HasPrefix(text, "HTTP/"):
		err = errors.New("the file begins with HTTP headers: remove them, or save only the body of the response")
	case strings.Contains(text, "apiVersion") && strimziAPI.MatchString(text): // the regex is slow
		f, err = readStrimzi(text)
	case isProperties(text, meant):
		f, err = readProperties(data, meant)
	default:
		f, err = readDocument(data)
		if f.Form != FlatJSON {
			f.Warnings = append(f.Warnings, notJSON(text)...)
			f.commentLine = firstComment(text)
		}
	}
	switch {
	case err != nil:
		return ConnectorFile{}, cmp.Or(deploymentFile(text), err)
	case slices.ContainsFunc(f.Configs, hasAction) && helmAction.MatchString(text): // in quotes, an action is valid YAML
		return ConnectorFile{}, deploymentFile(text)
	case len(f.Configs[0]) == 0:
		return ConnectorFile{}, errNoConfig
	case isDedicated(f.Configs[0]):
		f.Form = Dedicated
	}
	restapi.DropWorkerKeys(f.exact)
	for _, config := range f.Configs {
		restapi.DropWorkerKeys(config)
	}
	if f.exact != nil { // properties have their line marks
		return f, nil
	}
	for _, config := range f.Configs {
		if err := mm2config.CheckSecretsApart(config); err != nil {
			return ConnectorFile{}, err
		}
	}
	return f, nil
}

var (
	inBraces   = regexp.MustCompile(`\A(\s*#.*\n)*\s*(\{|\[\s*[{"])`)
	onlyYAML   = regexp.MustCompile(`(?m)^(---|config:)[ \t]*$`)
	withEquals = regexp.MustCompile(`(?m)^[^\s:#!"'=]+[ \t]*=`)
	withColon  = regexp.MustCompile(`(?m)^[ \t]*[^\s:#!=]+[ \t]*:(\s|$)`)
	flowKey    = regexp.MustCompile(`(?m)^(clusters|[^\s:#!"']+->[^\s:]+)[ \t]*:`)
)

// meantAsProperties reports whether a file is named as properties, or has the keys of dedicated
// mode and is not named as YAML. connect-mirror-maker.sh reads a file of any name as properties.
func meantAsProperties(path, text string) bool {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".properties":
		return true
	case ".yaml", ".yml":
		return false
	}
	return flowKey.MatchString(text)
}

// isProperties tells properties from JSON and YAML. Lines such as "key: value" are valid in
// both, with different rules for quotes and backslashes. Only then does [meantAsProperties] decide.
func isProperties(text string, meant bool) bool {
	switch {
	case inBraces.MatchString(text):
		return false
	case withEquals.MatchString(text):
		return true
	case onlyYAML.MatchString(text):
		return false
	}
	return meant || !withColon.MatchString(text)
}

func readProperties(data []byte, meant bool) (ConnectorFile, error) {
	p, err := userfile.Properties(data)
	if err != nil {
		return ConnectorFile{}, err
	}
	dedicated := isDedicated(p.Values)
	if _, class := p.Values["connector.class"]; !meant && !class && !dedicated && len(p.Values) > 0 { // any text is valid as properties
		return ConnectorFile{}, errors.New("it is neither JSON, nor YAML, nor properties that set connector.class or clusters")
	}
	printable, config, lines := mm2config.Printable(p), connectrest.Config{}, map[string]int{}
	var malformed []userfile.Warning
	for _, s := range printable {
		config[s.Key], lines[s.Key] = s.Value, s.Line
		if s.Broken {
			malformed = append(malformed, userfile.Warning{Kind: userfile.Malformed, Line: s.Line, Key: s.Key, Text: mm2config.BrokenLine})
		}
	}
	for i, w := range p.Warnings {
		if w.Key == "" {
			continue
		}
		s := printable[w.Key]
		p.Warnings[i].Key = s.Key
		if dedicated && w.Kind == userfile.AfterMark && s.Line == w.Line { // only Kafka runs this file, so its reading counts
			config["\uFEFF"+s.Key], lines["\uFEFF"+s.Key] = s.Value, s.Line
			delete(config, s.Key)
		}
	}
	slices.SortFunc(malformed, func(a, b userfile.Warning) int { return a.Line - b.Line })
	const most = 5 // a pasted certificate has dozens of lines
	warnings := slices.Concat(p.Warnings, malformed[:min(len(malformed), most)])
	return ConnectorFile{Form: Connector, Configs: []connectrest.Config{config}, Lines: lines, exact: p.Values, Warnings: warnings}, nil
}

// isDedicated reports whether properties name clusters or flows, and no connector class.
func isDedicated(properties map[string]string) bool {
	_, class := properties["connector.class"]
	return !class && slices.ContainsFunc(collect.SortedKeys(properties), func(key string) bool {
		return key == "clusters" || strings.Contains(key, "->")
	})
}

func readDocument(data []byte) (ConnectorFile, error) {
	document, err := strictyaml.Parse(data)
	if err != nil {
		return ConnectorFile{}, err
	}
	var members map[string]json.RawMessage
	warnings, err := document.DecodeLast(&members)
	if err != nil {
		return ConnectorFile{}, err
	}
	if what := otherDocument(members); what != "" {
		return ConnectorFile{}, errors.New("this is not a connector config, but " + what)
	}
	f := ConnectorFile{Form: Connector, Configs: make([]connectrest.Config, 1), Warnings: warnings}
	if !bytes.HasPrefix(members["config"], []byte("{")) {
		if json.Valid(data) {
			f.Form = FlatJSON
		}
		_, err = document.DecodeLast(&f.Configs[0])
		return f, err
	}
	var body struct {
		Name         string             `json:"name"`
		Config       connectrest.Config `json:"config"`
		InitialState json.RawMessage    `json:"initial_state"`
		Tasks        json.RawMessage    `json:"tasks"`
		Type         json.RawMessage    `json:"type"`
	}
	if _, err := document.DecodeLast(&body); err != nil {
		return ConnectorFile{}, err
	}
	if body.Name != "" && len(body.Config) > 0 {
		if own, set := body.Config["name"]; set && own != body.Name {
			return ConnectorFile{}, fmt.Errorf("name: %q, but its config has name %q", userfile.KeyName(body.Name), userfile.KeyName(own))
		}
		body.Config["name"] = body.Name
	}
	f.Configs[0] = body.Config
	return f, nil
}

// otherDocument describes a document that is easily mistaken for a config, or returns "".
func otherDocument(members map[string]json.RawMessage) string {
	const instead = ": save the response of GET /connectors/NAME"
	switch {
	case members["connector.class"] != nil, members["config"] != nil:
		return ""
	case members["error_code"] != nil:
		return "an error response of Kafka Connect: check the connector's name, and save the response again"
	case members["connector"] != nil && members["tasks"] != nil:
		return "a connector's status" + instead
	case members["apiVersion"] != nil && members["metadata"] != nil:
		return otherResource
	}
	for _, member := range members {
		if bytes.HasPrefix(member, []byte(`{"info":`)) || bytes.HasPrefix(member, []byte(`{"status":`)) {
			return "a list of connectors" + instead
		}
	}
	return ""
}

var likeJSON = regexp.MustCompile(`\A\s*\{\s*"`)

// notJSON warns about a file that looks like JSON and is valid only as YAML.
func notJSON(text string) []userfile.Warning {
	bad, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	if !ok || !likeJSON.MatchString(text) {
		return nil
	}
	return []userfile.Warning{{
		Kind: userfile.NotJSON, Line: 1 + strings.Count(text[:bad.Offset-1], "\n"),
		Text: "invalid JSON, which is read as YAML here and which a Connect worker refuses: check the commas, quotes and comments up to this line",
	}}
}

// commentOrText matches the beginning of a comment of JavaScript, and the texts in which it would not be one.
var commentOrText = regexp.MustCompile(`/[/*]|"(?:[^"\\]|\\.)*"|'[^'\n]*'|#.*|\w+://\S*`)

// firstComment returns the line of the first comment that begins with a slash in a file in braces, or 0.
func firstComment(text string) int {
	if !inBraces.MatchString(text) || json.Valid([]byte(text)) {
		return 0
	}
	for _, at := range commentOrText.FindAllStringIndex(text, -1) {
		if text[at[0]] == '/' {
			return 1 + strings.Count(text[:at[0]], "\n")
		}
	}
	return 0
}

// readConnectorFile reads connector.file. A migration does not guess which of two values is meant.
func (m *Migration) readConnectorFile() error {
	f, err := ReadConnectors(m.Connector.File)
	switch {
	case err != nil:
		return err
	case f.Form == Dedicated:
		return errors.New("this is a file for connect-mirror-maker.sh: make a connector config from it with the command config convert")
	case f.eventStreams:
		return errors.New("this is a resource of IBM Event Streams, whose operator would undo what a migration does, " +
			"and which connector.resource does not support: use a plain connector config, on workers whose connectors no operator manages")
	case f.Form == Strimzi:
		return errors.New("this is a resource of Strimzi, whose operator would undo what a migration does through the REST API: " +
			"name the resource in connector.resource instead, as NAMESPACE/KIND/NAME")
	case f.commentLine > 0:
		return fmt.Errorf("line %d: JSON has no comments, so this one would become a part of the config: remove the comment", f.commentLine)
	}
	for _, w := range f.Warnings {
		if w.Kind == userfile.Repeated {
			return fmt.Errorf("line %d: %q is repeated with another value: remove one of the two", w.Line, w.Key)
		}
	}
	m.Config, err = f.Exact()
	m.connectorForm = f.Form
	if err == nil {
		m.completeIsolation()
	}
	return err
}

// IsolationKey sets the isolation level at which the connector reads the source.
const IsolationKey = "source.consumer.isolation.level"

// completeIsolation gives the attested level to a config that sets none, so that a person states the level
// in one place. read_uncommitted is Kafka's default, and needs no setting.
func (m *Migration) completeIsolation() {
	attested := m.Attest.Isolation
	level, err := preflight.ConsumerValue(m.Config, mm2config.KeyIsolation)
	if err == nil && level == "" && attested != nil && attested.Value == offsetmap.ReadCommitted {
		m.Config[IsolationKey] = string(attested.Value)
		m.addsIsolation = true
	}
}
