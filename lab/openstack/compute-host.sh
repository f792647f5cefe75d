#!/bin/bash
# The namespaces of one compute host: compute-host.sh NAME STATE READY-FILE machine|own
# Runs in new namespaces (mount, UTS, and with "own" also network) and keeps them open.
set -euo pipefail
name=$1 state=$2 ready=$3 network=$4
hostname "$name"
# libvirt and sudo often resolve the host's own name. Without an entry each attempt takes ten seconds.
printf '127.0.0.1 localhost %s\n' "$name" >"$state/hosts"
mount --bind "$state/hosts" /etc/hosts
if [ "$network" = own ]; then
  ip link set lo up
  # /sys shows the network devices of the namespace in which it was mounted, so mount it again, with the cgroups.
  mkdir -p "$state/cgroup"
  mount --rbind /sys/fs/cgroup "$state/cgroup"
  mount -t sysfs sysfs /sys
  mount --rbind "$state/cgroup" /sys/fs/cgroup
  umount -R "$state/cgroup" || umount -l "$state/cgroup"
fi
# libvirt's LXC driver fails with cgroup v1 if an empty v2 hierarchy is also mounted.
if [ -d /sys/fs/cgroup/memory ] && mountpoint -q /sys/fs/cgroup/unified; then umount /sys/fs/cgroup/unified; fi
# The first container would create the parent of all containers' cgroups, and one that starts at the same moment can fail.
cpuset=/sys/fs/cgroup/cpuset
if [ -f "$cpuset/cpuset.mems" ]; then
  mkdir -p "$cpuset/machine"
  for file in cpuset.cpus cpuset.mems; do cat "$cpuset/$file" >"$cpuset/machine/$file"; done
fi
# Instances weigh as much as the lab's registered hosts (supervise.sh).
if [ -f /sys/fs/cgroup/cpu/cpu.shares ]; then
  mkdir -p /sys/fs/cgroup/cpu/machine
  echo 4096 >/sys/fs/cgroup/cpu/machine/cpu.shares
fi
# libvirt has fixed paths, and each host runs its own libvirt.
mkdir -p /run/libvirt /var/lib/libvirt /var/log/libvirt "$state"/libvirt/{etc,run,lib,log}
mount --bind "$state/libvirt/etc" /etc/libvirt
mount --bind "$state/libvirt/run" /run/libvirt
mount --bind "$state/libvirt/lib" /var/lib/libvirt
mount --bind "$state/libvirt/log" /var/log/libvirt
touch "$ready"
exec sleep infinity
