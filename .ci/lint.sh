#!/usr/bin/env bash
# lint.sh: everything that judges the sources without running them, in both modules. All findings are shown before it fails.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
golangci=$(.ci/tool.sh golangci-lint)
gofumpt=$(.ci/tool.sh gofumpt)
failed=()

# check NAME COMMAND...: run it and remember if it fails.
check() {
  local name=$1
  shift
  echo "-- $name"
  "$@" || failed+=("$name")
}

formatted() {
  local files
  files=$(git ls-files -coz --exclude-standard -- '*.go' ':!:**/testdata/**' | xargs -0 "$gofumpt" -l)
  [ -z "$files" ] || { echo "gofumpt would change:"; echo "$files"; return 1; }
}

# Findings are cached with the paths of the checkout that made them, which the exclusions of another one do not match.
cache=${GOLANGCI_LINT_CACHE:-${FLINKMM2_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/flinkmm2}/golangci-lint}
GOLANGCI_LINT_CACHE=$cache/$(cksum <<<"$PWD" | cut -d' ' -f1)
export GOLANGCI_LINT_CACHE

# The linters include all of go vet, and .golangci.yml sets every build tag.
# Linting compiles every package, so LINT_GOFLAGS can name the flags of a build that is already cached.
linted() { (cd "$1" && GOFLAGS="${GOFLAGS:-} ${LINT_GOFLAGS:-}" "$golangci" run); }

tidy() { (set -o pipefail; go -C "$1" mod tidy -diff 2>&1 | .ci/without-addresses.sh); }

scripts() {
  command -v shellcheck >/dev/null || { echo "NOT CHECKED: shellcheck is not installed"; return 0; }
  git ls-files -coz --exclude-standard -- '*.sh' .ci/run 'internal/testing/e2e/containers/broker/*' ':!:**/Dockerfile' | xargs -0 shellcheck
}

check gofumpt formatted
check shellcheck scripts
check govulncheck .ci/vulncheck.sh
for module in . internal/testing/e2e; do
  check "go mod tidy ($module)" tidy "$module"
  check "golangci-lint ($module)" linted "$module"
done

if ((${#failed[@]})); then
  printf 'lint failed: %s\n' "${failed[@]}" >&2
  exit 1
fi
