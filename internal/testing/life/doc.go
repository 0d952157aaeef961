// Package life tests the whole life of a connector on in-memory Kafka, Connect and Flink, with a virtual clock.
// It has only tests. Each life is drawn from a seed.
package life
