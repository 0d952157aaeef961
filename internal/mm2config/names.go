package mm2config

import (
	_ "embed"
	"fmt"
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
var Names = sync.OnceValue(func() map[Definition]map[string]Span { return mustParse(parseNames(namesTable)) })

func parseNames(table string) (map[Definition]map[string]Span, error) {
	all := map[Definition]map[string]Span{Consumer: {}, Producer: {}, Admin: {}, Worker: {}, Driver: {}, Checkpoint: {}, Heartbeat: {}}
	return all, eachRow("keys.tsv", table, 4, func(f []string) (err error) {
		of, known := all[Definition(f[0])]
		if !known {
			return fmt.Errorf("there is no definition %q", f[0])
		}
		if _, twice := of[f[1]]; twice {
			return fmt.Errorf("%s is listed twice", f[1])
		}
		of[f[1]], err = parseSpan(f[2], f[3])
		return err
	})
}
