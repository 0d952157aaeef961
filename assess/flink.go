package assess

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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

// deployed is the part of [*flinkrest.Client] that shows an operator.
type deployed interface {
	Deployment(context.Context) (flinkrest.Deployment, error)
}

// checkpointed is the part of [*flinkrest.Client] that shows whether a job was restored from state.
type checkpointed interface {
	Checkpoints(context.Context, flinkrest.JobID) (*flinkrest.Checkpoints, error)
}

const (
	// metricsWait covers Flink's default metrics.fetcher.update-interval of 10 seconds.
	metricsWait = 12 * time.Second
	metricsPoll = 250 * time.Millisecond
	// youngJob is the age up to which a job's cached metrics may predate its first records.
	youngJob = time.Minute
)

// offsetMetric matches the last offset read by a KafkaSource, a DynamicKafkaSource or a
// FlinkKafkaConsumer. Its groups are the cluster, the topic and the partition.
var offsetMetric = regexp.MustCompile(`(?:\.kafkaCluster\.([^.]+))?\.(?:KafkaSourceReader|KafkaConsumer)\.topic\.([\w-]+)\.partition\.(\d{1,9})\.currentOffsets?$`)

// transactionMetric matches the time that a producer has spent to begin its transactions.
var transactionMetric = regexp.MustCompile(`\.KafkaProducer\.txn-init-time-ns-total$`)

// sqlSource matches the names that Flink SQL gives a source, from version 1.13 on.
var sqlSource = regexp.MustCompile(`\[\d+\]$|TableSourceScan\(|^Source: KafkaSource-`)

// flinkJob holds the facts about a job that are not part of the result.
type flinkJob struct {
	*flinkrest.JobDetails
	flink   Flink
	cluster string // see [Request.Cluster]
	where   []string
	// metrics holds the metric names of each vertex.
	metrics map[string][]string
	// clusters holds the cluster names of the job's DynamicKafkaSources.
	clusters map[string]bool
	// shared holds the topics of which two sources read the same partition, named as in the metrics.
	shared map[string]bool
	// stateless means that the job is known not to have been restored from a checkpoint or a savepoint.
	stateless bool
	// lastStart is when the job was last started or restarted. It is zero if that is not known.
	lastStart time.Time
	// idle holds the partitions from which the job has read nothing since its start, named as in the metrics.
	idle map[offsetmap.TopicPartition]bool
	// emitted is the number of records that the job's sources had emitted at the positions that were read last.
	emitted int64
}

