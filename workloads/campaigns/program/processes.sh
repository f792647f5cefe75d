#!/bin/sh
# Measures a task's processes, and ends those that its command leaves behind, which Mesos would do only with the worker.
# Without /proc, these functions do nothing.
# Every process of the command inherits $_mark and the folder _pipes as descriptor 7, so that one is found even after it has left the
# process group. A process may drop either, and Linux shows no environment while a process is starting another program.
# shellcheck disable=SC2154

# Sets $_left to the ids of the command's processes. Fails if there are none.
_find_leftovers() {
    _left=
    for _path in $(grep -lsF "$_mark" /proc/[0-9]*/environ); do
        _path=${_path#/proc/}
        _left="$_left ${_path%/*}"
    done
    for _path in /proc/[0-9]*/fd/7; do
        # shellcheck disable=SC3013
        [ "$_path" -ef _pipes ] || continue
        _path=${_path#/proc/}
        case "$_left " in *" ${_path%%/*} "*) ;; *) _left="$_left ${_path%%/*}" ;; esac
    done
    [ -n "$_left" ]
}

# A process may start another one while it is being killed.
_kill_leftovers() {
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        _find_leftovers || return 0
        # shellcheck disable=SC2086
        kill -KILL $_left 2>/dev/null
    done
}

# FILE. Prints what changes while a leftover works on it: its size, and the processor time of those that have it open for writing.
_describe_writers() {
    for _pid in $_left; do
        for _link in "/proc/$_pid/fd"/*; do
            # shellcheck disable=SC3013
            [ "$_link" -ef "$1" ] && grep -qs '^flags:.*[12]$' "/proc/$_pid/fdinfo/${_link##*/}" || continue
            wc -c <"$1"
            sed 's/.*) //' "/proc/$_pid/stat" | cut -d ' ' -f 12,13
        done
    done 2>/dev/null
}

# RESULT. A helper such as `tee >(gzip >{output})` ends shortly after its command, and the result is incomplete until then.
_wait_for_leftovers() {
    for _pause in 0.02 0.1 0.4 1.5; do
        sleep $_pause
        _find_leftovers || return 0
    done
    _previous='' _rounds=0
    while _writers=$(_describe_writers "$1") && [ "$_writers" != "$_previous" ]; do
        [ $((_rounds += 1)) -le 300 ] || _fail 74 "a background process is still writing {output}; end the command with \`wait\`"
        _previous=$_writers
        sleep 2
        _find_leftovers || return 0
    done
    printf '\n%s\n' "the processes that the command has left in the background are ended now"
}

# RESULT
_end_leftovers() {
    _find_leftovers || return 0
    [ "$_status" -gt 1 ] || _wait_for_leftovers "$1"
    _kill_leftovers
}

# Sets $_kib to the memory that the command's processes use together, or to the most that one of them has ever used.
_measure_memory() {
    _files='' _sum=0 _kib=0
    _find_leftovers
    for _pid in $_left; do _files="$_files /proc/$_pid/status"; done
    # shellcheck disable=SC2086,SC2046
    set -- $(grep -hsE '^Vm(HWM|RSS):' $_files </dev/null)
    while [ $# -ge 3 ]; do
        if [ "$1" = VmRSS: ]; then _sum=$((_sum + $2)); else _kib=$(($2 > _kib ? $2 : _kib)); fi
        shift 3
    done
    _kib=$((_sum > _kib ? _sum : _kib))
}

_measure_disk() {
    _kib=$(du -skc . ${WORKER_TMP:+"$WORKER_TMP"} 2>/dev/null)
    _kib=${_kib%?total}
    _kib=$((${_kib##*[!0-9]} + 0))
}

# PID. Runs in a session of its own, so that it can clean up after a task that is killed. It looks ever more rarely, because a host has many.
_watch() {
    _round=0 _pause=0.3 _most_memory=0 _most_disk=0
    while sleep $_pause; kill -0 "$1"; do
        _round=$((_round + 1)) _pause=$((_round < 5 ? _round : 5))
        if [ $_round -le 4 ] || [ $((_round % 3)) -eq 0 ]; then
            _measure_memory
            # Each note goes to the manager, so small steps are left out.
            [ $_kib -le $((_most_memory * 51 / 50)) ] || _note memKiB $((_most_memory = _kib))
        fi
        if [ $_round -eq 3 ] || [ $((_round % 12)) -eq 0 ]; then
            _measure_disk
            [ $_kib -le $((_most_disk * 51 / 50)) ] || _note diskKiB $((_most_disk = _kib))
        fi
    done
    _kill_leftovers
}

_start_watcher() {
    [ -e /proc/$$/stat ] && command -v setsid >/dev/null || return 0
    setsid sh _task.sh watch $$ >/dev/null 2>&1 &
    _watcher=$!
}

_stop_watcher() {
    [ -n "${_watcher:-}" ] || return 0
    { kill -KILL "$_watcher" "-$_watcher"; wait "$_watcher"; } 2>/dev/null
    _watcher=
}
