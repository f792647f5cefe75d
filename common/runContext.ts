/** What a command tells the engine's program and plugins about a run. It travels in one private variable. */
import type { Json, JsonObject } from "./json";

/** A run that changes many hosts or apps, and writes the state only at its end. */
export interface BulkRun {
    /** The tiers whose hosts it has recorded as unfinished beforehand. */
    readonly tiers: readonly string[];
    /** Digests of the URNs of the apps, pods and groups that it has recorded likewise. @default - none */
    readonly work?: readonly string[] | undefined;
    /** The reason in these records, which no other run has. */
    readonly mark: string;
    /** It was asked to read all hosts. */
    readonly isRefreshed: boolean;
}

export interface RunContext {
    /**
     * - `repair`: a restore updates single resources. Other differences from the state are not applied, so not checked.
     * - `adopt`: existing machines are recorded.
     * - `autoscale`: nobody watches, so no consent counts.
     * - `review`: a pipeline's preview, which has the deployment's access and refuses what would fail.
     * - `recover`: a refresh records the interrupted changes as unfinished.
     *
     * @default - an ordinary run
     */
    readonly purpose?: "repair" | "adopt" | "autoscale" | "review" | "recover";
    /** A restore keeps what is deployed where `up` would ask for a choice. The values are from the state that it has begun with. */
    readonly kept?: {
        readonly cluster: string;
        readonly values: readonly { readonly path: readonly string[]; readonly keep: Json }[];
    };
    /** What is renewed when it is due. @default - certificates and their authority */
    readonly renews?: "nothing" | "certificates";
    /** The command that has the site's lock. */
    readonly holder?: JsonObject;
    /** `USER@MACHINE` of earlier holders with the same verb. None are known for a stack without hosts, or if no host answers. */
    readonly predecessors?: readonly string[];
    /** Hosts that elastic pools gain and lose. Those of `remove` that are `lost` need not answer. */
    readonly resize?: {
        readonly add: readonly string[];
        readonly remove: readonly string[];
        readonly lost?: readonly string[];
    };
    /** A refresh is to `keep` the state of all that cannot be read, or to `fail` even for hosts that `up` would leave pending. */
    readonly unreachable?: "keep" | "fail";
    /** The hosts that the stack file marks as offline. A refresh has only the marks of the last run in its inputs. */
    readonly offline?: { readonly cluster: string; readonly hosts: readonly string[] };
    /** Those of the declaration, for steps that the program has no part in. */
    readonly consents?: readonly string[];
    /** URNs of the resources that a killed run was changing. */
    readonly interrupted?: readonly string[];
    /** Gets a line with the addresses of each Metronome whose leader must restart after the run. */
    readonly restartFile?: string;
    /** For a preview: the export of the state that the command has just made. */
    readonly stateFile?: string;
    readonly bulk?: BulkRun;
    /** `NAME VERSION` of the plugins in whose place our own version runs. */
    readonly substitutes?: readonly string[];
    /** The folder of the user's Pulumi.yaml. */
    readonly projectFolder?: string;
}

const VARIABLE = "PULUMI_MESOS_RUN";

export const readRunContext = (env = process.env): RunContext => JSON.parse(env[VARIABLE] || "{}") as RunContext;

export const isRunFor = (purpose: RunContext["purpose"]): boolean => readRunContext().purpose === purpose;

export const wasInterrupted = (urn: string): boolean => readRunContext().interrupted?.includes(urn) === true;

/** The variable for a child process: the context of this one, with changes. */
export const runContextEnv = (changes: RunContext = {}): NodeJS.ProcessEnv => ({
    [VARIABLE]: JSON.stringify({ ...readRunContext(), ...changes }),
});

/** For this process, and all that it starts from now on. */
export const updateRunContext = (changes: RunContext): void => void Object.assign(process.env, runContextEnv(changes));
