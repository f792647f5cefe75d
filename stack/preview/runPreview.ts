/** Runs previews and reads their events. */
import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { RunContext } from "../../common/runContext";
import { formatSelection, type Selection } from "../deploy/deployment";
import { preparePreview } from "../deploy/interrupted";
import { PulumiStack } from "../pulumiStack";
import { type EngineEvent, factOf, parseEvents, removeFormatting } from "./events";
import { findUnreadableInstances } from "./refreshErrors";
import { type Preview, readPreview } from "./steps";

export interface PreviewOptions {
    readonly stack: string;
    /** Whether to refresh first. `try` continues without what cannot be reached. */
    readonly look: "yes" | "no" | "try";
    readonly policyPacks?: readonly string[];
    /** Files with the settings of the packs, in the same order. */
    readonly policyConfigs?: readonly string[];
    readonly savePlan?: string;
    /** Where to keep the event log. It contains no secrets, but the site's configuration. */
    readonly saveEvents?: string;
    /** The folder of Pulumi.yaml. */
    readonly folder: string;
    /** The engine's messages are not passed on. @default false */
    readonly isQuiet?: boolean;
    /** @default - that of an `up`, from the state */
    readonly context?: RunContext;
}

/** @param file an event log; `-` is standard input */
export const readRecordedPreview = (file: string): Preview =>
    readPreview(parseEvents(readFileSync(file === "-" ? 0 : file, "utf8")));

/** Debug events contain the provider's answers with unmasked secrets, so only the facts among them are kept. */
function saveEvents(file: string, all: readonly EngineEvent[]): void {
    const events = all.filter(
        ({ diagnosticEvent }) => diagnosticEvent?.severity !== "debug" || factOf(diagnosticEvent) !== undefined,
    );
    writeFileSync(file, events.map((event) => `${JSON.stringify(event)}\n`).join(""), { mode: 0o600 });
}

const engineArguments = ({ policyPacks = [], policyConfigs = [], savePlan }: PreviewOptions): string[] => [
    ...["preview", "--non-interactive", "--suppress-progress", "--suppress-outputs"],
    ...policyPacks.flatMap((pack) => ["--policy-pack", resolve(pack)]),
    ...policyConfigs.flatMap((file) => ["--policy-pack-config", resolve(file)]),
    ...(savePlan === undefined ? [] : ["--save-plan", resolve(savePlan)]),
];

/** Some failures have no event: a policy pack that does not start, or a crash. */
function addMissingError(preview: Preview, status: number, output: string): Preview {
    if (status === 0 || preview.errors.length > 0 || preview.violations.length > 0) return preview;
    const errors = output.split("\n").filter((line) => line.startsWith("error: "));
    const message = errors.join("\n") || `pulumi preview ended with status ${status}`;
    return { ...preview, failed: true, errors: [{ severity: "error", message: removeFormatting(message) }] };
}

async function runOnce(options: PreviewOptions, selection: Selection): Promise<Preview> {
    const { stack, folder, savePlan, look } = options;
    const unreachable = ({ try: "keep", yes: "fail", no: undefined } as const)[look];
    const { code, stdout, stderr, events } = await new PulumiStack(folder, stack).tryWithEvents(
        [...engineArguments(options), ...formatSelection(selection)],
        { context: { ...options.context, unreachable }, showErrors: options.isQuiet !== true },
    );
    // Secrets in the plan are encrypted, but the site's configuration is not.
    if (savePlan !== undefined && existsSync(savePlan)) chmodSync(savePlan, 0o600);
    if (options.saveEvents !== undefined) saveEvents(options.saveEvents, events);
    const output = `${stdout.subarray(-20_000).toString()}\n${stderr}`.trim();
    if (events.length === 0) throw new Error(`the preview of ${stack} did not start (exit status ${code})\n${output}`);
    return { ...addMissingError(readPreview(events), code, output), selection };
}

/**
 * Previews a stack and changes nothing.
 *
 * @throws {Error} when the preview did not start: there is no such stack, it is locked, or the passphrase is wrong
 */
export async function runPreview(given: PreviewOptions): Promise<Preview> {
    const context = given.context ?? (await preparePreview(new PulumiStack(given.folder, given.stack))).context;
    const options = { ...given, context };
    const first = await runOnce(options, { isRefreshed: options.look !== "no" });
    const { failed, steps, refreshed, errors } = first;
    // An unreachable part of OpenStack ends the refresh before the program runs.
    if (options.look !== "try" || !failed || refreshed === undefined || steps.length > 0) return first;
    const refreshErrors = errors.map(({ message }) => message);
    const unreadable = findUnreadableInstances(refreshErrors);
    if (unreadable.length > 0) {
        const rest = await runOnce(options, { isRefreshed: true, excluded: unreadable });
        if (!rest.failed || rest.steps.length > 0) return { ...rest, refreshErrors };
    }
    process.stderr.write("the refresh of hosts and APIs failed; starting a preview without it\n");
    return { ...(await runOnce(options, {})), refreshed, refreshErrors };
}
