/**
 * Removes what an interrupted run has created without recording it: a server on a port that the state has, or a port with an address
 * that is needed now. The same goes for a deleted server that Nova still keeps on the port. Only resources with the site's mark are removed.
 */
import { type OpenStack, type Server, SOFT_DELETED } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { deleteServerAndWait, reclaimServer } from "../../clients/openstack/deleteServer";
import { type Clock, realClock } from "../../common/clock";
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import { pollUntil } from "../../common/poll";
import { isRunFor } from "../../common/runContext";
import type { PluginFunction } from "../resources/resource";

export interface ClearLeftoversArgs {
    readonly cloud: CloudRef;
    readonly kind: "server" | "port" | "attachment";
    /** Of the server or port; for an attachment, the volume's id. */
    readonly name: string;
    /** The site's mark: in a server's metadata, in a port's description. */
    readonly mark: string;
    /** For a server: id of its port. */
    readonly port?: string;
    /** For an attachment: id of the server. */
    readonly server?: string;
}

/** Longest time for a volume to be detached, seconds. */
const DETACH_TIMEOUT_SEC = 180;

async function clearServers(
    api: OpenStack,
    { name, mark, port = "" }: ClearLeftoversArgs,
    clock: Clock,
): Promise<string[]> {
    const holder = (await api.getPort(port))?.device_id ?? "";
    const isOwn = (server: Server): boolean => server.name === name && server.metadata["pulumi-mesos-site"] === mark;
    const marked = (await api.listServers(name)).filter(isOwn);
    if (holder !== "" && !marked.some(({ id }) => id === holder)) {
        const unlisted = await api.getServer(holder);
        if (unlisted?.status !== SOFT_DELETED || !isOwn(unlisted))
            throw new UserError(
                `the port of ${name} is in use by the server ${holder}, which does not belong to this site\n  fix: if that server is not needed, run \`openstack server delete --force ${holder}\`, then up again`,
            );
    }
    // A running server without this port was not left by an interrupted run.
    const leftovers = marked.filter(({ id, status }) => id === holder || status === "ERROR" || status === "BUILD");
    for (const { id } of leftovers)
        await deleteServerAndWait(api, id, `the server ${id}, left by an interrupted run,`, clock);
    if (holder !== "") await reclaimServer(api, holder, `the former server of ${name}`, clock);
    return leftovers.map(({ id }) => `server ${id}`);
}

async function clearAttachment(api: OpenStack, args: ClearLeftoversArgs, clock: Clock): Promise<string[]> {
    const { name: volume, server = "" } = args;
    const isAttached = async (): Promise<boolean> => (await api.listAttachedVolumes(server)).includes(volume);
    if (!(await isAttached())) return [];
    await api.detachVolume(server, volume).catch((error: unknown) => {
        throw new UserError(
            `an interrupted run has left the volume ${volume} partly attached, and it cannot be detached: ${(error as Error).message}\n  fix: replace the machine (${formatCommand("up")} --replace with the URN of its instance); the volume stays`,
        );
    });
    if (await pollUntil(DETACH_TIMEOUT_SEC, isAttached, (isStill) => !isStill, { clock, pauseMs: 2000 }))
        throw new UserError(
            `an interrupted run has attached the volume ${volume} to ${server}, and it is not detached after ${DETACH_TIMEOUT_SEC} s: is it mounted there?`,
        );
    return [`attachment of volume ${volume}`];
}

async function clearPorts(api: OpenStack, { name, mark }: ClearLeftoversArgs): Promise<string[]> {
    const leftovers = (await api.listPorts(name)).filter((port) => port.description === mark && port.device_id === "");
    await Promise.all(leftovers.map(({ id }) => api.deletePort(id)));
    return leftovers.map(({ id }) => `port ${id}`);
}

export function clearLeftovers(connect: (cloud: CloudRef) => OpenStack, clock: Clock = realClock): PluginFunction {
    return async (properties) => {
        if (isRunFor("adopt")) return { removed: [] };
        const args = properties as unknown as ClearLeftoversArgs;
        const api = connect(args.cloud);
        switch (args.kind) {
            case "port":
                return { removed: await clearPorts(api, args) };
            case "server":
                return { removed: await clearServers(api, args, clock) };
            case "attachment":
                return { removed: await clearAttachment(api, args, clock) };
        }
    };
}
