package offsetmap

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// A list is a long array of objects in a stored file. Lists are decoded one element at a time, so that
// a large file is in memory only as its text and its value.
type list struct {
	place []string
	field reflect.Value // the slice to fill
	text  []byte
}

// takeLists returns the lists of a valid JSON text that belongs in v, and the text in which each
// list is empty. A list with omitempty keeps its first element, so that it is encoded again.
func takeLists(text []byte, v reflect.Value, place []string) (head []byte, lists []list) {
	if v.Kind() != reflect.Struct || text[0] != '{' || hasOwnForm(v.Type()) {
		return text, nil
	}
	done := 0
	for m := range members(text) {
		field, options := fieldNamed(v, m.name)
		value := text[m.start:m.end]
		if !field.IsValid() {
			continue
		}
		at := append(slices.Clone(place), m.name)
		short, inner := takeLists(value, field, at)
		if isList(field.Type(), value) {
			for _, first := range elements(value) {
				if options == "" {
					first = nil
				}
				short = slices.Concat([]byte("["), first, []byte("]"))
				inner = []list{{at, field, value}}
				break
			}
		}
		if len(inner) > 0 {
			head = append(append(head, text[done:m.start]...), short...)
			done = m.end
			lists = append(lists, inner...)
		}
	}
	if len(lists) == 0 {
		return text, nil
	}
	return append(head, text[done:]...), lists
}

// isList reports whether a value is decoded as a list. Rows always are, because a plan checks each
// of them. Any other short array stays in its place, where a value of the wrong type is reported
// before a missing field.
func isList(t reflect.Type, value []byte) bool {
	const short = 16 << 10
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct && value[0] == '[' && !hasOwnForm(t) &&
		(len(value) > short || t.Elem() == reflect.TypeFor[Row]())
}

// hasOwnForm reports whether a type encodes or decodes itself.
func hasOwnForm(t reflect.Type) bool {
	t = reflect.PointerTo(t)
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[json.Unmarshaler]())
}

// fieldNamed returns the field of a struct that has a JSON name, or the zero Value, and the options
// in its tag.
func fieldNamed(v reflect.Value, name string) (field reflect.Value, options string) {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if tag, options, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name && tag != "" && tag != "-" && f.IsExported() {
			return v.Field(i), options
		}
	}
	return reflect.Value{}, ""
}

// decode fills the list's field strictly. It first gives the canonical text of each element to
// visit.
func (l list) decode(e *encoder, visit func(i int, canonical []byte) *PlaceError) error {
	count := 0
	for range elements(l.text) {
		count++
	}
	l.field.Set(reflect.MakeSlice(l.field.Type(), count, count))
	var c canonicalizer
	var canonical []byte
	for i, raw := range elements(l.text) {
		var err error
		canonical, err = c.appendValid(canonical[:0], raw)
		bad, located := errors.AsType[*PlaceError](err)
		if err != nil && !located {
			return err
		}
		if bad == nil {
			bad = visit(i, canonical)
		}
		if bad == nil {
			bad = decodeStrictly(e, canonical, l.field.Index(i).Addr().Interface(), func() {})
		}
		if bad != nil {
			bad.Place = strings.TrimSuffix(joinPlace(append(l.place, fmt.Sprintf("[%d]", i), bad.Place)), ".")
			return bad
		}
	}
	return nil
}

func visitNone(int, []byte) *PlaceError { return nil }
