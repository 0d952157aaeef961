package predecessor

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// CSV returns a Reader for a file in the format of [ParseCSV]. The plan records the file's
// base name and offsets, so the file may move to another directory before the start.
func CSV(path, group string) Reader {
	return func(context.Context) (Reading, error) {
		// A pipe could be read only once.
		if is, err := os.Stat(path); err == nil && !is.Mode().IsRegular() {
			return Reading{}, fmt.Errorf("%s: want a regular file", path)
		}
		text, err := userfile.Read(path, userfile.OffsetsExport)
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
// The file may have passed through a spreadsheet or PowerShell: it may be UTF-16, be separated
// by semicolons, tabs or bars, and have empty rows and a header that names its columns. The
// table of kafka-consumer-groups.sh --describe is also read, unless the group has a member.
//
// Any other line is an error, because the tool prints its own errors to the same stream.
// A missing final newline is also an error, because a truncated offset still looks valid.
// The error wraps [ErrNoPosition] if the export is empty or lacks the group, and
// migration.ErrMemory if it has more lines than fit in memory.
//
// With --topic instead of --all-topics, the tool exports the end offset for a partition
// without a commit. The file does not show this, but preflight's check of the target does.
func ParseCSV(text []byte, group string) ([]offsetmap.Position, error) {
	decoded, err := userfile.Text(text)
	if err != nil {
		return nil, err
	}
	lines := strings.Count(decoded, "\n")
	if err := memory.CheckPartitions(lines); err != nil {
		return nil, fmt.Errorf("%d lines: %w", lines, err)
	}
	groups, err := readExport(decoded)
	if err != nil {
		return nil, err
	}
	names := collect.SortedKeys(groups)
	some := names[:min(10, len(names))]
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("%w: the export is empty; the group may have no committed offsets", ErrNoPosition)
	case !strings.HasSuffix(decoded, "\n"):
		return nil, fmt.Errorf("line %d does not end with a newline, so the file may be truncated: if the line is complete, add the newline",
			lines+1)
	case group == "" && len(names) > 1:
		return nil, fmt.Errorf("the export has %d groups, such as %.80q: specify which group to use", len(names), some)
	case group == "":
		group = names[0]
	case names[0] == "":
		return nil, fmt.Errorf("the export has no group column, so group %q cannot be selected: omit the group", group)
	case groups[group] == nil:
		return nil, fmt.Errorf("%w of group %q: the export has %.80q", ErrNoPosition, group, some)
	}
	if members := groups[group].members; members.N > 0 {
		return nil, fmt.Errorf("the group has an active member (%s), so its offsets are not final: stop the consumer, and describe the group again", &members)
	}
	return positions(groups[group].next), nil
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
