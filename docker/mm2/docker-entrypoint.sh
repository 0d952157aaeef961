#!/bin/bash
# Checks what the worker needs, says all that is wrong at once, and becomes the worker: exec down to java, so that SIGTERM
# reaches Connect and its tasks commit. It renders no file: variables are resolved by the worker.
set -euo pipefail

properties=${CONNECT_PROPERTIES:-/opt/mm2/connect-mm2.properties}
kafka=${KAFKA_HOME:-/opt/kafka}
mm2=$(dirname "$(dirname "$(readlink -f "$0")")")
problems=()
problem() { problems+=("$1"); }

# refuse: print the problems and end as for wrong usage. Values are never printed: some of them are secrets.
refuse() {
  printf 'docker-entrypoint.sh: %s\n' "${problems[@]}" >&2
  exit 2
}

# port NAME: the variable holds a TCP port.
port() {
  local value=${!1}
  if ! [[ $value =~ ^[1-9][0-9]{0,4}$ ]] || ((value > 65535)); then
    problem "$1 is no port: it must be a number from 1 to 65535"
  fi
}

if (($#)); then
  problem "takes no arguments, and starts a worker and nothing else; to look into the image: docker run --entrypoint bash"
fi
if [[ ! -r $properties ]]; then
  problem "CONNECT_PROPERTIES: $properties cannot be read"
  refuse
fi

export CONNECT_REST_PORT=${CONNECT_REST_PORT:-8088}
port CONNECT_REST_PORT

export CONNECT_EXACTLY_ONCE=${CONNECT_EXACTLY_ONCE:-disabled}
case $CONNECT_EXACTLY_ONCE in
disabled | preparing) ;;
enabled)
  # A record stays on the heap until its commit. G1 would shrink the young generation to meet its pause goal, and then copy every record.
  export KAFKA_HEAP_OPTS="-XX:+UnlockExperimentalVMOptions -XX:G1NewSizePercent=60 ${KAFKA_HEAP_OPTS:-}" ;;
*) problem "CONNECT_EXACTLY_ONCE must be disabled, preparing or enabled" ;;
esac

# What the properties name must be there: a variable that the worker cannot resolve stays a piece of text for it.
while IFS= read -r name; do
  [[ -n ${!name:-} ]] || problem "$name is not set, and $properties asks for it"
done < <(grep -v '^[[:space:]]*[#!]' "$properties" | grep -oE '[$][{]env:[A-Za-z_][A-Za-z0-9_]*' | cut -d : -f 2 | sort -u)

case ${POD_IP:-} in
'') ;;
0.0.0.0 | 127.* | localhost | :: | ::1)
  problem "POD_IP is an address at which no other worker reaches this one; give the pod's own (status.podIP)" ;;
*[!A-Za-z0-9.:-]*)
  problem "POD_IP is no address: it must be an IP address or a host name, without scheme and port" ;;
esac

topics=("${CONNECT_CONFIG_STORAGE_TOPIC:-}" "${CONNECT_OFFSET_STORAGE_TOPIC:-}" "${CONNECT_STATUS_STORAGE_TOPIC:-}")
if [[ -n ${topics[0]} && (${topics[0]} = "${topics[1]}" || ${topics[0]} = "${topics[2]}") ]] || [[ -n ${topics[1]} && ${topics[1]} = "${topics[2]}" ]]; then
  problem "CONNECT_CONFIG_STORAGE_TOPIC, CONNECT_OFFSET_STORAGE_TOPIC and CONNECT_STATUS_STORAGE_TOPIC must be three topics"
fi

if [[ -n ${JMX_EXPORTER_PORT:-} ]]; then
  port JMX_EXPORTER_PORT
  [[ $JMX_EXPORTER_PORT != "$CONNECT_REST_PORT" ]] || problem "JMX_EXPORTER_PORT is CONNECT_REST_PORT: they must be two ports"
  rules=${JMX_EXPORTER_CONFIG:-$mm2/jmx-exporter.yaml}
  [[ -r $rules ]] || problem "JMX_EXPORTER_CONFIG: $rules cannot be read"
  agent=$(compgen -G "$kafka/libs/jmx_prometheus_javaagent*.jar" | head -n 1 || true)
  if [[ -n $agent ]]; then
    export KAFKA_OPTS="${KAFKA_OPTS:-} -javaagent:$agent=$JMX_EXPORTER_PORT:$rules"
  else
    problem "JMX_EXPORTER_PORT is set, and no jmx_prometheus_javaagent*.jar is in $kafka/libs; build the image with JMX_EXPORTER_URL, or unset it"
  fi
fi

# Snappy and zstd unpack a native library there. Without it the worker starts, and a task fails at the first such batch.
probe=$(mktemp "${TMPDIR:-/tmp}/exec.XXXXXX" 2>/dev/null) || probe=
if [[ -z $probe ]]; then
  problem "${TMPDIR:-/tmp} cannot be written to: mount a volume there (an emptyDir; docker run --tmpfs /tmp:exec)"
else
  printf '#!/bin/sh\n' >"$probe"
  chmod 0700 "$probe"
  "$probe" 2>/dev/null || problem "${TMPDIR:-/tmp} is mounted noexec, so batches in snappy and zstd could not be read: mount it with exec (docker run --tmpfs /tmp:exec)"
  rm -f "$probe"
fi

((${#problems[@]} == 0)) || refuse

if [[ -z ${KAFKA_LOG4J_OPTS:-} ]]; then
  if compgen -G "$kafka/libs/log4j-core-2*.jar" >/dev/null; then
    KAFKA_LOG4J_OPTS="-Dlog4j2.configurationFile=$mm2/connect-log4j2.properties"
  else
    KAFKA_LOG4J_OPTS="-Dlog4j.configuration=file:$mm2/connect-log4j.properties"
  fi
  export KAFKA_LOG4J_OPTS
fi
exec "$kafka/bin/connect-distributed.sh" "$properties"
