#!/usr/bin/env bash
# registries.sh: run the tests of schemaids on two real Apicurio registries.
# Needs Maven, curl and Java 25 (JAVA_HOME), and four free ports from PORT (18480) on.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=3.3.3 port=${PORT:-18480} pids=() urls=()
dir=$(mktemp -d)
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
(cd "$dir" && mvn -B -q dependency:copy -Dartifact="io.apicurio:apicurio-registry-app:$version:tar.gz:all" -DoutputDirectory=.)
tar -xzf "$dir"/*.tar.gz -C "$dir"
jar=$(find "$dir" -name quarkus-run.jar)
for i in 0 1; do
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx384m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
    -Dquarkus.http.host=127.0.0.1 -Dquarkus.http.port=$((port + i)) \
    -Dquarkus.management.host=127.0.0.1 -Dquarkus.management.port=$((port + i + 2)) -jar "$jar" >"$dir/$i.log" 2>&1 &
  pids+=($!) urls+=("http://127.0.0.1:$((port + i))/apis/ccompat/v7")
done
SECONDS=0
for i in 0 1; do
  until curl -fs -m 20 -o /dev/null "${urls[i]}/subjects"; do
    if ((SECONDS > 300)) || ! kill -0 "${pids[i]}" 2>/dev/null; then
      tail -n 20 "$dir/$i.log" >&2
      echo "registries.sh: a registry did not start; it needs Java 25 and free ports" >&2
      exit 1
    fi
    sleep 1
  done
done
go test "$@" ./schemaids -count=1 -v -run '^TestTwoRegistriesWithDifferentIDs$/^real$' -schemaids.registries "${urls[0]},${urls[1]}"
