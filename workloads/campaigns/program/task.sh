#!/bin/sh
# Runs one attempt of a task in its sandbox on a worker. The manager writes _steps.sh, which calls these functions. It follows the file
# _log, and fetches the folder _out at the end.
# shellcheck disable=SC1091

# A worker gives a task its own process group only after starting it, which fails if the task is quicker (work_queue_process.c). It could
# then not kill the task, and would wait for its end.
if ! kill -0 -$$ 2>/dev/null && command -v setsid >/dev/null; then exec setsid sh _task.sh; fi

exec >>_log 2>&1
mkdir -p _out _pipes results logs || exit

# A worker that is leaving takes no new job. This process fills the place, and the manager submits the job again when it reads the line.
if [ -e "${WORKER_LEAVE_FILE:-}" ]; then
    : >_declined
    echo "${PWD##*/} was declined by a worker that is leaving"
    # Makes the worker send the log now.
    kill -CHLD "$PPID"
    exec sleep 2147483647
fi

_fail() {
    printf '\n%s\n' "$2"
    exit "$1"
}

# VARIABLE FILE
_use_credential() {
    chmod 600 "$2" || exit
    export "$1=$PWD/$2"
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
    _has_digest "$1" "$2" || _fail 74 "the input $1 is damaged: it does not have its recorded digest"
}

# FILE... Replaces links to the worker's cache, which all its tasks share, with copies. Each link goes first, so that it does not count
# towards the task's disk.
_make_private() {
    for _file; do
        if [ -x "$_file" ]; then _mode=+x; else _mode=; fi
        # shellcheck disable=SC2094
        { rm -f "$_file" && cat >"$_file"; } <"$_file" && { [ -z "$_mode" ] || chmod "$_mode" "$_file"; } ||
            _fail 74 "$_file could not be copied into the task's folder"
    done
}

# TARBALL FOLDER. The tarball is a link to the worker's cache too, so the command must not find it.
_unpack_release() {
    mkdir -p "$2"
    tar -xzf "$1" --strip-components=1 -C "$2" || _fail 74 "the release could not be unpacked; diskMiB must cover it"
    rm -f "$1"
}

# SHELL [RELEASE]. Only the command gets the release's environment, whose libraries could break the transfers.
_run_command() {
    _shell=$1
    shift
    # shellcheck disable=SC2028
    if [ "$_shell" = sh ] || ! command -v bash >/dev/null; then
        sh _shell.sh "$@"
    elif [ "$(echo '\t')" = '\t' ]; then
        bash _shell.sh "$@"
    else
        # Commands that were written for dash expect `echo` to interpret backslashes.
        bash -O xpg_echo _shell.sh "$@"
    fi
    _status=$?
}

# REPORT. A command that crashes before it writes its report has no verdict.
_read_verdict() {
    [ $_status -eq 1 ] && [ -s "$1" ] || return 0
    : >_out/_differs
    _status=0
}

# FILE NAME
_collect() {
    [ -f "$1" ] || return 0
    if [ -L "$1" ]; then cp -L "$1" "_out/$2" && rm "$1"; else mv "$1" "_out/$2"; fi || exit
}

_require_success() {
    [ $_status -eq 0 ] || exit $_status
}

# TEST NAME DESCRIPTION
_require_result() {
    test "$1" "_out/$2" || _fail 74 "the command succeeded, but left no result in $3"
}

# TASK
_note_undeclared() {
    for _file in "results/$1"[!0-9]*; do
        [ ! -e "$_file" ] || echo "$_file" >>_out/_undeclared
    done
}

. ./_steps.sh
