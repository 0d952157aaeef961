// Package strictyaml decodes one YAML or JSON document and reports every unknown or mistyped
// field with its path. The decoders of the standard library and of YAML name only the field,
// and stop at the first problem.
package strictyaml

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// Unmarshal reads a document into the value that v points to. Fields are named by their json
// tags. A field with the tag commas:"true" may be a list, or one text with commas. A struct with
// a field "value" may be written as only that value. Where a text is wanted, an unquoted value is
// taken as it is written. A [json.RawMessage] takes any value.
// A key that is repeated with another value is an error.
func Unmarshal(data []byte, v any) error {
	document, err := Parse(data)
	if err != nil {
		return err
	}
	return document.Decode(v)
}

// A Document is a parsed file, which can be decoded several times.
type Document struct {
	root     *node
	repeated []userfile.Warning
}

// Parse reads the syntax of a document.
func Parse(data []byte) (Document, error) {
	root, repeated, err := parse(data, yamlDocument)
	return Document{root, repeated}, err
}

// Decode reads the document into the value that v points to, as [Unmarshal] does.
func (doc Document) Decode(v any) error {
	repeated, err := doc.DecodeLast(v)
	for _, w := range repeated {
		err = errors.Join(err, fmt.Errorf("line %d: %q is repeated with another value: merge the two, or remove one", w.Line, w.Key))
	}
	return err
}

// DecodeLast is like [Document.Decode], but takes the last value of a repeated key, as a Connect
// worker does, and returns a warning about it.
func (doc Document) DecodeLast(v any) ([]userfile.Warning, error) {
	var d decoder
	d.decode("", doc.root, reflect.ValueOf(v).Elem())
	return doc.repeated, errors.Join(d.problems...)
}

// Documents returns each document of a Kubernetes manifest as JSON. Repeated keys are read as
// by [Document.DecodeLast].
func Documents(data []byte) ([]json.RawMessage, []userfile.Warning, error) {
	root, repeated, err := parse(data, yamlDocuments)
	if err != nil {
		return nil, nil, err
	}
	if root.kind != list { // a JSON object
		root.items = []*node{root}
	}
	documents := make([]json.RawMessage, len(root.items))
	for i, item := range root.items {
		documents[i] = item.json()
	}
	return documents, repeated, nil
}

const (
	maxProblems = 100
	wholeNumber = "a whole number"
)

type decoder struct{ problems []error }

func (d *decoder) addf(format string, args ...any) {
	d.problems = append(d.problems, fmt.Errorf(format, args...))
}

func (d *decoder) mismatch(path, want string, n *node) {
	cause := ""
	unquoted := want == string(boolean) || want == wholeNumber
	switch odd := userfile.Lookalike(n.text); {
	case odd != "":
		cause = fmt.Sprintf(": line %d has %s", n.line, odd)
	case n.plain && tightColon.MatchString(n.text):
		cause = fmt.Sprintf(": line %d needs a space after the colon", n.line)
	case n.kind == text && !n.plain && unquoted:
		cause = ": write it without quotes"
	case n.kind == text && want == string(list):
		cause = ": put the entries in brackets, as in [a, b]"
	case n.kind == list && want == string(text) && strings.HasSuffix(path, `"]`):
		cause = `: Kafka takes a list as one text, as in "a,b"`
	}
	d.addf("%s: want %s, found %s%s", orTop(path), want, n.kind, cause)
}

func (d *decoder) decode(path string, n *node, v reflect.Value) {
	switch k := v.Kind(); {
	case len(d.problems) >= maxProblems:
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		v.SetBytes(n.json())
	case n.kind == null && (k == reflect.Pointer || k == reflect.Struct): // an empty section
	case k == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		d.decode(path, n, v.Elem())
	case k == reflect.Slice:
		if n.kind != list && n.kind != null {
			d.mismatch(path, string(list), n)
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), len(n.items), len(n.items)))
		for i, item := range n.items {
			d.decode(fmt.Sprintf("%s[%d]", path, i), item, v.Index(i))
		}
	case k == reflect.Struct && n.isScalar() && hasValueField(v.Type()):
		d.decodeStruct(path, &node{members: map[string]*node{"value": n}}, v)
	case (k == reflect.Struct || k == reflect.Map) && n.kind != mapping && n.kind != null:
		d.mismatch(path, string(mapping), n)
	case k == reflect.Struct:
		d.decodeStruct(path, n, v)
	case k == reflect.Map:
		d.decodeMap(path, n, v)
	default:
		d.decodeScalar(path, n, v)
	}
}

func (n *node) isScalar() bool { return n.kind == text || n.kind == number || n.kind == boolean }

func hasValueField(t reflect.Type) bool {
	_, has := fieldNamed(t, "value")
	return has
}

func (d *decoder) decodeMap(path string, n *node, v reflect.Value) {
	v.Set(reflect.MakeMapWithSize(v.Type(), len(n.members)))
	name := reflect.New(v.Type().Key()).Elem()
	one := reflect.New(v.Type().Elem()).Elem()
	for key, member := range collect.InOrder(n.members) {
		var at string
		switch {
		case one.Type() == reflect.TypeFor[json.RawMessage]():
		case member.kind == text && one.Kind() == reflect.String: // neither case can fail, and the path is slow to format
		case member.implied: // the key may be a secret that follows a stray comma
			at = fmt.Sprintf("%s, line %d", orTop(path), member.keyLine)
		default:
			at = fmt.Sprintf("%s[%.300q]", path, userfile.KeyName(key))
		}
		name.SetString(key)
		one.SetZero()
		d.decode(at, member, one)
		v.SetMapIndex(name, one)
	}
}

