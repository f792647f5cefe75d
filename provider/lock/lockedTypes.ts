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

/** Time for the engine to show the reason, or for the verb that has the lock to notice the loss and end the engine itself. */
const KILL_DELAY_MS = { own: 2000, inherited: 15_000 };

/** When it is lost, the engine is killed: it would write its state over that of the next holder. @param onLost stops the rollouts */
export function createPluginLock(onLost: () => void): SiteLock {
    const [inherited, engine] = [readInheritedHolder(), process.ppid];
    return new SiteLock(inherited ?? createEngineHolder(), {
        onLost() {
            onLost();

            setTimeout(
                () => process.ppid === engine && process.kill(engine, "SIGKILL"),
                KILL_DELAY_MS[inherited ? "inherited" : "own"],
            );
        },
    });
}

/** The same types, whose changes fail unless this run has the lock. */
export function lockChanges(lock: SiteLock, types: Types): Types {
    const hosts = new Map<string, LockHost>();
    let acquired = Promise.resolve();
    const acquire = (context: Context): Promise<void> =>
        (acquired = acquired.then(() => lock.acquire([...hosts.values()], (line) => context.log("warning", line))));
    /** The engine writes the state after each answer, even after an error, so it gets none once the lock is lost. */
    async function change<T>(context: Context, isPreview: boolean, work: () => Promise<T>): Promise<T> {
        if (isPreview) return work();
        // A status line is shown at once; other messages may wait for the end of the run.
        const report = (message: string): void => context.log("info", message);
        lock.listeners.add(report);
        try {
            await acquire(context);
            return await work();
        } finally {
            if (lock.isLost()) await new Promise(() => undefined);
            lock.listeners.delete(report);
        }
    }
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
        create: (inputs, isPreview, context) =>
            change(context, isPreview, () => type.create(inputs, isPreview, context)),
        update: (id, before, after, isPreview, context) =>
            change(context, isPreview, () => type.update(id, before, after, isPreview, context)),
        async delete(id, inputs, outputs, context) {
            // `destroy` checks nothing.
            if (hosts.size === 0) noteHost(name, inputs);
            return change(context, false, () => type.delete(id, inputs, outputs, context));
        },
    });
    return Object.fromEntries(Object.entries(types).map(([name, type]) => [name, wrap(name, type)]));
}
