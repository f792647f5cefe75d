/**
 * A virtual machine that has booted: SSH answers, cloud-init has finished, and its host keys are recorded.
 *
 * The keys are read from the console log, where cloud-init prints them: it comes through Nova, not through the network that the keys
 * protect. If the console shows none, the keys of the first contact are recorded, with a warning. No other key is accepted later.
 */
import { isPresent, type OpenStack, type Server, SOFT_DELETED } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { adviseOnSoftDeleted, deleteServerAndWait } from "../../clients/openstack/deleteServer";
import { replaceHostKeys } from "../../clients/ssh/arguments";
import type { Ssh } from "../../clients/ssh/ssh";
import { endWaitIfCancelled } from "../../common/cancellation";
import { type Clock, realClock } from "../../common/clock";
import { firstLine, HostError } from "../../common/errors";
import { asString, omitUndefined, UNKNOWN } from "../../common/json";
import { lookUp } from "../../common/lookup";
import { isRunFor } from "../../common/runContext";
import { waitFor } from "../../common/poll";
import { requireSuccessor } from "../gate/machines";
import { findDifferences, type Properties } from "../wire";
import {
    checkVolumeSize,
    growFileSystem,
    type MachineInputs as Inputs,
    observeMachine,
    updateMetadata,
} from "./machineUpkeep";
import { type Context, diffProperties, InitError, type ResourceType, type State } from "./resource";

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

const listHostKeys = (outputs: Properties | undefined): string[] => [outputs?.["hostKeys"] ?? []].flat().map(asString);

const withHostKeys = (inputs: Inputs, hostKeys: string[]): Inputs => ({
    ...inputs,
    connection: { ...inputs.connection, hostKeys },
});

/** Longest time for a machine to boot, seconds: emulated ones take minutes. An adopted machine has booted long ago. */
const BOOT_TIMEOUT_SEC = isRunFor("adopt") ? 60 : 900;
/** How long SSH must answer before the keys of the first contact are accepted, seconds. */
const CONSOLE_TIMEOUT_SEC = 45;
const REPORT_INTERVAL_SEC = 30;
const PAUSE_MS = 2000;
/** Any other state fails the OpenStack plugin's refresh (resource_openstack_compute_instance_v2.go of the Terraform provider). */
const READABLE_STATES = ["ACTIVE", "SHUTOFF", "ERROR", "MIGRATING", "SHELVED", "SHELVED_OFFLOADED", "BUILD", "PAUSED"];

/** The host keys that cloud-init has printed, without comments. A console may show several boots: the last one counts. */
export function parseConsoleKeys(text: string): string[] {
    const blocks = [...text.matchAll(/-----BEGIN SSH HOST KEY KEYS-----([^]*?)-----END SSH HOST KEY KEYS-----/g)];
    const lines = blocks.at(-1)?.[1]?.split("\n") ?? [];
    return lines.flatMap((line) => {
        const [, kind, key] = /((?:ssh|ecdsa|sk)-[a-z0-9@.-]+) ([A-Za-z0-9+/]{40,}={0,3})/.exec(line) ?? [];
        return kind === undefined || key === undefined ? [] : [`${kind} ${key}`];
    });
}

/** Succeeds when cloud-init has finished on this instance, or is not installed. */
const CLOUD_INIT_DONE = `sh -c 'command -v cloud-init >/dev/null || exit 0; test -e /var/lib/cloud/instance/boot-finished'`;

export interface MachineDependencies {
    readonly ssh: Ssh;
    readonly openstack: (cloud: CloudRef) => OpenStack;
    readonly clock?: Clock;
}

/** Waits for one machine, and finds its host keys meanwhile. */
class Boot {
    private readonly startedAt: number;
    private keys: string[] = [];
    /** Why the console could not be read; undefined when it was. */
    private consoleProblem: string | undefined;
    /** Since when SSH has answered without a break, seconds after the start. */
    private answeringSinceSec: number | undefined;
    private reportedSec = 0;
    private problem = "not checked yet";

    public constructor(
        private readonly inputs: Inputs,
        private readonly dependencies: Required<MachineDependencies>,
        private readonly context: Context,
    ) {
        this.startedAt = dependencies.clock.now();
    }

    private get elapsedSec(): number {
        return Math.round((this.dependencies.clock.now() - this.startedAt) / 1000);
    }

