/**
 * Starts the master and the agent of a plan as their units would, with the lab's Mesos. They get a network of the test's own, and new
 * mounts and process ids each time, so they reach nothing else and leave nothing behind.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { quoteForShell as quote } from "../../common/formats/shell";
import { parseVariables } from "../../common/formats/systemd";
import { fillSecrets, type HostSpec, type SitePlan } from "../../site";
import { agentPaths } from "../../site/plan/paths";
import { run } from "../e2e/support/processes";
import { eventually } from "../e2e/support/steps";
import { JVM, kill, MESOS_DIR } from "./cluster";

/** On the loopback interface of the sandbox. */
export const [MASTER_ADDRESS, AGENT_ADDRESS] = ["10.254.0.1", "10.254.0.2"];
export const [MASTER_NAME, AGENT_NAME] = ["m1.sandbox.test", "w1.sandbox.test"];
export const ZOOKEEPER = `${MASTER_ADDRESS}:2181`;
export const DISTRIBUTION = { kind: "apt", binDir: "/run/dist/usr/sbin", launcherDir: "/run/dist/usr/libexec/mesos" };
/** Cgroups are those of this machine, so every `cgroupsRoot` must be below this one. */
export const CGROUP = `pulumi-mesos-test-${process.pid}`;
const HIERARCHIES = "/sys/fs/cgroup";
const PASSWORD = "generated";

/** The controllers of cgroup v1 that are mounted. Mesos would mount others for the whole machine. */
export const listMountedControllers = (): string[] =>
    Array.from(readFileSync("/proc/mounts", "utf8").matchAll(/^\S+ \S+ cgroup (\S+)/gm)).flatMap(([, options = ""]) =>
        options.split(","),
    );

const isolate = `set -e
mount --make-rprivate /
mount -t tmpfs none /run
mkdir -p /run/dist /run/etc/upper /run/etc/work
mount --bind ${quote(MESOS_DIR)} /run/dist
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work none /etc
for folder in /var/lib /srv /mnt /tmp /usr/local; do mount -t tmpfs none $folder; done
# As systemd has them, but shared with nothing outside.
mount --make-rshared /
cd /tmp
printf '%s\\n' '${MASTER_ADDRESS} ${MASTER_NAME}' '127.0.1.1 ${AGENT_NAME}' '${AGENT_ADDRESS} ${AGENT_NAME}' >/etc/hosts
echo 'multi on' >/etc/host.conf`;

function startService(spec: HostSpec, secrets: Readonly<Record<string, string>>): string {
    const read = (path: string): string => fillSecrets(spec.files[path]?.content ?? "", secrets);
    const unit = read(`/etc/systemd/system/${Object.keys(spec.units).join()}`);
    const variables = Array.from(unit.matchAll(/^EnvironmentFile=(.*)$/gm)).flatMap(([, path = ""]) =>
        parseVariables(read(path)).map(([name, value]) => quote(`${name}=${value}`)),
    );
    const disks = spec.service.kind === "mesosAgent" ? (spec.service.resources.disks ?? []) : [];
    return [
        ...disks.flatMap(({ type, path }) =>
            type === "mount" ? [`mkdir -p ${quote(path)}`, `mount -t tmpfs none ${quote(path)}`] : [],
        ),
        `mkdir -p ${[...Object.keys(spec.directories), ...Object.keys(spec.files).map(dirname)].map(quote).join(" ")}`,
        ...Object.entries(spec.files).map(
            ([path, { mode }]) => `printf %s ${quote(read(path))} >${quote(path)}; chmod ${mode} ${quote(path)}`,
        ),
        // As `allow_new_registry` in host_units.py.
        ...(spec.service.kind === "mesosMaster"
            ? [`install -D /dev/null ${quote(`${spec.service.workDir}/replicated_log/may-initialize`)}`]
            : []),
        `env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin ${variables.join(" ")} ${/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? ""} >>/run/log 2>&1 &`,
        'pids="$pids $!"',
    ].join("\n");
}

/** Ends the script unless the answer to a request matches within a minute, while all servers run. */
const awaitAnswer = (url: string, pattern: string, password = PASSWORD): string => `for ((i = 0; ; i++)); do
    curl -s -m 5 --noproxy '*' -u operator:${password} ${url} >/run/answer || :
    ! grep -qE ${quote(pattern)} /run/answer || break
    for pid in $pids; do kill -0 $pid 2>/dev/null || { sleep 0.2; echo "a server has ended"; exit 1; }; done
    ((SECONDS < 60)) || { echo ${quote(`no ${pattern} from ${url}`)}; exit 1; }
    sleep 0.1
done`;

