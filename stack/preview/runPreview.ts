/** Runs previews and reads their events. */
import { spawn } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { PROJECT_DIR } from "../../common/project";
import { factOf, parseEvents, removeFormatting } from "./events";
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
}

/** @param file an event log; `-` is standard input */
export const readRecordedPreview = (file: string): Preview =>
    readPreview(parseEvents(readFileSync(file === "-" ? 0 : file, "utf8")));

/** Debug events contain the provider's answers with unmasked secrets, so only the facts among them are kept. */
function saveEvents(file: string, log: string): void {
    const events = parseEvents(log).filter(
        ({ diagnosticEvent }) => diagnosticEvent?.severity !== "debug" || factOf(diagnosticEvent) !== undefined,
    );
    writeFileSync(file, events.map((event) => `${JSON.stringify(event)}\n`).join(""), { mode: 0o600 });
}

function engineArguments(
    { stack, policyPacks = [], policyConfigs = [], savePlan, folder }: PreviewOptions,
    refresh: boolean,
    log: string,
): string[] {
    return [
        join(PROJECT_DIR, "toolchain", "pulumi.mjs"),
        ...["-C", folder, "preview", "--stack", stack, "--event-log", log, "--color", "never"],
        ...["--non-interactive", "--suppress-progress", "--suppress-outputs"],
        ...(refresh ? ["--refresh"] : []),
        ...policyPacks.flatMap((pack) => ["--policy-pack", resolve(pack)]),
        ...policyConfigs.flatMap((file) => ["--policy-pack-config", resolve(file)]),
        ...(savePlan === undefined ? [] : ["--save-plan", resolve(savePlan)]),
    ];
}

interface EngineResult {
    /** Exit status; null after a signal. */
    readonly status: number | null;
    /** The last 20,000 characters. */
    readonly output: string;
}

/** Passes the engine's messages on to standard error, because standard output is for the report. */
function runEngine(args: readonly string[], { look, isQuiet = false }: PreviewOptions): Promise<EngineResult> {
    const env = {
        ...process.env,
        // `--event-log` is an option for developers of the engine.
        PULUMI_DEBUG_COMMANDS: "true",
        PULUMI_MESOS_UNREACHABLE: { try: "keep", yes: "fail", no: undefined }[look],
    };
    const child = spawn(process.execPath, args, { cwd: PROJECT_DIR, env, stdio: ["ignore", "pipe", "pipe"] });
    let output = "";
    const keepOutput = (text: string): void => void (output = (output + text).slice(-20_000));
    child.stdout.setEncoding("utf8").on("data", keepOutput);
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
        keepOutput(text);
        if (!isQuiet) process.stderr.write(text);
    });
    return new Promise((done, fail) => {
        child.on("error", fail).on("close", (status) => done({ status, output }));
    });
}

/** Some failures have no event: a policy pack that does not start, or a crash. */
function addMissingError(preview: Preview, { status, output }: EngineResult): Preview {
    if (status === 0 || preview.errors.length > 0 || preview.violations.length > 0) return preview;
    const errors = output.split("\n").filter((line) => line.startsWith("error: "));
    const message = errors.join("\n") || `pulumi preview ended with status ${status ?? "none"}`;
    return { ...preview, failed: true, errors: [{ severity: "error", message: removeFormatting(message) }] };
}

async function runOnce(
    options: PreviewOptions,
    refresh: boolean,
    log: string,
    excluded: readonly string[] = [],
): Promise<Preview> {
    const { stack, savePlan } = options;
    const result = await runEngine(
        [...engineArguments(options, refresh, log), ...excluded.flatMap((urn) => ["--exclude", urn])],
        options,
    );
    // Secrets in the plan are encrypted, but the site's configuration is not.
    if (savePlan !== undefined && existsSync(savePlan)) chmodSync(savePlan, 0o600);
    const events = existsSync(log) ? readFileSync(log, "utf8") : "";
    if (options.saveEvents !== undefined) saveEvents(options.saveEvents, events);
    if (events.trim() === "")
        throw new Error(
            `the preview of ${stack} did not start (exit status ${result.status ?? "none"})\n${result.output.trim()}`,
        );
    return addMissingError(readPreview(parseEvents(events)), result);
}

/**
 * Previews a stack and changes nothing.
 *
 * @throws {Error} when the preview did not start: there is no such stack, it is locked, or the passphrase is wrong
 */
export async function runPreview(options: PreviewOptions): Promise<Preview> {
    // The event log contains secrets in debug events, so only this user can read it, and it is deleted at the end.
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-report-"));
    try {
        const first = await runOnce(options, options.look !== "no", join(folder, "first.json"));
        const { failed, steps, refreshed, errors } = first;
        // An unreachable part of OpenStack ends the refresh before the program runs.
        if (options.look !== "try" || !failed || refreshed === undefined || steps.length > 0) return first;
        const refreshErrors = errors.map(({ message }) => message);
        const unreadable = findUnreadableInstances(refreshErrors);
        if (unreadable.length > 0) {
            const rest = await runOnce(options, true, join(folder, "rest.json"), unreadable);
            if (!rest.failed || rest.steps.length > 0) return { ...rest, refreshErrors };
        }
        process.stderr.write("the refresh of hosts and APIs failed; starting a preview without it\n");
        const second = await runOnce(options, false, join(folder, "second.json"));
        return { ...second, refreshed, refreshErrors };
    } finally {
        rmSync(folder, { recursive: true, force: true });
    }
}
