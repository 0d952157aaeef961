// Package flinkmm2 is the root of a library that replaces a Flink job that copies Kafka
// topics with MirrorMaker 2, without losing a record, and proves it.
//
// Start with package [github.com/flinkmm2/flinkmm2/workspace], which does what the program
// cmd/flinkmm2 does. Package [github.com/flinkmm2/flinkmm2/migration] has the single steps, and
// package [github.com/flinkmm2/flinkmm2/compare] verifies any copy of a topic.
//
// This package holds only the earlier names of the steps, so that existing programs keep
// working. Each name says what replaces it.
package flinkmm2

//go:generate go run ./internal/tools/genshim
