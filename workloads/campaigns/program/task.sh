#!/bin/sh
# Runs one attempt of a task in its sandbox, which stageScript.ts describes. _steps.sh calls these functions.
# shellcheck disable=SC1091,SC2154

# WORD [VALUE]. For report.py.
_note() {
    echo "$*" >>_report
}

_fail() {
    printf '\n%s\n' "$2"
    exit "$1"
}

# Fills the place until the worker has left. The manager submits the task again when it reads the note.
_decline() {
    : >_declined
    _note declined
    # Makes the worker send the note now.
    kill -CHLD "$PPID"
    exec sleep 2147483647
}

# ENVIRONMENT SIZE. A worker of the framework that does not suit the task makes room for a new one.
_accept_site_worker() {
    # It has another image, environment or volumes.
    [ -z "$1" ] || [ "${WORKER_ENVIRONMENT:-$1}" = "$1" ] || : >>"$WORKER_LEAVE_FILE"
    [ ! -e "$WORKER_LEAVE_FILE" ] || _decline
    # It is too large. It still runs its first task, or its successors could all leave for the same one.
    if [ "${WORKER_SIZE:-}" != "$2" ]; then
        : >>"$WORKER_LEAVE_FILE"
        [ ! -e "$WORKER_LEAVE_FILE.used" ] || _decline
    fi
    : >"$WORKER_LEAVE_FILE.used"
    # If Mesos ends the worker, the manager asks the framework why. So it needs this note now.
    _note worker "${WORKER_ID:-}"
    kill -CHLD "$PPID"
}

# ENVIRONMENT SIZE [HOST...]. Begins unless the worker is leaving, or is on one of these hosts.
_accept_worker() {
    [ -z "${WORKER_LEAVE_FILE:-}" ] || _accept_site_worker "$1" "$2"
    shift 2
    { read -r _node </proc/sys/kernel/hostname; } 2>/dev/null || _node=$(uname -n)
    _note node "$_node"
    # Work Queue cannot keep one task off a host, so a retry steps back by itself.
    case " $* " in *" $_node "*)
        _note elsewhere
        exit 0
        ;;
    esac
}

# SECONDS SETTING PATH...
_wait_for() {
    _limit=$1 _setting=$2 _deadline=$(($(date +%s) + $1))
    shift 2
    for _path; do
        until [ -e "$_path" ]; do
            [ "$(date +%s)" -lt $_deadline ] ||
                _fail 75 "$_path is not visible on $(uname -n) after $_limit s (requires.onWorkers.$_setting)"
            sleep 1
        done
    done
}

# FILE SHA256
_has_digest() {
    [ "$(sha256sum <"$1")" = "$2  -" ]
}

# FILE SHA256
_check_input() {
    _has_digest "$1" "$2" || _fail 74 "the input ${1#job/} is damaged: it does not have its recorded digest"
}

# FILE... Replaces links to the worker's cache, which all its tasks share, with copies. Each link goes first, so that it does not count
# towards the task's disk.
_make_private() {
    for _file; do
        if [ -x "$_file" ]; then _mode=+x; else _mode=; fi
        # shellcheck disable=SC2094
        { rm -f "$_file" && cat >"$_file"; } <"$_file" && { [ -z "$_mode" ] || chmod "$_mode" "$_file"; } ||
            _fail 74 "${_file#job/} could not be copied into the task's folder"
    done
}

# TARBALL FOLDER
_unpack_release() {
    mkdir -p "$2"
    tar -xzf "$1" --strip-components=1 -C "$2" || _fail 74 "the release could not be unpacked; diskMiB must cover it"
    rm -f "$1"
}

# FOLDER
_has_entries() {
    for _entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
        [ ! -e "$_entry" ] && [ ! -L "$_entry" ] || return 0
    done
    return 1
}