    private log(severity: "info" | "warning", line: string): void {
        this.context.log(severity, `${this.inputs.host}: ${line}`);
    }

    /** @returns undefined when the cloud does not answer: the machine may boot all the same */
    private async askCloud<T>(question: (api: OpenStack) => Promise<T>): Promise<T | undefined> {
        try {
            return await question(this.dependencies.openstack(this.inputs.cloud));
        } catch {
            return undefined;
        }
    }

    /** @returns the host keys @throws {HostError} when the machine does not boot in time */
    public waitUntilBooted(): Promise<string[]> {
        const { host } = this.inputs;
        const createError = (): HostError =>
            new HostError(
                host,
                "boot",
                `the machine did not boot within ${BOOT_TIMEOUT_SEC} s: ${this.problem}`,
                `look at its console: openstack console log show ${host}; the administrators' networks in firewall.admins must include the machine that runs Pulumi`,
            );
        const options = { pauseMs: PAUSE_MS, clock: this.dependencies.clock };
        return waitFor(() => this.probeBoot(), BOOT_TIMEOUT_SEC - this.elapsedSec, createError, options);
    }

    /** @returns the host keys, once it has booted */
    private async probeBoot(): Promise<string[] | undefined> {
        if (this.keys.length === 0) await this.readConsole();
        if (this.keys.length === 0) await this.tryFirstContact();
        if (this.keys.length > 0 && (await this.hasBooted())) {
            this.log("info", `up after ${this.elapsedSec} s`);
            return this.keys;
        }
        if (this.elapsedSec - this.reportedSec >= REPORT_INTERVAL_SEC) await this.reportProgress();
        endWaitIfCancelled(`${this.inputs.host} is still booting`);
        return undefined;
    }

    private async readConsole(): Promise<void> {
        const { instance, cloud } = this.inputs;
        try {
            this.keys = parseConsoleKeys(await this.dependencies.openstack(cloud).getConsoleOutput(instance));
            this.consoleProblem = undefined;
        } catch (error) {
            this.consoleProblem = firstLine(error);
        }
        if (this.keys.length > 0)
            this.log("info", `${this.keys.length} host keys read from the console (${this.elapsedSec} s)`);
    }

    private async tryFirstContact(): Promise<void> {
        const { host, connection } = this.inputs;
        const keys = await this.dependencies.ssh.fetchHostKeys(host, connection).catch((error: unknown) => {
            this.problem = firstLine(error);
            return [];
        });
        // Keys from the network replace those of a console that shows none, never those of a console that could not be read.
        if (keys.length > 0 && this.consoleProblem !== undefined)
            this.problem = `SSH answers, but its host keys cannot be compared with the console's: ${this.consoleProblem}`;
        if (keys.length === 0 || this.consoleProblem !== undefined) {
            this.answeringSinceSec = undefined;
            return;
        }
        this.answeringSinceSec ??= this.elapsedSec;
        if (this.elapsedSec - this.answeringSinceSec < CONSOLE_TIMEOUT_SEC) return;
        this.keys = keys;
        this.log(
            "warning",
            "the console shows no host keys; the keys from the first SSH connection are recorded instead",
        );
    }

    private async hasBooted(): Promise<boolean> {
        const { host, connection } = this.inputs;
        const options = { step: "wait for cloud-init", stdin: "", timeoutSec: 30 };
        try {
            await this.dependencies.ssh.runCommand(
                host,
                { ...connection, hostKeys: this.keys },
                CLOUD_INIT_DONE,
                options,
            );
            return true;
        } catch (error) {
            const { reason = "" } = error as Partial<HostError>;
            this.problem = reason.split("\n")[0] || "cloud-init is still running";
            return false;
        }
    }

    private async reportProgress(): Promise<void> {
        this.reportedSec = this.elapsedSec;
        const server = await this.askCloud((api) => api.getServer(this.inputs.instance));
        const status = server?.status ?? "no answer";
        this.log("info", `waiting for the machine (${this.reportedSec} s; Nova: ${status}; ${this.problem})`);
        if (server?.status === "ERROR")
            throw new HostError(this.inputs.host, "boot", server.fault?.message ?? "Nova reports ERROR");
    }
}

