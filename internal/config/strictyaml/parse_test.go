package strictyaml

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

func FuzzParse_ReadsJSONAsTheStandardLibraryDoes(f *testing.F) {
	for _, seed := range []string{
		`{}`, `[]`, `null`, `-1.5E+3`, `"a"`, `{"a":[true,false,null,0],"b":{"":"]},:"}}`,
		" {\n\t\"a\" :\n 1 , \"b\": [ ] }\n", `["\\", "\"", "\/\n\u00e9\ud83d\ude00\ud83d", "é<"]`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, source string) {
		var want, got any
		if json.Unmarshal([]byte(source), &want) != nil || !utf8.ValidString(source) || strings.Count(source, "[")+strings.Count(source, "{") > maxDepth {
			return
		}
		document, err := Parse([]byte(source))
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		if err := json.Unmarshal(document.root.json(), &got); err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", source, diff)
		}
	})
}
