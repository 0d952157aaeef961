//go:build slow

package generated

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// pattern matches the topics of the first source.
const pattern = `s0\..*`

// A job is what is drawn from a seed: a Flink job, its records, what its owner does with it, and
// what else happens during the migration.
type job struct {
	seed    uint64
	version string
	sources [][]topic
	// union means that all sources write to one sink. Otherwise each has its own.
	union   bool
	further []sink
	start   start
	second  secondJob
	// follows means that the first source has a topic pattern, and told that init is given it.
	follows, told           bool
	legacy, application     bool
	readCommitted           bool
	dropsHeaders, dropsKeys bool
	// young means that the job has just started. commits means that it commits its offsets to a group.
	young, commits bool

	// oldBrokers offer only the requests of Kafka 2.4.
	oldBrokers bool

	// steady means that records arrive all the time, and not only between two steps.
	steady bool
	// aborts means that some transactions are aborted before the cutover has ended.
	aborts, large bool
	// old and recent describe the records from before the job's start, and those since.
	old, recent traffic
	events      []event

	stop string // rest, command or manual
	// omits means that the owner leaves the last topic out of the migration by mistake.
	omits, audits, rollsBack bool
}

func (j job) describe() string {
	events := j.events
	j.events = nil
	return fmt.Sprintf("%+v %q", j, events)
}

type topic struct {
	from, to   string
	partitions []activity
}

// An activity says when a partition gets records.
type activity string

const (
	busy  activity = "busy"
	quiet activity = "quiet" // only before the job's start
	empty activity = "empty"
)

// A sink gets every record of some sources. No migration file of the test replaces a further sink.
type sink struct {
	name    string // empty if the job's code gives it none
	sources []int
	// chained means that it is in the vertex of its only source.
	chained        bool
	onThirdCluster bool
}

// A start says how the running job began.
type start string

const (
	atEarliest start = "earliest"
	atLatest   start = "latest"
	restored   start = "restored from a savepoint"
	skipping   start = "restarted without state at the latest offsets"
	replaying  start = "restarted without state at the earliest offsets"
)

// A secondJob says what another job does with the same topics.
type secondJob string

const (
	none   secondJob = "none"
	reads  secondJob = "reads"
	copies secondJob = "copies"
)

// traffic says what the source's producers do.
type traffic struct {
	headers       int // the percentage of records with a header
	transactional bool
}

// dice draws from a seed.
type dice struct{ *rand.Rand }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func oneOf[T any](d dice, values ...T) T { return values[d.IntN(len(values))] }

func draw(seed uint64) job {
	d := dice{rand.New(rand.NewPCG(seed, 0))}
	j := job{
		seed:    seed,
		version: oneOf(d, "1.13.6", "1.14.6", "1.15.4", "1.17.2", "1.18.1", "1.20.3", "2.2.1"),
		stop:    oneOf(d, "rest", "rest", "rest", "command", "manual"),
		start:   oneOf(d, atEarliest, atEarliest, atLatest, atLatest, skipping, skipping, replaying, restored),
		old:     drawTraffic(d), recent: drawTraffic(d),
		follows: d.oneIn(4), application: d.oneIn(4), young: d.oneIn(4), commits: !d.oneIn(4),
		readCommitted: d.oneIn(2), dropsHeaders: d.oneIn(3), dropsKeys: d.oneIn(4),
		steady: d.oneIn(2), aborts: d.oneIn(2), large: d.oneIn(20), audits: d.oneIn(4), rollsBack: d.oneIn(4),
		second: none,
	}
	j.young = j.young || j.old.transactional // the brokers put the present time on transaction markers
	j.told = j.follows && !d.oneIn(3)
	j.legacy = d.oneIn(4) && j.version < "2"
	if d.oneIn(5) {
		j.second = oneOf(d, reads, reads, copies)
	}
	for s := range oneOf(d, 1, 1, 2, 2, 3) {
		j.sources = append(j.sources, drawTopics(d, s, !j.follows))
	}
	j.sources[0][0].partitions[0] = busy // without new records, nothing can be proven
	j.union = len(j.sources) > 1 && d.oneIn(2)
	for i := range oneOf(d, 0, 0, 0, 0, 0, 1, 1, 2) {
		j.further = append(j.further, j.drawSink(d, i))
	}
	j.omits = d.oneIn(15) && len(j.topics()) > 1 && !j.told
	j.events = j.drawEvents(d)
	j.oldBrokers = d.oneIn(4)
	return j
}

func drawTraffic(d dice) traffic {
	return traffic{headers: oneOf(d, 0, 0, 10, 100), transactional: d.oneIn(3)}
}

func drawTopics(d dice, source int, mayRename bool) (topics []topic) {
	for i := range 1 + d.IntN(2) {
		one := topic{from: fmt.Sprintf("s%d.topic-%d", source, i)}
		one.to = one.from
		if d.oneIn(3) && mayRename {
			one.to += "_dr"
		}
		for range 1 + d.IntN(3) {
			activity := busy
			if d.oneIn(5) {
				activity = oneOf(d, quiet, quiet, empty)
			}
			one.partitions = append(one.partitions, activity)
		}
		topics = append(topics, one)
	}
	return topics
}

func (j job) drawSink(d dice, i int) sink {
	s := sink{sources: j.allSources(), onThirdCluster: d.oneIn(2)}
	if !d.oneIn(3) {
		s.name = fmt.Sprint("archive", i)
	}
	if d.oneIn(2) {
		s.sources = []int{d.IntN(len(j.sources))}
	}
	s.chained = len(s.sources) == 1 && !d.oneIn(3)
	return s
}

func (j job) allSources() (all []int) {
	for i := range j.sources {
		all = append(all, i)
	}
	return all
}

func (j job) topics() []topic { return slices.Concat(j.sources...) }

// sourceOf returns the source that reads a topic.
func sourceOf(topic string) int { return int(topic[1] - '0') }

func names(topics []topic) (from []string) {
	for _, t := range topics {
		from = append(from, t.from)
	}
	return from
}

// startsAtLatest reports whether the job skips the records from before its start.
func (j job) startsAtLatest() bool { return j.start == atLatest || j.start == skipping }

// neverRead reports whether the running job has read no record from a partition.
func (j job) neverRead(a activity) bool {
	readsOld := j.start == atEarliest || j.start == replaying
	return a == empty || a == quiet && !readsOld
}

// lacksOffset reports whether the job's state has the marker "latest" for a partition with records.
func (j job) lacksOffset() bool {
	hasQuiet := slices.ContainsFunc(j.topics(), func(t topic) bool { return slices.Contains(t.partitions, quiet) })
	return hasQuiet && j.startsAtLatest() && !j.legacy && j.version < "1.18"
}
