#!/bin/sh
# Changes a bare copy of a git repository. The caller holds its lock. GIT... is git with its settings.
#
#     copy.sh update COPY URL --bare|--mirror GIT...
#     copy.sh tidy COPY GIT...
set -eu
verb=$1 copy=$2
shift 2

UNUSED_DAYS=180
COLLECT_DAYS=7
MAX_PACKS=50
# Running builds may need commits that their source has deleted.
GRACE=14.days.ago

is_older() { [ -n "$(find "$1" -mmin "+$(($2 * 1440))")" ]; }

is_readable() { git --git-dir="$copy" rev-list --all --no-walk >/dev/null 2>&1; }

# The copy is never there in part.
remove_copy() {
    rm -rf "$copy.gone"
    [ ! -e "$copy" ] || mv "$copy" "$copy.gone"
    rm -rf "$copy.gone"
}

fetch() {
    # A git that was killed has left these.
    find "$copy" -type f \( -name '*.lock' -o -path '*/objects/pack/tmp_*' \) -delete
    # The URL may differ from that of the clone. Every version of git syncs packs, but not single objects.
    set -- "$@" --git-dir="$copy" -c gc.auto=0 -c maintenance.auto=false -c fetch.unpackLimit=1 fetch -q --prune -- "$url"
    if [ "$kind" = --mirror ]; then
        "$@" '+refs/*:refs/*'
    else
        "$@" '+refs/heads/*:refs/heads/*' '+refs/tags/*:refs/tags/*'
    fi
}

update() {
    url=$1 kind=$2
    shift 2
    if [ -e "$copy" ]; then
        fetch "$@" && return
        status=$?
        if is_readable; then return "$status"; fi
    fi
    rm -rf "$copy.new"
    "$@" clone -q --template= "$kind" -- "$url" "$copy.new"
    touch "$copy.new/collected"
    find "$copy.new" -exec sync {} +
    remove_copy
    mv "$copy.new" "$copy"
}

is_collection_due() {
    [ -e "$copy/collected" ] || return 0
    days=$COLLECT_DAYS
    [ "$(find "$copy/objects/pack" -name '*.pack' | wc -l)" -le "$MAX_PACKS" ] || days=1
    is_older "$copy/collected" "$days"
}

tidy() {
    if is_older "$copy.used" "$UNUSED_DAYS"; then
        remove_copy
        rm -rf "$copy.new" "$copy.refs" "$copy.used"
        echo "removed, because no build has used it for $UNUSED_DAYS days"
    elif [ -d "$copy" ] && is_collection_due; then
        # First, so that a collection that fails is not repeated at once.
        touch "$copy/collected"
        # Git counts the grace from the time of an object's pack, not from when it became unreachable.
        find "$copy/objects/pack" -name '*.pack' -exec touch {} +
        # Bitmaps would need more memory than the store has for a large source.
        "$@" --git-dir="$copy" -c pack.threads=1 -c pack.windowMemory=16m -c repack.writeBitmaps=false gc -q --prune="$GRACE"
    fi
}

"$verb" "$@"
