/** The Pulumi commands of the autoscaler. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { isRunning, runProcess } from "../../common/process";
import { PROJECT_DIR } from "../../common/project";
import { nameOf } from "../../provider/urn";
import type { SitePlan } from "../../site";
import { type Resize, RESIZE_VARIABLE } from "../../site/plan/elastic";
import { RESIZE_MESSAGE } from "../../stack/deploy/lastDeployment";
import type { StackLocation } from "../../stack/location";
import { readRecordedPreview } from "../../stack/preview/runPreview";
import { belongsToHosts, findForbiddenSteps, listTargets } from "./guard";

const TIMEOUT_SEC = 24 * 3600;
const UNATTENDED = ["--yes", "--skip-preview", "--suppress-outputs"];

export interface RecordedState {
    readonly resources: readonly { readonly urn: string; readonly initErrors?: readonly string[] }[];
    /** URNs of resources whose creation has begun but not ended. */
    readonly pendingCreates: readonly string[];
}

/** Another run holds the stack's lock. */
export class StackLocked extends Error {}

/** The engine was ended by a signal. */
export class RunKilled extends Error {}

/** An `up` has failed, and the state records how far it came. */
export class UpdateFailed extends Error {}

/** The OpenStack plugin's error comes first, but only Nova's says why a server has failed. */
const findReason = (output: string): string | undefined =>
    (/(\S+ Nova reports: .*)/.exec(output) ?? /error: +(.*)/.exec(output))?.[1];

function isEngineRunning(pid: string): boolean {
    if (!existsSync("/proc/self")) return isRunning(Number(pid));
    const file = `/proc/${pid}/cmdline`;
    return existsSync(file) && /^([^\0]*\/)?pulumi\0/.test(readFileSync(file, "utf8"));
}

/**
 * Whether all locks are those of ended processes of this host.
 * @param message of the engine (pkg/backend/diy/lock.go of Pulumi)
 */
export function areLocksStale(message: string, ownHost = hostname(), isEngine = isEngineRunning): boolean {
    const locks = [...message.matchAll(/created by .*@(\S+) \(pid (\d+)\)/g)];
    return locks.length > 0 && locks.every(([, host, pid = ""]) => host === ownHost && !isEngine(pid));
}

export class ResizeEngine {
    public constructor(
        private readonly location: StackLocation,
        private readonly log: (line: string) => void,
    ) {}

    /** @returns standard output */
    private async run(args: readonly string[], resize?: Resize): Promise<string> {
        const { stack, folder } = this.location;
        const title = `pulumi ${args[0] ?? ""}`;
        const all = [
            join(PROJECT_DIR, "toolchain", "pulumi.mjs"),
            ...args,
            "--stack",
            stack,
            "--non-interactive",
            "--color",
            "never",
        ];
        // Event logs and plans are options that have to be switched on.
        const env = {
            ...process.env,
            PULUMI_DEBUG_COMMANDS: "true",
            PULUMI_EXPERIMENTAL: "true",
            [RESIZE_VARIABLE]: resize && JSON.stringify(resize),
        };
        const showOutput = args[0] === "up";
        const { code, stdout, stderr } = await runProcess(process.execPath, all, {
            title,
            cwd: folder,
            env,
            timeoutSec: TIMEOUT_SEC,
            showOutput,
        });
        if (code === 0) return stdout.toString();
        if (code === 128) throw new RunKilled(`${title} was killed`);
        const output = `${args[0] === "stack" ? "" : stdout.toString()}\n${stderr}`.trim();
        if (/currently locked|Another update is currently in progress/.test(output)) throw new StackLocked(output);
        const message = `${title}: ${findReason(output) ?? `exit status ${code}`}`;
        throw args[0] === "up" ? new UpdateFailed(message) : new Error(`${message}\n${output}`);
    }

    /** Runs a command that takes the lock. */
    private async runLocking(args: readonly string[], resize?: Resize): Promise<void> {
        try {
            await this.run(args, resize);
        } catch (error) {
            if (!(error instanceof StackLocked && areLocksStale(error.message))) throw error;
            await this.run(["cancel", "--yes"]);
            this.log("removed the lock of a killed run");
            await this.run(args, resize);
        }
    }

    public async readState(): Promise<RecordedState> {
        const { deployment } = JSON.parse(await this.run(["stack", "export"])) as {
            deployment?: {
                resources?: RecordedState["resources"];
                pending_operations?: { type: string; resource: { urn: string } }[];
            };
        };
        const pending = deployment?.pending_operations ?? [];
        return {
            resources: deployment?.resources ?? [],
            pendingCreates: pending.filter(({ type }) => type === "creating").map(({ resource }) => resource.urn),
        };
    }

    /**
     * Forgets the creations that an interrupted run has begun for these hosts. The next `up` deletes what they have left in the cloud.
     * The engine can only forget all creations, so nothing is done if there are others.
     */
    public async clearPendingCreates(plan: SitePlan, hosts: readonly string[]): Promise<void> {
        const { pendingCreates } = await this.readState();
        if (pendingCreates.length === 0 || !pendingCreates.every((urn) => belongsToHosts(urn, plan, hosts))) return;
        await this.runLocking([
            "refresh",
            ...UNATTENDED,
            "--clear-pending-creates",
            "--target",
            "**mesos:index:CloudProject::*",
        ]);
        this.log(`cleared the pending creation of ${pendingCreates.map(nameOf).join(", ")}`);
    }

    /**
     * Previews the change, checks every step, and runs `up` with the saved plan, which the engine does not exceed.
     *
     * @param confirm called just before the `up`; false calls it off
     * @returns whether the change was made
     * @throws {Error} when the plan is refused, or a command fails
     */
    public async apply(plan: SitePlan, resize: Resize, confirm: () => Promise<boolean>): Promise<boolean> {
        const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-autoscale-"));
        try {
            const [saved, events] = [join(folder, "plan.json"), join(folder, "events.json")];
            const targets = listTargets(plan, resize).flatMap((target) => ["--target", target]);
            await this.runLocking(
                ["preview", "--suppress-outputs", "--save-plan", saved, "--event-log", events, ...targets],
                resize,
            );
            const forbidden = findForbiddenSteps(readRecordedPreview(events).steps, plan, resize);
            if (forbidden.length > 0) throw new Error(`the plan is refused: ${forbidden.join("; ")}`);
            if (!(await confirm())) return false;
            await this.runLocking(
                ["up", ...UNATTENDED, "--suppress-progress", "--message", RESIZE_MESSAGE, "--plan", saved, ...targets],
                resize,
            );
            return true;
        } finally {
            rmSync(folder, { recursive: true, force: true });
        }
    }
}
