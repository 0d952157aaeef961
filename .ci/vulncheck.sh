#!/usr/bin/env bash
# vulncheck.sh [live]: fail if any module, its tests included, imports a package with a known vulnerability that
# .ci/vulnerabilities.txt does not excuse. The standard library of the installed Go is checked too. Where the live
# database cannot be reached, its newest copy at the module proxy is used; "live" forbids that.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
[ "${1:-live}" = live ] || { echo "usage: vulncheck.sh [live]" >&2; exit 2; }
excused=.ci/vulnerabilities.txt
govulncheck=("$(.ci/tool.sh govulncheck)" -scan package -test -tags "slow,e2e")

if (($# == 0)) && [[ $("${govulncheck[@]}" ./offsetmap 2>&1) == *'fetching vulnerabilities'* ]]; then
  copy=$(cd / && go mod download -json golang.org/x/vulndb@latest) || { .ci/without-addresses.sh <<<"$copy"; exit 1; }
  copy=$(sed -nE 's/^[[:space:]]*"Dir": "(.*)",$/\1/p' <<<"$copy")
  compgen -G "$copy/data/osv/GO-*.json" >/dev/null || { echo "vulncheck.sh: ${copy##*/} holds no advisories" >&2; exit 1; }
  echo "the live database cannot be reached: using ${copy##*/}, which lacks later advisories"
  govulncheck+=(-db "file://$copy/data/osv")
fi

failed=0
for module in . internal/testing/e2e; do
  status=0
  out=$("${govulncheck[@]}" -C "$module" ./... 2>&1) || status=$?
  found=$(sed -nE 's/^Vulnerability #[0-9]+: //p' <<<"$out" | sort | xargs)
  listed=$(awk -v module="$module" '$1 == module { print $2 }' "$excused" | sort | xargs)
  # govulncheck ends with 3 when it has found something.
  if [[ $found == "$listed" && ($status == 0 || ($status == 3 && -n $found)) ]]; then
    echo "$module: ${found:+excused: }${found:-none}"
  else
    .ci/without-addresses.sh <<<"$out"
    echo "$module: exit status $status, found ${found:-none}; $excused lists ${listed:-none}"
    failed=1
  fi
done
exit "$failed"
