#!/bin/sh
# Runs a command with a folder as its /tmp, without privileges. Usage: ownTmp.sh FOLDER COMMAND...
# What the folder already has are mount points: these entries of the real /tmp stay visible.
# shellcheck disable=SC2016,SC2086
folder=$1 ids="--map-user=$(id -u) --map-group=$(id -g)"
shift
mounts='for entry in "$0"/*; do [ ! -e "/tmp/${entry##*/}" ] || mount --rbind "/tmp/${entry##*/}" "$entry" || exit; done
mount --rbind "$0" /tmp && exec unshare "$@"'
# An automounter's later mounts, such as those of CVMFS, must still arrive.
options="--map-root-user --mount --propagation slave"
if unshare $options sh -c "$mounts" "$folder" $ids true 2>/dev/null; then
    exec unshare $options sh -c "$mounts" "$folder" $ids "$@"
fi
echo "jobs share this host's /tmp, because it allows no user namespace" >&2
exec "$@"
