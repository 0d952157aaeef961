#!/usr/bin/env bash
# Install the MinIO server of conda-forge, in the version $1, as the file $2. The file is either whole or absent.
set -euo pipefail
version=${1:?the version} program=${2:?the path of the program}
mkdir -p "$(dirname "$program")"
tmp=$(mktemp -d "$(dirname "$program")/.fetch.XXXXXX")
trap 'rm -rf "$tmp"' EXIT
# Registry addresses belong to the machine, not into the output of a test.
if ! micromamba create -q -y --always-copy --no-deps -p "$tmp/conda" -c conda-forge "minio-server=$version" </dev/null >"$tmp/log" 2>&1; then
  sed -E 's#[a-z]+://[^[:space:]),]+#<registry>#g' "$tmp/log" | tail -n 20 >&2
  echo "micromamba could not install minio-server $version" >&2
  exit 1
fi
mv "$tmp/conda/bin/minio" "$program"
