/** The journal of the site's services on a host, read over SSH. */
import { createInterface } from "node:readline";
import * as z from "zod";
import { explainResult, startCommand } from "../../../clients/ssh/ssh";
import { UsageError } from "../../../common/errors";
import { quoteForShell } from "../../../common/formats/shell";
import { maskPasswords, maskSecrets } from "../../../common/masking";
import type { HostSpec } from "../../../site/plan/types";
import { resourcePrefix, serviceKinds } from "../../../site/serviceKinds";
import type { SiteHost } from "../connect";

export interface JournalEntry {
    /** ISO 8601. */
    readonly at: string;
    /** Without `.service`. */
    readonly unit: string;
    readonly line: string;
}

export interface JournalQuery {
    readonly units: readonly string[];
    /** Infinity for all. */
    readonly lines: number;
    readonly follow: boolean;
    /** They are masked. @default - only what looks like a password is */
    readonly secrets?: readonly string[];
    readonly signal: AbortSignal;
}

const shortenUnit = (unit: string): string => unit.replace(/\.(service|timer)$/, "");
const normalize = (name: string): string => name.toLowerCase().replace(/[ _-]/g, "");

/** A timer logs nothing itself: the service of the same name does. */
const unitsOf = ({ units }: HostSpec): string[] =>
    Object.keys(units).map((unit) => unit.replace(/\.timer$/, ".service"));

/**
 * @param specs the services on the host
 * @param service a title as `status` shows it, or the name of a unit. @default - all
 * @throws {UsageError} when the host has no such service
 */
export function findUnits(host: string, specs: readonly HostSpec[], service: string | undefined): string[] {
    const all = [...new Set(specs.flatMap(unitsOf))];
    if (all.length === 0)
        throw new UsageError(`${host} runs no service of the site; try: pulumi-mesos ssh ${host} journalctl -n 100`);
    if (service === undefined) return all;
    const isWanted = (name: string): boolean => normalize(name) === normalize(shortenUnit(service));
    const named = specs.filter((spec) =>
        [serviceKinds()[spec.service.kind].title, resourcePrefix(spec)].some(isWanted),
    );
    const units = named.length > 0 ? named.flatMap(unitsOf) : all.filter((unit) => isWanted(shortenUnit(unit)));
    if (units.length > 0) return [...new Set(units)];
    throw new UsageError(`${host} has no service "${service}"; it has ${specs.map(resourcePrefix).join(", ")}`);
}

/** journalctl gives a value that is not plain text as a list of bytes, repeated ones as a list, and one that is too long as null. */
const fieldSchema = z
    .union([
        z.string(),
        z.array(z.string()).transform((texts) => texts.join(" ")),
        z.array(z.number()).transform((bytes) => Buffer.from(bytes).toString()),
    ])
    .nullish();

const entrySchema = z.object({
    __REALTIME_TIMESTAMP: z.string(),
    MESSAGE: fieldSchema,
    UNIT: fieldSchema,
    _SYSTEMD_UNIT: fieldSchema,
});

/**
 * @param text a line of `journalctl -o json`, which writes a message that is not printable as a list of bytes
 * @returns undefined for anything else, such as a line that is cut short
 */
export function parseEntry(text: string): JournalEntry | undefined {
    let fields;
    try {
        fields = entrySchema.parse(JSON.parse(text));
    } catch {
        return undefined;
    }
    const { MESSAGE: message, __REALTIME_TIMESTAMP: microseconds, UNIT: subject, _SYSTEMD_UNIT: source } = fields;
    return {
        at: new Date(Number(microseconds) / 1000).toISOString(),
        // systemd's own messages about a unit come from another one.
        unit: shortenUnit(subject ?? source ?? ""),
        line: maskPasswords(message ?? ""),
    };
}

/** @throws {HostError} when the host cannot be reached, or the connection breaks */
export async function readJournal(
    { host, connection }: SiteHost,
    { units, lines, follow, secrets = [], signal }: JournalQuery,
    onEntry: (entry: JournalEntry) => void,
): Promise<void> {
    const step = "reading the journal";
    const words = [
        ...["journalctl", "--no-pager", "--quiet", "--all", "--output=json"],
        lines === Infinity ? "--no-tail" : `--lines=${lines}`,
        ...(follow ? ["--follow"] : []),
        ...units.map((unit) => `--unit=${unit}`),
    ];
    const command = await startCommand(host, connection, words.map(quoteForShell).join(" "), step);
    const stop = (): void => command.kill();
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();
    command.stdin.end();
    createInterface({ input: command.stdout }).on("line", (line) => {
        const entry = parseEntry(line);
        if (entry !== undefined) onEntry({ ...entry, line: maskSecrets(entry.line, secrets) });
    });
    const ending = await command.ended;
    signal.removeEventListener("abort", stop);
    if (ending.code === 0 || signal.aborted) return;
    throw await explainResult(host, connection, ending, { step, timeoutSec: 0 });
}
