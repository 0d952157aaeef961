#!/usr/bin/env bash
# images.sh REGISTRY: build and push the two images of the Helm chart. "make images" runs it, and mm2/README.md lists its
# variables. Only the chart's values go to the standard output.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

registry=${1:-}
registry=${registry#*://}
registry=${registry%/}
: "${GOARCH:=amd64}" # that of the cluster's nodes, which a laptop often does not share
: "${KAFKA_VERSION:=4.3.1}"
: "${KAFKA_URL:=https://archive.apache.org/dist/kafka/$KAFKA_VERSION/kafka_2.13-$KAFKA_VERSION.tgz}"
: "${JMX_EXPORTER_URL=https://repo1.maven.org/maven2/io/prometheus/jmx/jmx_prometheus_javaagent/1.0.1/jmx_prometheus_javaagent-1.0.1.jar}"
: "${JMX_EXPORTER_SHA256:=7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1}"

fail() {
  echo "make images: $*" >&2
  exit 1
}

# Apache publishes "FILE: DIGITS", in groups of capitals on several lines. A mirror may have sha512sum's "DIGITS  FILE".
published_checksum() {
  curl -fsSL --retry 3 "$KAFKA_URL.sha512" | tr -d '[:space:]' | tr A-F a-f | grep -oE '[0-9a-f]{128}'
}

# build IMAGE ARGUMENT...
build() {
  # shellcheck disable=SC2086 # DOCKERFLAGS is a list of words
  docker build --platform "linux/$GOARCH" ${BASE_IMAGE:+--build-arg "BASE_IMAGE=$BASE_IMAGE"} ${DOCKERFLAGS:-} --tag "$@" >&2 ||
    fail "cannot build $1. If a download has failed, name a mirror: see docker/mm2/README.md"
}

# push IMAGE prints the image with its digest, because a node does not pull a tag again.
push() {
  local digest
  docker push "$1" | tee "$work/push.log" >&2 || fail "cannot push $1. Check REGISTRY, and run: docker login ${registry%%/*}"
  digest=$(grep -oE 'digest: sha256:[0-9a-f]{64}' "$work/push.log") || fail "docker push printed no digest for $1. Use Docker's own client"
  echo "$1@${digest#digest: }"
}

[ -n "$registry" ] || fail "REGISTRY is not set. Run: make images REGISTRY=registry.example.com/team"
for program in go docker curl; do
  command -v "$program" >/dev/null || fail "$program is not on PATH. Install it, and run this command again"
done
if [ -z "${KAFKA_SHA512:-}" ]; then
  KAFKA_SHA512=$(published_checksum) ||
    fail "cannot read the checksum of Kafka $KAFKA_VERSION at KAFKA_URL with .sha512 added. Check KAFKA_VERSION, or set KAFKA_URL to a mirror and KAFKA_SHA512 to the checksum"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Each commit gets its own tags, because a registry may delete an image that has lost its tag.
revision=$(git describe --always --dirty --exclude '*' 2>/dev/null || echo dev)

# The small image goes first, so that a missing login shows before Kafka is downloaded.
runbook=$registry/runbook:$revision
CGO_ENABLED=0 GOOS=linux GOARCH=$GOARCH go build -trimpath -ldflags '-s -w' -o "$work/runbook" ./examples/runbook
build "$runbook" --build-arg "REVISION=$revision" --build-arg "BUILDER_PLATFORM=linux/$(go env GOHOSTARCH)" \
  --file docker/runbook/Dockerfile "$work"
runbook=$(push "$runbook")

worker=$registry/mm2:$KAFKA_VERSION-$revision
build "$worker" --build-arg "REVISION=$revision" --build-arg "VERSION=$KAFKA_VERSION" \
  --build-arg "KAFKA_URL=$KAFKA_URL" --build-arg "KAFKA_SHA512=$KAFKA_SHA512" \
  --build-arg "JMX_EXPORTER_URL=$JMX_EXPORTER_URL" --build-arg "JMX_EXPORTER_SHA256=$JMX_EXPORTER_SHA256" docker/mm2
worker=$(push "$worker")

printf 'images:\n  worker: %s\n  runbook: %s\n' "$worker" "$runbook"
