/**
 * The team's public keys on a set of hosts. The output `behind` lists the hosts that were out of reach or have drifted, so one dead host
 * does not make every run visit all the others. `stillAdmitted` has the hosts on which a removed key still works; each run looks at them again.
 */
import pLimit from "p-limit";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine, HostUnreachableError } from "../../common/errors";
import { asString, UNKNOWN } from "../../common/json";
import { formatNames, sortNames } from "../../common/wording";
import { AuthorizedKeysFile, type DeclaredKeys, type KeyChanges, type KeyHost } from "../host/keys";
import { type Difference, findDifferences, type Properties } from "../wire";
import { type Context, InitError, type ResourceType, type State, warnKeptAsRecorded } from "./resource";

const MAX_LOGINS = 32;

/** By host, the names of the removed keys that still work there. */
export type StillAdmitted = Readonly<Record<string, readonly string[]>>;

interface Inputs extends DeclaredKeys {
    readonly cluster: string;
    /** By name. */
    readonly hosts: Readonly<Record<string, KeyHost>>;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;
const listBehind = (outputs: Properties | undefined): string[] => [outputs?.["behind"] ?? []].flat().map(asString);
const isOnline = ({ hosts }: Inputs, host: string): boolean => hosts[host]?.offline !== true;
export const readStillAdmitted = (outputs: Properties | undefined): StillAdmitted =>
    (outputs?.["stillAdmitted"] ?? {}) as StillAdmitted;
const listUnsettled = (outputs: Properties | undefined): string[] => [
    ...listBehind(outputs),
    ...Object.keys(readStillAdmitted(outputs)),
];

/** @param found by host. One that was not reached keeps its record. */
function createState(
    behind: Iterable<string>,
    { hosts }: Inputs,
    found: ReadonlyMap<string, KeyChanges>,
    { outputs }: Context,
): State {
    const admitted = Object.keys(hosts).flatMap((host) => {
        const names = found.get(host)?.lingering.map(({ name }) => name) ?? readStillAdmitted(outputs)[host] ?? [];
        return names.length === 0 ? [] : [[host, sortNames(new Set(names))] as const];
    });
    const state = { behind: sortNames(behind) };
    return {
        id: "keys",
        outputs: admitted.length === 0 ? state : { ...state, stillAdmitted: Object.fromEntries(admitted) },
    };
}

function warnOfLingering(host: string, { lingering }: KeyChanges, context: Context): void {
    for (const { name, file } of lingering)
        context.log(
            "warning",
            `${host}: ${name} can still log in, because ${file} has a line with that key which this site did not add\n  fix: add the key to ssh.revokedKeys`,
        );
}

/** Leaves out what only says how a host is reached. */
const listChanges = (before: Properties, after: Properties): Difference[] =>
    findDifferences(before, after).filter(
        ({ path: [, , field, part = "address"] }) =>
            field !== "offline" && (field !== "connection" || part === "address" || part === "user"),
    );

/** The hosts that may lack the declared keys. */
function listDue(before: Properties | undefined, after: Properties, { outputs }: Context): string[] {
    const hosts = Object.keys(parseInputs(after).hosts);
    const changes = before && listChanges(before, after);
    if (changes === undefined || changes.some(({ path }) => path[0] !== "hosts")) return hosts;
    const due = new Set([...listUnsettled(outputs), ...changes.map(({ path }) => path[1])]);
    return hosts.filter((host) => due.has(host));
}

export function authorizedKeysType(ssh: Ssh): ResourceType {
    const limit = pLimit(MAX_LOGINS);

    /** @returns the errors, by host */
    async function visit(
        { cluster, hosts }: Inputs,
        names: readonly string[],
        work: (file: AuthorizedKeysFile) => Promise<void>,
    ): Promise<Map<string, Error>> {
        const errors = new Map<string, Error>();
        const visitOne = async (host: string): Promise<void> => {
            const target = hosts[host];
            if (target?.offline === true) throw new HostUnreachableError(host, "SSH keys", "it is declared offline");
            if (target !== undefined) await work(new AuthorizedKeysFile(ssh, cluster, host, target));
        };
        await Promise.all(
            names.map((host) =>
                limit(() => visitOne(host)).catch((error: unknown) => errors.set(host, error as Error)),
            ),
        );
        return errors;
    }

    async function clear(inputs: Inputs, names: readonly string[], context: Context): Promise<void> {
        const errors = await visit(inputs, names, async (file) => {
            const kept = await file.clear();
            if (kept !== undefined)
                context.log("warning", `${file.host}: the key of ${kept} stays, because this run logs in with it`);
        });
        for (const error of errors.values())
            context.log("warning", `the team's keys could not be removed from ${firstLine(error)}`);
    }

    /** One host stands for all. A preview works without a way to it. */
    async function preview(inputs: Inputs, before: Inputs | undefined, context: Context): Promise<void> {
        if (JSON.stringify(inputs).includes(UNKNOWN)) return;
        const declared = Object.values(inputs.keys);
        const revoked = Object.values(before?.revoked ?? {});
        const isNoneLost =
            Object.values(before?.keys ?? {}).every((key) => declared.includes(key)) &&
            Object.values(inputs.revoked ?? {}).every((key) => revoked.includes(key));
        if (before !== undefined && isNoneLost) return;
        const hosts = Object.keys(inputs.hosts).filter(
            (host) =>
                isOnline(inputs, host) &&
                (before !== undefined || !isNoneLost || inputs.hosts[host]?.instance !== undefined),
        );
        let refusal: Error | undefined;
        await visit(inputs, hosts.slice(0, 1), async (file) => {
            const changes = await file.compare(inputs);
            refusal = await file.findRefusal(changes);
            for (const { name } of changes.removed) context.log("info", `removes the key of ${name}`);
        });
        if (refusal !== undefined) throw refusal;
    }

    async function apply(inputs: Inputs, due: readonly string[], context: Context): Promise<State> {
        const found = new Map<string, KeyChanges>();
        const errors = await visit(inputs, due, async (file) => {
            const changes = await file.update(inputs);
            found.set(file.host, changes);
            warnOfLingering(file.host, changes, context);
        });
        const [failure, ...others] = [...errors].filter(([, error]) => !(error instanceof HostUnreachableError));
        if (failure !== undefined) {
            const more =
                others.length === 0 ? "" : `\n  it also failed on ${formatNames(others.map(([host]) => host))}`;
            // The next run may declare the former keys again.
            throw new InitError(failure[1].message + more, createState(due, inputs, found, context));
        }
        for (const error of errors.values())
            context.log(
                "warning",
                `${firstLine(error)}\n  the change stays pending, and the host accepts its former keys until an up reaches it`,
                { kind: "pending" },
            );
        return createState(errors.keys(), inputs, found, context);
    }

    return {
        check: () => [],

        diff(before, after, { outputs }) {
            const changes = listChanges(before, after);
            const isBehind = listUnsettled(outputs).some((host) => isOnline(parseInputs(after), host));
            return { changes: isBehind ? [...changes, { path: ["behind"], kind: "update" }] : changes };
        },

        async create(properties, isPreview, context) {
            const inputs = parseInputs(properties);
            if (!isPreview) return apply(inputs, listDue(undefined, properties, context), context);
            await preview(inputs, undefined, context);
            return { id: "keys", outputs: { behind: UNKNOWN } };
        },

        async update(id, previous, properties, isPreview, context) {
            const [before, inputs] = [parseInputs(previous), parseInputs(properties)];
            if (isPreview) {
                await preview(inputs, before, context);
                return { id, outputs: { behind: UNKNOWN } };
            }
            const left = Object.keys(before.hosts).filter((host) => !(host in inputs.hosts));
            await clear(before, left, context);
            return apply(inputs, listDue(previous, properties, context), context);
        },

        async read(_id, properties, outputs, context) {
            const inputs = parseInputs(properties);
            const behind = new Set(listBehind(outputs));
            const online = Object.keys(inputs.hosts).filter((host) => isOnline(inputs, host));
            const found = new Map<string, KeyChanges>();
            const errors = await visit(inputs, online, async (file) => {
                const changes = await file.compare(inputs);
                const { added, removed } = changes;
                found.set(file.host, changes);
                warnOfLingering(file.host, changes, context);
                const drift = [
                    ...added.map((name) => `the key of ${name} is missing`),
                    ...removed.map(({ name }) => `the key of ${name} is not as declared`),
                ];
                for (const line of drift) context.log("warning", `${file.host}: ${line}`);
                if (drift.length > 0) behind.add(file.host);
                else behind.delete(file.host);
            });
            for (const error of errors.values()) warnKeptAsRecorded(context, error);
            return { ...createState(behind, inputs, found, context), inputs: properties };
        },

        delete(_id, properties, _outputs, context) {
            const inputs = parseInputs(properties);
            return clear(inputs, Object.keys(inputs.hosts), context);
        },
    };
}
