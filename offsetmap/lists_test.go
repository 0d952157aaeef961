package offsetmap_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestDecodeStrictlyIsStrictInALongList(t *testing.T) {
	type item struct {
		Name  string `json:"name"`
		Count int    `json:"count"`
	}
	type file struct {
		Body struct {
			Items []item `json:"items"`
		} `json:"body"`
		More []item `json:"more,omitempty"`
	}
	var want file
	for i := range 1000 {
		want.Body.Items = append(want.Body.Items, item{`a "], {`, i})
		want.More = append(want.More, item{"b", 1000 + i})
	}
	indented, err := json.MarshalIndent(want, " ", "\t")
	if err != nil {
		t.Fatal(err)
	}
	text := "\n" + strings.ReplaceAll(string(indented), `"items": `, "\"it\\u0065ms\" :\r\n") + "\n"
	var got file
	if err := offsetmap.DecodeStrictly([]byte(text), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("the file was not decoded as it was written: %v", err)
	}
	for _, c := range []struct{ old, edited, want string }{
		{`"count": 700`, `"count": 700, "x": 1`, "body.items[700].x: unknown"},
		{`"count": 700`, `"Count": 700`, "body.items[700].Count: unknown"},
		{`"count": 700`, `"count": "7"`, `body.items[700].count: "7" is not a value of type int`},
		{`"count": 700`, `"count": 700, "count": 700`, "body.items[700].count: duplicate key"},
		{`"count": 1999`, `"count": 1.5`, "more[999].count: number 1.5 is not a 64-bit integer"},
		{`"count": 700`, `"count": 700}, {"count": 1`, "body.items[701].name: missing"},
		{`"count": 700`, `"count": 700}, null, {"count": 1`, "body.items[701]: null is not in the expected form"},
		{`"more": `, `"more": [], "more": `, "more: duplicate key"},
		{`"count": 700`, `"count": 700,`, "not valid JSON"},
	} {
		err := offsetmap.DecodeStrictly([]byte(strings.Replace(text, c.old, c.edited, 1)), new(file))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.edited, err, c.want)
		}
	}
}
