#!/bin/sh
# Runs a task's command in the folder job, in bash or in any POSIX shell. Usage: SHELL _shell.sh [RELEASE]
# The command calls the functions for pipes (see pipes.ts), so they must work whatever its options, variables and folder are.
# shellcheck disable=SC1091

_task_folder=$PWD _pipe_count=0

# LENGTH brief|patient. The commands of a pipe run in subshells, so those that fail leave their status in files, whose names begin with $_pipe.
_pipe_open() {
    _pipe_previous=$? _pipe_options=$- _pipe_length=$1 _pipe_manner=$2 _pipe_count=$((_pipe_count + 1))
    set +e
    # $$ is the same in all subshells, which may run side by side.
    { IFS=' ' read -r _pipe </proc/sys/kernel/random/uuid; } 2>/dev/null || _pipe=$$
    _pipe=$_task_folder/_pipes/$_pipe-$_pipe_count
}

# Restores `set -e` and $?.
_pipe_enter() {
    case $_pipe_options in *e*) set -e ;; esac
    return "$_pipe_previous"
}

# Waits for one byte, or for the end of the input.
_pipe_has_data() {
    # shellcheck disable=SC3045
    if [ -n "${BASH_VERSION:-}" ]; then read -r -d '' -n 1 _pipe_rest; else [ "$(command head -c 1 | command wc -c)" -ne 0 ]; fi
}

# WRITER. Reads what a command such as `head` has left, so that the writer can end with its own status. A writer that goes on and on is cut off.
_pipe_drain() {
    exec <&9 9<&- >/dev/null 2>&1
    _pipe_has_data || return
    if [ "$_pipe_manner" = patient ]; then command head -c 16777216; else command timeout 1 head -c 1048576; fi
    ! _pipe_has_data || : >>"$_pipe.cut-$1"
}

# STATUS POSITION HARMLESS_STATUS STATUS_IF_CUT_OFF
_pipe_leave() {
    # In the background, because the writer may have started a server that keeps the pipe open.
    [ "$2" -eq 1 ] || { _pipe_drain $(($2 - 1)) & } 9<&0
    # SIGPIPE gives 141. Python and others ignore that signal, and exit with a status of their own.
    if [ -e "$_pipe.cut-$2" ]; then
        command rm -f "$_pipe.cut-$2"
        if [ "$1" -eq 141 ] || [ "$1" -lt 128 ]; then set -- "$4" "$2" "$3"; fi
    fi
    # A failure that cannot be noted must not pass.
    [ "$1" -le "$3" ] || echo "$1" >|"$_pipe.failed-$2" || kill $$
}

# Returns the status of the last command that has failed. A crash goes before status 1, which can be a verdict.
_pipe_close() {
    _pipe_status=$?
    while [ "$_pipe_length" -gt 0 ]; do
        _pipe_file=$_pipe.failed-$_pipe_length _pipe_length=$((_pipe_length - 1))
        [ -e "$_pipe_file" ] || continue
        IFS=' ' read -r _pipe_failure <"$_pipe_file" || _pipe_failure=74
        [ "$_pipe_status" -gt 1 ] || _pipe_status=$_pipe_failure
        command rm -f "$_pipe_file"
    done
    case $_pipe_options in *e*) set -e ;; esac
    return "$_pipe_status"
}

# For a script with pipes that these functions cannot guard.
_use_pipefail() {
    # shellcheck disable=SC3040
    if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi
}

# PATH SHA256 GUARDED. Prints the file to source: the guarded form of a script, unless the task has changed the script.
_choose_script() {
    if [ "$(command sha256sum 2>/dev/null <"$1")" = "$2  -" ]; then printf %s "$_task_folder/$3"; else printf %s "$1"; fi
}

if [ -n "${BASH_VERSION:-}" ]; then
    # As in `sh`. Bash has the second one since 4.4.
    # shellcheck disable=SC3044
    shopt -s expand_aliases inherit_errexit 2>/dev/null
fi

export HOME="$PWD/_home"
cd job || exit
unset OLDPWD

if [ $# -gt 0 ]; then
    # The script of a tarball finds its folder by a variable that only bash sets.
    # shellcheck disable=SC2034,SC3028
    [ -n "${BASH_VERSION:-}" ] || BASH_SOURCE=$1/env.sh
    . "$1/env.sh" || {
        printf '\n%s\n' "the release's $1/env.sh could not be loaded"
        exit 74
    }
fi

set -e
. ../_command.sh
