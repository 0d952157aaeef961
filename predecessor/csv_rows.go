package predecessor

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxErrors limits how many invalid lines an error lists.
const maxErrors = 10

// harmless matches the lines that are neither rows nor errors: Excel's declaration of the
// separator, and the notice that kafka-consumer-groups.sh --describe prints above its table.
var harmless = regexp.MustCompile(`^(sep=.?|Consumer group '.*' has no active members\.)$`)

// exported is what an export says about one group.
type exported struct {
	next    nextByPartition
	lines   map[offsetmap.TopicPartition]int
	members english.ListBuilder // the lines that show an active member
}

// export collects the rows of a file. Its errors never quote an invalid line, because the file
// may be the wrong one and contain secrets.
type export struct {
	groups  map[string]*exported
	columns columns
	first   int  // the line that determined the columns
	header  bool // that line is a header
}

// columns holds the number of fields in a row, and the index of each. -1 is an absent column.
type columns struct{ count, group, topic, partition, offset, member int }

// readExport returns the groups by name. The name is empty if there is no group column.
func readExport(text string) (map[string]*exported, error) {
	e := export{groups: map[string]*exported{}}
	var errs []error
	for line, fields := range rows(text, separatorOf(text)) {
		err := e.add(line, fields)
		if err == nil {
			continue
		}
		if len(errs) == maxErrors {
			errs = append(errs, fmt.Errorf("line %d is also invalid, and later lines were not checked", line))
			break
		}
		errs = append(errs, fmt.Errorf("line %d: %w", line, err))
	}
	return e.groups, errors.Join(errs...)
}

func (e *export) add(line int, fields []string) error {
	if isHeader(fields) {
		c, err := headerColumns(fields)
		if err != nil {
			return err
		}
		if e.first == 0 {
			e.columns, e.first, e.header = c, line, true
		}
		if c != e.columns { // a table of several groups repeats its header
			return fmt.Errorf("the header does not match the columns of line %d", e.first)
		}
		return nil
	}
	c := e.columns
	if !e.header {
		fields = withoutPadding(fields)
		switch {
		case len(fields) == 3:
			c = columns{3, -1, 0, 1, 2, -1}
		case len(fields) == 4 && fields[0] != "":
			c = columns{4, 0, 1, 2, 3, -1}
		default:
			return errors.New("want topic,partition,offset or group,topic,partition,offset; if the line is an error from kafka-consumer-groups.sh, fix that error and export again")
		}
	}
	if e.first > 0 && len(fields) != e.columns.count {
		return fmt.Errorf("the number of fields is %d, but line %d has %d", len(fields), e.first, e.columns.count)
	}
	err := e.addRow(line, fields, c)
	if err == nil && e.first == 0 {
		e.columns, e.first = c, line
	}
	return err
}

func (e *export) addRow(line int, fields []string, c columns) error {
	name := ""
	if c.group >= 0 {
		name = fields[c.group]
		if name == "" {
			return errors.New("the group is empty")
		}
	}
	g := e.groups[name]
	if g == nil {
		g = &exported{next: nextByPartition{}, lines: map[offsetmap.TopicPartition]int{}}
		e.groups[name] = g
	}
	field := func(i int) string { return strings.TrimSpace(fields[i]) }
	if c.member >= 0 && field(c.member) != "-" && field(c.member) != "" {
		g.members.Add("line %d", line)
		return nil
	}
	partition, err := strconv.ParseUint(field(c.partition), 10, 31)
	if err != nil && e.first == 0 && !strings.ContainsAny(field(c.partition), "0123456789") {
		return errors.New("the partition is not a number: remove any title, and in a header name the columns topic, partition and offset")
	} else if err != nil {
		return errors.New("the partition is not a non-negative 32-bit integer in plain digits")
	}
	var next offsetmap.NextOffset
	if field(c.offset) == "-" {
		return errors.New("the offset is -, because the group has committed none for this partition: remove the line")
	} else if strings.Contains(field(c.offset), "E+") {
		return errors.New("the offset has an exponent, so a spreadsheet may have rounded it: export the offsets again")
	} else if err := next.UnmarshalJSON([]byte(field(c.offset))); err != nil || next.IsNone() {
		return errors.New("the offset is not a non-negative 64-bit integer in plain digits")
	}
	tp := offsetmap.TopicPartition{Topic: field(c.topic), Partition: int32(partition)}
	if err := tp.Validate(); err != nil {
		return err
	}
	if earlier, twice := g.lines[tp]; twice {
		return fmt.Errorf("%s is listed twice: line %d also has it", tp, earlier)
	}
	g.next[tp], g.lines[tp] = next, line
	return nil
}

// column returns the index of the field with one of the names, or -1.
func column(fields []string, names ...string) int {
	return slices.IndexFunc(fields, func(f string) bool { return slices.Contains(names, strings.ToLower(strings.TrimSpace(f))) })
}

func isHeader(fields []string) bool {
	return !isRow(fields) && column(fields, "topic") >= 0 && column(fields, "partition") >= 0
}

// isRow reports whether fields have the shape of a line that Kafka exports.
func isRow(fields []string) bool {
	fields = withoutPadding(fields)
	if len(fields) != 3 && len(fields) != 4 {
		return false
	}
	_, err := strconv.Atoi(strings.TrimSpace(fields[len(fields)-2]))
	return err == nil
}

func headerColumns(fields []string) (columns, error) {
	offset := column(fields, "offset", "current-offset")
	if offset < 0 || column(fields[offset+1:], "offset", "current-offset") >= 0 {
		return columns{}, errors.New("the header must have exactly one column named offset or CURRENT-OFFSET")
	}
	return columns{len(fields), column(fields, "group"), column(fields, "topic"), column(fields, "partition"), offset, column(fields, "consumer-id")}, nil
}

// withoutPadding removes the empty columns that a spreadsheet adds on the right.
func withoutPadding(fields []string) []string {
	for len(fields) > 3 && strings.TrimSpace(fields[len(fields)-1]) == "" {
		fields = fields[:len(fields)-1]
	}
	return fields
}

// separatorOf returns the separator of the first header or row. Spaces separate only a table
// that has a header.
func separatorOf(text string) rune {
	for line := range strings.Lines(text[:min(len(text), 16<<10)]) {
		for _, separator := range ",;\t| " {
			for _, fields := range rows(line, separator) {
				plainRow := separator != ' ' && isRow(fields)
				if isHeader(fields) || plainRow {
					return separator
				}
			}
		}
	}
	return ','
}

// rows yields the line number and fields of each row, except for empty and harmless rows. A
// row with invalid quotes has no fields.
func rows(text string, separator rune) iter.Seq2[int, []string] {
	return func(yield func(int, []string) bool) {
		r := csv.NewReader(strings.NewReader(text))
		r.Comma, r.FieldsPerRecord = separator, -1
		r.TrimLeadingSpace = separator == ' '
		for {
			fields, err := r.Read()
			if errors.Is(err, io.EOF) {
				return
			}
			if bad, ok := errors.AsType[*csv.ParseError](err); ok {
				if !yield(bad.StartLine, nil) {
					return
				}
				continue
			}
			line, _ := r.FieldPos(0)
			if separator == ' ' {
				fields = slices.DeleteFunc(fields, func(f string) bool { return f == "" })
			}
			if joined := strings.TrimSpace(strings.Join(fields, " ")); joined != "" && !harmless.MatchString(joined) && !yield(line, fields) {
				return
			}
		}
	}
}
