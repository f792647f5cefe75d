/** What an `up` has changed, for the end of its log. */
import { randomUUID } from "node:crypto";
import { createReadStream, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { RecordedResource } from "../../clients/pulumiState";
import { nameOf, typeOf } from "../../clients/pulumiUrn";
import { groupBy } from "../../common/groupBy";
import { formatNames } from "../../common/wording";
import { isIntended } from "../../provider/intended";
import { findPending } from "../../provider/pending";
import { type EngineEvent, parseEvents } from "../preview/events";

type Resources = ReadonlyMap<string, RecordedResource>;

const OUTCOMES = ["created", "updated", "replaced", "deleted", "pending", "unfinished"] as const;
/** Characters for the names in one line. */
const MAX_NAMES_LENGTH = 90;

function indexOwn(resources: readonly RecordedResource[]): Resources {
    const own = resources.filter(
        (resource) =>
            !isIntended(resource.outputs) &&
            resource.custom &&
            resource.delete !== true &&
            !typeOf(resource.urn).startsWith("pulumi:"),
    );
    return new Map(own.map((resource) => [resource.urn, resource]));
}

function findOutcome(
    before: RecordedResource | undefined,
    after: RecordedResource | undefined,
    updated: ReadonlySet<string> | undefined,
): (typeof OUTCOMES)[number] | "same" {
    if (after === undefined) return "deleted";
    if (findPending(after.outputs) !== undefined) return "pending";
    if ((after.initErrors ?? []).length > 0) return "unfinished";
    if (before === undefined) return "created";
    if (before.created !== after.created) return "replaced";
    return before.modified === after.modified || updated?.has(after.urn) === false ? "same" : "updated";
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

/** @param updated URNs, for a run with a refresh, which modifies resources too */
export function describeChanges(
    old: readonly RecordedResource[],
    next: readonly RecordedResource[],
    updated?: ReadonlySet<string>,
): string {
    const after = indexOwn(next);
    const before = followRenames(indexOwn(old), after);
    const urns = [...new Set([...before.keys(), ...after.keys()])];
    const groups = groupBy(urns, (urn) => findOutcome(before.get(urn), after.get(urn), updated));
    const lines = OUTCOMES.flatMap((outcome) => {
        const group = groups.get(outcome);
        return group === undefined ? [] : `    ${group.length} ${outcome}: ${listNames(group)}\n`;
    });
    return lines.length === 0 ? "" : `Changes:\n${lines.join("")}`;
}

/** Needs `PULUMI_DEBUG_COMMANDS`. */
export const EVENT_FILE_OPTION = "--event-log=/dev/fd/3";

/** A file for the engine's events. They contain secrets, so it has no name, and ends with this process. */
export function openEventFile(): number {
    const path = join(tmpdir(), `pulumi-mesos-events-${randomUUID()}`);
    const file = openSync(path, "wx+", 0o600);
    rmSync(path);
    return file;
}

/** The events of these kinds. Closes the file. */
export async function* readEvents(fd: number, ...kinds: (keyof EngineEvent)[]): AsyncGenerator<EngineEvent> {
    for await (const line of createInterface({ input: createReadStream("", { fd, start: 0 }) }))
        if (kinds.some((kind) => line.includes(`"${kind}"`))) yield* parseEvents(line);
}

export function noteUpdate({ resOutputsEvent: done }: EngineEvent, urns: Set<string>): void {
    if (done?.metadata.op === "update" && done.planning !== true) urns.add(done.metadata.urn);
}

/** Closes the file. @returns the URNs of the updates that have succeeded */
export async function readUpdates(fd: number): Promise<Set<string>> {
    const urns = new Set<string>();
    for await (const event of readEvents(fd, "resOutputsEvent")) noteUpdate(event, urns);
    return urns;
}
