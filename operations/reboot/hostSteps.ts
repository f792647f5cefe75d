/** The calls of ansible-templates/library/host_reboot.py, and the administrator's command. */
import { createHash } from "node:crypto";
import { composeHostScript, readFailure } from "../../clients/setup/hostScript";
import { STEP_RECORDS } from "../../clients/setup/step";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { buildHostRequest } from "../../provider/host/inspect";
import { runOnHost, toPython } from "../../provider/host/library";
import type { DeployedHost } from "./hosts";

export interface RebootSettings {
    /** The names on the command line, sorted; none for `--all`. */
    readonly targets: readonly string[];
    /** Hosts that an earlier run has done are done again. */
    readonly isAfresh: boolean;
    /** @default - none */
    readonly command?: string | undefined;
    readonly onlyIfNeeded: boolean;
    /** For the command, and for a boot. */
    readonly timeoutSec: number;
}

/** `ran`: the command has succeeded. */
export type Phase = "begun" | "ran" | "rebooting" | "done";

export interface HostProgress {
    readonly phase: Phase;
    /** When the phase began, in seconds since 1970. */
    readonly time: number;
}

/** Includes the time to wait for the package manager's lock. */
const CALL_SEC = 400;
/** For the connection, and for a command that must be killed. */
const MARGIN_SEC = 60;

export class HostSteps {
    /** Runs with the same targets and settings continue each other. */
    private readonly runId: string;

    public constructor(
        private readonly ssh: Ssh,
        private readonly host: DeployedHost,
        private readonly settings: RebootSettings,
    ) {
        const identity = JSON.stringify([settings.targets, settings.command, settings.onlyIfNeeded]);
        this.runId = toPython(createHash("sha256").update(identity).digest("hex"));
    }

    private get requests(): string {
        return toPython(this.host.services.map((config) => buildHostRequest(config)));
    }

    private call(expression: string, step = "reboot"): Promise<unknown> {
        const { name, services } = this.host;
        const program = {
            modules: ["host_reboot"],
            code: `print(json.dumps(${expression}))`,
            step,
            timeoutSec: CALL_SEC,
        } as const;
        return runOnHost(this.ssh, name, services[0].connection, program);
    }

    /** @returns undefined if no earlier run with these settings has reached the host */
    public async readProgress(): Promise<HostProgress | undefined> {
        const progress = (await this.call(`read_progress(${this.runId})`, "preflight")) as HostProgress | null;
        return progress === null || (this.settings.isAfresh && progress.phase === "done") ? undefined : progress;
    }

    public async begin(): Promise<void> {
        await this.call(`begin_reboot(${this.runId}, ${this.requests})`);
    }

    public async setPhase(phase: Phase): Promise<void> {
        await this.call(`write_phase(${this.runId}, ${toPython(phase)})`);
    }

    /** @throws {HostError} with the last lines of its output, when it fails */
    public async runCommand(command: string): Promise<void> {
        const { name, services } = this.host;
        const { timeoutSec } = this.settings;
        const stdin = composeHostScript(command, { DEBIAN_FRONTEND: "noninteractive" }, timeoutSec);
        // It may wait as long for the script of an interrupted run.
        const options = { step: "--run", stdin, timeoutSec: 2 * timeoutSec + MARGIN_SEC };
        const failure = readFailure(
            await this.ssh.runCommand(name, services[0].connection, `sh -s ${STEP_RECORDS}/`, options),
            timeoutSec,
        );
        if (failure !== undefined) throw new HostError(name, options.step, failure);
    }

    /** @returns undefined if the host needs no reboot */
    public async findRebootReason(): Promise<string | undefined> {
        return ((await this.call(`find_reboot_reason(${this.requests})`)) ?? undefined) as string | undefined;
    }

    public async startReboot(): Promise<void> {
        await this.call(`start_reboot(${this.runId})`);
    }

    public async hasRebooted(): Promise<boolean> {
        return (await this.call("has_rebooted()")) === true;
    }

    public async recordRestarts(): Promise<void> {
        await this.call(`record_restarts(${this.requests})`);
    }

    public async forgetProgress(): Promise<void> {
        await this.call("forget_progress()");
    }
}
