import type { Demand } from "../../../definitions/marathon";
import type { Offer } from "../../../clients/scheduler";
import { demandOfContainer } from "../../../programs/service/containers";
import type { HostRecords } from "../../../programs/service/hosts";
import { type MissingTasks, type Placement, placeTasks } from "../../../programs/service/placing";
import type { SessionSpec } from "./settings";

/** Agents of one session that are to be started. */
export interface MissingAgents extends MissingTasks {
    readonly session: string;
    readonly generation: string;
    readonly spec: SessionSpec;
}

const hasAttributes = ({ attributes: required }: SessionSpec, { attributes = [] }: Offer): boolean =>
    Object.entries(required).every(([key, value]) =>
        attributes.some(
            ({ name, text, scalar }) => name === key && (text?.value ?? String(scalar?.value ?? "")) === value,
        ),
    );

/** @param agents all known ones: they count towards `agentsPerHost` */
export function placeAgents(
    missing: readonly MissingAgents[],
    offers: readonly Offer[],
    agents: readonly { readonly session: string; readonly agentId?: string | undefined }[],
    hosts: HostRecords,
    nowMs: number,
): Placement<MissingAgents> {
    const counts = new Map<string, number>();
    const countOn = (session: string, agentId = ""): number => counts.get(`${session} ${agentId}`) ?? 0;
    const addAgent = (session: string, agentId = ""): void =>
        void counts.set(`${session} ${agentId}`, countOn(session, agentId) + 1);
    agents.forEach(({ session, agentId }) => addAgent(session, agentId));
    return placeTasks(missing, offers, hosts, nowMs, {
        resourcesOf: ({ spec }) => ({ cpus: spec.cpus, mem: spec.memMiB, disk: spec.diskMiB }),
        isAllowed: ({ session, spec }, offer) =>
            countOn(session, offer.agent_id.value) < spec.agentsPerHost && hasAttributes(spec, offer),
        onPlaced: ({ session }, offer) => addAgent(session, offer.agent_id.value),
    });
}

export function demandOfAgent(
    session: Pick<SessionSpec, "cpus" | "memMiB" | "diskMiB" | "attributes" | "container" | "volumes">,
    role: string,
): Demand {
    const { cpus, memMiB, diskMiB, attributes, container, volumes } = session;
    return {
        instances: 1,
        cpus,
        memMiB,
        diskMiB,
        gpus: 0,
        role,
        constraints: Object.entries(attributes).map(([field, value]) => ({ field, operator: "IS", value })),
        hostPorts: [],
        container: demandOfContainer(container && { ...container, containerizer: "mesos" }, volumes.length > 0),
    };
}
