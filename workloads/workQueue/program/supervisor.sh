#!/bin/sh
# Runs a worker in the task's sandbox, which Mesos removes later. task.ts puts its constants in front of this text.
mesos_task=$1 life=$2 workspace=$3 incompatible=$4 patience=$5 delay=$6 own_password=$7
shift 7
trap 'echo $? >.status; kill -USR2 $mesos_task 2>/dev/null' EXIT

# A campaign's tasks require this feature of its own workers (admission.py).
if [ -n "$own_password" ]; then
    chmod go= . 2>/dev/null
    digest=$(sha256sum <"$own_password") || exit "$NO_PASSWORD_STATUS"
    set -- "$@" --feature "${digest%% *}"
fi

[ -d "${WORKER_HOST_CACHE:-}" ] && [ -w "$WORKER_HOST_CACHE" ] || unset WORKER_HOST_CACHE

# Only the agent knows the worker's version. A rejected worker would exit with 0 and no message.
if [ -n "$incompatible" ]; then
    version=$("$1" --version 2>/dev/null </dev/null)
    case $version in
    *" version 8.0.0 "*"Debian build"*) release=$DEBIAN ;;
    *) release=${version#* version } && release=${release%% *} && release=${release%.*} ;;
    esac
    case " $incompatible " in *" $release "*)
        echo "this worker does not fit its manager: $version" >&2
        exit "$INCOMPATIBLE_STATUS"
        ;;
    esac
fi

# A campaign's worker has a /tmp of its own. Mesos has mounted it, unless the agent lacks the isolator filesystem/linux.
if [ "${WORKER_TMP:-}" = tmp ]; then
    WORKER_TMP=$PWD/tmp
    mkdir -p tmp || exit
    # shellcheck disable=SC3013
    [ tmp -ef /tmp ] || set -- /bin/sh -c "$OWN_TMP" own-tmp "$WORKER_TMP" "$@"
fi

# Sets $folders. A job has one until the manager has fetched its result (work_queue_process.c, vine_process.c).
list_jobs() {
    folders=
    for folder in worker-*/t.* workspace/task.* workspace/func.* workspace/worker-*/task.* workspace/worker-*/func.*; do
        [ ! -d "$folder" ] || [ -e "$folder/_declined" ] || folders="$folders $folder"
    done
}

# FOLDER. Work Queue cannot close a worker to new jobs. A suspended job fills its place, and returns to the queue when the worker has left.
suspend_job() {
    case "$suspended " in *" $1 "*) return ;; esac
    # A campaign's job declines by itself.
    [ ! -e "$1/_task.sh" ] || return
    for process in /proc/[0-9]*; do
        # shellcheck disable=SC3013
        [ "$process/cwd" -ef "$1" ] || continue
        kill -STOP "-${process#/proc/}" "${process#/proc/}"
        suspended="$suspended $1"
        echo "process ${process#/proc/} of the new job ${1##*/} is suspended"
    done
}

wait_for_notice() {
    IFS=. read -r born _ </proc/uptime
    while [ ! -e "$WORKER_LEAVE_FILE" ] && sleep 2 && kill -0 "$mesos_task"; do
        IFS=. read -r now _ </proc/uptime
        [ -z "$life" ] || [ $((now - born)) -lt "$life" ] || : >>"$WORKER_LEAVE_FILE"
    done
}

# An eviction ends its task.
wait_for_jobs() {
    list_jobs
    begun=$folders busy=$folders suspended=''
    echo "the worker is leaving; jobs to finish:${begun:- none}"
    while [ -n "$busy" ] && kill -0 "$mesos_task"; do
        sleep 1
        list_jobs
        busy=
        for job in $folders; do
            case "$begun " in *" $job "*) busy=yes ;; *) suspend_job "$job" ;; esac
        done
    done
}

leave_when_due() {
    wait_for_notice
    wait_for_jobs
    : >.left
    kill -TERM "$worker"
    # The worker waits for jobs that it fails to kill.
    sleep 30
    kill -KILL "$worker"
}

# The worker's program may be a script, so any process of this session can have the connection.
is_in_touch() {
    ! grep -q '^State:.T' "/proc/$worker/status" || return
    read -r _ _ _ _ _ session _ </proc/$$/stat
    inodes=$(grep -lsE "\) . [0-9]+ [0-9]+ $session " /proc/[0-9]*/stat | while read -r file; do
        ls -l "${file%stat}fd"
    done | grep -o 'socket:.[0-9]*' | tr -cd '0-9\n')
    # 01 is the state ESTABLISHED.
    [ -n "$inodes" ] && grep -hsE '^ *[0-9]+:( [^ ]+){2} 01 ' /proc/net/tcp /proc/net/tcp6 | grep -qwF "$inodes"
}

# Sends USR1 to the script if the worker is stopped, or has no TCP connection, for too long. A sound worker exits by itself then.
# Asking the manager would not do: one that is busy neither answers nor reports to the catalog.
guard_connection() {
    silent=0
    [ -r /proc/net/tcp ] || return
    # The kernel takes milliseconds to list its connections, so a sound worker is checked rarely.
    while [ $silent -le "$patience" ]; do
        sleep $((silent == 0 ? 30 : 5)) && kill -0 "$worker" || return
        if is_in_touch; then silent=0; else silent=$((silent + 5)); fi
    done
    kill -USR1 $$
}

echo "the worker's log is worker.log"
{
    [ "$delay" = 0 ] || sleep "$delay"
    exec "$@" -s "$workspace"
} >worker.log 2>&1 &
worker=$!
trap 'kill -KILL $worker $leaver; echo "the worker hangs: it has had no contact with a manager for $patience s" >&2; exit $HUNG_STATUS' USR1
guard_connection >/dev/null 2>&1 &
leave_when_due >leaving.log 2>/dev/null &
leaver=$!
wait $worker
status=$?
kill $leaver 2>/dev/null

if [ -e .left ]; then
    echo "the worker has left; see leaving.log"
    exit 0
fi
if [ $status -eq 0 ] && grep -q "^connected to manager" worker.log; then exit 0; fi
tail -n 4 worker.log >&2
if [ $status -eq 0 ]; then
    echo "the worker has never reached its manager" >&2
    exit "$NO_MANAGER_STATUS"
fi
exit $status
