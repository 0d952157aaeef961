#!/usr/bin/env bash
# suites.sh [SUITE...]: run the suites of a release one after another, each on a clean checkout of HEAD, and print all results.
# A suite is skipped if it has passed on this commit, or on one that differs only in Markdown docs.
# Results and logs are kept in $SUITES_DIR. The exit status is 0 if every selected suite has passed.
# shellcheck disable=SC2317 # it takes the functions of the traps for unreachable
set -euo pipefail
shopt -s nullglob
all=(ci nightly life service faults secured volume yarn kubernetes)
repository=$(git rev-parse --show-toplevel)
head=$(git rev-parse HEAD)
dir=$(realpath -m "${SUITES_DIR:-${FLINKMM2_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/flinkmm2}/suites}")
# These could reduce a suite to a part of it.
unset MAKEFLAGS TESTFLAGS FAULTS LIVES

# runs_of SUITE prints "RESULT COMMIT START SECONDS LOG" for each run on the code of HEAD, oldest first.
runs_of() {
  local file commit
  for file in "$dir"/*-"$1".result; do
    read -r _ commit _ <"$file" || continue
    # A Markdown file in testdata is the input of a test.
    if git diff --quiet "$commit" "$head" -- ':/' ':/!*.md' 2>/dev/null && git diff --quiet "$commit" "$head" -- ':/*/testdata/*'; then
      echo "$(<"$file") $(basename "$file" .result).log"
    fi
  done
}

has_passed() { [[ $(runs_of "$1" | tail -n 1) == passed* ]]; }

print_table() {
  local suite
  printf '\n| Suite | Result | Commit | Started | Minutes | Log |\n|---|---|---|---|---:|---|\n'
  for suite in "${all[@]}"; do
    runs_of "$suite" | awk -v suite="$suite" '
      { printf "| %s | %s | %.8s | %s | %s | %s |\n", suite, $1, $2, $3, $4 == "-" ? "" : int($4 / 60 + 0.5), $5 }
      END { if (!NR) printf "| %s | not run | | | | |\n", suite }'
  done
  printf '\nThe logs are in %s.\n' "$dir"
}

# interrupt ends the process group of the running suite. It has a minute to stop its servers.
interrupt() {
  local group
  trap '' INT TERM HUP
  for group in $(jobs -p); do
    kill -TERM -- "-$group" 2>/dev/null || continue
    for _ in {1..600}; do
      kill -0 -- "-$group" 2>/dev/null || break
      sleep 0.1
    done
    kill -KILL -- "-$group" 2>/dev/null || true
  done
  exit 130
}

run() {
  local command=(make "$1") from=$SECONDS result=passed started name
  [ "$1" != ci ] || command=(bash .ci/run)
  started=$(date -u +%FT%RZ)
  name=$dir/$(date -u +%Y%m%d-%H%M%S.%3N)-$1
  rm -rf "$dir/checkout"
  git clone -q --shared --no-checkout "$repository" "$dir/checkout"
  git -C "$dir/checkout" checkout -q --detach "$head"
  echo "Running ${command[*]} on ${head:0:8}. The log is $name.log"
  echo "interrupted $head $started -" >"$name.result"
  set -m # gives the suite its own process group
  env -C "$dir/checkout" "${command[@]}" </dev/null >"$name.log" 2>&1 9>&- &
  set +m
  wait $! || result=FAILED
  echo "$result $head $started $((SECONDS - from))" >"$name.result"
  echo "$1: $result"
}

main() {
  local suite status=0
  (($#)) || set -- "${all[@]}"
  for suite; do
    [[ " ${all[*]} " == *" $suite "* ]] || { echo "There is no suite \"$suite\". Choose from: ${all[*]}" >&2; exit 2; }
  done
  mkdir -p "$dir"
  exec 9>"$dir/lock"
  flock -n 9 || { echo "Another run is using $dir. Wait for it, or interrupt it." >&2; exit 2; }
  [ -z "$(git status --porcelain)" ] || echo "warning: uncommitted changes are not tested" >&2
  trap interrupt INT TERM HUP
  trap print_table EXIT
  for suite; do
    has_passed "$suite" || run "$suite"
    has_passed "$suite" || status=1
  done
  return "$status"
}

# With exit on the same line, Bash reads no more of this file, which may have been edited by then.
main "$@"; exit
