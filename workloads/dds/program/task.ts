/** A DDS agent as a Mesos task. */
import { SERVICE_LABEL } from "../../../clients/mesos/tasks";
import { killPolicy } from "../../../clients/scheduler";
import { containerInfo } from "../../../programs/service/containers";
import type { TaskDescription } from "../../../programs/service/framework";
import type { SessionSpec } from "./settings";

/** An agent needs up to six seconds to end its user tasks and to remove its message queues. */
const GRACE_SEC = 15;
const KEY = "DDS_PACKAGE_KEY";

/** Exit statuses of agents that cannot start. */
const STATUS = { noSharedMemory: 72, noPackage: 73 } as const;

/**
 * Creates a directory for each agent, because a scout that was killed leaves a lock behind. The directory's name is the task's id, by which
 * the framework recognizes the agents that the commander lists.
 *
 * bash downloads the package, so that the hosts need no HTTP client. The key is neither an argument nor part of the address, which other
 * users could read. Nor is its variable of the type SECRET: Mesos passes those in the arguments of the executor.
 *
 * Finally, the scout replaces the shell, so that it receives the signal to end and removes its message queues. The queues of scouts that
 * were killed are removed here. Input queues are recognized by the process id in their name, which is ambiguous in a process namespace.
 * Output queues are named after slots, so they are removed only while the user has no other agent on the host.
 */
const SCRIPT = `umask 077
id=$1 digest=$2 host=$3 port=$4; shift 4
cd "\${MESOS_SANDBOX:-.}" && mkdir -p "dds/$DDS_WORKER_ID" && cd "dds/$DDS_WORKER_ID" || exit 1
[ -w /dev/shm ] || { echo "/dev/shm is not writable: DDS needs it for its message queues" >&2; exit ${STATUS.noSharedMemory}; }
read -r first </proc/1/comm || first=
case $first in systemd | init)
  stale=(/dev/shm/DDSAO-*)
  for queue in /dev/shm/DDSAI-*; do
    [ -O "$queue" ] || continue
    pid=\${queue#/dev/shm/DDSAI-}; pid=\${pid%%-*}
    if [ -d "/proc/$pid" ]; then stale=(); else rm -f "$queue"; fi
  done
  for queue in "\${stale[@]}"; do [ -O "$queue" ] && rm -f "$queue"; done ;;
esac
fetch() {
  printf 'GET /dds-work-package?id=%s HTTP/1.0\\r\\nX-Package-Key: %s\\r\\n\\r\\n' "$id" "$${KEY}" >&3 || return 1
  IFS= read -r line <&3 || return 1
  case $line in *" 200 "*) ;; *) echo "cannot download the package: $line" >&2; return 1 ;; esac
  while IFS= read -r line <&3 && [ "$line" != $'\\r' ]; do :; done
  cat <&3 >DDSWorker.sh
  echo "$digest  DDSWorker.sh" | sha256sum --check --status
}
got=
for try in 1 2 3 4 5; do
  { fetch; } 3<>"/dev/tcp/$host/$port" && { got=yes; break; }
  sleep 2
done
unset ${KEY}
[ -n "$got" ] || { echo "$host:$port has not sent the package" >&2; exit ${STATUS.noPackage}; }
chmod 0700 DDSWorker.sh
exec ./DDSWorker.sh "$@"`;

/** Where the agent downloads its package. */
interface PackageSource {
    readonly digest: string;
    /** `host:port` of this framework. */
    readonly address: string;
    readonly key: string;
}

export function describeAgentTask(
    id: string,
    session: string,
    spec: SessionSpec,
    user: string,
    source: PackageSource,
): TaskDescription {
    const { slots, container, volumes } = spec;
    const [host = "", port = ""] = source.address.split(":");
    const variables = [
        { name: "PATH", value: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" },
        { name: "DDS_WORKER_ID", value: id },
        { name: KEY, value: source.key },
    ];
    return {
        name: `DDS agent of ${session}`,
        command: {
            shell: false,
            value: "/bin/bash",
            arguments: [
                ...["bash", "-c", SCRIPT, "dds-agent", session, source.digest, host, port],
                ...(slots === undefined ? [] : ["1", String(slots)]),
            ],
            user,
            environment: { variables },
        },
        kill_policy: killPolicy(GRACE_SEC),
        labels: { labels: [{ key: "dds-session", value: session }, SERVICE_LABEL] },
        container: containerInfo(container && { ...container, containerizer: "mesos", privileged: false }, volumes),
    };
}
