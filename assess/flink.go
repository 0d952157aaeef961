package assess

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Flink is what an assessment reads from Flink. [*flinkrest.Client] satisfies it.
type Flink interface {
	Server(ctx context.Context) (flinkrest.Server, error)
	SavepointDirectory(ctx context.Context) (string, error)
	Jobs(ctx context.Context) ([]flinkrest.JobSummary, error)
	Job(ctx context.Context, id flinkrest.JobID) (*flinkrest.JobDetails, error)
	CheckpointConfig(ctx context.Context, id flinkrest.JobID) (*flinkrest.CheckpointConfig, error)
	WhereClauses(ctx context.Context, id flinkrest.JobID) ([]string, error)
	MetricNames(ctx context.Context, id flinkrest.JobID, vertex string) ([]string, error)
	Metrics(ctx context.Context, id flinkrest.JobID, vertex string, names ...string) (map[string]flinkrest.Metric, error)
}

var _ Flink = (*flinkrest.Client)(nil)

const (
	// metricsWait covers Flink's default metrics.fetcher.update-interval of 10 seconds.
	metricsWait = 12 * time.Second
	metricsPoll = 250 * time.Millisecond
	// youngJob is the age up to which a job's cached metrics may predate its first records.
	youngJob = time.Minute
)

// offsetMetric matches the last offset read by a KafkaSource or a FlinkKafkaConsumer.
var offsetMetric = regexp.MustCompile(`\.(?:KafkaSourceReader|KafkaConsumer)\.topic\.([\w-]+)\.partition\.(\d{1,9})\.currentOffsets?$`)

// flinkJob holds the facts about a job that are not part of the result.
type flinkJob struct {
	*flinkrest.JobDetails
	where []string
	// metrics holds the metric names of each vertex.
	metrics map[string][]string
}

// readJob fills in everything that Flink's REST API shows.
func (r *Result) readJob(ctx context.Context, flink Flink, which flinkrest.Job) (*flinkJob, error) {
	server, err := flink.Server(ctx)
	if err != nil {
		return nil, err
	}
	id, err := runningJob(ctx, flink, which)
	if err != nil {
		return nil, err
	}
	job := new(flinkJob)
	// This request also starts the refresh of Flink's metrics, which are therefore read last.
	if job.JobDetails, err = flink.Job(ctx, id); err != nil {
		return nil, err
	}
	r.JobID, r.JobName, r.FlinkVersion = id, job.Name, server.FlinkVersion
	r.Sources = job.sources()
	if job.where, err = flink.WhereClauses(ctx, id); err != nil {
		return nil, err
	}
	// Some versions answer 404 for a job without checkpoints, and a gateway may hide the config.
	if config, err := flink.CheckpointConfig(ctx, id); err != nil {
		r.note("The checkpoint interval could not be read: %v", err)
	} else {
		r.CheckpointInterval, _ = config.Interval.Get()
	}
	if r.SavepointDirectory, err = flink.SavepointDirectory(ctx); err != nil {
		r.note("The default savepoint directory could not be read: %v", err)
	} else if restapi.HoldsCredentials(r.SavepointDirectory) {
		r.SavepointDirectory = offsetmap.SecretMark
	}
	for deadline := time.Now().Add(metricsWait); ; {
		if err := r.readMetrics(ctx, flink, job); err != nil {
			return nil, err
		}
		if r.hasMetrics(job) || time.Now().After(deadline) {
			return job, nil
		}
		if err := ctxtime.Sleep(ctx, metricsPoll); err != nil {
			return nil, err
		}
	}
}

func runningJob(ctx context.Context, flink Flink, which flinkrest.Job) (flinkrest.JobID, error) {
	jobs, err := flink.Jobs(ctx)
	if err != nil {
		return "", err
	}
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j flinkrest.JobSummary) bool {
		return which.ID != "" && !strings.EqualFold(string(j.ID), string(which.ID)) || which.Name != "" && j.Name != which.Name
	})
	if len(jobs) == 0 {
		return "", fmt.Errorf("%w: %s", flinkrest.ErrJobNotFound, which)
	}
	job := jobs[0]
	switch alive := slices.DeleteFunc(jobs, func(j flinkrest.JobSummary) bool { return j.State.Ended() }); {
	case len(alive) > 1:
		return "", &flinkrest.AmbiguousError{Name: which.Name, Jobs: alive}
	case len(alive) == 1:
		job = alive[0]
	}
	if job.State != flinkrest.Running {
		return "", fmt.Errorf("%w: job %s is %s", ErrNotRunning, which, job.State)
	}
	return job.ID, nil
}

// hasMetrics reports whether waiting for Flink's next refresh is of no use.
func (r *Result) hasMetrics(job *flinkJob) bool {
	if slices.ContainsFunc(job.Vertices, func(v flinkrest.Vertex) bool { return len(job.metrics[v.ID]) == 0 }) {
		return false
	}
	return time.Since(job.Start) > youngJob || slices.ContainsFunc(r.Positions, func(p offsetmap.Position) bool { return !p.Next.IsNone() })
}

