package capacity

import (
	"math"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// On workers with exactly-once support, a task commits after each poll, and keeps the poll's records on the heap until
// then. The size of a poll therefore sets both its rate and its heap. With transaction.boundary=interval, only the
// workers' speed would limit the heap.
//
// The transaction timeout keeps its default. After a crash, a task or a worker that starts can have to wait that long
// for an open transaction on the offsets topic.

// commitTrips is about the number of round trips in which a transaction does not fill its connection.
const commitTrips = 4

// A transactionSize limits the bytes that a transaction sends, so that it ends long before its timeout, and the heap that it takes.
type transactionSize struct{ sent, heap float64 }

// Over a distant link, a task with small transactions reaches over half the rate that it has without any. With large
// ones, it reaches nine tenths, but the garbage collector has more to do.
var (
	smallTransaction = transactionSize{sent: 1_000_000, heap: 8_000_000}
	largeTransaction = transactionSize{sent: 4_000_000, heap: 40_000_000}
)

// recordsIn returns the number of records that fit a transaction.
func (l *Load) recordsIn(size transactionSize, codec string) float64 {
	return math.Ceil(min(size.sent/l.bytes(codec), size.heap/l.heapPerRecord()))
}

// tripsPerRecord returns the round trips to the target that a record takes.
func (l *Load) tripsPerRecord(size transactionSize, codec string) float64 {
	trips := l.bytes(codec) / brokerSocket
	if l.IsTransactional {
		trips += commitTrips / l.recordsIn(size, codec)
	}
	return trips
}

// chooseTransaction returns the small size, unless the busiest task needs the speed of the large one.
func (l *Load) chooseTransaction(c Choices, tasks int, codec string) transactionSize {
	ofTask := max(l.BusiestShare, 1/float64(tasks))
	ofSubtask := max(l.BusiestShare, 1/float64(max(c.Parallelism, 1)))
	isSlowerThanJob := l.isBusy() && ofTask > ofSubtask/2
	isTooSlow := 2*l.highRate()*ofTask*l.tripsPerRecord(smallTransaction, codec)*distant.Target.Seconds() > 1
	isChosen := float64(c.Poll) > 2*l.recordsIn(smallTransaction, codec)
	if isSlowerThanJob || isTooSlow || isChosen {
		return largeTransaction
	}
	return smallTransaction
}

// transactionSettings returns the settings for transactions of one fetch, which has about the given number of records.
func transactionSettings(records float64) map[string]Setting {
	const pollRoom = 1.25 // so that the rest of a fetch does not become a tiny transaction
	return map[string]Setting{
		keyPoll: {
			strconv.FormatInt(About(pollRoom*records), 10),
			"the workers commit a transaction after each poll; this limits its records, which stay on the heap until then",
		},
		consumerPrefix + "fetch.min.bytes":     {"250000", "a quiet task collects records for half a second, so that it does not commit each one separately"},
		mm2config.ProducerPrefix + "linger.ms": {"100", "a transaction begins with a full batch; its commit sends the rest at once"},
	}
}

// transaction returns the number of records in a transaction of a task that has a backlog.
func (l *Load) transaction(c connector) float64 {
	const heapPerSecond = 150_000_000 // about what a task fills with one processor and a nearby target
	return l.polled(c) + heapPerSecond*c.interval.Seconds()/l.heapPerRecord()
}

// lacksLargePolls reports whether a connector commits after each of Kafka's small default polls.
func (l *Load) lacksLargePolls(config map[string]string) bool {
	_, key, _ := mm2config.Settings{Config: config}.Consumer("max.poll.records")
	return l.IsTransactional && key == "" && l.connector(config).interval == 0
}
