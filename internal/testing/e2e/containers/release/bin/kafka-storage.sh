#!/bin/bash
# Stands in for the script of this name in a release of Kafka.
export KAFKA_HEAP_OPTS="${KAFKA_HEAP_OPTS:--Xmx128M}"
exec "$(dirname "$0")/kafka-run-class.sh" kafka.tools.StorageTool "$@"
