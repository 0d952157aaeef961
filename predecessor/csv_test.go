package predecessor_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// recorded lists the releases whose programs wrote testdata (see "make other-replicators").
var recorded = []string{"3.9.2", "4.3.1"}

// expect compares a result with positions such as "t-0=5 t-1=0", or with part of an error
// message after "!".
func expect(t *testing.T, at []offsetmap.Position, err error, want string) {
	t.Helper()
	var got []string
	for _, p := range at {
		got = append(got, fmt.Sprintf("%s=%s", p.TopicPartition, p.Next))
	}
	ok := err == nil && strings.Join(got, " ") == want
	if part, refused := strings.CutPrefix(want, "!"); refused {
		ok = err != nil && at == nil && strings.Contains(err.Error(), part) && !strings.Contains(err.Error(), "hunter2")
	}
	if !ok {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

func TestExportsOfTheRealTool(t *testing.T) {
	const long = "payments.eu-with-a-name-long-enough-for-quotes"
	for _, version := range recorded {
		for _, c := range []struct{ file, group, want string }{
			{"one-group.csv", "", "orders-0=7 orders-1=0 " + long + "-0=3"},
			{"one-group.csv", "mm1", "!has no group column"},
			{"two-groups.csv", "mm1", "orders-0=7 orders-1=0 " + long + "-0=3"},
			{"two-groups.csv", `mirror "b", east`, "orders-0=9"},
			{"two-groups.csv", "", "!has 2 groups"},
			{"two-groups.csv", "third", `!no position of group "third"`},
			{"log-end-for-no-commit.csv", "", long + "-0=3 " + long + "-1=10"},
			{".", "", "!want a regular file"},
			{"none.csv", "", "!none.csv"},
		} {
			r, err := predecessor.CSV(filepath.Join("testdata", version, c.file), c.group)(t.Context())
			expect(t, r.Positions, err, c.want)
		}
	}
}

var exports = map[string]string{
	"\uFEFFt,1,2\r\nt,0,9223372036854775807\r\n": "t-0=9223372036854775807 t-1=2",
	"g,t,0,5\n":                 "t-0=5",
	"\n":                        "!no position",
	"t,0,12":                    "!may be truncated",
	"t,0,1\n\nt,0,2\n":          "!line 3: t-0 is listed twice: line 1 also has it",
	"t,0,1\ng,t,1,1\n":          "!line 2: the number of fields is 4, but line 1 has 3",
	",t,0,1\n":                  "!line 1: want",
	"topic,partition,offset\n":  "!no position",
	"t,-1,1\n":                  "!the partition",
	"t,2147483648,1\n":          "!the partition",
	"t,0,-1\n":                  "!the offset",
	"t,0,\n":                    "!the offset",
	"t,0,null\n":                "!the offset",
	"t,0,1.2E+11\n":             "!the offset",
	"t,0,9223372036854775808\n": "!the offset",
	"a b,0,1\n":                 "!line 1",
	"password=hunter2\n":        "!line 1: want",
	"\nError: the group is not inactive, but Stable.\nt,0,1\n": "!line 2: want",

	// What spreadsheets and PowerShell make of an export.
	"\xff\xfet\x00,\x000\x00,\x005\x00\r\x00\n\x00": "t-0=5",
	"t,0,5\rt,1,6\r":                          "t-0=5 t-1=6",
	"sep=;\nt;0;5\n;;\n":                      "t-0=5",
	"g\tt\t0\t5\n":                            "t-0=5",
	"t|0|5\n":                                 "t-0=5",
	"a;b;c;1;d,t,0,5\n":                       "t-0=5",
	",,\n \nt, 0, 5 \n,,\n":                   "t-0=5",
	"t,0,5,,\nt,1,6,,\n":                      "t-0=5 t-1=6",
	"Offset,Partition,Topic,Note\n5,0,t,\n":   "t-0=5",
	"topic,partition,offset\nt,0,1,234\n":     "!line 2: the number of fields is 4, but line 1 has 3",
	"t;0;1,234\n":                             "!line 1: the offset",
	"t,0,5\noffset,partition,topic\n":         "!line 2: the header does not match the columns of line 1",
	"t,0,5\nt,1,-\n":                          "!line 2: the offset is -, because",
	"t,0,1.23457E+11\n":                       "!line 1: the offset has an exponent",
	"topic,partition,log-end-offset\nt,0,5\n": "!line 1: the header must have exactly one",
	"topic,partition,offset,current-offset\n": "!line 1: the header must have exactly one",
	"name,number,position\nt,0,5\n":           "!line 1: the partition",
	"t,0,x\nt,1,5\nt,2,\"y\nt,3,4\n":          "!plain digits\nline 3: want",
	strings.Repeat("t,0,1\n", 20):             "!line 1 also has it\nline 12 is also invalid",
	"t:0:5\n":                                 "!line 1: want", // kafka-get-offsets.sh prints end offsets
	"t 0 5\n":                                 "!line 1: want",

	// kafka-consumer-groups.sh --describe
	"\nConsumer group 'g' has no active members.\n" + described + "g  t  0  41  50  9  -  -  -\ng  t  1  7  7  0  -  -  - \n": "t-0=41 t-1=7",
	described + "g  t  0  41  50  9  c-1  /10.0.0.1  c\ng  t  1  -  7  -  c-1  /10.0.0.1  c\n":                                "!active member (line 3, line 4)",

	described + "g  t  0  -  50  -  -  -  -\n": "!line 3: the offset",
	described + "g  t  0  4\n":                 "!line 3: the number of fields is 4, but line 2 has 9",

	"Warning: Consumer group 'g' is rebalancing.\n" + described + "g  t  0  41  50  9  -  -  -\n": "!line 1: want",
}

const described = "\nGROUP  TOPIC  PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG  CONSUMER-ID  HOST  CLIENT-ID\n"

func TestAnActiveGroupDoesNotBlockAnotherOfTheTable(t *testing.T) {
	table := described + "a  t  0  41  50  9  c-1  /10.0.0.1  c\n" + described + "b  t  0  7  50  43  -  -  -\n"
	for group, want := range map[string]string{"a": "!active member (line 3)", "b": "t-0=7", "": "!has 2 groups"} {
		at, err := predecessor.ParseCSV([]byte(table), group)
		expect(t, at, err, want)
	}
}

func TestParseCSV(t *testing.T) {
	for text, want := range exports {
		at, err := predecessor.ParseCSV([]byte(text), "")
		expect(t, at, err, want)
	}
}

func TestNoRollbackWithoutAnOffset(t *testing.T) {
	at := []offsetmap.Position{{Topic: "t"}}
	_, err := predecessor.EncodeCSV(at)
	expect(t, nil, err, "!t-0")
	_, err = predecessor.ConnectOffsets(offsetmap.Predecessor{SourceAlias: "A"}, at)
	expect(t, nil, err, "!t-0")
}

func FuzzParseCSV(f *testing.F) {
	for _, text := range slices.Sorted(maps.Keys(exports)) {
		f.Add([]byte(text), "")
	}
	two, err := os.ReadFile("testdata/4.3.1/two-groups.csv")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(two, "mm1")
	f.Fuzz(func(t *testing.T, text []byte, group string) {
		at, err := predecessor.ParseCSV(text, group)
		if err != nil {
			return
		}
		digits := strings.ReplaceAll(string(text), "\x00", "") // the text may be UTF-16
		for _, p := range at {
			if p.Validate() != nil || !strings.Contains(digits, p.Next.String()) {
				t.Fatalf("%s = %s is not of the text", p, p.Next)
			}
		}
		written, err := predecessor.EncodeCSV(at)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := predecessor.ParseCSV(written, ""); err != nil || !slices.Equal(again, at) {
			t.Fatalf("%q is read as %v, %v", written, again, err)
		}
	})
}

func ExampleParseCSV() {
	at, err := predecessor.ParseCSV([]byte("orders,1,32\norders,0,20\n"), "")
	if err != nil {
		panic(err)
	}
	for _, p := range at {
		fmt.Println(p.TopicPartition, "resumes at", p.Next)
	}
	// Output:
	// orders-0 resumes at 20
	// orders-1 resumes at 32
}