// readJob fills in everything that Flink's REST API shows.
func (r *Result) readJob(ctx context.Context, req Request) (*flinkJob, error) {
	flink := req.Flink
	server, err := flink.Server(ctx)
	if err != nil {
		return nil, err
	}
	id, err := runningJob(ctx, flink, req.Job)
	if err != nil {
		return nil, err
	}
	job := &flinkJob{flink: flink, cluster: req.Cluster}
	// This request also starts the refresh of Flink's metrics, which are therefore read last.
	if job.JobDetails, err = flink.Job(ctx, id); err != nil {
		return nil, err
	}
	r.JobID = id
	r.JobName = job.Name
	r.FlinkVersion = server.FlinkVersion
	for _, v := range job.Vertices {
		r.Sources += len(v.Sources())
	}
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
	if cluster, ok := flink.(deployed); ok {
		mode, _ := cluster.Deployment(ctx) // the note above has the reason
		r.Resource = mode.Resource
	}
	if cluster, ok := flink.(checkpointed); ok {
		job.readRestore(ctx, cluster, r.CheckpointInterval > 0)
	}
	for deadline := time.Now().Add(metricsWait); ; {
		if err := r.readMetrics(ctx, job); err != nil {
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

// readRestore finds out whether and when the job was restored. Without periodic checkpoints, a restart leaves no trace.
func (j *flinkJob) readRestore(ctx context.Context, cluster checkpointed, periodic bool) {
	checkpoints, err := cluster.Checkpoints(ctx, j.ID)
	if err != nil {
		return
	}
	j.stateless = checkpoints.Restored.IsAbsent()
	if restored, _ := checkpoints.Restored.Get(); periodic {
		j.lastStart = cmp.Or(restored.At, j.Start)
	}
}

func runningJob(ctx context.Context, flink Flink, which flinkrest.Job) (flinkrest.JobID, error) {
	all, err := flink.Jobs(ctx)
	if err != nil {
		return "", err
	}
	jobs := collect.Without(all, func(j flinkrest.JobSummary) bool {
		otherID := which.ID != "" && !strings.EqualFold(string(j.ID), string(which.ID))
		otherName := which.Name != "" && j.Name != which.Name
		return otherID || otherName
	})
	if len(jobs) == 0 {
		return "", fmt.Errorf("%w: %s; %s", flinkrest.ErrJobNotFound, which, listRunning(all))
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

// listRunning names the jobs that the caller may have meant.
func listRunning(jobs []flinkrest.JobSummary) string {
	var names []string
	for _, j := range jobs {
		if !j.State.Ended() {
			names = append(names, fmt.Sprintf("%q (%s)", j.Name, j.ID))
		}
	}
	if len(names) == 0 {
		return "no job is running there"
	}
	slices.Sort(names)
	return "the running jobs are " + english.List(names, 10)
}

// hasMetrics reports whether waiting for Flink's next refresh is of no use.
func (r *Result) hasMetrics(job *flinkJob) bool {
	if slices.ContainsFunc(job.Vertices, func(v flinkrest.Vertex) bool { return len(job.metrics[v.ID]) == 0 }) {
		return false
	}
	return time.Since(job.Start) > youngJob || slices.ContainsFunc(r.Positions, func(p offsetmap.Position) bool { return !p.Next.IsNone() })
}

func (r *Result) readMetrics(ctx context.Context, job *flinkJob) error {
	job.metrics = map[string][]string{}
	r.Operators = nil
	r.ExactlyOnceUnknown = true
	for _, v := range job.Vertices {
		names, err := job.flink.MetricNames(ctx, job.ID, v.ID)
		if err != nil {
			return err
		}
		job.metrics[v.ID] = names
		if slices.ContainsFunc(names, offsetMetric.MatchString) {
			r.Parallelism = max(r.Parallelism, v.Parallelism)
		}
		transactions, err := job.read(ctx, v, transactionMetric.MatchString)
		if err != nil {
			return err
		}
		for _, spent := range transactions {
			r.ExactlyOnce = r.ExactlyOnce || spent.Max > 0
			r.ExactlyOnceUnknown = false
		}
		if err := r.readOperators(ctx, job, v); err != nil {
			return err
		}
	}
	positions, err := job.readPositions(ctx)
	r.Positions = slices.AppendSeq(r.Positions[:0], maps.Values(positions))
	return err
}

// read reads the wanted metrics among those that the vertex has. Flink answers with no values at all if
// one of the requested names is unknown.
func (j *flinkJob) read(ctx context.Context, v flinkrest.Vertex, wanted func(name string) bool) (map[string]flinkrest.Metric, error) {
	return j.flink.Metrics(ctx, j.ID, v.ID, matching(j.metrics[v.ID], wanted)...)
}

func (r *Result) readOperators(ctx context.Context, job *flinkJob, v flinkrest.Vertex) error {
	for _, name := range v.Intermediate() {
		op := Operator{Name: name, Vertex: v.ID, Passive: !slices.Contains(v.BeyondCopying(), name)}
		prefix := flinkrest.MetricPrefix(name)
		in, out := prefix+"numRecordsIn", prefix+"numRecordsOut"
		// Operators with the same prefix overwrite each other's metrics.
		if same := matching(v.Operators(), func(other string) bool { return flinkrest.MetricPrefix(other) == prefix }); len(same) == 1 {
			// One request, so that both counts come from the same refresh.
			counts, err := job.read(ctx, v, func(metric string) bool { return metric == in || metric == out })
			if err != nil {
				return err
			}
			if len(counts) == 2 {
				op.RecordsIn = int64(counts[in].Sum)
				op.RecordsOut = int64(counts[out].Sum)
			}
		}
		r.Operators = append(r.Operators, op)
	}
	return nil
}

// readPositions returns the positions that the offset metrics show. A partition that is read
// twice gets the lower of its positions.
func (j *flinkJob) readPositions(ctx context.Context) (map[offsetmap.TopicPartition]offsetmap.Position, error) {
	j.clusters = map[string]bool{}
	j.shared = map[string]bool{}
	j.idle = map[offsetmap.TopicPartition]bool{}
	j.emitted = 0
	positions := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, v := range j.Vertices {
		offsets, err := j.readOffsets(ctx, v)
		if err != nil {
			return nil, err
		}
		for name, offset := range offsets {
			match := offsetMetric.FindStringSubmatch(name)
			if cluster := match[1]; cluster != "" {
				j.clusters[cluster] = true
				if j.cluster != "" && flinkrest.MetricPrefix(j.cluster) != flinkrest.MetricPrefix(cluster) {
					continue
				}
			}
			partition, _ := strconv.ParseInt(match[3], 10, 32) // at most nine digits
			p := offsetmap.Position{Topic: match[2], Partition: int32(partition)}
			if p.Next, err = offsetmap.Next(offset.next); err != nil {
				p.Unread = offsetmap.Unknown
			}
			other, twice := positions[p.TopicPartition]
			if twice {
				j.shared[p.Topic] = true
			}
			j.idle[p.TopicPartition] = offset.idle && !twice
			if !twice || p.Next.Compare(other.Next) < 0 {
				positions[p.TopicPartition] = p
			}
		}
	}
	return positions, nil
}

// A readerOffset is what the metrics show of one partition.
type readerOffset struct {
	// next is negative if it is not known. For an idle partition, it is the committed offset.
	next int64
	// idle means that the job has read nothing from the partition since its start.
	idle bool
}

// readOffsets returns the offset for each offset metric, and adds the vertex's source to j.emitted.
func (j *flinkJob) readOffsets(ctx context.Context, v flinkrest.Vertex) (map[string]readerOffset, error) {
	var counter string
	for _, source := range v.Sources() {
		counter = flinkrest.MetricPrefix(source) + "numRecordsOut"
	}
	// One request, so that the count and the offsets come from the same refresh.
	current, err := j.read(ctx, v, func(name string) bool { return name == counter || offsetMetric.MatchString(name) })
	if err != nil {
		return nil, err
	}
	j.emitted += int64(current[counter].Sum)
	offsets := map[string]readerOffset{}
	unknown := map[string]string{} // the offset metrics without an offset, by the name of their committed offset
	for _, name := range matching(j.metrics[v.ID], offsetMetric.MatchString) {
		if last, reported := current[name]; reported && last.Max >= 0 {
			offsets[name] = readerOffset{next: int64(last.Max) + 1}
		} else {
			offsets[name] = readerOffset{next: -1, idle: reported}
			unknown[strings.Replace(name, ".currentOffset", ".committedOffset", 1)] = name
		}
	}
	committed, err := j.read(ctx, v, func(name string) bool { return unknown[name] != "" })
	for name, stored := range committed {
		offsets[unknown[name]] = readerOffset{int64(stored.Max), offsets[unknown[name]].idle}
	}
	return offsets, err
}

func matching(names []string, match func(string) bool) []string {
	return collect.Without(names, func(name string) bool { return !match(name) })
}

// sourceTopics returns the value of [Result.SourceTopics]. The topics give the real names for those in the metrics.
func (j *flinkJob) sourceTopics(topics []Topic) map[string][]string {
	byVertex := map[string][]string{}
	for vertex, metrics := range j.metrics {
		read := map[string]bool{}
		for _, name := range matching(metrics, offsetMetric.MatchString) {
			read[offsetMetric.FindStringSubmatch(name)[2]] = true
			byVertex[vertex] = []string{}
		}
		for _, t := range topics {
			if read[inMetrics(t.Source)] {
				byVertex[vertex] = append(byVertex[vertex], t.Source)
			}
		}
	}
	return byVertex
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

// isSQL reports whether every source of the job is a table of Flink SQL.
func (j *flinkJob) isSQL() bool {
	return !slices.ContainsFunc(j.Vertices, func(v flinkrest.Vertex) bool {
		return len(matching(v.Sources(), sqlSource.MatchString)) < len(v.Sources())
	})
}

// inMetrics returns the name of a topic in Flink's metrics. Kafka refuses two topics whose names
// differ only in dots and underscores.
func inMetrics(topic string) string { return strings.ReplaceAll(topic, ".", "_") }
