apiVersion: v2
name: flinkmm2
description: Runs MirrorMaker 2, replaces the Flink jobs that copy Kafka topics with it, and proves that no record was lost
type: application
# A release replaces both versions with its own.
version: 1.1.0
appVersion: 1.1.0
kubeVersion: ">=1.26.0-0"
home: https://github.com/flinkmm2/flinkmm2
