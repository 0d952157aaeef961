apiVersion: v2
name: flinkmm2
description: Replaces a Flink job that copies Kafka topics with MirrorMaker 2, and proves that no record was lost
type: application
version: 1.0.0
kubeVersion: ">=1.26.0-0"
home: https://github.com/flinkmm2/flinkmm2
