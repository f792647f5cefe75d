/** What a resource type must do, and what several of them share. The protocol is in `provider/server.ts`. */
import type { Finding } from "../../definitions/finding";
import { firstLine } from "../../common/errors";
import { formatIssue, formatIssues } from "../../common/issue";
import type { Fact } from "../facts";
import type { Pending } from "../pending";
import { type Difference, findDifferences, type Path, type Properties } from "../wire";

export interface CheckFailure {
    /** Property path, or "" for the whole resource. */
    readonly property: string;
    readonly reason: string;
}

export interface Context {
    readonly urn: string;
    /** The resource's name in the program, which is the last part of the URN. */
    readonly name: string;
    /** For `diff` and `findOutsideChanges`: the recorded id. */
    readonly id?: string;
    /** For `diff` and `update`: the outputs of the last run. */
    readonly outputs?: Properties;
    /** For `diff`: the last change has failed half-way or is pending, so an update follows even if nothing differs. @default false */
    readonly isIncomplete?: boolean;
    /**
     * Writes a line to the engine's log, attached to the resource. Never pass a secret. While the resource is created, updated or
     * deleted, `info` is a status line: only its first line is shown, and in a terminal only until the next one.
     *
     * @param fact what the line says, as data, if the report counts or flags it
     */
    log(severity: "debug" | "info" | "warning", message: string, fact?: Fact): void;
}

export interface CheckResult {
    readonly failures: readonly CheckFailure[];
    /** The inputs in their normal form. A secret stays secret, even when it moves to another path. @default - as given */
    readonly inputs?: Properties;
}

export interface DiffResult {
    readonly changes: readonly Difference[];
    /** Paths whose change needs a new resource. */
    readonly replaces?: readonly Path[];
    /** The new resource cannot exist beside the old one. @default false */
    readonly deleteBeforeReplace?: boolean;
}

export interface State {
    readonly id: string;
    readonly outputs: Properties;
    /** Only from `read`: the inputs that describe the resource as it is now. */
    readonly inputs?: Properties;
    /** Paths in `inputs` that are secret although no given input was. */
    readonly secretInputs?: readonly Path[];
    /** Paths in `outputs` that are secret although no input was. */
    readonly secretOutputs?: readonly Path[];
    /** Only from `create` and `update`: nothing was changed, and the next run must try again. */
    readonly pending?: Pending;
}

export interface ResourceType {
    check(
        inputs: Properties,
        previous: Properties | undefined,
        context: Context,
    ): CheckFailure[] | CheckResult | Promise<CheckFailure[] | CheckResult>;
    diff(before: Properties, after: Properties, context: Context): DiffResult;
    /** If `diff` has found nothing: changes outside the stack that must not wait for a refresh. @default - none */
    findOutsideChanges?(inputs: Properties, context: Context, previous: Properties): Promise<DiffResult>;
    /** With `preview` it changes nothing, and may leave out outputs that are not known yet. */
    create(inputs: Properties, preview: boolean, context: Context): Promise<State>;
    /** For a creation that is pending: whether an earlier state has made it already, as before `adopt`. @default - never */
    isPresent?(inputs: Properties): Promise<boolean>;
    /** @returns undefined when the resource no longer exists */
    read(id: string, inputs: Properties, outputs: Properties, context: Context): Promise<State | undefined>;
    update(id: string, before: Properties, after: Properties, preview: boolean, context: Context): Promise<State>;
    delete(id: string, inputs: Properties, outputs: Properties, context: Context): Promise<void>;
}

/** A function that programs can call. */
export type PluginFunction = (args: Properties) => Promise<Properties>;

/**
 * The resource exists, but is not as declared. It is recorded in the state, so that the next `up` continues with it and
 * `destroy` removes it.
 */
export class InitError extends Error {
    public constructor(
        message: string,
        public readonly state: State,
    ) {
        super(message);
    }
}

/** A failure unless the property is valid. */
export const checkThat = (isValid: boolean, property: string, reason: string): CheckFailure[] =>
    isValid ? [] : [{ property, reason }];

/** A failure of the whole resource. For one that names a property, the engine prints that property's whole value before the reason. */
export const refuseUnless = (isValid: boolean, reason: string): CheckFailure[] => checkThat(isValid, "", reason);

/** A failure that lists what a server would refuse in a definition. */
export function refuseFindings(findings: readonly Finding[], subject: string): CheckFailure[] {
    const refused = findings.filter(({ severity }) => severity === "refused");
    return refuseUnless(refused.length === 0, `refused; nothing was sent\n${formatIssues(refused, "error", subject)}`);
}

/** One warning for each finding. The engine itself writes "warning:" before it. */
export function warnOfFindings(findings: readonly Finding[], subject: string, context: Context): void {
    for (const finding of findings) context.log("warning", formatIssue(finding, "", subject));
}

export const isWholeNumber = (value: unknown, least: number): boolean =>
    Number.isInteger(value) && Number(value) >= least;

/**
 * Compares all properties but the `ignored` ones, which only say how a server is reached. A change of an `identity` property needs
 * a new resource.
 */
export function diffProperties(
    before: Properties,
    after: Properties,
    ignored: readonly string[],
    identity: readonly string[] = [],
): { changes: Difference[]; replaces: Path[] } {
    const changes = findDifferences(before, after).filter(({ path }) => !ignored.includes(String(path[0])));
    return { changes, replaces: changes.map(({ path }) => path).filter(([key]) => identity.includes(String(key))) };
}

/** For resources without outputs, where creation and update send the same. */
export const appliedInputs = (
    idOf: (inputs: Properties) => string,
    apply: (inputs: Properties, before?: Properties) => Promise<void>,
): Pick<ResourceType, "create" | "update"> => ({
    async create(inputs, preview) {
        if (!preview) await apply(inputs);
        return { id: idOf(inputs), outputs: {} };
    },
    async update(id, before, inputs, preview) {
        if (!preview) await apply(inputs, before);
        return { id, outputs: {} };
    },
});

/** For resources that exist only in the state: there is nothing to compare with and nothing to delete. */
export const keptInState = (secretOutputs?: readonly Path[]): Pick<ResourceType, "read" | "delete"> => ({
    read: (id, inputs, outputs) => Promise.resolve({ id, inputs, outputs, secretOutputs }),
    delete: () => Promise.resolve(),
});

/** For a refresh that cannot check a resource. @param subject begins the message */
export function warnKeptAsRecorded(context: Context, error: unknown, subject?: string): void {
    const prefix = subject === undefined ? "" : `${subject}: `;
    context.log("warning", `${prefix}kept as recorded: ${firstLine(error)}`, { kind: "unreadable" });
}
