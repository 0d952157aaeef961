// Package delivery checks, before a start, that the target has the last records before C,
// and counts the records from C onward that it already has.
//
//	reader := delivery.New(sourceOptions, targetOptions, delivery.Bounds{})
//	found, err := reader.Deliveries(ctx, delivery.Request{Positions: positions, ...})
//
// For each topic, it reads a few source records around each C. It searches for them in
// every partition of the target topic, because the old job's sink may have partitioned
// records differently from MirrorMaker 2. The search starts at the target offset for the
// record's timestamp. A copy is at or after that offset, whether the sink kept the
// timestamp or the copy got a later one. If that leaves much to read, the search first tries each record's own partition.
//
// # Equal records
//
// Package sample reads the records and defines a copy. Records are compared by key, value, headers
// and timestamp. If most copies in a topic lack the key, the headers or the timestamp, the sink does
// not keep that part. The comparison then ignores the part, and the result names it. This is decided
// for the whole topic, so that an older, similar record is not mistaken for a lost one.
//
// Equal records are counted: the target must have as many as the source has before C. That
// number is unknown if equal records may precede what was read, or if compaction may have
// removed some. The order on the target then decides: a copy before C's position there
// belongs to a record before C. If that position is unknown too, these records give no
// result.
//
// # Re-encoded values
//
// Values are compared as bytes first. If that leaves JSON records unexplained, the topic is
// searched again, with limits of its own, for values that are equal as JSON. The second result
// counts only if it finds a copy whose bytes differ from the source's.
//
// # Results
//
// A record is reported as missing only after the target was read from ten minutes before
// the record's timestamp, which allows for clock skew. A record is unproven, not missing,
// if retention or compaction may have removed it, an open transaction hides it, or a limit
// on records, bytes or time was reached.
//
// The search covers 64 records from C onward, and eight times as many each time that all
// are found. The result is the number of duplicates, or a lower bound if a limit is reached
// first.
//
// # Reading ahead
//
// A cutover searches while nothing is copied. [Session.ReadAhead] reads the end of both topics
// while the job still runs, so that the search fetches only what was written since. The search
// and its rules are the same with and without it. Nothing is remembered of a topic that may be
// compacted, and a partition is read again if its topic id or leader epoch has changed.
//
// Reading ahead delays the stop by at most 20 seconds. The search still fetches from a partition that
// has grown since, from brokers without topic ids (before Kafka 2.8), and for a job with a backlog,
// which does not stop near the end of the source.
//
// "go test -run xxx -bench Search ./internal/sample/delivery" measures the search.
//
// # Limits
//
// The package reads a sample, so it does not detect a gap before the last few records. The
// proof after the start compares everything from C onward. The package writes to neither
// cluster and joins no consumer group. It keeps and reports only keyed hashes of records,
// unless the caller sets [Request.Sample].
package delivery
