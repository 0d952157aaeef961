package predecessor

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxCSV is room for about a million partitions.
const maxCSV = 64 << 20

// CSV returns a Reader for a file in the format of [ParseCSV]. The plan records the file's
// base name and offsets, so the file may move to another directory before the start.
func CSV(path, group string) Reader {
	return func(context.Context) (Reading, error) {
		// A pipe could be read only once.
		if is, err := os.Stat(path); err == nil && (!is.Mode().IsRegular() || is.Size() > maxCSV) {
			return Reading{}, fmt.Errorf("%s: want a regular file of at most %d MiB", path, maxCSV>>20)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return Reading{}, err
		}
		at, err := ParseCSV(text, group)
		if err != nil {
			return Reading{}, fmt.Errorf("%s: %w", path, err)
		}
		return Reading{
			Of:        offsetmap.Predecessor{Kind: offsetmap.PredecessorCSV, Name: filepath.Base(path)},
			Positions: at, Running: offsetmap.Absent[bool](), State: "a file does not show whether its consumer is running",
		}, nil
	}
}

// ParseCSV parses the output of this command, and returns the positions sorted:
//
//	kafka-consumer-groups.sh --group G --all-topics --reset-offsets --to-current --dry-run --export
//
// Each line is topic,partition,offset, where offset is the next offset to read. In an export
// of several groups, each line starts with the group. The group argument selects one, and
// may be empty if the export has only one.
//
// Any other line is an error, because the tool prints its own errors to the same stream.
// A missing final newline is also an error, because a truncated offset still looks valid.
// The error wraps [ErrNoPosition] if the export is empty or lacks the group.
//
// With --topic instead of --all-topics, the tool exports the end offset for a partition
// without a commit. The file does not show this, but preflight's check of the target does.
func ParseCSV(text []byte, group string) ([]offsetmap.Position, error) {
	lines := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(text, []byte("\uFEFF"))))
	groups := map[string]nextByPartition{}
	for {
		fields, err := lines.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if err := addLine(groups, fields); err != nil {
			line, _ := lines.FieldPos(0)
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
	}
	names := slices.Sorted(maps.Keys(groups))
	some := names[:min(10, len(names))]
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("%w: the export is empty; the group may have no committed offsets", ErrNoPosition)
	case !bytes.HasSuffix(text, []byte("\n")):
		return nil, errors.New("the last line does not end with a newline: the file may be truncated")
	case group == "" && len(names) > 1:
		return nil, fmt.Errorf("the export has %d groups, such as %.80q: specify which group to use", len(names), some)
	case group == "":
		return positions(groups[names[0]]), nil
	case names[0] == "":
		return nil, fmt.Errorf("the export has no group column, so group %q cannot be selected: omit the group", group)
	case groups[group] == nil:
		return nil, fmt.Errorf("%w of group %q: the export has %.80q", ErrNoPosition, group, some)
	}
	return positions(groups[group]), nil
}

// addLine never quotes an invalid line, because the file may be the wrong one and contain secrets.
func addLine(groups map[string]nextByPartition, fields []string) error {
	group := ""
	if len(fields) == 4 && fields[0] != "" {
		group, fields = fields[0], fields[1:]
	}
	if len(fields) != 3 {
		return errors.New("want topic,partition,offset or group,topic,partition,offset; if the line is an error from kafka-consumer-groups.sh, fix that error and export again")
	}
	partition, err := strconv.ParseUint(fields[1], 10, 31)
	if err != nil {
		return errors.New("the partition is not a non-negative 32-bit integer; the file must not have a header line")
	}
	var next offsetmap.NextOffset
	if err := next.UnmarshalJSON([]byte(fields[2])); err != nil || next.IsNone() {
		return errors.New("the offset is not a non-negative 64-bit integer")
	}
	tp := offsetmap.TopicPartition{Topic: fields[0], Partition: int32(partition)}
	if err := tp.Validate(); err != nil {
		return err
	}
	if groups[group] == nil {
		groups[group] = nextByPartition{}
	}
	if _, twice := groups[group][tp]; twice {
		return fmt.Errorf("%s is listed twice", tp)
	}
	groups[group][tp] = next
	return nil
}

// EncodeCSV returns a file with which this command resets a group to the positions:
//
//	kafka-consumer-groups.sh --group G --reset-offsets --from-file FILE --execute
func EncodeCSV(at []offsetmap.Position) ([]byte, error) {
	var out []byte
	for _, p := range at {
		if err := p.TopicPartition.Validate(); err != nil { // a valid name needs no quotes
			return nil, err
		}
		if p.Next.IsNone() {
			return nil, fmt.Errorf("%w of %s", ErrNoPosition, p.TopicPartition)
		}
		out = fmt.Appendf(out, "%s,%d,%s\n", p.Topic, p.Partition, p.Next)
	}
	return out, nil
}
