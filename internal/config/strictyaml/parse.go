package strictyaml

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// A kind is all that an error says about a value, because the value may be a misplaced secret.
type kind string

const (
	null    kind = "nothing"
	mapping kind = "a mapping"
	list    kind = "a list"
	text    kind = "a text"
	number  kind = "a number"
	boolean kind = "true or false"
)

var kindOfTag = map[string]kind{
	"!!null": null, "!!map": mapping, "!!seq": list, "!!bool": boolean, "!!int": number, "!!float": number,
	"!!str": text, "!!timestamp": text, "!!merge": text,
}

// A node is a value of a document. Aliases and merge keys are expanded.
type node struct {
	kind          kind
	text          string // of a scalar, as it is written
	plain         bool   // a scalar without quotes
	implied       bool   // the null of a key in braces that has no value
	line, keyLine int
	items         []*node
	members       map[string]*node
}

// maxDepth also ends an alias that contains itself.
const maxDepth = 100

var errTooManyValues = fmt.Errorf("%w: the limit for %s is %d values and lines", userfile.ErrTooLarge, userfile.ConfigFile.What, userfile.ConfigValues)

// A parser builds the nodes of one document within the limits of a configuration file.
type parser struct {
	values   int
	bytes    int64
	encoding error // set if the file is not UTF-8, which only its comments may be
	repeated []userfile.Warning
}

