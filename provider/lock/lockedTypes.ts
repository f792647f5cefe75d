/**
 * The plugin holds the site's lock from its first change until it ends. That covers a plain `pulumi up`, and an engine that outlives its
 * verb. The plugin learns the hosts from the requests for ZooKeeper and the masters, on which all other resources depend.
 */
import { parseHostConfig } from "../host/config";
import type { Context, ResourceType } from "../resources/resource";
import type { Properties } from "../wire";
import { createHolder, describeUser, type Holder, readInheritedHolder } from "./holder";
import type { LockHost } from "./share";
import { keepsLock, SiteLock } from "./siteLock";

type Types = Readonly<Record<string, ResourceType>>;

/** An engine starts one plugin for each provider, and they must not exclude each other. */
const createEngineHolder = (): Holder => ({
    ...createHolder("pulumi"),
    id: `${describeUser()}/${process.ppid}`,
    pid: process.ppid,
});

/** @param onLost stops the rollouts that are under way */
export const createPluginLock = (onLost: () => void): SiteLock =>
    new SiteLock(readInheritedHolder() ?? createEngineHolder(), { onLost });

/** The same types, whose changes fail unless this run has the lock. */
export function lockChanges(lock: SiteLock, types: Types): Types {
    const hosts = new Map<string, LockHost>();
    let acquired = Promise.resolve();
    const acquire = (context: Context): Promise<void> =>
        (acquired = acquired.then(() => lock.acquire([...hosts.values()], (line) => context.log("warning", line))));
    const noteHost = (name: string, inputs: Properties): void => {
        if (name !== "HostConfig") return;
        const { host, connection, service, offline } = parseHostConfig(inputs);
        if (keepsLock(service.kind) && offline !== true) hosts.set(host, { host, connection });
    };
    const wrap = (name: string, type: ResourceType): ResourceType => ({
        ...type,
        check(inputs, previous, context) {
            noteHost(name, inputs);
            return type.check(inputs, previous, context);
        },
        async create(inputs, isPreview, context) {
            if (!isPreview) await acquire(context);
            return type.create(inputs, isPreview, context);
        },
        async update(id, before, after, isPreview, context) {
            if (!isPreview) await acquire(context);
            return type.update(id, before, after, isPreview, context);
        },
        async delete(id, inputs, outputs, context) {
            // `destroy` checks nothing.
            if (hosts.size === 0) noteHost(name, inputs);
            await acquire(context);
            return type.delete(id, inputs, outputs, context);
        },
    });
    return Object.fromEntries(Object.entries(types).map(([name, type]) => [name, wrap(name, type)]));
}
