// Package schemaids checks that the schema ids in a flow's records identify the same schemas
// in the source and target registries.
//
// MirrorMaker 2 copies the id at the start of a key or value unchanged. If the target registry
// has given that id to another schema, consumers decode the record incorrectly. [Check] samples
// the source and compares the type, text and references of each id in both registries.
//
// It knows the Confluent wire format: a zero byte and a four-byte id, or an id or GUID in
// the headers __key_schema_id and __value_schema_id. An id that is in no sampled record is
// not checked. Nothing is written.
//
// Half of the sample comes from the end of each partition, and half is spread over its log.
//
// Like Confluent's deserializers, Check looks up an id with the subject TOPIC-key or
// TOPIC-value, using each cluster's topic name, and then without a subject. The subject selects
// the schema context. "make registries" tests against two instances of Apicurio.
package schemaids
