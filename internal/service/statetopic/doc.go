// Package statetopic stores what must be remembered about running connectors, in a compacted topic on the target.
//
// The topic has one partition, and these kinds of key:
//
//	connector/KEY          a [Record], which only a cutover, an update or a rollback writes
//	progress/KEY           a [Progress] without its topics
//	topic/KEY/TOPIC        a [TopicProgress] without its partitions
//	ledger/KEY/TOPIC/N     a [PartitionProgress]
//	proven/KEY             the time at which most topics were last compared
//	lease/ID               a claim of [Store.Lease], which keeps two updates apart
//	discovered/KEY         a [Discovered], for a connector whose config is not in Git
//	adopted/KEY            the same, taken from the running connector
//	piece/ID/N             up to 256 KiB of a larger value, whose own key then has the list of these keys
//
// Earlier releases have stored partition/KEY/TOPIC/N, or the topics in progress/KEY. released.go converts those to ledgers.
//
// The values are JSON. They hold no secret and no content of a record. Where the brokers deny the topic, [Files] take its place.
package statetopic

// Default is the name of the topic. Every version of MirrorMaker 2 leaves it out by default.
const Default = "mm2-flinkmm2.internal"
