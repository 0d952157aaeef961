package flinktest

import (
	"fmt"
	"strings"
)

// unionID identifies the vertex of the sink that all sources share.
const unionID = "c27dcf7b54ef6bfd6cff02ca8870b681"

// graph returns the job's vertices and its plan, as the REST API shows them.
func (c *Cluster) graph() (vertices []object, plan object) {
	var nodes, inputs []object
	add := func(id string, chain []string) object {
		node := object{"id": id, "parallelism": 1, "description": c.release.describe(chain)}
		nodes = append(nodes, node)
		vertices = append(vertices, object{"id": id, "name": strings.Join(chain, " -> "), "parallelism": 1})
		return node
	}
	source, sink := c.release.operators(c.cfg.LegacySource)
	chain := []string{source}
	if !c.cfg.Union {
		chain = append(chain, sink...)
	}
	for i := range 1 + len(c.cfg.MoreSources) {
		add(vertexID(i), chain)
		inputs = append(inputs, object{"num": i, "id": vertexID(i), "ship_strategy": "FORWARD", "exchange": "pipelined_bounded"})
	}
	if c.cfg.Union {
		add(unionID, sink)["inputs"] = inputs
	}
	return vertices, object{"nodes": nodes}
}

// metricsOf returns the metrics of a vertex by their names.
func (c *Cluster) metricsOf(j *job, vertex string) map[string]int64 {
	j.copying.Lock()
	defer j.copying.Unlock()
	source, sink := c.release.operators(j.legacy)
	prefix := strings.NewReplacer(" ", "_", ":", "_").Replace
	format := prefix(source) + ".KafkaSourceReader.topic.%s.partition.%d.%sOffset"
	if j.legacy {
		format = prefix(source) + ".KafkaConsumer.topic.%s.partition.%d.%sOffsets"
	}
	values := map[string]int64{}
	for i, own := range j.bySource(j.next) {
		var records int64
		for tp := range own {
			records += j.emitted[tp]
		}
		sinkVertex := vertexID(i)
		if c.cfg.Union {
			sinkVertex = unionID
		}
		if vertex == sinkVertex {
			values[prefix(sink[0])+".numRecordsIn"] += records
			values[prefix(sink[0])+".KafkaProducer.record-send-total"] += records
		}
		if vertex != vertexID(i) {
			continue
		}
		values[prefix(source)+".numRecordsOut"] = records
		for tp, next := range own {
			current := int64(-1)
			if j.emitted[tp] > 0 || j.legacy { // a FlinkKafkaConsumer shows its state
				current = max(next-1, -1)
			}
			topic := strings.ReplaceAll(tp.Topic, ".", "_")
			values[fmt.Sprintf(format, topic, tp.Partition, "current")] = current
			values[fmt.Sprintf(format, topic, tp.Partition, "committed")] = max(next, -1)
		}
	}
	return values
}
