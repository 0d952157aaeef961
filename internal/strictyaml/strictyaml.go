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

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
)

// Unmarshal reads a document into the value that v points to. Fields are named by their json
// tags. A list with the tag commas:"true" may also be one text with commas. Where a text is
// wanted, an unquoted value is taken as it is written. A [json.RawMessage] takes any value.
// A key that is repeated with another value is an error.
func Unmarshal(data []byte, v any) error {
	repeated, err := UnmarshalLast(data, v)
	for _, w := range repeated {
		err = errors.Join(err, fmt.Errorf("line %d: %q is repeated with another value: remove one of the two", w.Line, w.Key))
	}
	return err
}

// UnmarshalLast is like [Unmarshal], but takes the last value of a repeated key, as a Connect
// worker does, and returns a warning about it.
func UnmarshalLast(data []byte, v any) ([]userfile.Warning, error) {
	root, repeated, err := parse(data, yamlDocument)
	if err != nil {
		return nil, err
	}
	var d decoder
	d.decode("", root, reflect.ValueOf(v).Elem())
	return repeated, errors.Join(d.problems...)
}

// Documents returns each document of a Kubernetes manifest as JSON. Repeated keys are read as
// by [UnmarshalLast].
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
	case (k == reflect.Struct || k == reflect.Map) && n.kind != mapping && n.kind != null:
		d.mismatch(path, string(mapping), n)
	case k == reflect.Struct:
		d.decodeStruct(path, n, v)
	case k == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for key, member := range collect.InOrder(n.members) {
			one := reflect.New(v.Type().Elem()).Elem()
			at := fmt.Sprintf("%s[%.300q]", path, userfile.KeyName(key))
			if member.implied { // the key may be a secret that follows a stray comma
				at = fmt.Sprintf("%s, line %d", orTop(path), member.keyLine)
			}
			d.decode(at, member, one)
			v.SetMapIndex(reflect.ValueOf(key).Convert(v.Type().Key()), one)
		}
	default:
		d.decodeScalar(path, n, v)
	}
}

// answer matches the words that answer a question. Where a field wants a statement, such as
// an attestation, an unquoted "no" must not count as one.
var answer = regexp.MustCompile(`^(?i:true|false|yes|no|y|n)$`)

func (d *decoder) decodeStruct(path string, n *node, v reflect.Value) {
	var known []string
	fields := map[string]reflect.StructField{}
	for _, f := range reflect.VisibleFields(v.Type()) {
		if !f.Anonymous {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			known, fields[name] = append(known, name), f
		}
	}
	has := fmt.Sprintf("; %s has: %s", orTop(path), strings.Join(known, ", "))
	for key, member := range collect.InOrder(n.members) {
		at := strings.TrimPrefix(path+"."+userfile.KeyName(key), ".")
		switch f, ok := fields[key]; {
		case len(d.problems) >= maxProblems:
		case !ok && member.implied: // the key may be a secret that follows a stray comma
			d.addf("line %d: unknown field without a value%s", member.keyLine, has)
		case !ok:
			cause := has
			if odd := userfile.Lookalike(key); odd != "" {
				cause = fmt.Sprintf(": line %d has %s", member.keyLine, odd)
			} else if section, field, dotted := strings.Cut(userfile.KeyName(key), "."); dotted && path == "" && slices.Contains(known, section) {
				cause = fmt.Sprintf(`: write %.300s on an indented line below "%s:"`, field, section)
			} else if noted, ok := reflect.TypeAssert[interface{ Note() string }](v); ok {
				cause += " (" + noted.Note() + ")"
			}
			d.addf("%.300s: unknown field%s", at, cause)
		case member.kind == text && f.Tag.Get("commas") != "":
			v.FieldByIndex(f.Index).Set(reflect.ValueOf(strings.Split(member.text, ",")))
		case member.plain && answer.MatchString(member.text) && isText(f.Type):
			d.addf("%s: want a text, found true or false: put it in quotes", at)
		default:
			d.decode(at, member, v.FieldByIndex(f.Index))
		}
	}
}

func isText(t reflect.Type) bool {
	return t.Kind() == reflect.String || t.Kind() == reflect.Pointer && isText(t.Elem())
}

var leadingZero = regexp.MustCompile(`^[-+]?0[0-9_]`)

func (d *decoder) decodeScalar(path string, n *node, v reflect.Value) {
	if w, ok := reflect.TypeAssert[interface{ Want() string }](v); ok && n.kind != text {
		d.mismatch(path, w.Want(), n)
		return
	}
	scalar := yaml.Node{Kind: yaml.ScalarNode, Value: n.text}
	switch {
	case v.Kind() == reflect.String:
		if n.kind != text && n.kind != number && n.kind != boolean {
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
