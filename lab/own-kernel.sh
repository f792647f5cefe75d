#!/bin/bash
# A host that runs on User-mode Linux, which its tree contains.
#
#     own-kernel.sh install HOST-DIRECTORY SIZE [DATA-SIZE]   makes its disks; needs a mount namespace of its own
#     own-kernel.sh boot HOST-DIRECTORY                       runs it until it is off; supervise.sh calls this
set -euo pipefail
verb=$1 h=$2
shift 2

install_system() {
  local root=$h/root modules
  mount -t overlay overlay -o "lowerdir=$(readlink -f "$h/base"),upperdir=$h/upper,workdir=$h/work,index=off" "$root"
  # What only containers need.
  find "$root/etc/systemd" "$root/usr/local/sbin" -name 'lab-cgroups*' -delete
  sed -i '/^force-unsafe-io$/d' "$root"/etc/dpkg/dpkg.cfg.d/*
  sed -i 's/^Name=host0$/Name=eth0/' "$root/etc/systemd/network/10-host0.network"
  # With it, a login waits for a running `daemon-reload`, which can take half a minute on this kernel.
  sed -i /pam_systemd/d "$root/etc/pam.d/common-session"
  mkdir -p "$root/usr/lib/modules"
  for modules in "$root"/usr/lib/uml/modules/*; do
    mv "$modules" "$root/usr/lib/modules"
    chroot "$root" depmod "$(basename "$modules")"
  done
  echo '/dev/ubda / ext4 defaults 0 1' >"$root/etc/fstab"
  if [ -n "${2:-}" ]; then
    mke2fs -q -t ext4 -L data "$h/data.img" "$2"
    mkdir "$root/data"
    echo 'LABEL=data /data ext4 defaults,nofail 0 2' >>"$root/etc/fstab"
  fi
  mke2fs -q -t ext4 -d "$root" "$h/disk.img" "$1"
  umount "$root"
  rm -rf "${h:?}"/{upper,work,data,root}
}

# - It signals its whole process group when it ends, so it gets a session of its own.
# - Each system call is a switch between two of its processes, which is faster on one processor.
# - For a reboot, it would run itself again by its name, with the old options. Under this name, it ends instead.
run_kernel() {
  TMPDIR=$h/memory exec setsid taskset -c "$(($(ps -o psr= $$)))" \
    bash -c 'exec -a lab-kernel "$0" "$@"' "$h/base/usr/bin/linux.uml" "$@"
}

boot() {
  local tap=vb-$LAB_MACHINE disks=("ubda=$h/disk.img") mac options
  if [ -f "$h/data.img" ] && [ -z "${LAB_WITHOUT_DATA_DISK:-}" ]; then disks+=("ubdb=$h/data.img"); fi
  mac=02$(md5sum <<<"$h" | cut -c1-10 | sed 's/../:&/g')
  ip tuntap add "$tap" mode tap
  # A bridge takes the lowest address of its ports, and the other hosts have cached its present one.
  ip link set "$tap" address "fe${mac#02}" master "$LAB_BRIDGE" up
  # The host's memory is a file here, which must allow execution.
  mkdir -p "$h/memory"
  mount -t tmpfs -o size=3G memory "$h/memory"
  while :; do
    echo "$(date +%T) $(basename "$h"): power on"
    # After a power cut, debugfs may refuse the disk until its journal has been replayed.
    e2fsck -p -E journal_only "$h/disk.img" || true
    read -ra options <<<"$(debugfs -c -R 'cat /etc/kernel/cmdline' "$h/disk.img")"
    # With the newer network driver `vec`, large transfers stall.
    run_kernel mem=2G "${disks[@]}" root=/dev/ubda ro "uml_dir=$h/memory" "eth0=tuntap,$tap,$mac" \
      con=null con0=null,fd:1 ssl=null "${options[@]}" </dev/null &
    echo $! >"$h/kernel.pid"
    wait $! || true
    [[ $(tail -n 20 "$h/console.log") == *'reboot: Restarting system'* ]] || break
  done
}

case $verb in
install) install_system "$@" ;;
boot) boot ;;
esac
