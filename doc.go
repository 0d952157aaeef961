// Package flinkmm2 is the root of a library that replaces a Flink job that copies Kafka
// topics with MirrorMaker 2, without losing a record, and proves it.
//
// Start with package [github.com/flinkmm2/flinkmm2/migration], which runs the steps of a
// migration. Package [github.com/flinkmm2/flinkmm2/compare] verifies any copy of a topic. The
// program is cmd/flinkmm2.
//
// This package holds only the earlier names of that API, so that existing programs keep
// working. Each name says what replaces it.
package flinkmm2

//go:generate go run ./internal/tools/genshim
