#!/bin/bash
# Stands in for the script of this name in a release of Kafka: it reads the same variables.
base=$(cd "$(dirname "$0")/.." && pwd)
while [ "${1#-}" != "$1" ]; do
  case $1 in -name) shift 2 ;; *) shift ;; esac
done
quick="-XX:MetaspaceSize=128m -XX:+UseSerialGC -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:TieredStopAtLevel=1"
# shellcheck disable=SC2086 # each holds several options
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" ${KAFKA_HEAP_OPTS:--Xmx256M} ${KAFKA_JVM_PERFORMANCE_OPTS:-$quick} \
  $KAFKA_JMX_OPTS -Dkafka.logs.dir="${LOG_DIR:-$base/logs}" $KAFKA_LOG4J_OPTS -cp "${CLASSPATH:+$CLASSPATH:}$base/libs/*" $KAFKA_OPTS "$@"
