/** What Nova says about virtual machines whose services do not answer. */
import { HttpOpenStack, type OpenStack, type Server, SOFT_DELETED } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { adviseOnSoftDeleted } from "../../clients/openstack/deleteServer";
import type { RecordedResource } from "../../clients/pulumiState";
import { cloudRef } from "../../provider/sdk/cloudRef";
import { readMachines, readProjectIdentity } from "../../site/deployed/machines";
import type { ProjectPlan, SitePlan } from "../../site/plan/types";

export interface MachineState {
    /** Nova's word, such as ACTIVE or SHUTOFF; DELETED if it no longer has the machine. */
    readonly status: string;
    /** Nova's reason for ERROR. */
    readonly fault?: string;
    /** Of a server that is SOFT_DELETED, which cannot be found by its name. */
    readonly id?: string;
}

/** By host. */
export type MachineStates = ReadonlyMap<string, MachineState>;

/** The verbs of `openstack server` that end a state. */
const VERBS: Readonly<Record<string, string>> = {
    SHUTOFF: "start",
    PAUSED: "unpause",
    SUSPENDED: "resume",
    SHELVED: "unshelve",
    SHELVED_OFFLOADED: "unshelve",
    RESCUE: "unrescue",
};

export const isRunning = ({ status }: MachineState): boolean =>
    ["ACTIVE", "MIGRATING", "VERIFY_RESIZE"].includes(status);

export const describeMachine = (names: string, { status, fault }: MachineState): string =>
    `Nova reports ${names} as ${status}${fault === undefined ? "" : ` (${fault})`}`;

export function adviseMachine(name: string, { status, id = name }: MachineState): string {
    if (status === SOFT_DELETED) return adviseOnSoftDeleted(id);
    if (status === "DELETED") return "run `up --refresh`, or `restore` if most masters are lost";
    if (status === "ERROR") return "run `up`, which replaces failed machines";
    const verb = VERBS[status];
    return verb === undefined
        ? `wait, or run \`openstack server show ${name}\``
        : `run \`openstack server ${verb} ${name}\``;
}

function stateOf(server: Server | undefined): MachineState {
    if (server?.status === SOFT_DELETED) return { status: server.status, id: server.id };
    const status = server?.status ?? "DELETED";
    return { status, fault: status === "ERROR" ? server?.fault?.message?.split("\n")[0]?.trim() : undefined };
}

/**
 * Leaves out the hosts whose cloud cannot be asked: queries need no credentials for it.
 *
 * @param resources the site's part of the state
 */
export async function readMachineStates(
    plan: SitePlan,
    hosts: ReadonlySet<string>,
    resources: readonly RecordedResource[],
    connect: (cloud: CloudRef) => Pick<OpenStack, "getProject" | "listServers" | "getServer"> = (cloud) =>
        new HttpOpenStack(cloud),
): Promise<MachineStates> {
    const instances = plan.instances.filter(({ host }) => hosts.has(host));
    const states = new Map<string, MachineState>();
    if (instances.length === 0) return states;
    const recorded = readMachines(resources);
    const readProject = async (project: ProjectPlan): Promise<void> => {
        const own = instances.filter((instance) => instance.project === project.name && recorded.has(instance.host));
        if (own.length === 0) return;
        const api = connect(cloudRef(project));
        const [{ id, region = "" }, servers] = await Promise.all([api.getProject(), api.listServers()]);
        // With the credentials of another project, every machine would seem deleted.
        const identity = readProjectIdentity(resources, project.name);
        const isSitesProject = identity?.id === id && identity.region === region;
        await Promise.allSettled(
            own.map(async ({ host }) => {
                const instance = recorded.get(host)?.id ?? "";
                const listed = servers.find((one) => one.id === instance);
                // Nova's list leaves out the servers of a cell that is down.
                if (listed !== undefined || isSitesProject)
                    states.set(host, stateOf(listed ?? (await api.getServer(instance))));
            }),
        );
    };
    await Promise.allSettled((plan.openstack?.projects ?? []).map(readProject));
    return states;
}
