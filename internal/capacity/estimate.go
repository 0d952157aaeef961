package capacity

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

const (
	consumerPrefix    = "source.consumer."
	keyAcks           = mm2config.ProducerPrefix + "acks"
	keyInFlight       = mm2config.ProducerPrefix + "max.in.flight.requests.per.connection"
	keySendBuffer     = mm2config.ProducerPrefix + "send.buffer.bytes"
	keyReceiveBuffer  = consumerPrefix + "receive.buffer.bytes"
	keyFetch          = consumerPrefix + "fetch.max.bytes"
	keyPartitionFetch = consumerPrefix + "max.partition.fetch.bytes"
	keyPoll           = consumerPrefix + "max.poll.records"
)

// A connector is what the estimates need of a config. No API shows the producer settings in the workers'
// own config, so Kafka's defaults stand in for them, and for references to config providers.
type connector struct {
	tasks, partitionsPerTask         int
	codec                            string
	batch, buffer, request, inFlight int
	sendBuffer, receiveBuffer        int
	fetch, partitionFetch, poll      int
	// interval is the time between two commits of a transaction, or zero if each poll has its own.
	interval time.Duration
}

func (l *Load) connector(config map[string]string) connector {
	s := mm2config.Settings{Config: config}
	number := func(key string, usual int) int {
		text, _, _ := s.Get(key)
		if name, ofConsumer := strings.CutPrefix(key, consumerPrefix); ofConsumer {
			text, _, _ = s.Consumer(name)
		}
		n, _ := strconv.Atoi(text)
		return cmp.Or(n, usual)
	}
	codec, _, _ := s.Get(mm2config.KeyProducerCodec)
	partitions := max(l.Partitions, 1)
	tasks := min(max(number(mm2config.KeyTasks, 1), 1), partitions)
	var interval time.Duration
	if boundary, _, _ := s.Get("transaction.boundary"); strings.EqualFold(boundary, "interval") {
		interval = time.Duration(number("transaction.boundary.interval.ms", 60_000)) * time.Millisecond
	}
	return connector{
		tasks:             tasks,
		partitionsPerTask: divideUp(partitions, tasks),
		codec:             cmp.Or(codec, noCodec),
		batch:             number(mm2config.KeyBatchSize, defaultBatch),
		buffer:            number(mm2config.KeyBufferMemory, mm2config.DefaultBufferMemory),
		request:           number(mm2config.KeyRequestSize, defaultRequest),
		inFlight:          number(keyInFlight, 1),
		sendBuffer:        number(keySendBuffer, 128<<10),
		receiveBuffer:     number(keyReceiveBuffer, 64<<10),
		fetch:             number(keyFetch, defaultFetch),
		partitionFetch:    number(keyPartitionFetch, defaultPartitionFetch),
		poll:              number(keyPoll, 500),
		interval:          interval,
	}
}

// A connection carries about its smallest socket buffer in each round trip.
const (
	brokerSocket = 100 << 10 // Kafka's default
	kernelSocket = 4 << 20   // what Linux allows, for the value -1
	fetchWindow  = 256 << 10 // what a broker with its defaults sends to a consumer
	// shortestTrip stands for the time that a nearby broker takes for a request.
	shortestTrip = 3 * time.Millisecond
)

// distant is the distance that connectors are sized for.
var distant = Distance{40 * time.Millisecond, 40 * time.Millisecond}

func socketSize(setting int) int {
	if setting < 0 {
		return kernelSocket
	}
	return setting
}

// carries estimates the records a second that the links allow. It knows neither their bandwidth nor the workers' processors.
func (l *Load) carries(c connector, d Distance) float64 {
	sendWindow := min(socketSize(c.sendBuffer), socketSize(cmp.Or(l.TargetSocket, brokerSocket)))
	receiveWindow := min(socketSize(c.receiveBuffer), fetchWindow)
	// ofTask returns the rate of a task with some busy partitions.
	ofTask := func(partitions int) float64 {
		// A backlog reaches the buffer one partition at a time.
		buffered := min(partitions, 1+c.buffer/min(c.fetch, c.partitionFetch))
		batch := max(c.batch, int(l.bytes(c.codec)))
		sent := min(buffered*batch*c.inFlight, min(buffered, max(l.TargetBrokers, 1))*sendWindow)
		received := min(partitions, max(l.SourceBrokers, 1)) * receiveWindow
		trips := l.bytes(c.codec) / float64(sent) // of one record
		if l.IsTransactional {
			trips += commitTrips / l.transaction(c)
		}
		return min(
			1/trips/max(d.Target, shortestTrip).Seconds(),
			float64(received)/l.bytes(l.Codec)/max(d.Source, shortestTrip).Seconds(),
		)
	}
	rate := ofTask(c.partitionsPerTask) * float64(max(l.Partitions, 1)) / float64(c.partitionsPerTask)
	if l.BusiestShare > 0 {
		return min(rate, ofTask(1)/l.BusiestShare)
	}
	return rate
}

// held returns the number of records that a task holds while the target takes none: its transaction, or a full buffer and one poll.
func (l *Load) held(c connector) float64 {
	if l.IsTransactional {
		return l.transaction(c)
	}
	return float64(c.buffer)/l.bytes(c.codec) + l.polled(c)
}

// polled returns the number of records in one poll of a backlog.
func (l *Load) polled(c connector) float64 {
	return max(min(float64(c.poll), float64(l.fetched(c))/l.bytes(l.Codec)), 1)
}

func (l *Load) heapPerRecord() float64 {
	const perRecord, perHeader = 750, 250 // the objects around the bytes
	return l.bytes(noCodec) + perRecord + perHeader*l.Headers
}

// fetched returns the bytes of one fetch from every broker.
func (l *Load) fetched(c connector) int {
	return min(c.partitionsPerTask*c.partitionFetch, max(l.SourceBrokers, 1)*c.fetch)
}

// Heap estimates the bytes of heap that a connector's tasks need when they all have a backlog.
// Connect keeps each record uncompressed until the target has acknowledged it.
func (l *Load) Heap(config map[string]string) int64 {
	const (
		perPartition     = 30 << 10 // its metrics
		perTask          = 512 << 10
		perOffsetsReader = 1 << 20 // a transactional task reads the offsets topic itself
		collectorsRoom   = 1.25
	)
	c := l.connector(config)
	records := l.held(c) * l.heapPerRecord()
	task := records + float64(c.buffer+2*l.fetched(c)+perPartition*c.partitionsPerTask+perTask)
	if l.IsTransactional {
		task += perOffsetsReader
	}
	return int64(collectorsRoom * task * float64(c.tasks))
}

// UsualDuplicates is the maxDuplicates that is suggested for a quiet job.
const UsualDuplicates = 10_000

// Duplicates returns a round number that the duplicates of one crash do not exceed. A task copies again what it has
// written since its last commit. By default, Connect commits once a minute, and may take some seconds for that.
func (l *Load) Duplicates() int64 {
	const uncommitted = 70 * time.Second
	records := l.highRate() * uncommitted.Seconds()
	if records <= UsualDuplicates || l.IsTransactional {
		return UsualDuplicates
	}
	unit := math.Pow10(int(math.Log10(records)))
	return int64(math.Ceil(records/unit) * unit)
}

// About rounds a rate to two significant digits.
func About(rate float64) int64 {
	unit := math.Pow10(int(math.Log10(max(rate, 10))) - 1)
	return int64(math.Round(rate/unit) * unit)
}
