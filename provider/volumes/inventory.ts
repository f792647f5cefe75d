/** Finds the volumes that exist: at the masters, and on the disks of agents that the masters do not list. */
import pLimit from "p-limit";
import { type Agent, HttpMesosClient } from "../../clients/mesos/client";
import { parseVolumeListing, type PersistentVolume, volumesDirectory, volumesIn } from "../../clients/mesos/volumes";
import { openSsh, type Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import type { Inventory } from "../../site/change/volumes/losses";
import type { VolumeScope } from "../../site/change/volumes/risks";
import type { MastersInputs } from "../resources/mesosOperator";
import type { AgentAccess, VolumeAccess } from "./access";

const MAX_CONNECTIONS = 32;
const LISTING_TIMEOUT_SEC = 30;

export interface VolumeSources {
    readonly ssh: Pick<Ssh, "runCommand">;
    listAgents(masters: MastersInputs): Promise<readonly Agent[]>;
}

export const liveVolumeSources: VolumeSources = {
    ssh: openSsh,
    listAgents: ({ masters, operator, tls, connection: route = {} }) =>
        new HttpMesosClient(masters, operator, { route, tls }).listAgents(),
};

/** After a change of its id, a host is listed twice for a while, with the same volumes. */
export function listVolumes(agents: readonly Agent[]): PersistentVolume[] {
    const volumes = agents.flatMap(({ resources = [], hostname }) => volumesIn(resources, hostname));
    return [...new Map(volumes.map((one) => [JSON.stringify([one.hostname, one.role, one.id]), one])).values()];
}

/** A command that prints `ROLE/ID` for each volume below a work directory or a path disk. */
function listDirectory(root: string): string {
    const directory = quoteForShell(`${volumesDirectory(root)}/`);
    return `{ [ ! -d ${directory} ] || find ${directory} -mindepth 2 -maxdepth 2 -printf '%P\\n'; }`;
}

/** The same for a mount disk, which is the volume itself and does not record role or id. */
function listMount(root: string): string {
    const directory = quoteForShell(`${root}/`);
    const line = quoteForShell(`unknown/${root.split("/").filter(Boolean).join("-")}`);
    return `{ [ ! -d ${directory} ] || find ${directory} -mindepth 1 -maxdepth 1 ! -name lost+found -exec echo ${line} \\; -quit; }`;
}

/** The volumes whose directories are on an agent's host. */
export async function readDisk(
    { ssh }: Pick<VolumeSources, "ssh">,
    { host, hostname, workDir, disks = [], connection }: AgentAccess,
): Promise<PersistentVolume[]> {
    const commands = [
        listDirectory(workDir),
        ...disks.map(({ type, path }) => (type === "path" ? listDirectory(path) : listMount(path))),
    ];
    const stdin = `${commands.join(" &&\n")}\n`;
    const options = { step: "persistent volumes", stdin, timeoutSec: LISTING_TIMEOUT_SEC };
    return parseVolumeListing(await ssh.runCommand(host, connection, "sh", options), hostname);
}

/**
 * @param scopes disks are read only where these can have volumes
 * @returns also `problems`: why masters and hosts could not be read
 */
export async function takeInventory(
    sources: VolumeSources,
    { masters, agents, isShared }: VolumeAccess,
    scopes: readonly VolumeScope[],
): Promise<Inventory & { readonly problems: readonly string[] }> {
    const problems: string[] = [];
    const noteProblem = (error: unknown): undefined => void problems.push(firstLine(error));
    const listed = masters && (await sources.listAgents(masters).catch(noteProblem));
    const volumes = listVolumes(listed ?? []);
    const checked = new Set(listed?.map(({ hostname }) => hostname));
    const wanted = new Set(scopes.map(({ hostname }) => hostname));
    const unlisted = agents.filter(
        ({ hostname }) => !checked.has(hostname) && (wanted.has(hostname) || wanted.has(undefined)),
    );
    const limit = pLimit(MAX_CONNECTIONS);
    const addDisk = async (agent: AgentAccess): Promise<void> => {
        volumes.push(...(await readDisk(sources, agent)));
        checked.add(agent.hostname);
    };
    await Promise.all(unlisted.map((agent) => limit(() => addDisk(agent)).catch(noteProblem)));
    const isComplete = !isShared && listed !== undefined && agents.every(({ hostname }) => checked.has(hostname));
    return { volumes, checked, isComplete, problems };
}