export function machineType({ ssh, openstack, clock = realClock }: MachineDependencies): ResourceType {
    const createState = ({ host, instance }: Inputs, hostKeys: string[] | string): State => ({
        id: `machine/${host}`,
        outputs: { host, instance, hostKeys },
    });

    /** Ids of the instances that this run replaces, by URN. */
    const replaced = new Map<string, string>();

    /** Services pass the gate themselves, but a bastion may have none. */
    function admitReplacement(host: string, { urn }: Context): void {
        const instance = replaced.get(urn);
        if (instance !== undefined) requireSuccessor(host, instance);
    }

    const findServer = async ({ cloud, instance }: Inputs): Promise<Server | undefined> =>
        openstack(cloud).getServer(instance);

    async function bringUp(properties: Properties, preview: boolean, context: Context): Promise<State> {
        const inputs = parseInputs(properties);
        if (preview) {
            admitReplacement(inputs.host, context);
            return createState(inputs, UNKNOWN);
        }
        try {
            const keys = await new Boot(inputs, { ssh, openstack, clock }, context).waitUntilBooted();
            replaceHostKeys(inputs.host, keys);
            return createState(inputs, keys);
        } catch (error) {
            throw new InitError((error as Error).message, createState(inputs, []));
        }
    }

    return {
        check: (inputs, previous) => (previous ? checkVolumeSize(parseInputs(previous), parseInputs(inputs)) : []),

        diff(before, after, { urn }) {
            if (before["instance"] === UNKNOWN || after["instance"] !== UNKNOWN)
                return diffProperties(before, after, ["host", "cloud", "connection", "cluster", "offline"]);
            // The instance is about to be replaced: the services on it must be removed first.
            replaced.set(urn, parseInputs(before).instance);
            const path = ["instance"];
            return { changes: [{ path, kind: "update" }], replaces: [path], deleteBeforeReplace: true };
        },

        create: bringUp,

        async update(_id, previous, properties, preview, context) {
            const [before, inputs] = [parseInputs(previous), parseInputs(properties)];
            const hostKeys = listHostKeys(context.outputs);
            if (before.instance !== inputs.instance) return bringUp(properties, preview, context);
            const state =
                hostKeys.length === 0 ? await bringUp(properties, preview, context) : createState(inputs, hostKeys);
            if (preview) return state;
            const isResized = findDifferences(previous["volume"], properties["volume"]).length > 0;
            const booted = withHostKeys(inputs, listHostKeys(state.outputs));
            const reason = isResized ? await growFileSystem(ssh, booted, context) : undefined;
            await updateMetadata(openstack, inputs, before.metadata);
            if (reason === undefined) return state;
            const applied = omitUndefined({ ...properties, volume: previous["volume"] }) as Properties;
            return { ...state, pending: { reason, applied } };
        },

        async read(id, inputs, outputs, context) {
            const { host, instance } = parseInputs(inputs);
            const server = await lookUp(findServer(parseInputs(inputs)));
            const status = server.kind === "known" ? server.value?.status : undefined;
            const fix =
                status === SOFT_DELETED
                    ? adviseOnSoftDeleted(instance)
                    : `make it active again, or leave it out with --exclude '**::${context.name.replace(/-machine$/, "-instance")}'`;
            if (status !== undefined && !READABLE_STATES.includes(status))
                context.log(
                    "warning",
                    `${host}: the OpenStack plugin cannot refresh an instance in the state ${status}\n  fix: ${fix}`,
                );
            const hostKeys = listHostKeys(outputs);
            if (server.kind === "unknown" || !isPresent(server.value) || hostKeys.length === 0)
                return { id, inputs, outputs };
            const observed = await observeMachine(
                ssh,
                withHostKeys(parseInputs(inputs), hostKeys),
                server.value,
                context,
            );
            return { id, inputs: omitUndefined({ ...inputs, ...observed }) as Properties, outputs };
        },

        /**
         * The instance is deleted right after this resource. The OpenStack plugin cannot delete one in ERROR, because it takes that
         * status for the result of the deletion.
         */
        async delete(_id, inputs, _outputs, context) {
            const { host, instance, cloud } = parseInputs(inputs);
            admitReplacement(host, context);
            const server = await lookUp(findServer(parseInputs(inputs)));
            if (server.kind === "unknown" || server.value?.status !== "ERROR") return;
            const reason = server.value.fault?.message ?? "no reason given";
            context.log("warning", `${host}: deletes the server, which Nova reports in ERROR (${reason})`);
            await deleteServerAndWait(openstack(cloud), instance, `${host}: its server ${instance}`, clock);
        },
    };
}
