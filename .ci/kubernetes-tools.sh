#!/usr/bin/env bash
# kubernetes-tools.sh: print the directory with Kubernetes' programs, etcd, CoreDNS and Helm, after installing them from
# conda-forge into the cache if they are not there. The versions are pinned here. Package kubelab looks there too.
set -euo pipefail
packages=(kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16 coredns=1.8.4)
prefix=${FLINKMM2_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/flinkmm2}/tools/kubernetes

if [ "$(cat "$prefix/installed" 2>/dev/null)" != "${packages[*]}" ]; then
  command -v micromamba >/dev/null || { echo "kubernetes-tools.sh: install micromamba, or put ${packages[*]} on PATH" >&2; exit 1; }
  echo "installing ${packages[*]}" >&2
  rm -rf "$prefix"
  micromamba create -q -y -p "$prefix" -c conda-forge "${packages[@]}" 2>&1 |
    "$(dirname "${BASH_SOURCE[0]}")/without-addresses.sh" | tail -n 20 >&2
  echo "${packages[*]}" >"$prefix/installed"
fi
echo "$prefix/bin"
