package capacity

import (
	"cmp"
	"maps"
	"math"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// The producer keeps Connect's single request in flight. With more, a broker that does not know the producer
// yet can accept a later batch first, even with idempotence. Speed therefore comes from large batches, and
// from more tasks, each of which has connections of its own.

// Kafka's defaults.
const (
	defaultBatch   = 16 << 10
	defaultRequest = 1 << 20
	defaultLimit   = 1048588 // max.message.bytes

	defaultFetch, defaultPartitionFetch = 50 << 20, 1 << 20
)

const (
	// busyBytes is the number of uncompressed bytes a second from which a load is busy.
	busyBytes = 500_000
	// tasksPerSubtask is for a busy load. A subtask of the job has a buffer that keeps several brokers busy, and a task does not.
	tasksPerSubtask = 3
	// A copy without a job counts one subtask for usualPartitions, up to mostParallelism.
	usualPartitions, mostParallelism = 8, 8
	// mostTasks limits the tasks that a rate alone asks for.
	mostTasks = 64

	// usualBuffer is what a task's batches share, unless it has many partitions. busyBuffer is the most for a busy load.
	usualBuffer, busyBuffer = 2 << 20, 4 << 20
	// fullBatch is the least that fills a distant connection. largestBatch and fetchBytes fit one region of G1.
	fullBatch, largestBatch = 128 << 10, 1_000_000
	fetchBytes              = 1_000_000
	// leastFetch leaves room for a source whose batches are too small to compress as well as the sample.
	leastFetch = 750_000
	// recordHeadroom is how many times larger than the largest sampled record a later one may be.
	recordHeadroom = 4
)

// A Setting is the value of a key, and the reason for it.
type Setting struct{ Value, Reason string }

// Choices are what the caller has decided about a connector. The zero value leaves everything to [Load.Tune].
type Choices struct {
	// Tasks fixes their number. Otherwise it follows from Parallelism, which is the job's, and from the load.
	Tasks, Parallelism int
	// Codec is the job's compression, which may be "none". By default, it is the source's.
	Codec string
	// Request is the least max.request.size.
	Request int
	// Poll is max.poll.records. A config that has large transactions keeps them.
	Poll int
	// HasOwnDelivery means that acks, idempotence or the requests in flight are set, so the tuning leaves all three alone.
	HasOwnDelivery bool
	// HasPattern means that later topics are copied without an update.
	HasPattern bool
}

// ChoicesOf returns the choices that some keys of a config make.
func ChoicesOf(config map[string]string) Choices {
	tasks, _ := strconv.Atoi(config[mm2config.KeyTasks]) // the workers refuse a value that is no number
	request, _ := strconv.Atoi(config[mm2config.KeyRequestSize])
	poll, _ := strconv.Atoi(config[keyPoll])
	_, prefixes := mm2config.NamesAndPrefixes(config["topics"])
	return Choices{
		Tasks: max(tasks, 0), Codec: config[mm2config.KeyProducerCodec], Request: request, Poll: poll, HasPattern: len(prefixes) > 0,
		HasOwnDelivery: cmp.Or(config[keyAcks], config[mm2config.KeyIdempotence], config[keyInFlight]) != "",
	}
}

// Tune returns the settings that fit a connector to the load, by key.
func (l *Load) Tune(c Choices) map[string]Setting {
	codec := l.codecForLargest(cmp.Or(c.Codec, l.Codec, noCodec))
	request := max(c.Request, l.requestSize())
	tasks := cmp.Or(c.Tasks, l.tasks(c.Parallelism, codec, request))
	partitions := divideUp(max(l.Partitions, 1), tasks)
	if c.HasPattern {
		partitions = max(partitions, usualPartitions)
	}
	batch, buffer := l.batches(partitions, codec)
	buffer = max(buffer, request)

	const byKernel = "the kernel sizes the socket's buffer for the distance"
	settings := map[string]Setting{
		mm2config.KeyTasks:        {strconv.Itoa(tasks), "how many tasks share the partitions; each has connections of its own"},
		mm2config.KeyBatchSize:    {strconv.Itoa(batch), "a partition gets one batch for each round trip; no record waits for a full batch"},
		mm2config.KeyBufferMemory: {strconv.Itoa(buffer), "limits the heap of a task that has a backlog; it must also fit the largest record"},
		keySendBuffer:             {"-1", byKernel},
		keyReceiveBuffer:          {"-1", byKernel},
	}
	fetch := fetchBytes
	if l.IsTransactional {
		records := l.recordsIn(l.chooseTransaction(c, tasks, codec), codec)
		fetch = max(int(About(records*l.bytes(l.Codec))), leastFetch)
		maps.Copy(settings, transactionSettings(records))
	}
	maps.Copy(settings, l.fetchSettings(fetch, partitions))
	if codec != noCodec {
		settings[mm2config.KeyProducerCodec] = Setting{codec, "MirrorMaker 2 does not keep the source's compression by itself"}
		request = buffer // the producer checks a record's size before compression, so no topic's limit bounds it
	}
	if l.TargetRequest > 0 {
		settings[mm2config.KeyRequestSize] = Setting{strconv.Itoa(l.TargetRequest), "the target closes a connection on a larger request"}
	} else if request > defaultRequest || codec != noCodec {
		settings[mm2config.KeyRequestSize] = Setting{strconv.Itoa(request), "must fit the largest record before compression; a larger record fails the task"}
	}
	if l.AllowsIdempotence && !c.HasOwnDelivery {
		settings[keyAcks] = Setting{"all", "idempotence needs it, whatever the workers' own config says"}
		settings[mm2config.KeyIdempotence] = Setting{"true", "a retry after a broker's failure writes no duplicates"}
	}
	return settings
}

// fetchSettings returns the settings with which a task reads about the given bytes at a time.
func (l *Load) fetchSettings(bytes, partitions int) map[string]Setting {
	settings := map[string]Setting{
		keyFetch: {strconv.Itoa(bytes), "limits what a task reads ahead from each broker; a larger record is still read"},
	}
	if l.StarvesPartitions && partitions > 1 {
		bytes = max(min(bytes, defaultFetch/partitions), defaultPartitionFetch)
		settings[keyFetch] = Setting{
			strconv.Itoa(min(partitions*bytes, defaultFetch)),
			"has room for every partition of a task; before Kafka 3.0, one partition that fills the fetch keeps the others waiting",
		}
	}
	if bytes > defaultPartitionFetch {
		settings[keyPartitionFetch] = Setting{strconv.Itoa(bytes), "one busy partition can fill a transaction"}
	}
	return settings
}

// highRate returns the rate to size for, so that a connector that is generated at night is not too small.
func (l *Load) highRate() float64 { return max(l.Rate, l.DailyRate) }

func (l *Load) isBusy() bool { return l.highRate()*l.bytes(noCodec) >= busyBytes }

// tasks chooses the number of tasks.
func (l *Load) tasks(parallelism int, codec string, request int) int {
	parallelism = cmp.Or(parallelism, min(divideUp(l.Partitions, usualPartitions), mostParallelism), 1)
	if !l.isBusy() {
		return parallelism
	}
	// Large records need large buffers. Together, those should not exceed the buffers of the job.
	factor := min(max(mm2config.DefaultBufferMemory/request, 1), tasksPerSubtask)
	return l.tasksForRate(factor*parallelism, codec)
}

// tasksForRate returns at least the given number of tasks, if there are that many partitions, and enough to
// carry twice the rate over a distant link.
func (l *Load) tasksForRate(least int, codec string) int {
	written := l.tripsPerRecord(largeTransaction, codec)
	read := l.bytes(l.Codec) / fetchWindow
	needed := int(math.Ceil(2 * l.highRate() * distant.Target.Seconds() * max(written, read)))
	partitions := max(l.Partitions, 1)
	needed = min(needed, mostTasks, partitions)
	if needed <= least {
		return min(least, partitions)
	}
	return divideUp(partitions, partitions/needed) // the task with the most partitions sets the pace
}

// batches returns batch.size and buffer.memory for the partitions of a task. Even a batch with one record takes a whole batch.size
// of the buffer. No record waits for memory if each partition has room for two batches: one in flight, and one that is being filled.
func (l *Load) batches(partitions int, codec string) (batch, buffer int) {
	open := 2 * partitions
	largest := largestBatch
	for _, limit := range l.TargetBatch {
		largest = min(largest, cmp.Or(limit, defaultLimit))
	}
	if codec != noCodec {
		largest /= 2 // the producer only estimates the compressed size
	}
	share := usualBuffer / open / defaultBatch * defaultBatch
	if l.isBusy() {
		batch = min(max(share, fullBatch), largest)
		return batch, min(open*batch, busyBuffer)
	}
	batch = min(max(share, defaultBatch), fullBatch, largest)
	return batch, min(max(open*batch, usualBuffer), mm2config.DefaultBufferMemory)
}

// requestSize returns the size of the largest record that the sample or a topic's limit shows.
func (l *Load) requestSize() int {
	size := 0
	for _, sizes := range l.Largest {
		size = max(size, min(recordHeadroom*sizes[noCodec], 1<<30))
	}
	for topic, limit := range l.SourceBatch {
		size = max(size, limit, l.TargetBatch[topic])
	}
	if size <= defaultLimit {
		return defaultRequest
	}
	return size
}

// codecForLargest returns a stronger codec than the given one if the largest records need it to fit their topics.
func (l *Load) codecForLargest(codec string) string {
	// fill returns the share of its topic's limit that the worst sampled record takes.
	fill := func(codec string) (most float64) {
		for topic, sizes := range l.Largest {
			most = max(most, float64(sizes[codec])/float64(cmp.Or(l.TargetBatch[topic], defaultLimit)))
		}
		return most
	}
	for _, other := range []string{"lz4", "gzip", "zstd"} {
		if now := fill(codec); now*recordHeadroom > 1 && fill(other) < 0.9*now {
			codec = other
		}
	}
	return codec
}

func divideUp(a, b int) int { return (a + b - 1) / b }
