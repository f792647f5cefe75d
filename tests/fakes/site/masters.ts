/** The masters of simulated hosts: their election, and the agents and frameworks that the leader admits with the secrets that it has loaded. */
import type { Credential } from "../../../clients/credential";
import type { MesosRequest, MesosResponse } from "../../../clients/mesos/request";
import { agentPaths, masterPaths } from "../../../site/plan/paths";
import { createAgent, FakeMesos, type MesosAgent } from "../mesos/mesos";
import { type Process, readSetting, type SimulatedHost } from "./host";
import type { SimulatedZooKeeper } from "./zookeeper";

interface Candidate {
    readonly host: SimulatedHost;
    readonly process: Process;
}

const listCredentials = (master: Process | undefined): Credential[] =>
    (JSON.parse(readSetting(master, masterPaths.credentials) || "{}") as { credentials?: Credential[] }).credentials ??
    [];

export class SimulatedMasters {
    public readonly mesos = new FakeMesos();
    /** In the order in which they have joined the election: the first one leads. */
    private candidates: Candidate[] = [];
    private leader: Candidate | undefined;
    private credentials: readonly Credential[] = [];
    /** For each host, the start of its agent that has registered with this leader. */
    private readonly registered = new Map<SimulatedHost, Process>();
    private registrations = 0;

    public constructor(private readonly zookeeper: SimulatedZooKeeper) {}

    public accepts({ principal, secret }: Credential): boolean {
        return this.credentials.some((one) => one.principal === principal && one.secret === secret);
    }

    public elect(hosts: readonly SimulatedHost[]): void {
        const running = hosts.flatMap((host) => {
            const process = host.findProcess("mesos-master");
            return process && this.zookeeper.admits(readSetting(process, masterPaths.zk)) ? { host, process } : [];
        });
        const isIn = (list: readonly Candidate[], { process }: Candidate): boolean =>
            list.some((other) => other.process === process);
        this.candidates = [
            ...this.candidates.filter((one) => isIn(running, one)),
            ...running.filter((one) => !isIn(this.candidates, one)),
        ];
        const [first] = this.candidates;
        const quorum = Number(/^MESOS_QUORUM=(\d+)/m.exec(readSetting(first?.process, masterPaths.env))?.[1]);
        const leader = this.candidates.length >= quorum ? first : undefined;
        if (leader === this.leader) return;
        this.leader = leader;
        this.mesos.leader = leader?.host.name;
        this.credentials = listCredentials(leader?.process);
        this.registered.clear();
    }

    public registerAgents(hosts: readonly SimulatedHost[]): void {
        const { mesos } = this;
        for (const [name, agent] of Object.entries(mesos.agents))
            if (agent !== undefined && !hosts.some((host) => host.name === name)) agent.isConnected = false;
        for (const host of hosts) {
            const process = host.findProcess("mesos-agent");
            const known = mesos.agents[host.name];
            if (process !== undefined && this.registered.get(host) === process) continue;
            if (known !== undefined) known.isConnected = false;
            const isAdmitted =
                process !== undefined &&
                !mesos.gone.has(host.agentId ?? "") &&
                this.zookeeper.isReachedBy(readSetting(process, agentPaths.master)) &&
                this.accepts(JSON.parse(readSetting(process, agentPaths.credential)) as Credential);
            if (!isAdmitted) continue;
            this.registrations++;
            host.agentId ??= `S${this.registrations}-${host.name}`;
            const agent = known?.id === host.agentId ? known : createAgent(host.agentId, { ip: host.address });
            mesos.agents[host.name] = Object.assign(agent, { isConnected: true, registeredAt: this.registrations });
            this.registered.set(host, process);
        }
    }

    /** @returns the host's agent, if it gets tasks */
    public findActive(host: string): MesosAgent | undefined {
        const agent = this.mesos.agents[host];
        return this.leader !== undefined && agent?.isConnected === true && !agent.isDeactivated ? agent : undefined;
    }

    public answer(host: SimulatedHost, request: MesosRequest): MesosResponse {
        const { mesos } = this;
        const isCandidate = this.candidates.some((one) => one.host === host);
        const leader = isCandidate ? mesos.leader : undefined;
        if (request.path === "/version") return { status: 200, body: "{}", location: "" };
        if (request.path === "/redirect" || (leader === undefined && request.path !== "/metrics/snapshot"))
            return { status: leader === undefined ? 503 : 307, body: "", location: `//${leader ?? ""}:5050` };
        mesos.operator = listCredentials(host.findProcess("mesos-master")).find((one) => one.principal === "operator");
        return mesos.answer(host.name, request);
    }
}
