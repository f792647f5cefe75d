/** Shell functions that run beside a worker, whose process id is in `$worker`. They need only sh, sleep, ls and grep. */
import { OUT_OF_MEMORY } from "../../../programs/service/jobNotices";

/** Time beyond `idleSec` after which a worker without a connection should have exited. */
export const HUNG_SEC = 20;

/** `family PID…` prints `PID TASK PAGES` for each descendant of the worker. TASK is its ancestor among the worker's children. */
const FAMILY = `family() (
  known=
  for pid; do
    { read -r line <"/proc/$pid/stat"; } 2>/dev/null || continue
    set -- \${line##*) }
    # The name of a process may contain a line break.
    case $2:\${22} in :*|*:|*[!0-9:]*|*:*:*) continue ;; esac
    eval "parent_$pid=$2 pages_$pid=\${22}"
    known="$known $pid"
  done
  for pid in $known; do
    parent=$pid
    while task=$parent; eval "parent=\\$parent_$task"; [ -n "$parent" ] && [ "$parent" != $worker ]; do :; done
    [ -z "$parent" ] || eval "echo $pid $task \\$pages_$pid"
  done
)`;

/**
 * `guard_memory MIB` ends the largest task shortly before the worker's container runs out of memory. Mesos would end the whole container,
 * and the manager would give the task to the next worker without counting a failure, for ever.
 *
 * The less memory is free, the more often it looks, as if tasks could take 2 MiB in a millisecond. A task that is faster ends its worker,
 * and is caught on another. The files are those of the kernel's cgroup-v1/memory.rst and cgroup-v2.rst; amounts are in MiB.
 */
const GUARD_MEMORY = `find_limit() {
  group=
  while IFS=: read -r _ controllers path; do
    case ,$controllers, in
      *,memory,*) group=/sys/fs/cgroup/memory$path file=memory.limit_in_bytes; break ;;
      ,,) group=/sys/fs/cgroup$path file=memory.max ;;
    esac
  done </proc/self/cgroup
  # The limit may be on a parent, and an image may have its own group as the root.
  while case $group in /sys/fs/cgroup*) ;; *) false ;; esac; do
    bytes=; read -r bytes <"$group/$file"
    case $bytes in ''|max) ;; *) limit=$((bytes >> 20)); [ $limit -gt $(($1 + 256)) ] || return 0 ;; esac
    group=\${group%/*}
  done
  return 1
}
measure() {
  free=$((limit - reserve))
  while read -r name bytes; do
    case $name in
      rss|anon) free=$((free - (bytes >> 20))) ;;
      shmem) free=$((free - (bytes >> 20))); break ;;
    esac
  done <"$group/memory.stat"
}
can_swap() {
  grep -q '^SwapFree: *[0-9]\\{6,\\}' /proc/meminfo || return 1
  ! grep -qsx 0 "$group/memory.swappiness" "$group/memory.swap.max" &&
    ! grep -qsxF -f "$group/$file" "$group/memory.memsw.limit_in_bytes"
}
end_largest_task() {
  members=
  for list in "$group/cgroup.procs" "$group"/*/cgroup.procs; do
    while read -r pid; do members="$members $pid"; done <"$list"
  done
  set -- $(family $members)
  all=$* most=0 largest= victims=
  while [ $# -gt 0 ]; do
    eval "sum=\\$((sum_$2 += $3))"
    [ $sum -le $most ] || most=$sum largest=$2
    shift 3
  done
  set -- $all
  while [ $# -gt 0 ]; do
    [ $2 != "$largest" ] || victims="$victims $1"
    shift 3
  done
  [ -n "$victims" ] || return 0
  kill -STOP $victims
  message="${OUT_OF_MEMORY} the task was ended, because it was the largest on a worker that had used up its $size MiB"
  for pid in $victims; do
    # While a command with redirections runs, dash keeps its own output in these descriptors. Its script is there too, read-only.
    saved=; [ ! /proc/$pid/exe -ef /bin/dash ] || saved="10 11 12"
    for fd in 2 $saved; do
      log=/proc/$pid/fd/$fd
      [ -f $log ] && grep -q '^flags:.*[12]$' /proc/$pid/fdinfo/$fd || continue
      grep -qxF "$message" $log || printf '\\n%s\\n' "$message" >>$log
    done
  done
  # The group also has processes that the task has started meanwhile.
  kill -KILL $victims -$largest
  echo "$message"
}
guard_memory() {
  size=$1
  find_limit $size || return
  reserve=$((limit < 512 ? limit / 8 : 64))
  while kill -0 $worker; do
    measure
    if [ $free -le 0 ]; then
      if can_swap; then sleep 1; else (end_largest_task); fi
      # The kernel needs a moment to free the memory.
      for _ in 1 2 3 4 5 6 7 8 9 10; do measure; [ $free -le 0 ] || break; sleep 0.1; done
    fi
    ms=$((free < 40 ? 20 : free > 1998 ? 999 : free / 2))
    sleep 0.$((ms / 100))$((ms / 10 % 10)) || return
  done
}`;

/**
 * `guard_connection SECONDS` sends USR1 to the script if the worker is stopped, or has no TCP connection, for so long. A sound worker exits
 * by itself then. Asking the manager would not do: one that is busy neither answers nor reports to the catalog.
 */
const GUARD_CONNECTION = `has_connection() {
  inodes=
  for pid; do
    for word in $(ls -l /proc/$pid/fd); do
      case $word in socket:*) word=\${word#*[[]}; inodes="$inodes|\${word%]}" ;; esac
    done
  done
  # 01 is the state ESTABLISHED, and the tenth column has the inode.
  [ -n "$inodes" ] && grep -qsE "^ *[0-9]+:( [^ ]+){2} 01( +[^ ]+){5} +(\${inodes#|}) " /proc/net/tcp /proc/net/tcp6
}
is_in_touch() {
  [ -r /proc/net/tcp ] && [ -r /proc/$worker/fd ] || return 0
  ! grep -q '^State:.T' /proc/$worker/status || return 1
  has_connection $worker && return
  # The program may be a script that has started the worker.
  family $(cd /proc && echo [0-9]*) | { while read -r pid _; do has_connection $pid && exit; done; false; }
}
guard_connection() {
  silent=0
  while sleep 5 && kill -0 $worker; do
    if is_in_touch; then silent=0; else silent=$((silent + 5)); fi
    [ $silent -le $1 ] || { kill -USR1 $$; return; }
  done
}`;

export const WATCHDOGS = [FAMILY, GUARD_MEMORY, GUARD_CONNECTION].join("\n");
