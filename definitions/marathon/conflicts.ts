/** Checks apps and pods against each other: ids, ports and dependencies. */
import type { JsonObject } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { findCycles } from "../cycles";
import type { Findings } from "../finding";
import { demandOfApp, demandOfPod } from "./demand";
import type { App } from "./normalizeApp";
import { dependenciesOf, parentOf } from "./paths";
import { parseApp } from "./parsed";

export interface DeclaredApp {
    readonly kind: "app" | "pod";
    /** Normal form. */
    readonly definition: App;
    /** Where it is declared, for messages. */
    readonly source: string;
}

/** @param definition of an app, in normal form */
export function listServicePorts(definition: JsonObject): number[] {
    const { portDefinitions = [], container } = parseApp(definition);
    const mappings = (container?.portMappings ?? []).map(({ servicePort = 0 }) => servicePort);
    return [...portDefinitions.map(({ port = 0 }) => port), ...mappings].filter((port) => port > 0);
}

const servicePortsOf = ({ kind, definition }: DeclaredApp): number[] =>
    kind === "pod" ? [] : listServicePorts(definition);

/** Calls `report` for each key that a second app shares with an earlier one. */
function findShared<Key>(
    all: readonly DeclaredApp[],
    keysOf: (declared: DeclaredApp) => readonly Key[],
    report: (key: Key, first: DeclaredApp, second: DeclaredApp) => void,
): void {
    const owners = new Map<Key, DeclaredApp>();
    for (const declared of all)
        for (const key of new Set(keysOf(declared))) {
            const owner = owners.get(key);
            if (owner === undefined) owners.set(key, declared);
            else report(key, owner, declared);
        }
}

/**
 * Checks apps and pods against each other.
 * @param known ids that exist but are not declared here
 * @param agents number of agents; 0 when unknown
 */
export function checkConflicts(
    all: readonly DeclaredApp[],
    findings: Findings,
    known: ReadonlySet<string> = new Set(),
    agents = 0,
): void {
    findShared(
        all,
        ({ definition }) => [definition.id],
        (id, first, second) =>
            findings.refuse("APP_DUPLICATE", id, `is declared twice: in ${first.source} and in ${second.source}`),
    );
    findShared(all, servicePortsOf, (port, { definition: { id: owner } }, { definition: { id } }) =>
        findings.refuse("APP_SERVICE_PORT", id, `uses service port ${port}, which belongs to ${owner}`, {
            fix: "use another port, or 0 to let the server assign one",
        }),
    );
    checkHostPorts(all, agents, findings);
    checkIds(all, findings);
    checkDependencies(all, known, findings);
}

/** Instances with the same host port need an agent each. */
function checkHostPorts(all: readonly DeclaredApp[], agents: number, findings: Findings): void {
    const uses = new Map<number, { readonly firstId: string; readonly instances: number }>();
    for (const { kind, definition } of all) {
        const { id } = definition;
        const { hostPorts, instances } = kind === "app" ? demandOfApp(definition) : demandOfPod(definition);
        for (const port of new Set(hostPorts)) {
            const earlier = uses.get(port);
            const needed = (earlier?.instances ?? 0) + instances;
            uses.set(port, { firstId: earlier?.firstId ?? id, instances: needed });
            if (earlier === undefined || (agents > 0 && needed <= agents)) continue;
            const message = `uses host port ${port}, as ${earlier.firstId} does: together they need ${needed} agents`;
            if (agents === 0) findings.warn("APP_HOST_PORT", id, message);
            else findings.refuse("APP_HOST_PORT", id, `${message}, but there are only ${agents}`);
        }
    }
}

/** An id must not also be that of a group. */
function checkIds(all: readonly DeclaredApp[], findings: Findings): void {
    const members = new Map<string, string>();
    for (const { definition } of all)
        for (let group = parentOf(definition.id); group !== "/"; group = parentOf(group))
            members.set(group, definition.id);
    for (const id of new Set(all.map(({ definition }) => definition.id))) {
        const member = members.get(id);
        if (member !== undefined)
            findings.refuse("APP_ID_IS_GROUP", id, `is an app and also the group of ${member}`, {
                fix: `rename one of them, e.g. ${id}/main`,
            });
    }
}

function checkDependencies(all: readonly DeclaredApp[], known: ReadonlySet<string>, findings: Findings): void {
    const nodes = all.map(({ definition }) => ({
        id: definition.id,
        dependencies: dependenciesOf(definition, definition.id),
    }));
    const ids = nodes.map(({ id }) => id);
    for (const { id, dependencies } of nodes)
        for (const dependency of dependencies) {
            const isKnown = ids.some((other) => other === dependency || other.startsWith(`${dependency}/`));
            if (!isKnown && !known.has(dependency))
                findings.refuse("APP_DEPENDENCY_UNKNOWN", id, `depends on ${dependency}, which is not declared`, {
                    fix: suggestName(dependency, ids) ?? "declare it, or remove it from `dependencies`",
                });
        }
    // An app that depends on itself is refused by its own checks.
    for (const cycle of findCycles(nodes).filter(({ length }) => length > 2))
        findings.refuse("APP_CYCLE", cycle[0] ?? "/", `the apps depend on each other: ${cycle.join(" → ")}`);
}
