package capacity

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func finding(severity offsetmap.Severity, scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{
		Check: checkid.ConnectorCapacity, Severity: severity, Scope: scope, Acceptable: offsetmap.Never, Detail: fmt.Sprintf(format, args...),
	}
}

const untuned = "with Kafka's default batch.size or buffer.memory, the connector is slow over a distant link, or needs a large heap for a backlog"

const smallPolls = "the workers have exactly-once support, so the connector commits after at most 500 records, which is slow over a distant link"

func isTuned(config map[string]string) bool {
	hasSizes := config[mm2config.KeyBatchSize] != "" && config[mm2config.KeyBufferMemory] != ""
	return hasSizes || leavesProducerToWorkers(config)
}

// leavesProducerToWorkers reports whether only the consumer is tuned, as for workers that refuse producer overrides.
func leavesProducerToWorkers(config map[string]string) bool {
	hasProducer := cmp.Or(config[mm2config.KeyBatchSize], config[mm2config.KeyBufferMemory], config[keySendBuffer]) != ""
	hasConsumer := config[keyFetch] == strconv.Itoa(fetchBytes) || config[keyFetch] != "" && config[keyReceiveBuffer] == "-1"
	return hasConsumer && !hasProducer
}

// mayOverride reports whether the advice for a config may include settings of the producer.
func (l *Load) mayOverride(config map[string]string) bool {
	return !l.RefusesOverrides && !leavesProducerToWorkers(config)
}

// Lint suggests the tuning for a config whose load is not known.
func Lint(config map[string]string) []offsetmap.Finding {
	if isTuned(config) {
		return nil
	}
	return []offsetmap.Finding{finding(offsetmap.Info, "", untuned+"; set %s, %s and %s, as the dry run of a cutover or an update suggests for the load",
		mm2config.KeyBatchSize, mm2config.KeyBufferMemory, keyReceiveBuffer)}
}

// Describe returns the findings that tell an approver the load. maxDuplicates may be nil.
func (l *Load) Describe(maxDuplicates *offsetmap.Attestation[int64]) []offsetmap.Finding {
	rate := "less than one record a second"
	if l.Rate >= 1 {
		rate = fmt.Sprintf("about %s a second", english.Count(About(l.Rate), "record"))
	}
	if l.DailyRate > 2*max(l.Rate, 1) {
		rate += fmt.Sprintf(" now, and about %d on average", About(l.DailyRate))
	}
	if l.RecordBytes != nil {
		rate += fmt.Sprintf("; a record has about %d bytes", About(l.bytes(noCodec)))
	}
	found := []offsetmap.Finding{finding(offsetmap.Info, "rate", "the job's topics receive %s", rate)}
	const shortestCommit = 10 // seconds, as in docker/mm2
	if maxDuplicates != nil && !l.IsTransactional && int64(shortestCommit*l.highRate()) > max(maxDuplicates.Value, UsualDuplicates) {
		found = append(found, finding(offsetmap.Warn, "maxDuplicates",
			"at this rate, a restart of the tasks can duplicate up to %d records, but attest.maxDuplicates allows %d; raise it if the consumers tolerate that", l.Duplicates(), maxDuplicates.Value))
	}
	return found
}

// Review warns if a config cannot be expected to carry twice the rate, and otherwise suggests any tuning that it lacks.
//
// The workers' distance from the clusters is not known. A config that tuning would make much faster is judged for a distant
// link. Any other is judged for the distance of this process, so that a sound copy between nearby clusters gets no warning.
func (l *Load) Review(config map[string]string) []offsetmap.Finding {
	const slow = "the connector may be too slow: expect about %d records a second at a round trip of %d ms. " +
		"The source receives about %d, and catching up needs twice that; %s"
	c, tuned := l.connector(config), l.suggestion(config)
	distance, fix := l.Distance, l.SpeedUp(config)
	if l.carries(l.connector(tuned), distant) > 1.25*l.carries(c, distant) {
		distance = Distance{max(distance.Source, distant.Source), max(distance.Target, distant.Target)}
		fix = l.changes(config, tuned)
	}
	lacksBatches := c.buffer/c.batch < min(c.partitionsPerTask, usualBuffer/fullBatch) // after topics were added
	switch rate := l.carries(c, distance); {
	case rate < 2*l.highRate():
		trip := max(distance.Source, distance.Target, shortestTrip)
		return []offsetmap.Finding{finding(offsetmap.Warn, "", slow, About(rate), trip.Milliseconds(), About(l.highRate()), fix)}
	case !isTuned(config):
		return []offsetmap.Finding{finding(offsetmap.Info, "tuning", untuned+"; %s", l.changes(config, tuned))}
	case l.lacksLargePolls(config):
		return []offsetmap.Finding{finding(offsetmap.Info, "tuning", smallPolls+"; %s", l.changes(config, tuned))}
	case lacksBatches:
		return []offsetmap.Finding{finding(offsetmap.Info, "tuning", "records can wait, because a task has more partitions than its buffer has batches; %s", l.changes(config, tuned))}
	}
	return nil
}

