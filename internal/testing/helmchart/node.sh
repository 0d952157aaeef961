#!/usr/bin/env bash
# node.sh ADDRESS SERVICES COMMAND...: the first process of the node's namespaces. It prepares them and runs the command.
set -euo pipefail
[ $$ = 1 ] || { echo "node.sh would change this machine: run it through make kubernetes" >&2; exit 2; }
address=$1 services=$2
shift 2

# The first line cuts the mounts off from the machine's. The kubelet needs them shared within the node.
mount --make-rprivate /
mount --make-rshared /
mount -t proc proc /proc
for dir in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs "$dir"; done

# These settings belong to the whole machine. The kubelet would change them, so it sees files with the values it wants.
private_setting() {
  [ -e "/proc/sys/$1" ] || return 0
  echo "$2" >"/run/${1##*/}"
  mount --bind "/run/${1##*/}" "/proc/sys/$1"
}
private_setting kernel/keys/root_maxbytes 25000000
private_setting kernel/keys/root_maxkeys 1000000
private_setting kernel/panic 10
private_setting kernel/panic_on_oops 1
private_setting vm/overcommit_memory 1
private_setting vm/panic_on_oom 0

# A bridge without a fixed MAC address would change it whenever a pod comes or goes.
ip -batch - <<END
link set lo up
link add pods address 02:00:00:00:00:01 up type bridge
address add $address/24 dev pods
route add $services dev pods
END
echo 1 | tee /proc/sys/net/ipv4/ip_forward >/proc/sys/net/bridge/bridge-nf-call-iptables

# Without exec, this shell stays to collect the orphans that containerd leaves.
"$@"
exit