/** The operator has another one at each agent. */
function findAgentPassword({ pools }: SitePlan, secrets: Readonly<Record<string, string>>): string {
    const file = pools[0]?.agents[0]?.files[agentPaths.httpCredentials]?.content ?? "";
    return /"operator",\s*"secret": "(\w+)"/.exec(fillSecrets(file, secrets))?.[1] ?? PASSWORD;
}

export function removeCgroup(folder: string): void {
    if (!existsSync(folder)) return;
    for (const entry of readdirSync(folder, { withFileTypes: true }))
        if (entry.isDirectory()) removeCgroup(join(folder, entry.name));
    rmdirSync(folder);
}

export interface Start {
    readonly isStarted: boolean;
    /** What both servers have written, as the journal would have it. */
    readonly log: string;
    /** The agent's `/state`, which has its flags and resources. */
    readonly state: string;
}

export class Sandbox {
    private readonly dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-sandbox-"));
    /** Its network is that of the sandbox. */
    private readonly zookeeper: ChildProcess;
    private log = "";

    public constructor() {
        // Long sessions, whatever Mesos asks for: the machine may be busy.
        const settings = [
            `dataDir=${this.dir}`,
            "clientPort=2181",
            "forceSync=no",
            "minSessionTimeout=30000",
            "maxSessionTimeout=30000",
        ];
        const script = `ip link set lo up && ip address add ${MASTER_ADDRESS}/32 dev lo && ip address add ${AGENT_ADDRESS}/32 dev lo &&
printf '%s\\n' ${settings.map(quote).join(" ")} >zoo.cfg && exec java "$@" zoo.cfg`;
        const java = [...JVM, "-Dzookeeper.jmx.log4j.disable=true"];
        const args = ["--net", "sh", "-c", script, "sh", ...java, "org.apache.zookeeper.server.ZooKeeperServerMain"];
        this.zookeeper = spawn("unshare", args, { cwd: this.dir });
        this.zookeeper.stderr?.on("data", (data: Buffer) => (this.log += data.toString()));
    }

    public async open(): Promise<void> {
        await eventually(
            "ZooKeeper starts",
            () => /binding to port/.exec(this.log)?.[0],
            {},
            () => this.log,
        );
    }

    /**
     * Waits until the master leads and the agent has recovered, and then ends both.
     * @param options `given`: the secrets that the site does not generate; `registers`: the agent must also register
     */
    public async start(
        plan: SitePlan,
        {
            given = {},
            registers = true,
        }: { readonly given?: Readonly<Record<string, string>>; readonly registers?: boolean } = {},
    ): Promise<Start> {
        const secrets = { ...Object.fromEntries(plan.secrets.map(({ name }) => [name, PASSWORD])), ...given };
        const master = `http://${MASTER_ADDRESS}:${plan.endpoints.masters[0]?.port ?? 0}`;
        const agent = `http://${AGENT_ADDRESS}:${plan.endpoints.agents[0]?.port ?? 0}`;
        const script = [
            isolate,
            "trap 'cat /run/log >&2' EXIT",
            ...plan.masters.members.map((spec) => startService(spec, secrets)),
            awaitAnswer(`${master}/state`, '"elected_time"'),
            ...plan.pools.flatMap(({ agents }) => agents.map((spec) => startService(spec, secrets))),
            ...(registers ? [awaitAnswer(`${master}/state`, '"activated_slaves":1')] : []),
            awaitAnswer(`${agent}/state`, '"resources"', findAgentPassword(plan, secrets)),
            "cat /run/answer",
        ].join("\n");
        const namespaces = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
        const args = [`--net=/proc/${this.zookeeper.pid ?? 0}/ns/net`, "unshare", ...namespaces, "bash", "-s"];
        try {
            const { code, text, stdout } = await run("nsenter", args, {
                input: `{\n${script}\n} </dev/null`,
                timeoutSec: 90,
            });
            return { isStarted: code === 0, log: code === 0 ? text.replace(stdout, "") : text, state: stdout };
        } finally {
            for (const name of readdirSync(HIERARCHIES)) removeCgroup(join(HIERARCHIES, name, CGROUP));
        }
    }

    public async close(): Promise<void> {
        await kill(this.zookeeper);
        rmSync(this.dir, { recursive: true, force: true });
    }
}
