package jsoneq_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/proof/jsoneq"
)

func TestValuesAreEqualOnlyWithinTheirGroup(t *testing.T) {
	groups := [][]string{
		{`{"a":1,"b":"é/"}`, ` { "b" : "\u00e9\/", "a" : 1.0 } `, `{"a":10E-1,"c":null,"b":"é/"}`, `{"a":2,"a":1,"b":"é/"}`},
		{`{"a":"1","b":"é/"}`},
		{`{}`, `{"a":null}`, `{"a":1,"a":null}`},
		{`{"a":{}}`, `{"a":{"b":null}}`},
		{`[]`},
		{`[null]`},
		{`[1,2]`},
		{`[2,1]`},
		{`[12]`},
		{`0`, `-0.0`, `0e9`},
		{`100`, `1e2`, `1.0E+2`, `0.001e5`},
		{`-100`},
		{`9007199254740992`},
		{`9007199254740993`},
		{`1e2000000000`, `10e1999999999`},
		{`["a\",\"b"]`, `["a\u0022,\u0022b"]`},
		{`["a","b"]`},
		{`{"z":[{"y":false,"x":"\\"}],"":-1}`, "{\n\t\"\": -1, \"\\u007a\": [ {\"x\": \"\\u005c\", \"y\": false } ]\n}"},
		{`true`},
		{`"true"`},
		{`null`},
	}
	for i, group := range groups {
		for j, other := range groups {
			for _, value := range other {
				a, okA := jsoneq.Canonical([]byte(group[0]))
				b, okB := jsoneq.Canonical([]byte(value))
				if !okA || !okB || bytes.Equal(a, b) != (i == j) {
					t.Errorf("%s gives %s, %t and %s gives %s, %t", group[0], a, okA, value, b, okB)
				}
			}
		}
	}
}

func TestOtherInputIsRefused(t *testing.T) {
	deep := strings.Repeat("[", 2000) + strings.Repeat("]", 2000)
	for _, value := range []string{"", "text", `{"a":1} x`, `1 2`, `{"a":`, "\"\xff\"", `[1e99999999999]`, deep} {
		if got, ok := jsoneq.Canonical([]byte(value)); ok || got != nil {
			t.Errorf("%.20q gives %q, %t", value, got, ok)
		}
	}
}

func TestStrictIgnoresOnlyTheNotation(t *testing.T) {
	for _, c := range []struct {
		a, b  string
		equal bool
	}{
		{`{"a":1,"b":"é/"}`, ` { "b" : "\u00e9\/", "a" : 1.0 } `, true},
		{`{"a":1,"b":null,"a":2}`, `{"b": null, "a": 1, "a": 2}`, true},
		{`{"a":2,"a":1}`, `{"a":1}`, false},
		{`{"a":1,"a":1}`, `{"a":1}`, false},
		{`{"a":2,"a":1}`, `{"a":1,"a":2}`, false},
		{`{"a":null}`, `{}`, false},
		{`9007199254740993`, `9007199254740992`, false},
		{`0.1`, `0.10000000000000001`, false},
		{`1e400`, `1e401`, false},
		{`-0.0`, `0`, false},
		{`"\ud800"`, `"\ud801"`, false},
	} {
		a, okA := jsoneq.Strict([]byte(c.a))
		b, okB := jsoneq.Strict([]byte(c.b))
		if equal := okA && okB && bytes.Equal(a, b); equal != c.equal {
			t.Errorf("%s and %s: equal is %t, want %t", c.a, c.b, equal, c.equal)
		}
	}
}
