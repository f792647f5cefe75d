/**
 * Each change that promises to keep an agent's tasks, on a real agent with a task of each containerizer. The provider runs in this
 * process, which takes seconds for a change. The lab's own Mesos has no Docker executor, so it gets only the other task.
 */
import { parseExport } from "../../clients/pulumiState";
import { openSsh } from "../../clients/ssh/ssh";
import { type KeyPair, makeCertificate } from "../../clients/x509/issue";
import { firstLine } from "../../common/errors";
import { realMesos } from "../../lab/site";
import { authorityType } from "../../operations/report/certificates";
import { type HostConfigInputs, parseHostConfig } from "../../provider/host/config";
import { Connections } from "../../provider/resources/connections";
import { hostConfigType } from "../../provider/resources/hostConfig";
import type { Context } from "../../provider/resources/resource";
import { createLiveClients } from "../../provider/rollout/liveClients";
import { hostDependencies } from "../../provider/rollout/tiers";
import type { Properties } from "../../provider/wire";
import { agentPaths } from "../../site/plan/paths";
import { applySample, describeSample, inPlaceSamples, type Sample, samplePool } from "../support/fieldSamples";
import type { Tree } from "../unit/site/sites";
import { agentIds } from "../e2e/support/endpoints";
import { Framework, tearDownFrameworks } from "../e2e/support/framework";
import { addressOf, AGENTS, invocation, on, PREFIX, QUORUM } from "../e2e/support/hosts";
import { planAgent } from "../e2e/support/plannedAgent";
import { lose } from "../e2e/support/rescue";
import { declare, destroy, exportState, up } from "../e2e/support/stack";
import { eventually, pause, tell } from "../e2e/support/steps";

const [SERVER] = QUORUM;
const [WORKER] = AGENTS;
/** No host of the lab has it. */
const OTHER_ADDRESS = addressOf(`${PREFIX}230`);
const hasDocker = realMesos() !== undefined;
const clients = createLiveClients(openSsh, new Connections());

/** The image of the rollout's test task has only the host's shell and C library. */
const dockerContainer = {
    type: "DOCKER",
    docker: { image: "pulumi-mesos-test:2", network: "HOST" },
    volumes: [{ host_path: "/bin/sleep", container_path: "/bin/sleep", mode: "RO" }],
};

let deployed: HostConfigInputs;
let authority: KeyPair;
/** With all changes that have succeeded so far. */
let current: Tree;
let lastMark = 7_000_000;

beforeAll(async () => {
    declare();
    await destroy();
    await lose(SERVER, WORKER);
    current = declare((site) => {
        site.hosts = Object.fromEntries(
            [SERVER, WORKER].map((host) => [host, { kind: "bareMetal", address: addressOf(host) }]),
        );
        site.zookeeper.members = { [SERVER]: 1 };
        site.masters.members = [SERVER];
        const withoutDocker = hasDocker ? {} : { containerizers: ["mesos"], packages: [] };
        site.pools = { work: { ...site.pools["build"], ...samplePool, ...withoutDocker, hosts: [WORKER] } };
    });
    await up();
    const resources = parseExport((await exportState("--show-secrets")).text);
    const agent = resources.find(({ id }) => id === `pool/work/${WORKER}`);
    if (agent?.inputs === undefined) throw new Error("the state has no agent");
    deployed = parseHostConfig(agent.inputs);
    authority = resources.find(({ type }) => type === authorityType)?.outputs as unknown as KeyPair;
});

/** In an `up`, another resource renews the agent's certificate. This one also names the old address, so that the change can be undone. */
async function certifyAddress(address: string): Promise<void> {
    const request = { organisation: "lab", name: WORKER, names: [address, addressOf(WORKER), WORKER], days: 1 };
    const pair = await makeCertificate(request, authority, Date.now());
    const files = { ...deployed.files };
    for (const part of ["certificate", "key"] as const) {
        const file = files[agentPaths.tls[part]];
        if (file === undefined) throw new Error(`the agent has no ${part}`);
        files[agentPaths.tls[part]] = { ...file, content: pair[part] };
    }
    deployed = { ...deployed, files };
}

/** @returns the provider's messages */
async function update(from: Tree, to: Tree, isPreview: boolean): Promise<string> {
    const plan = (site: Tree): Properties => planAgent(site, deployed) as unknown as Properties;
    const lines: string[] = [];
    const context: Context = {
        urn: WORKER,
        name: WORKER,
        log(severity, line) {
            lines.push(line);
            if (isPreview || severity === "warning") tell(line);
        },
    };
    const type = hostConfigType(hostDependencies(clients, { ordered: 1, unordered: 1 }));
    await type.update(WORKER, plan(from), plan(to), isPreview, context);
    return lines.join("\n");
}

