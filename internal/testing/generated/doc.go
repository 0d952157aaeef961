// Package generated runs the program on generated jobs, on in-memory Kafka, Connect and Flink.
// It has only tests, behind the tag slow.
package generated
