package flinklab

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Kind says how a [Copy] is written, and so what it does to each record.
type Kind string

// The kinds of job. Only Exact keeps keys, headers and partitions.
const (
	Exact     Kind = "exact"      // DataStream; keeps key, value, headers, timestamp and partition
	ValueOnly Kind = "value-only" // DataStream with SimpleStringSchema
	SQLRaw    Kind = "sql-raw"    // SQL with one STRING column in the raw format
	SQLJSON   Kind = "sql-json"   // SQL with id BIGINT, name STRING, amount DOUBLE in the json format
	Filter    Kind = "filter"     // ValueOnly that drops the values that contain "drop"
	SQLFilter Kind = "sql-filter" // SQLRaw whose WHERE drops the values that contain "drop"
	Transform Kind = "transform"  // ValueOnly that converts each value to upper case
)

// Kinds returns every [Kind].
func Kinds() []Kind { return []Kind{Exact, ValueOnly, SQLRaw, SQLJSON, Filter, SQLFilter, Transform} }

// Copy describes a job for [Session.Submit] or [StartApplication]. Its topics must exist.
type Copy struct {
	// Kind is [Exact] by default.
	Kind Kind
	// Name is the job's name. By default, "copy-" and the first source topic.
	Name string
	// Source and Target are the bootstrap servers of the two clusters.
	Source, Target string
	// From is the source topic, and To is the target topic. By default, To equals From.
	From, To string
	// Topics replaces From and To for an [Exact] job that copies several topics under their own names.
	Topics []string
	// Group is the source's consumer group and the sink's transactional id prefix. By default, the job's name.
	Group string
	// Restore is the savepoint that the job resumes from. By default, the job starts at the earliest records.
	Restore string
	// CheckpointInterval is one second by default.
	CheckpointInterval time.Duration
	// Parallelism is 2 by default.
	Parallelism int
	// Guarantee is the sink's. By default, at-least-once.
	Guarantee offsetmap.SinkGuarantee
}

// arguments returns the arguments of jars/Copies.java.
func (c Copy) arguments() ([]string, error) {
	kind, from := cmp.Or(c.Kind, Exact), c.Topics
	switch {
	case len(from) == 0 && c.From == "":
		return nil, errors.New("flinklab.Copy has no topic: set From or Topics")
	case len(from) == 0:
		from = []string{c.From}
	case kind != Exact || c.From != "" || c.To != "":
		return nil, errors.New("flinklab.Copy.Topics requires the kind Exact, and neither From nor To")
	}
	name := cmp.Or(c.Name, "copy-"+from[0])
	return []string{
		"kind=" + string(kind), "name=" + name, "source=" + c.Source, "target=" + c.Target,
		"from=" + strings.Join(from, ","), "to=" + c.To, "group=" + cmp.Or(c.Group, name), "restore=" + c.Restore,
		"guarantee=" + string(cmp.Or(c.Guarantee, offsetmap.SinkAtLeastOnce)),
		"interval=" + strconv.FormatInt(cmp.Or(c.CheckpointInterval, time.Second).Milliseconds(), 10),
		"parallelism=" + strconv.Itoa(cmp.Or(c.Parallelism, 2)),
	}, nil
}
