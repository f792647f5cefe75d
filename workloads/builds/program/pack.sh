#!/bin/sh
# Git's daemon runs this in place of "git pack-objects ...", which it gets as its arguments. Packing a large repository takes half of the
# store's memory, so one runs at a time. The pack goes through a file, so that a slow client does not hold up the others.
set -eu
mirror=${0%/*}
pack=$(mktemp "$mirror/.pack-XXXXXX")
# shellcheck disable=SC2094
exec 3>"$pack" 4<"$pack"
rm "$pack"
flock "$mirror/.packing" "$@" >&3
exec cat <&4
