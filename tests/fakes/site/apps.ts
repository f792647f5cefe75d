/** The lab's Marathon on simulated hosts. Its tasks start at once, but only on agents that take tasks, and its volumes hold rows. */
import { randomUUID } from "node:crypto";
import { MarathonApi } from "../../../lab/marathon/api";
import { isSatisfied } from "../../../lab/marathon/constraints";
import { Events } from "../../../lab/marathon/events";
import type { TaskRunner } from "../../../lab/marathon/instances";
import { Marathon } from "../../../lab/marathon/marathon";
import { placementOf } from "../../../lab/marathon/matching";
import { healthChecksOf, type Instance, type Spec } from "../../../lab/marathon/model";
import { isResident } from "../../../lab/marathon/volumes";
import { volumeResource } from "../volumes";
import { type Process, readSetting, type SimulatedHost } from "./host";
import type { SimulatedMasters } from "./masters";
import type { SimulatedZooKeeper } from "./zookeeper";
import { MemoryStore } from "../memoryStore";

const SECRETS = "/etc/marathon/marathon-secrets.env";

/** @returns `user:password` */
export const readMarathonLogin = (process: Process | undefined): string | undefined =>
    /^MARATHON_HTTP_CREDENTIALS=(.+)$/m.exec(readSetting(process, SECRETS))?.[1];

export interface Task {
    readonly id: string;
    readonly spec: Spec;
    readonly host: SimulatedHost;
    readonly agentId: string;
    /** Of its host, when it started. */
    readonly boots: number;
    /** In its volume. */
    readonly rows: string[] | undefined;
}

export class SimulatedApps implements TaskRunner {
    public readonly marathon = new Marathon(
        { role: "services", features: [], hasPrincipal: true },
        new MemoryStore(),
        new Events(),
    );
    public readonly api = new MarathonApi(this.marathon, {
        leader: () => `${this.leader?.host.address ?? ""}:8080`,
        abdicate: () => undefined,
        info: () => ({ version: "1.11.24", marathon_config: { mesos_role: "services", features: [] } }),
    });
    public leader: { readonly host: SimulatedHost; readonly process: Process } | undefined;
    public tasks: Task[] = [];
    /** The hosts that the site no longer declares. Marathon may take any offer, so a new volume goes to one of these if it can. */
    public leaving: readonly string[] = [];
    private readonly killed = new Set<string>();
    /** By the id of the instance that has it. */
    private readonly volumes = new Map<string, { readonly id: string; readonly agentId: string; rows: string[] }>();
    /** By app, so that its agents do not depend on the order of the deployments. */
    private readonly turns = new Map<string, number>();

    public constructor(
        private readonly zookeeper: SimulatedZooKeeper,
        private readonly masters: SimulatedMasters,
    ) {
        this.marathon.start(this);
    }

    public killTask(taskId: string): void {
        this.killed.add(taskId);
    }

    public setDemand(): void {
        // `advance` looks at the queue.
    }

    private isAccepted(process: Process | undefined): boolean {
        return this.masters.accepts({
            principal: "marathon",
            secret: readSetting(process, "/etc/marathon/mesos-secret"),
        });
    }

    public get isSubscribed(): boolean {
        return this.isAccepted(this.leader?.process);
    }

    public elect(hosts: readonly SimulatedHost[]): void {
        const candidates = hosts.flatMap((host) => {
            const process = host.findProcess("marathon");
            const url = /^MARATHON_ZK=(.+)$/m.exec(readSetting(process, SECRETS))?.[1] ?? "";
            return process && this.zookeeper.admits(url) ? { host, process } : [];
        });
        // A leader that the masters refuse ends, and the next server tries.
        const accepted = candidates.filter(({ process }) => this.isAccepted(process));
        const lasting = accepted.length > 0 ? accepted : candidates;
        this.leader = lasting.find(({ process }) => process === this.leader?.process) ?? lasting[0];
    }

