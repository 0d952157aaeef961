// Package containers builds the images of the directory docker, and runs brokers and workers in containers, for tests.
//
// An [Environment] has its own network, a source broker, a target broker and workers of docker/mm2 that run
// like restricted pods. Each broker has a plain listener for the host and a SASL listener for the workers. A
// test fails if no Docker daemon responds.
//
// No Kafka image is downloaded. The release archive is assembled from the jars that package lab caches, with
// Apache's layout and file name.
package containers