func parse(data []byte, readYAML func(string) (*yaml.Node, error)) (*node, []userfile.Warning, error) {
	if err := userfile.ConfigFile.Check(int64(len(data))); err != nil {
		return nil, nil, err
	}
	source, err := userfile.Decode(data)
	if err != nil {
		return nil, nil, err
	}
	// YAML's library builds its whole tree first, at some 200 bytes for each value.
	separators := 0
	for _, s := range []string{"\n", "\u0085", "\u2028", "\u2029", ",", "[", "{", "- ", "? "} {
		separators += strings.Count(source, s)
	}
	if separators > userfile.ConfigValues {
		return nil, nil, errTooManyValues
	}
	var p parser
	_, p.encoding = userfile.Text(data)
	if p.encoding != nil {
		source = strings.Map(func(r rune) rune { // some pairs of GBK are UTF-8 by chance
			if r >= utf8.RuneSelf {
				return utf8.RuneError
			}
			return r
		}, source)
	}
	var document *yaml.Node
	if json.Valid([]byte(source)) { // YAML does not have all escapes of JSON
		document, err = newJSONReader(source).value(0)
	} else if document, err = readYAML(source); err != nil {
		err = explain(source, err)
		if p.encoding != nil {
			err = errors.Join(err, p.encoding)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	root, err := p.build(document, 0)
	return root, p.repeated, err
}

var errSecondDocument = errors.New("there is text after the first YAML document; the file must contain only one document")

// yamlDocument returns the only document that is not empty. Other decoders silently ignore
// the settings after ---, after ..., or after a document that ends by itself, such as {}.
func yamlDocument(source string) (*yaml.Node, error) {
	d := yaml.NewDecoder(strings.NewReader(source))
	var first *yaml.Node
	for {
		var next yaml.Node
		switch err := d.Decode(&next); {
		case errors.Is(err, io.EOF):
			return cmp.Or(first, &yaml.Node{Kind: yaml.ScalarNode}), nil
		case err != nil && first != nil:
			line, _ := locate(err)
			return nil, fmt.Errorf("line %d: %w", line, errSecondDocument)
		case err != nil:
			return nil, err
		case next.Content[0].ShortTag() == "!!null":
		case first != nil:
			return nil, fmt.Errorf("line %d: %w", next.Line, errSecondDocument)
		default:
			first = next.Content[0]
		}
	}
}

// yamlDocuments returns all documents as one list.
func yamlDocuments(source string) (*yaml.Node, error) {
	all := &yaml.Node{Kind: yaml.SequenceNode}
	for d := yaml.NewDecoder(strings.NewReader(source)); ; {
		var next yaml.Node
		if err := d.Decode(&next); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all.Content = append(all.Content, next.Content[0])
	}
}

func (p *parser) build(from *yaml.Node, depth int) (*node, error) {
	if from.Kind == yaml.AliasNode {
		from = from.Alias
	}
	n := &node{kind: kindOfTag[from.ShortTag()], text: from.Value, line: from.Line}
	n.plain = from.Kind == yaml.ScalarNode && from.Style&^yaml.TaggedStyle == 0
	p.values, p.bytes = p.values+1, p.bytes+int64(len(from.Value))
	switch err := userfile.ConfigFile.Check(p.bytes); {
	case err != nil:
		return nil, fmt.Errorf("with its aliases expanded, the file is %w", err)
	case p.values > 2*userfile.ConfigValues: // keys count here
		return nil, fmt.Errorf("with its aliases expanded, the file is %w", errTooManyValues)
	case depth > maxDepth:
		return nil, tooDeep(from.Line)
	case p.encoding != nil && strings.ContainsRune(from.Value, utf8.RuneError):
		return nil, p.encoding
	case n.kind == "" || (n.kind == mapping) != (from.Kind == yaml.MappingNode) || (n.kind == list) != (from.Kind == yaml.SequenceNode):
		return nil, fmt.Errorf("line %d: a value begins with !, which YAML reads as a tag: put the value in quotes", from.Line)
	}
	n.items = slices.Grow(n.items, len(from.Content))
	for _, child := range from.Content {
		item, err := p.build(child, depth+1)
		if err != nil {
			return nil, err
		}
		item.implied = from.Style&yaml.FlowStyle != 0 && item.kind == null && item.text == ""
		n.items = append(n.items, item)
	}
	if n.kind == mapping {
		return n, p.pair(n)
	}
	return n, nil
}

func tooDeep(line int) error {
	return fmt.Errorf("line %d: values are nested more than %d levels deep", line, maxDepth)
}

// pair turns the items of a mapping, which are keys and values in turn, into its members.
func (p *parser) pair(n *node) error {
	n.members = make(map[string]*node, len(n.items)/2)
	var merged []*node
	for pair := range slices.Chunk(n.items, 2) {
		key, value := pair[0], pair[1]
		value.keyLine = key.line
		merges := key.plain && key.text == "<<"
		switch before := n.members[key.text]; {
		case key.kind == mapping || key.kind == list:
			return fmt.Errorf("line %d: a key is %s: fill in a placeholder such as {{name}}, or put it in quotes", key.line, key.kind)
		case merges && value.kind == list:
			merged = append(merged, value.items...)
			continue
		case merges:
			merged = append(merged, value)
			continue
		case before != nil && len(p.repeated) < maxProblems && !bytes.Equal(before.json(), value.json()):
			p.repeated = append(p.repeated, userfile.Warning{
				Kind: userfile.Repeated, Line: key.line, Key: key.text,
				Text: fmt.Sprintf("the key has another value in line %d; the last value counts, as on a Connect worker", before.keyLine),
			})
		}
		n.members[key.text] = value
	}
	for _, other := range merged {
		if other.kind != mapping {
			return fmt.Errorf("line %d: << merges a mapping, not %s", other.line, other.kind)
		}
		for key, value := range other.members {
			n.members[key] = cmp.Or(n.members[key], value)
		}
	}
	n.items = nil
	return nil
}

// json does not escape HTML, which would make a text up to six times as long.
func (n *node) json() []byte {
	if n.kind == text && !strings.ContainsFunc(n.text, mayNeedEscape) {
		return []byte(`"` + n.text + `"`)
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	_ = e.Encode(n.value()) //nolint:errchkjson // every value of a node encodes
	return bytes.TrimSpace(out.Bytes())
}

func mayNeedEscape(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }

// value returns a number that JSON does not have, such as 010, as a text.
func (n *node) value() any {
	switch {
	case n.kind == null:
		return nil
	case n.kind == list:
		items := []any{}
		for _, item := range n.items {
			items = append(items, item.value())
		}
		return items
	case n.kind == mapping:
		members := map[string]any{}
		for key, member := range n.members {
			members[key] = member.value()
		}
		return members
	case n.kind != text && json.Valid([]byte(n.text)):
		return json.RawMessage(n.text)
	}
	return n.text
}

// A jsonReader reads valid JSON into the tree of YAML's library. The tokens of [json.Decoder]
// would take several times as long.
type jsonReader struct {
	rest string
	line int
}

func newJSONReader(source string) *jsonReader { return &jsonReader{rest: source, line: 1} }

// peek skips spaces and separators, and returns the first byte of the next token.
func (r *jsonReader) peek() byte {
	token := strings.TrimLeft(r.rest, " \t\r\n,:")
	r.line += strings.Count(r.rest[:len(r.rest)-len(token)], "\n")
	r.rest = token
	return token[0]
}

// take consumes n bytes, and returns them.
func (r *jsonReader) take(n int) string {
	token := r.rest[:n]
	r.rest = r.rest[n:]
	return token
}

func (r *jsonReader) value(depth int) (*yaml.Node, error) {
	first := r.peek()
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: r.line}
	switch first {
	case '"':
		var err error
		n.Style = yaml.DoubleQuotedStyle
		n.Value, err = r.quoted()
		return n, err
	case '[':
		n.Kind = yaml.SequenceNode
	case '{':
		n.Kind = yaml.MappingNode
	default:
		after := strings.TrimLeft(r.rest, "+-.0123456789Eaeflnrstu") // a number, true, false or null
		if literal := r.take(len(r.rest) - len(after)); literal != "null" {
			n.Value = literal
		}
		return n, nil
	}
	if depth > maxDepth {
		return nil, tooDeep(r.line)
	}
	r.take(1)
	for r.peek() != ']' && r.peek() != '}' {
		child, err := r.value(depth + 1)
		if err != nil {
			return nil, err
		}
		n.Content = append(n.Content, child)
	}
	r.take(1)
	return n, nil
}

// quoted consumes a string, and returns its value.
func (r *jsonReader) quoted() (string, error) {
	end := 1
	for ; r.rest[end] != '"'; end++ {
		if r.rest[end] == '\\' {
			end++
		}
	}
	token := r.take(end + 1)
	if !strings.Contains(token, `\`) {
		return token[1:end], nil
	}
	var value string
	err := json.Unmarshal([]byte(token), &value)
	return value, err
}