// answer matches the words that answer a question. Where a field wants a statement, such as
// an attestation, an unquoted "no" must not count as one.
var answer = regexp.MustCompile(`^(?i:true|false|yes|no|y|n)$`)

func (d *decoder) decodeStruct(path string, n *node, v reflect.Value) {
	for key, member := range collect.InOrder(n.members) {
		at := strings.TrimPrefix(path+"."+userfile.KeyName(key), ".")
		switch f, ok := fieldNamed(v.Type(), key); {
		case len(d.problems) >= maxProblems:
		case !ok:
			d.unknownField(path, at, key, member, v)
		case member.kind == list && f.Type.Kind() == reflect.String && f.Tag.Get("commas") != "":
			var items []string
			d.decode(at, member, reflect.ValueOf(&items).Elem())
			v.FieldByIndex(f.Index).SetString(strings.Join(items, ","))
		case member.kind == text && f.Type.Kind() == reflect.Slice && f.Tag.Get("commas") != "":
			v.FieldByIndex(f.Index).Set(reflect.ValueOf(strings.Split(member.text, ",")))
		case member.plain && answer.MatchString(member.text) && isText(f.Type):
			d.addf("%s: want a text, found true or false: put it in quotes", at)
		default:
			d.decode(at, member, v.FieldByIndex(f.Index))
		}
	}
}

// unknownField reports a member for which the struct v has no field.
func (d *decoder) unknownField(path, at, key string, member *node, v reflect.Value) {
	var known []string
	for _, f := range reflect.VisibleFields(v.Type()) {
		if !f.Anonymous {
			known = append(known, jsonName(f))
		}
	}
	cause := fmt.Sprintf("; %s has: %s", orTop(path), strings.Join(known, ", "))
	if member.implied { // the key may be a secret that follows a stray comma
		d.addf("line %d: unknown field without a value%s", member.keyLine, cause)
		return
	}
	if odd := userfile.Lookalike(key); odd != "" {
		cause = fmt.Sprintf(": line %d has %s", member.keyLine, odd)
	} else if section, field, dotted := strings.Cut(userfile.KeyName(key), "."); dotted && path == "" && slices.Contains(known, section) {
		cause = fmt.Sprintf(`: write %.300s on an indented line below "%s:"`, field, section)
	} else if noted, ok := reflect.TypeAssert[interface{ Note() string }](v); ok {
		cause += " (" + noted.Note() + ")"
	}
	d.addf("%.300s: unknown field%s", at, cause)
}

// fieldNamed finds a field of a struct, or else of a struct that it embeds, by its json tag.
// It is several times as fast as [reflect.VisibleFields].
func fieldNamed(t reflect.Type, name string) (reflect.StructField, bool) {
	var embedded []reflect.StructField
	for f := range t.Fields() {
		if f.Anonymous {
			embedded = append(embedded, f)
		} else if strings.Contains(string(f.Tag), name) && jsonName(f) == name {
			return f, true
		}
	}
	for _, outer := range embedded {
		if outer.Type.Kind() != reflect.Struct {
			continue
		}
		if f, ok := fieldNamed(outer.Type, name); ok {
			f.Index = slices.Concat(outer.Index, f.Index)
			return f, true
		}
	}
	return reflect.StructField{}, false
}

func jsonName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

// A formatted type is a text with a format, which Want describes.
type formatted interface{ Want() string }

// isText reports whether a type takes any text.
func isText(t reflect.Type) bool {
	if t.Implements(reflect.TypeFor[formatted]()) {
		return false
	}
	return t.Kind() == reflect.String || t.Kind() == reflect.Pointer && isText(t.Elem())
}

var leadingZero = regexp.MustCompile(`^[-+]?0[0-9_]`)

func (d *decoder) decodeScalar(path string, n *node, v reflect.Value) {
	if w, ok := reflect.TypeAssert[formatted](v); ok && n.kind != text {
		d.mismatch(path, w.Want(), n)
		return
	}
	scalar := yaml.Node{Kind: yaml.ScalarNode, Value: n.text}
	switch {
	case v.Kind() == reflect.String:
		if !n.isScalar() {
			d.mismatch(path, string(text), n)
		}
		v.SetString(n.text)
	case v.Kind() == reflect.Bool: // YAML's library also knows yes, no, on and off
		if !n.plain || n.kind == null || scalar.Decode(v.Addr().Interface()) != nil {
			d.mismatch(path, string(boolean), n)
		}
	case n.kind == number && leadingZero.MatchString(n.text): // YAML reads 010 as 8
		d.mismatch(path, "a whole number without a leading zero", n)
	default:
		var exact float64 // the library drops a fraction
		if n.kind != number || scalar.Decode(&exact) != nil || scalar.Decode(v.Addr().Interface()) != nil || v.Convert(reflect.TypeFor[float64]()).Float() != exact {
			d.mismatch(path, wholeNumber, n)
		}
	}
}

func orTop(path string) string { return cmp.Or(path, "the file") }
