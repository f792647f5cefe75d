/** `up` in a pipe or a log: without the stack's outputs, and with a summary of what has changed. */
import { groupBy } from "../../common/groupBy";
import type { JsonObject } from "../../common/json";
import { formatNames } from "../../common/wording";
import { findPending } from "../../provider/pending";
import { nameOf, typeOf } from "../../provider/urn";
import { hasFlag, readArguments } from "../engine/arguments";
import type { QueryEngine } from "../engine/backends";
import type { StackRun } from "../engine/run";

interface RecordedResource {
    readonly urn: string;
    /** False for a component. */
    readonly custom: boolean;
    /** Times that the engine records. */
    readonly created?: string;
    readonly modified?: string;
    /** It was replaced, and awaits its deletion. */
    readonly delete?: boolean;
    readonly initErrors?: readonly string[];
    readonly outputs?: JsonObject;
}

type Resources = ReadonlyMap<string, RecordedResource>;

const OUTCOMES = ["created", "updated", "replaced", "deleted", "pending", "unfinished"] as const;
/** Characters for the names in one line. */
const MAX_NAMES_LENGTH = 90;

/** The state has its secrets encrypted, unlike the engine's event log. @returns by URN; undefined if it cannot be read */
async function readResources(query: QueryEngine): Promise<Resources | undefined> {
    try {
        const { code, stdout } = await query(["stack", "export"]);
        if (code !== 0) return undefined;
        const { deployment } = JSON.parse(stdout) as { deployment?: { resources?: RecordedResource[] } };
        const own = (deployment?.resources ?? []).filter(
            (resource) => resource.custom && resource.delete !== true && !typeOf(resource.urn).startsWith("pulumi:"),
        );
        return new Map(own.map((resource) => [resource.urn, resource]));
    } catch {
        return undefined;
    }
}

function findOutcome(
    before: RecordedResource | undefined,
    after: RecordedResource | undefined,
): (typeof OUTCOMES)[number] | "same" {
    if (after === undefined) return "deleted";
    if (findPending(after.outputs) !== undefined) return "pending";
    if ((after.initErrors ?? []).length > 0) return "unfinished";
    if (before === undefined) return "created";
    if (before.created !== after.created) return "replaced";
    return before.modified === after.modified ? "same" : "updated";
}

function listNames(urns: readonly string[]): string {
    const names = formatNames(urns.map(nameOf));
    const end = names.lastIndexOf(", ", MAX_NAMES_LENGTH);
    return names.length <= MAX_NAMES_LENGTH || end < 0 ? names : `${names.slice(0, end)}, …`;
}

/** A resource that an alias has renamed keeps its type and its time of creation, which has nanoseconds. */
const identityOf = ({ urn, created = urn }: RecordedResource): string => `${typeOf(urn)} ${created}`;

function followRenames(before: Resources, after: Resources): Resources {
    const added = new Map(
        [...after.values()]
            .filter(({ urn }) => !before.has(urn))
            .map((resource) => [identityOf(resource), resource.urn]),
    );
    return new Map(Array.from(before, ([urn, resource]) => [added.get(identityOf(resource)) ?? urn, resource]));
}

function describeChanges(before: Resources, after: Resources): string {
    const urns = [...new Set([...before.keys(), ...after.keys()])];
    const groups = groupBy(urns, (urn) => findOutcome(before.get(urn), after.get(urn)));
    const lines = OUTCOMES.flatMap((outcome) => {
        const group = groups.get(outcome);
        return group === undefined ? [] : `    ${group.length} ${outcome}: ${listNames(group)}\n`;
    });
    return lines.length === 0 ? "" : `Changes:\n${lines.join("")}`;
}

/** In a terminal and with `--json`, the output is the engine's own. @returns the exit status */
export async function runUp(
    args: readonly string[],
    { query, run }: Pick<StackRun, "query" | "run">,
    isTerminal = process.stdout.isTTY,
): Promise<number> {
    if (isTerminal || hasFlag(readArguments(args), "--json", "j")) return run(args);
    const before = await readResources(query);
    // Of a repeated option the last one counts, so the user can turn it off.
    const code = await run(args.toSpliced(1, 0, "--suppress-outputs"));
    const after = before && (await readResources(query));
    if (before && after) process.stdout.write(describeChanges(followRenames(before, after), after));
    return code;
}
