package flinklab

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Kind says how a [Copy] is written, and so what it does to each record.
type Kind string

// The kinds of job. Of these, only Exact keeps keys, headers and partitions.
const (
	Exact     Kind = "exact"      // DataStream; keeps key, value, headers, timestamp and partition
	ValueOnly Kind = "value-only" // DataStream with SimpleStringSchema
	SQLRaw    Kind = "sql-raw"    // SQL with one STRING column in the raw format
	SQLJSON   Kind = "sql-json"   // SQL with id BIGINT, name STRING, amount DOUBLE in the json format
	Filter    Kind = "filter"     // ValueOnly that drops the values that contain "drop"
	SQLFilter Kind = "sql-filter" // SQLRaw whose WHERE drops the values that contain "drop"
	Transform Kind = "transform"  // ValueOnly that converts each value to upper case
)

// Hashing is an [Exact] job that lets the producer choose the partition by the hash of the key.
const Hashing Kind = "hashing"

// FailsOnClose is a [ValueOnly] job that fails during its stop, after the savepoint is complete.
const FailsOnClose Kind = "fails-on-close"

// Poisoned is a [ValueOnly] job that fails on a value that contains "poison", and so restarts for ever.
const Poisoned Kind = "poisoned"

// Union has one source for each of [Copy.Topics], and two sinks. It writes the union of its sources to
// [Copy.Target] with the sink "standby", and to [Copy.SecondTarget] with the sink "archive". It drops only
// the headers, and needs Flink 1.15 or later.
const Union Kind = "union"

// Kinds returns every [Kind] that has one target and can be stopped.
func Kinds() []Kind { return []Kind{Exact, ValueOnly, SQLRaw, SQLJSON, Filter, SQLFilter, Transform} }

// Copy describes a job for [Session.Submit] or [StartApplication]. Its topics must exist.
type Copy struct {
	// Kind is [Exact] by default.
	Kind Kind
	// Name is the job's name. By default, "copy-" and the first source topic.
	Name string
	// Source and Target are the bootstrap servers of the two clusters.
	Source, Target string
	// SecondTarget is the bootstrap server of the second sink of a [Union].
	SecondTarget string
	// From is the source topic, and To is the target topic. By default, To equals From.
	From, To string
	// AlsoTo gives an [Exact] job a second sink, which copies From to this topic of the target.
	AlsoTo string
	// Topics replaces From and To. An [Exact] job reads all of them with one source. A SQL job is a
	// statement set with one INSERT, and so one source and one sink, for each topic.
	Topics []string
	// Pattern replaces From and To for an [Exact] job. It is a Java regular expression. The job looks
	// for new topics every second, and needs a Name.
	Pattern string
	// Renames maps a source topic to its target topic. By default, a topic keeps its name.
	Renames map[string]string
	// Legacy makes a DataStream job use FlinkKafkaConsumer and FlinkKafkaProducer, which [Flink2] lacks.
	Legacy bool
	// Consumer and Producer are additional client properties. See [SCRAM] and [LargeRecords].
	Consumer, Producer map[string]string
	// Group is the source's consumer group and the sink's transactional id prefix. By default, the job's name.
	Group string
	// Restore is the savepoint that the job resumes from. By default, the job starts at the earliest records.
	Restore string
	// FromLatest makes a KafkaSource that restores nothing start at the end offsets.
	FromLatest bool
	// CheckpointInterval is one second by default.
	CheckpointInterval time.Duration
	// OddLag makes an [Exact] or [Hashing] job hold each record of an odd partition until the record is this old.
	OddLag time.Duration
	// Parallelism is 2 by default.
	Parallelism int
	// Guarantee is the sink's. By default, at-least-once.
	Guarantee offsetmap.SinkGuarantee
}

// SCRAM returns the client properties for a login without TLS. mechanism is SCRAM-SHA-256 or SCRAM-SHA-512.
func SCRAM(mechanism, user, password string) map[string]string {
	return map[string]string{
		"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
		"sasl.jaas.config": fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;", user, password),
	}
}

// LargeRecords returns producer, which may be nil, plus the properties for records of 3 MB that fit
// a topic's default limit once they are compressed.
func LargeRecords(producer map[string]string) map[string]string {
	out := map[string]string{"max.request.size": strconv.Itoa(8 << 20), "compression.type": "gzip"}
	maps.Copy(out, producer)
	return out
}

func (k Kind) sql() bool { return strings.HasPrefix(string(k), "sql-") }

// arguments returns the arguments of jars/Copies.java.
func (c Copy) arguments() ([]string, error) {
	kind, from := cmp.Or(c.Kind, Exact), c.Topics
	switch {
	case c.Legacy && kind.sql():
		return nil, errors.New("flinklab.Copy.Legacy requires a DataStream kind")
	case c.FromLatest && (c.Legacy || kind.sql()):
		return nil, errors.New("flinklab.Copy.FromLatest requires a DataStream kind without Legacy")
	case (kind == Union) != (c.SecondTarget != ""):
		return nil, errors.New("flinklab.Copy.SecondTarget and the kind Union require each other")
	case c.AlsoTo != "" && (kind != Exact || c.From == ""):
		return nil, errors.New("flinklab.Copy.AlsoTo requires the kind Exact and From")
	case c.Pattern != "":
		if kind != Exact || c.Name == "" || c.From != "" || c.To != "" || len(from) > 0 {
			return nil, errors.New("flinklab.Copy.Pattern requires the kind Exact and a Name, and none of From, To and Topics")
		}
		from = []string{""}
	case len(from) == 0 && c.From == "":
		return nil, errors.New("flinklab.Copy has no topic: set From, Topics or Pattern")
	case len(from) == 0:
		from = []string{c.From}
	case kind != Exact && kind != Union && !kind.sql() || c.From != "" || c.To != "":
		return nil, errors.New("flinklab.Copy.Topics requires the kind Exact, Union or a SQL kind, and neither From nor To")
	}
	name := cmp.Or(c.Name, "copy-"+from[0])
	args := []string{
		"kind=" + string(kind), "legacy=" + strconv.FormatBool(c.Legacy), "name=" + name, "source=" + c.Source, "target=" + c.Target,
		"from=" + strings.Join(from, ","), "pattern=" + c.Pattern, "group=" + cmp.Or(c.Group, name), "restore=" + c.Restore,
		"guarantee=" + string(cmp.Or(c.Guarantee, offsetmap.SinkAtLeastOnce)),
		"interval=" + strconv.FormatInt(cmp.Or(c.CheckpointInterval, time.Second).Milliseconds(), 10),
		"parallelism=" + strconv.Itoa(cmp.Or(c.Parallelism, 2)),
		"latest=" + strconv.FormatBool(c.FromLatest), "second=" + c.SecondTarget, "also=" + c.AlsoTo,
		"oddLag=" + strconv.FormatInt(c.OddLag.Milliseconds(), 10),
	}
	if c.To != "" {
		args = append(args, "to."+c.From+"="+c.To)
	}
	for prefix, values := range map[string]map[string]string{"to.": c.Renames, "source.": c.Consumer, "target.": c.Producer} {
		for key, value := range values {
			args = append(args, prefix+key+"="+value)
		}
	}
	return args, nil
}