// ReviewRestart returns a finding if the running config is so slow that its tasks may not empty their buffers when an update stops them.
func (l *Load) ReviewRestart(running map[string]string) []offsetmap.Finding {
	c := l.connector(running)
	if l.IsTransactional || isTuned(running) || l.carries(c, l.Distance) >= 2*l.Rate {
		return nil
	}
	return []offsetmap.Finding{finding(offsetmap.Info, "restart", "if the old tasks have a backlog, this update can duplicate up to about %d records of their buffers",
		About(l.held(c)*float64(c.tasks)))}
}

// SpeedUp says how to make a connector faster that is known to be too slow.
func (l *Load) SpeedUp(config map[string]string) string {
	c, tuned := l.connector(config), l.suggestion(config)
	if isTuned(config) && l.connector(tuned).tasks < min(2*c.tasks, l.Partitions) {
		tuned[mm2config.KeyTasks] = strconv.Itoa(min(2*c.tasks, l.Partitions))
	}
	compresses := l.bytes("lz4") < l.bytes(noCodec)/2
	if compresses && l.connector(tuned).codec == noCodec && l.mayOverride(config) {
		tuned[mm2config.KeyProducerCodec] = "lz4"
	}
	tuned = l.Fit(tuned)
	if l.carries(l.connector(tuned), distant) > l.carries(c, distant) {
		return l.changes(config, tuned)
	}
	for topic, limit := range collect.InOrder(l.TargetBatch) {
		if limit > 0 && limit < fullBatch {
			return "max.message.bytes of " + topic + " on the target limits the batches of all topics, so raise it, or give that topic a connector of its own"
		}
	}
	return "more tasks or larger batches would not speed up its busiest partition, so check the workers' processors, the link's bandwidth and the brokers' quotas; " +
		"over a distant link, set socket.receive.buffer.bytes and socket.send.buffer.bytes of the brokers to -1"
}

// releasedRequest is the max.request.size that earlier releases wrote for any compressed copy, whatever its records were.
const releasedRequest = 16 << 20

// Fit returns a config with the settings of [Load.Tune]. It takes tasks.max of a config without tuning as the job's
// parallelism, and keeps the config's other choices.
func (l *Load) Fit(config map[string]string) map[string]string {
	c, choices := l.connector(config), ChoicesOf(config)
	choices.Parallelism = c.tasks
	choices.Tasks = 0
	if isTuned(config) {
		choices.Parallelism = 0 // the config no longer shows it
		choices.Codec = c.codec
		choices.Tasks = l.tasksForRate(c.tasks, c.codec)
	}
	settings := l.Tune(choices)
	if settings[mm2config.KeyTasks].Value == strconv.Itoa(c.tasks) { // tasks.max may leave room for later partitions
		delete(settings, mm2config.KeyTasks)
	}
	tuned := map[string]string{}
	maps.Copy(tuned, config)
	for key, setting := range settings {
		if !strings.HasPrefix(key, mm2config.ProducerPrefix) || l.mayOverride(config) {
			tuned[key] = setting.Value
		}
	}
	return tuned
}

// suggestion is [Load.Fit], but does not keep a request size that no person has chosen.
func (l *Load) suggestion(config map[string]string) map[string]string {
	if c := l.connector(config); c.request == releasedRequest && c.codec != noCodec && !isTuned(config) {
		config = maps.Clone(config)
		delete(config, mm2config.KeyRequestSize)
	}
	return l.Fit(config)
}

// changes lists the settings to change as members of a JSON object.
func (l *Load) changes(config, tuned map[string]string) string {
	var members []string
	for key, value := range collect.InOrder(tuned) {
		if value != config[key] {
			members = append(members, fmt.Sprintf("%q: %q", key, value))
		}
	}
	text := "set these keys in the connector's config: " + strings.Join(members, ", ")
	if l.RefusesOverrides {
		text += "; the workers do not allow producer overrides, so tune the producer in their config file"
	}
	if request := l.connector(tuned).request; request < l.connector(config).request {
		text += fmt.Sprintf("; if a record can exceed %d bytes before compression, choose a larger buffer.memory and max.request.size", request)
	}
	return text
}

// A Need is the heap that the connectors of one Connect cluster need when they all catch up at once.
type Need struct {
	Connectors int
	// Tasks is the sum of [Load.Heap].
	Tasks int64
	// Unsampled counts the connectors for which usual records were assumed.
	Unsampled int
}

// Add adds a connector.
func (n *Need) Add(l Load, config map[string]string) {
	n.Connectors++
	n.Tasks += l.Heap(config)
	if l.RecordBytes == nil {
		n.Unsampled++
	}
}

// workerMiB is what a worker needs without any task.
const workerMiB = 128

// PerWorker returns the heap in MiB of each of the workers that share the tasks.
func (n *Need) PerWorker(workers int) int {
	const step = 32
	return workerMiB + step*divideUp(int(n.Tasks>>20)+1, step*workers)
}

func (n *Need) String() string {
	when := english.Agree(n.Connectors, "the connector catches up", fmt.Sprintf("all %d connectors catch up at once", n.Connectors))
	text := fmt.Sprintf("when %s, the workers share %d MiB of heap for the tasks, and each worker needs %d MiB more", when, n.PerWorker(1)-workerMiB, workerMiB)
	if n.Unsampled > 0 {
		text += fmt.Sprintf("; this assumes records of 500 bytes for %s without a sample", english.Count(n.Unsampled, "connector"))
	}
	return text
}