func (r *Result) readMetrics(ctx context.Context, flink Flink, job *flinkJob) error {
	job.metrics, r.Operators = map[string][]string{}, nil
	positions := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, v := range job.Vertices {
		names, err := flink.MetricNames(ctx, job.ID, v.ID)
		if err != nil {
			return err
		}
		slices.Sort(names)
		job.metrics[v.ID] = names
		// Flink answers with no values at all if one of the requested names is unknown.
		read := func(wanted ...string) (map[string]flinkrest.Metric, error) {
			return flink.Metrics(ctx, job.ID, v.ID, slices.DeleteFunc(slices.Clone(wanted), func(name string) bool {
				_, listed := slices.BinarySearch(names, name)
				return !listed
			})...)
		}
		offsets := matching(names, offsetMetric.MatchString)
		if len(offsets) > 0 {
			r.Parallelism = max(r.Parallelism, v.Parallelism)
		}
		if err := readPositions(offsets, read, positions); err != nil {
			return err
		}
		transactions, err := read(matching(names, func(name string) bool { return strings.HasSuffix(name, ".KafkaProducer.txn-init-time-ns-total") })...)
		if err != nil {
			return err
		}
		for _, spent := range transactions {
			r.ExactlyOnce = r.ExactlyOnce || spent.Max > 0
		}
		for _, name := range v.BeyondCopying() {
			// One request, so that both counts come from the same refresh.
			in, out := flinkrest.MetricPrefix(name)+"numRecordsIn", flinkrest.MetricPrefix(name)+"numRecordsOut"
			counts, err := read(in, out)
			if err != nil {
				return err
			}
			op := Operator{Name: name, Vertex: v.ID}
			if len(counts) == 2 {
				op.RecordsIn, op.RecordsOut = int64(counts[in].Sum), int64(counts[out].Sum)
			}
			r.Operators = append(r.Operators, op)
		}
	}
	r.Positions = slices.AppendSeq(r.Positions[:0], maps.Values(positions))
	sortPositions(r.Positions)
	return nil
}

// readPositions adds the positions that the offset metrics show. For a partition from which
// the job has read nothing since its start, it uses the offset that the job has committed.
func readPositions(names []string, read func(...string) (map[string]flinkrest.Metric, error), positions map[offsetmap.TopicPartition]offsetmap.Position) error {
	current, err := read(names...)
	if err != nil {
		return err
	}
	committedName := func(name string) string {
		before, after, _ := strings.Cut(name, ".currentOffset")
		return before + ".committedOffset" + after
	}
	var idle []string
	for _, name := range names {
		if last, ok := current[name]; !ok || last.Max < 0 {
			idle = append(idle, committedName(name))
		}
	}
	committed, err := read(idle...)
	if err != nil {
		return err
	}
	for _, name := range names {
		match := offsetMetric.FindStringSubmatch(name)
		partition, _ := strconv.ParseInt(match[2], 10, 32) // at most nine digits
		p := offsetmap.Position{TopicPartition: offsetmap.TopicPartition{Topic: match[1], Partition: int32(partition)}}
		next := int64(-1)
		if last, ok := current[name]; ok && last.Max >= 0 {
			next = int64(last.Max) + 1
		} else if stored, ok := committed[committedName(name)]; ok {
			next = int64(stored.Max)
		}
		if p.Next, err = offsetmap.Next(next); err != nil {
			p.Unread = offsetmap.Unknown
		}
		positions[p.TopicPartition] = p
	}
	return nil
}

func matching(names []string, match func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !match(name) })
}

// otherSources returns the job's sources that have no Kafka metrics.
func (j *flinkJob) otherSources() []string {
	var other []string
	for _, v := range j.Vertices {
		for _, name := range v.Operators() {
			if strings.HasPrefix(name, "Source: ") && !slices.ContainsFunc(j.metrics[v.ID], func(metric string) bool {
				return strings.HasPrefix(metric, flinkrest.MetricPrefix(name)) && strings.Contains(metric, ".Kafka")
			}) {
				other = append(other, name)
			}
		}
	}
	return other
}

func (j *flinkJob) sources() int {
	n := 0
	for _, v := range j.Vertices {
		n += len(matching(v.Operators(), func(name string) bool { return strings.HasPrefix(name, "Source: ") }))
	}
	return n
}

// sinks counts the operators that write. A committer belongs to a writer.
func (j *flinkJob) sinks() int {
	n := 0
	for _, v := range j.Vertices {
		beyond := v.BeyondCopying()
		for _, name := range v.Operators() {
			if !slices.Contains(beyond, name) && !strings.HasPrefix(name, "Source: ") && !strings.Contains(name, "Committer") {
				n++
			}
		}
	}
	return n
}

func sortPositions(positions []offsetmap.Position) {
	slices.SortFunc(positions, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
}

// byTopic splits sorted positions.
func byTopic(positions []offsetmap.Position) iter.Seq2[string, []offsetmap.Position] {
	return func(yield func(string, []offsetmap.Position) bool) {
		for from, to := 0, 1; to <= len(positions); to++ {
			if to < len(positions) && positions[to].Topic == positions[from].Topic {
				continue
			}
			if !yield(positions[from].Topic, positions[from:to]) {
				return
			}
			from = to
		}
	}
}