    private hasEnded({ id, host, agentId, boots }: Task): boolean {
        const agent = this.masters.mesos.agents[host.name];
        if (agent?.id !== agentId || host.boots !== boots) return true;
        return agent.isConnected && (agent.drain !== undefined || (this.isSubscribed && this.killed.has(id)));
    }

    private launch(instance: Instance, hosts: readonly SimulatedHost[]): void {
        const { marathon, masters, volumes } = this;
        const spec = marathon.specOf(instance);
        if (spec === undefined) return;
        const fitting = hosts.flatMap((host) => {
            const id = masters.findActive(host.name)?.id;
            if (id === undefined || (volumes.get(instance.id)?.agentId ?? id) !== id) return [];
            const agent = { id, hostname: host.name, attributes: {} };
            const neighbours = marathon.neighboursOf(instance);
            return placementOf(spec).every((one) => isSatisfied(one, agent, neighbours)) ? { host, agent } : [];
        });
        const worst = fitting.find(({ host }) => isResident(spec) && this.leaving.includes(host.name));
        const turn = this.turns.get(spec.id) ?? Number(spec.id.replace(/\D/g, ""));
        const { host, agent } = worst ?? fitting[turn % fitting.length] ?? {};
        if (host === undefined || agent === undefined) return;
        this.turns.set(spec.id, turn + 1);
        if (isResident(spec) && !volumes.has(instance.id))
            volumes.set(instance.id, { id: `${spec.id.slice(1)}#data#${randomUUID()}`, agentId: agent.id, rows: [] });
        const volume = volumes.get(instance.id);
        const attempt = instance.attempt + 1;
        const id = `${instance.id}._app.${attempt}`;
        const now = new Date().toISOString();
        const passed = { alive: true, consecutiveFailures: 0, firstSuccess: now, lastSuccess: now };
        this.tasks.push({ id, spec, host, agentId: agent.id, boots: host.boots, rows: volume?.rows });
        marathon.setInstance({
            ...instance,
            attempt,
            agent,
            version: spec.version,
            state: "TASK_RUNNING",
            tasks: [id],
            states: { [id]: "TASK_RUNNING" },
            ports: [31000],
            isRequeued: false,
            volumeIds: volume && [volume.id],
            stagedAt: now,
            startedAt: now,
            health: healthChecksOf(spec).map(() => passed),
        });
    }

    public advance(hosts: readonly SimulatedHost[]): void {
        const { marathon, volumes } = this;
        this.tasks = this.tasks.filter((task) => !this.hasEnded(task));
        if (!this.isSubscribed) return;
        for (const instance of marathon.instances.values()) {
            if (instance.tasks.every((id) => this.tasks.some((task) => task.id === id))) continue;
            if (instance.goal === "Stopped") marathon.removeInstance(instance);
            else marathon.setInstance({ ...instance, state: "Scheduled", tasks: [], states: {}, health: [] });
        }
        for (const instance of marathon.listWaiting()) this.launch(instance, hosts);
        // A volume is destroyed only when its agent offers it.
        for (const [name, agent] of Object.entries(this.masters.mesos.agents)) {
            if (agent === undefined) continue;
            const own = [...volumes].filter(([, { agentId }]) => agentId === agent.id);
            const kept = own.filter(([id]) => marathon.keepsVolumes(id) || !this.masters.findActive(name));
            for (const entry of own) if (!kept.includes(entry)) volumes.delete(entry[0]);
            agent.resources = [
                ...Object.entries({ cpus: 2, mem: 1024, disk: 2048 }).map(([resource, value]) => ({
                    name: resource,
                    type: "SCALAR",
                    scalar: { value },
                })),
                { name: "ports", type: "RANGES", ranges: { range: [{ begin: 31000, end: 31005 }] } },
                ...kept.map(([, { id }]) => volumeResource(id, "marathon")),
            ];
        }
    }
}
