// Package generated runs the program on generated jobs, on in-memory Kafka, Connect and Flink.
// It has only tests, behind the tag slow.
//
// Each job is drawn from a seed. The oracle shares no code with the product, so one mistake cannot
// be in both. The comment of each test lists the properties that must hold.
//
//	go test -tags slow ./internal/testing/generated -count=1 -jobs.seed 100 -jobs.count 200
//
// Without flags, the first 24 seeds run. -jobs.program PATH tests another build.
//
// # What varies
//
//   - The job has a Flink version, a kind of source, a deployment mode and an isolation level. It may
//     have a union, renamed topics or a pattern, and may drop headers or keys. It may have further
//     sinks, also on a third cluster.
//   - The job has started at the earliest or the latest offsets, from a savepoint, or by a restart
//     without state.
//   - Partitions are busy, quiet or empty. Records may have headers, be large, or belong to a
//     committed, aborted or open transaction.
//   - Harmless changes and dangers happen between any two steps, also in the pause. A harmless
//     change must not halt the cutover, and a danger must. events_test.go lists both.
//
// # Directories
//
// A second test draws directories with chains of jobs, several pairs of clusters, topic patterns,
// and Flink clusters that exit with their job. It kills each cutover at a random request, and runs
// the same command again. -jobs.directories sets their number, which is 8 by default.
package generated