interface Task {
    readonly name: string;
    /** The argument of its `sleep`, which no other process has. */
    readonly mark: number;
}

const findProcess = ({ mark }: Task): Promise<string> => on(WORKER, `grep -slzx ${mark} /proc/[0-9]*/cmdline; true`);

async function startTask(framework: Framework, containerizer: string): Promise<Task> {
    const mark = ++lastMark;
    const task = { name: `${containerizer}-${mark}`, mark };
    await framework.launchTask({
        task: task.name,
        host: WORKER,
        command: `exec /bin/sleep ${mark}`,
        scalars: { cpus: 0.5, mem: 128 },
        container: containerizer === "docker" ? dockerContainer : undefined,
    });
    await eventually(`${task.name} has a process`, async () => (await findProcess(task)) || undefined);
    return task;
}

async function expectKilled(framework: Framework, task: Task): Promise<void> {
    await framework.reaches(task.name, "TASK_KILLED");
    await eventually(`${task.name} has no process`, async () => (await findProcess(task)) === "" || undefined);
}

const PROMISES = {
    "keeps its tasks": "in place, tasks keep running",
    "is drained": "drains, then restarts: ",
    "gets a new id": "drains, then restarts as a new agent",
} as const;

type Effect = keyof typeof PROMISES;

async function checkChange(next: Tree, effect: Effect): Promise<void> {
    expect(await update(current, next, true)).toContain(PROMISES[effect]);
    const framework = await Framework.subscribe();
    const tasks = await Promise.all(
        (hasDocker ? ["mesos", "docker"] : ["mesos"]).map((name) => startTask(framework, name)),
    );
    const processes = await Promise.all(tasks.map(findProcess));
    const [id = "", life] = [(await agentIds())[WORKER], await invocation(WORKER, "mesos-agent")];

    await update(current, next, false);

    expect(await invocation(WORKER, "mesos-agent")).not.toBe(life);
    expect(await agentIds()).toEqual({
        [WORKER]: effect === "gets a new id" ? (expect.not.stringContaining(id) as string) : id,
    });
    if (effect === "keeps its tasks") {
        // The agent may still be destroying a container that it has given up.
        await pause(1000);
        const held = await clients.mesos(deployed).listTasks(id);
        for (const { name } of tasks)
            expect(held).toContainEqual({ id: name, framework: "e2e", state: "TASK_RUNNING", isService: true });
        expect(await Promise.all(tasks.map(findProcess))).toEqual(processes);
        // A task that the agent cannot end has not been recovered.
        for (const { name } of tasks) await framework.kill(name);
    }
    await Promise.all(tasks.map((task) => expectKilled(framework, task)));
}

/** A change that fails is undone, so that the next one starts with a working agent. */
async function trySample(sample: Sample, effect: Effect): Promise<void> {
    const [, next] = applySample(current, "pools work", sample);
    try {
        await checkChange(next, effect).finally(tearDownFrameworks);
        current = next;
        tell(`ok: ${describeSample(sample)}: the agent ${effect}`);
    } catch (error) {
        tell(`FAILED: ${describeSample(sample)}: ${String(error)}`);
        tell(await on(WORKER, "journalctl -u mesos-agent -n 300 -o cat | grep -v '^I[0-9]' | tail -n 20"));
        await update(next, current, false).catch((problem: unknown) => tell(`not undone: ${firstLine(problem)}`));
        throw error;
    }
}

/** With TLS, the plan sets that flag itself, and refuses it in `flags`. */
const leftOut = ["flags http_command_executor", ...(hasDocker ? [] : ["containerizers", "packages"])];
const samples = inPlaceSamples.filter(({ field }) => !leftOut.includes(field));

test.each(samples.map((sample) => [describeSample(sample), sample] as const))(
    "%s: the agent keeps its tasks",
    (_title, sample) => trySample(sample, "keeps its tasks"),
);

test.each<Sample>([
    { field: "runtimeDir", value: "/run/other" },
    { field: "cgroupsRoot", value: "other" },
])("$field: the agent is drained and keeps its id", (sample) => trySample(sample, "is drained"));

test("another address: the agent is drained and gets a new id", async () => {
    await on(WORKER, `ip address replace ${OTHER_ADDRESS}/24 dev host0`);
    await certifyAddress(OTHER_ADDRESS);
    await trySample({ field: `/hosts ${WORKER} address`, value: OTHER_ADDRESS }, "gets a new id");
});
