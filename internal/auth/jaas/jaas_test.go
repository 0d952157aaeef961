package jaas

import (
	"maps"
	"strings"
	"testing"
)

func TestLinesAreReadAsKafkaReadsThem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		line   string
		module string
		want   map[string]string
	}{
		"usual":                 {`org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b c;d";`, "PlainLoginModule", map[string]string{"username": "a", "password": "b c;d"}},
		"on several lines":      {"a.B REQUIRED\n  username='x'\n\tpassword = y ;\n", "B", map[string]string{"username": "x", "password": "y"}},
		"without options":       {"software.amazon.msk.auth.iam.IAMLoginModule required;", "IAMLoginModule", map[string]string{}},
		"escapes":               {`M optional a="\"\\\t\101\47q" b='it"s' c="";`, "M", map[string]string{"a": "\"\\\tA'q", "b": `it"s`, "c": ""}},
		"high octals":           {`M required a="\3770\400";`, "M", map[string]string{"a": "\u00ff0 0"}},
		"comments":              {"/* who */ M required // flag\n a=b / rest\n c=d;", "M", map[string]string{"a": "b", "c": "d"}},
		"words":                 {`M required a=b-c_$d.9 é=ü;`, "M", map[string]string{"a": "b-c_$d.9", "é": "ü"}},
		"a backslash in quotes": {`M required a="C:\\dir" ;`, "M", map[string]string{"a": `C:\dir`}},
	} {
		got, err := Parse(c.line)
		if err != nil || got.Name() != c.module || !maps.Equal(got.Options, c.want) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestLinesThatKafkaRefuses(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	for line, want := range map[string]string{
		"":                                "the JAAS config is empty",
		"// only this":                    "the JAAS config is empty",
		"=":                               "character 1: a login module",
		"M":                               "a control flag",
		"M hunter2 a=b;":                  "character 3: a control flag",
		"M required":                      `does not end with ";"`,
		`M required a="b"`:                `does not end with ";"`,
		`M required a "hunter2";`:         `character 14: "=" is expected`,
		`M required password=hunter2!;`:   "character 28: the name of an option",
		`M required password=@hunter2;`:   "character 21: a value is expected",
		`M required password=123hunter2;`: "character 21: a value is expected",
		`M required password=123;`:        "character 21: a value is expected",
		`M required password=-hunter2;`:   "character 21: a value is expected",
		`M required password=;`:           "a value is expected",
		`M required a="hunter2;`:          "character 14: a quote is not closed",
		"M required a=\"hunter2\n\";":     "character 14: a quote is not closed on its line",
		`M required a=b a=hunter2;`:       "character 16: an option is given twice",
		`M required; N required;`:         "character 13: unexpected text after",
		"M required a=/hunter2;":          `does not end with ";"`,
		"M required /* a":                 "a comment is not closed",
		`M required a="b\`:                "a quote is not closed",
	} {
		got, err := Parse(line)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) || got.Module != "" {
			t.Errorf("%q: %q, %v; want %q", line, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, line := range []string{`a.B required x="y" z='\'';`, "M required a=b /* c */;", `M required a="\777\0";`, "M required"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		got, err := Parse(line)
		if (err == nil) != (got.Module != "" || got.Flag != "") {
			t.Errorf("%q: %q beside %v", line, got, err)
		}
	})
}
