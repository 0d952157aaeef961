#!/usr/bin/env bash
# release-files.sh VERSION COMMIT-TIME: generate into .cache/release the packaged chart, and what an archive holds beside the
# binary. goreleaser runs it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
(($# == 2)) || { echo "usage: release-files.sh VERSION COMMIT-TIME" >&2; exit 2; }
out=$PWD/.cache/release
rm -rf "$out"
mkdir -p "$out/completions"
# appVersion is the tag of the chart's default image, which has no "v".
helm package chart --version "${1#v}" --app-version "${1#v}" --destination "$out"

export CGO_ENABLED=0
go build -C cmd/flinkmm2 -trimpath -ldflags "-s -w -X main.releaseVersion=$1 -X main.releaseCommitted=$2" -o "$out/flinkmm2" .
"$out/flinkmm2" manual --quiet --man "$out/man1"
"$out/flinkmm2" completion bash >"$out/completions/flinkmm2.bash"
"$out/flinkmm2" completion zsh >"$out/completions/_flinkmm2"
"$out/flinkmm2" completion fish >"$out/completions/flinkmm2.fish"

# A static binary is a copy of its dependencies, whose licenses ask to go with it.
for os in linux darwin windows; do
  GOOS=$os go list -C cmd/flinkmm2 -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' .
done | sort -u | while read -r module dir; do
  printf '\n==== %s\n\n' "$module"
  find "$dir" -maxdepth 1 -type f \( -iname 'licen[sc]e*' -o -iname 'copying*' -o -iname 'notice*' \) -exec cat {} + | grep '' ||
    { echo "release-files.sh: $module has no license file" >&2; exit 1; }
done >"$out/THIRD_PARTY_LICENSES"