# A worker of the framework has its own /tmp, which is $WORKER_TMP. The last task may have been killed, so the next one empties it.
_empty_tmp() {
    [ -n "${WORKER_TMP:-}" ] && _has_entries "$WORKER_TMP" || return 0
    chmod -R u+rwX "$WORKER_TMP" 2>/dev/null
    rm -rf "${WORKER_TMP:?}"/* "$WORKER_TMP"/.[!.]* "$WORKER_TMP"/..?*
}

# CORES MEMORY DISK GPUS. Work Queue has set these to the size of the worker, which may be larger.
_describe_size() {
    export CORES="$1" MEMORY="$2" DISK="$3" GPUS="$4"
    for _library in OMP OPENBLAS VECLIB MKL NUMEXPR; do export "${_library}_NUM_THREADS=$1"; done
}

# RESULT. Only the command gets the release's environment, whose libraries could break the transfers.
_run_command() {
    _start_watcher
    # `kill 0` is meant for the command's own processes.
    trap : HUP INT QUIT TERM USR1 USR2
    export "${_mark?}"
    # shellcheck disable=SC2028
    if [ "${_shell:-}" = sh ] || ! command -v bash >/dev/null; then
        sh _shell.sh ${_release:+"$_release"}
    elif [ "$(echo '\t')" = '\t' ]; then
        bash _shell.sh ${_release:+"$_release"}
    else
        # Commands that were written for dash expect `echo` to interpret backslashes.
        bash -O xpg_echo _shell.sh ${_release:+"$_release"}
    fi 7<_pipes
    _status=$?
    # When the kernel has killed a process for the memory limit, Mesos is about to end the worker. It must not take another task first.
    [ $_status -eq 0 ] || [ -z "${WORKER_ID:-}" ] || sleep 3
    unset "${_mark%%=*}"
    trap - HUP INT QUIT TERM USR1 USR2
    _end_leftovers "job/$1"
    _stop_watcher
    # The worker cannot delete what is in a read-only folder.
    for _folder in job/*/ job/.[!.]*/ _home/*/ _home/.[!.]*/; do
        [ -d "$_folder" ] && [ "$_folder" != job/results/ ] || continue
        chmod -R u+rwX job _home 2>/dev/null
        break
    done
    _measure_disk
    _note diskKiB "$_kib"
}

# REPORT. A command that crashes before it writes its report has no verdict.
_read_verdict() {
    [ $_status -eq 1 ] && [ -s "job/$1" ] || return 0
    _note differs
    _status=0
}

# FILE NAME [FILE NAME]... One result may be a link to another.
_collect() {
    _is_file=yes
    for _file; do
        if [ -z "$_is_file" ]; then _is_file=yes && continue; fi
        _is_file=
        [ -L "job/$_file" ] && [ -f "job/$_file" ] || continue
        cp -L "job/$_file" _copy && mv -f _copy "job/$_file" || exit
    done
    while [ $# -gt 0 ]; do
        [ ! -f "job/$1" ] || mv "job/$1" "_out/$2" || exit
        shift 2
    done
}

_require_success() {
    # Docker lets a worker live on when the kernel has killed a process for the memory limit.
    [ $_status -ne 137 ] || _fail 137 "it was killed, perhaps because it exceeded resources.memMiB"
    [ $_status -eq 0 ] || exit $_status
}

# TEST NAME DESCRIPTION
_require_result() {
    test "$1" "_out/$2" || _fail 74 "the command succeeded, but left no result in $3"
}

_note_undeclared() {
    for _file in "job/results/$_task"[!0-9]*; do
        [ ! -e "$_file" ] || _note undeclared "${_file#job/}"
    done
}

_finish() {
    if [ -n "${_watcher:-}" ]; then
        _kill_leftovers
        _stop_watcher
    fi
    _send_large_results
    # For helpers that have dropped their environment.
    trap '' TERM
    kill -TERM -$$ 2>/dev/null
}

_mark="MESOS_CAMPAIGN_TASK=$PWD:${2:-$$}:"
if [ "${1:-}" = watch ]; then
    _watch "$2"
    exit
fi

# A worker gives a task its own process group only after starting it, which fails if the task is quicker (work_queue_process.c). It could
# then not kill the task, and would wait for its end.
if ! kill -0 -$$ 2>/dev/null && command -v setsid >/dev/null; then exec setsid sh _task.sh; fi

exec >>_log 2>&1
mkdir -p _home _out _pipes job/results || exit
_empty_tmp
_attempt_url=${MESOS_CAMPAIGN_URL:-}
unset MESOS_CAMPAIGN_URL
trap _finish EXIT
. ./_steps.sh
