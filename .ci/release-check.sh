#!/usr/bin/env bash
# release-check.sh [all [FLAGS OF GORELEASER]]: check the release's config and the workflows, build a snapshot into dist,
# and inspect it. Builds the host's target alone; with "all" the six targets and the images. Publishes nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
fail() { echo "release-check.sh: $*" >&2; exit 1; }
[ "${1:-all}" = all ] || { echo "usage: release-check.sh [all [FLAGS OF GORELEASER]]" >&2; exit 2; }
config=.github/goreleaser.yaml
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# .github/workflows/release.yml names the same versions.
pinned=(goreleaser=2.11.2 syft=1.44.0 actionlint=1.7.12)
tools=${FLINKMM2_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/flinkmm2}/tools/$(IFS=-; echo "${pinned[*]/=/-}")
export PATH=$PATH:$tools/bin
for tool in "${pinned[@]%=*}"; do
  command -v "$tool" >/dev/null && continue
  command -v micromamba >/dev/null || fail "$tool is not on PATH: install it, or install micromamba, which fetches it from conda-forge"
  echo "-- installing ${pinned[*]}"
  micromamba create -q -y -p "$tools" -c conda-forge "${pinned[@]}" 2>&1 | .ci/without-addresses.sh ||
    fail "the tools could not be installed"
done
command -v helm >/dev/null || PATH=$PATH:$(.ci/kubernetes-tools.sh)

echo "-- goreleaser check"
goreleaser check "$config"
echo "-- actionlint"
actionlint .github/workflows/*.yml

echo "-- snapshot"
host=$(go env GOHOSTOS)_$(go env GOHOSTARCH)
if (($#)); then
  targets=({linux,darwin,windows}_{amd64,arm64})
  goreleaser release --snapshot --clean --config "$config" "${@:2}"
else
  # Only the commercial edition of goreleaser releases a single target by a flag.
  targets=("$host")
  sed -E "s/^( +targets:) \[.*\]$/\1 [$host]/" "$config" >"$work/host.yaml"
  grep -qF "targets: [$host]" "$work/host.yaml" || fail "$config no longer lists its targets on one line"
  goreleaser release --snapshot --clean --skip=docker --config "$work/host.yaml"
fi

echo "-- artifacts"
cd dist
cp ../.cache/release/flinkmm2-*.tgz . # goreleaser uploads the chart from there
if command -v sha256sum >/dev/null; then sha256sum -c checksums.txt; else shasum -a 256 -c checksums.txt; fi
version=$(sed -E 's/.*"version":"([^"]+)".*/\1/' metadata.json)
for target in "${targets[@]}"; do
  archive=flinkmm2_${version}_$target.tar.gz
  [[ $target != windows_* ]] || archive=${archive%.tar.gz}.zip
  for file in "$archive" "$archive.sbom.json"; do
    grep -q " $file\$" checksums.txt || fail "checksums.txt lacks $file"
  done
  grep -q 'pkg:golang/github.com/twmb/franz-go@' "$archive.sbom.json" || fail "the SBOM of $archive does not list the Go modules"
  [[ $(go version -m flinkmm2_"$target"*/flinkmm2*) == *CGO_ENABLED=0* ]] || fail "the binary for $target was built with cgo"
done
tar -xzf "flinkmm2_${version}_$host.tar.gz" -C "$work"
for file in LICENSE THIRD_PARTY_LICENSES migration.sample.yaml runbook man/man1/flinkmm2{,-start}.1 completions/{flinkmm2.bash,_flinkmm2,flinkmm2.fish}; do
  [ -s "$work/$file" ] || fail "the archive lacks $file"
done
"$work/flinkmm2" version | tee "$work/version"
grep -q "^flinkmm2  *v$version\$" "$work/version" || fail "the binary does not call itself v$version"

echo "-- chart"
chart=flinkmm2-$version.tgz
grep -q " $chart\$" checksums.txt || fail "checksums.txt lacks $chart"
helm show chart "$chart" >"$work/Chart.yaml"
for field in version appVersion; do
  grep -qxF "$field: $version" "$work/Chart.yaml" || fail "the $field of $chart is not $version"
done
image=$(sed -nE "s/^  - name_template: (.+):\{\{ \.Version \}\}\$/\1:$version/p" "../$config")
helm template mm2 "$chart" --kube-version 1.34.0 -f ../chart/values-example.yaml --set images.runbook=,metrics.enabled=true >"$work/objects.yaml"
grep -qF "image: \"$image\"" "$work/objects.yaml" || fail "the default image of $chart is not the one that $config pushes, $image"
grep -q 'alert: ' "$work/objects.yaml" || fail "$chart has no alert rules"
echo "ok: ${targets[*]}"
