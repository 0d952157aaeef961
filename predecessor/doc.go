// Package predecessor reads the offsets at which a replicator other than a Flink job
// stopped. A MirrorSourceConnector can then take over with the same preflight, plan and proof.
//
//	old := predecessor.Connector(oldWorkers, "mirror", "http://connect-old:8083")
//	m, err := migration.New(config, migration.WithPredecessor(old))
//	plan, err := m.MakePlan(ctx, migration.PlanRequest{Attestations: attestations})
//
// [Connector] reads another MirrorSourceConnector, [Driver] a flow of
// connect-mirror-maker.sh, [Replicator] Confluent's connector, [Group] a consumer group such
// as that of MirrorMaker 1, and [CSV] an export of kafka-consumer-groups.sh. [Given] takes
// offsets from the caller. A migration reads this previous replicator twice before planning, and
// again just before the start. The migration refuses to continue if the replicator is running,
// has changed its offsets or cannot be read.
//
// This package never stops, starts or writes to the previous replicator. For a rollback, [EncodeCSV]
// and [ConnectOffsets] convert offsets to the formats that the replicator's tools accept.
package predecessor
