package mm2config

import (
	_ "embed"
	"sync"
)

// Definition identifies the component that defines a set of keys.
type Definition string

const (
	Consumer   Definition = "consumer"   // ConsumerConfig
	Producer   Definition = "producer"   // ProducerConfig
	Admin      Definition = "admin"      // AdminClientConfig
	Worker     Definition = "worker"     // DistributedConfig
	Driver     Definition = "driver"     // MirrorMakerConfig: connect-mirror-maker.sh
	Checkpoint Definition = "checkpoint" // MirrorCheckpointConnector
	Heartbeat  Definition = "heartbeat"  // MirrorHeartbeatConnector
)

// namesTable was dumped by testdata/Keys.java from the classes of 3.5.1, 3.6.2,
// 3.7.2, 3.8.1, 3.9.2, 4.0.2, 4.1.2, 4.2.1 and 4.3.1.
//
//go:embed keys.tsv
var namesTable string

// Names returns the names of the keys of each definition, with the versions that
// have them.
// The maps are shared by all callers, who must not change them.
var Names = sync.OnceValue(func() map[Definition]map[string]Span {
	all := map[Definition]map[string]Span{Consumer: {}, Producer: {}, Admin: {}, Worker: {}, Driver: {}, Checkpoint: {}, Heartbeat: {}}
	for _, f := range rows(namesTable) {
		all[Definition(f[0])][f[1]] = Span{parseVersion(f[2]), parseVersion(f[3])}
	}
	return all
})
