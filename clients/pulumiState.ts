/** The output of `pulumi stack export`. */
import { isObject, type Json, type JsonObject, UNKNOWN } from "../common/json";

export interface RecordedResource {
    readonly urn: string;
    readonly type: string;
    readonly id?: string;
    /** Errors of a creation or update that has not finished. */
    readonly initErrors?: readonly string[];
    /** The next run reads it before it compares. */
    readonly refreshBeforeUpdate?: boolean;
    readonly parent?: string;
    /** `URN::ID`. */
    readonly provider?: string;
    /** URNs. */
    readonly dependencies?: readonly string[];
    /** The same by input. */
    readonly propertyDependencies?: Readonly<Record<string, readonly string[] | null>>;
    /** The engine only forgets it when it is no longer declared. */
    readonly retainOnDelete?: boolean;
    /** It is not a component. */
    readonly custom?: boolean;
    /** The program only reads it. */
    readonly external?: boolean;
    /** From the option `import`. */
    readonly importID?: string;
    /** It was deleted for a replacement that has not been created. */
    readonly pendingReplacement?: boolean;
    /** It was replaced, and awaits its deletion. */
    readonly delete?: boolean;
    /** Times that the engine records. A refresh that finds a difference counts as a modification. */
    readonly created?: string;
    readonly modified?: string;
    readonly protect?: boolean;
    readonly customTimeouts?: JsonObject;
    readonly inputs?: JsonObject;
    readonly outputs?: JsonObject;
}

/** The key that marks a special value, such as a secret. */
const SIGNATURE = "4dabf18193072939515e22adb298388d";

/** The engine masks most secrets in its events with this text. */
export const secretText = "[secret]";

/** What a secret has under `SIGNATURE`. */
const SECRET = "1b47061264138c4ac30d75fd1eb44270";

/** A secret as an export has it, encrypted or not. A state that is edited for an import keeps this form. */
export const isWrappedSecret = (value: unknown): boolean => isObject(value) && value[SIGNATURE] === SECRET;

/** A value from a state, with the declared value in place of each secret: what cannot be read counts as unchanged. */
export function fillEncrypted(recorded: Json, declared: Json | undefined): Json {
    if (isWrappedSecret(recorded)) return declared ?? "";
    if (Array.isArray(recorded))
        return recorded.map((item, index) =>
            fillEncrypted(item, Array.isArray(declared) ? declared[index] : undefined),
        );
    if (!isObject(recorded)) return recorded;
    return Object.fromEntries(
        Object.entries(recorded).map(([key, item]) => [
            key,
            fillEncrypted(item, isObject(declared) ? declared[key] : undefined),
        ]),
    );
}

/** For an import, which encrypts it. */
export const plainSecret = (text: string): Record<string, string> => ({
    [SIGNATURE]: SECRET,
    plaintext: JSON.stringify(text),
});

function decodeValue(this: unknown, _key: string, value: unknown): unknown {
    if (value === UNKNOWN && !Array.isArray(this)) return undefined;
    return isObject(value) && SIGNATURE in value && typeof value["plaintext"] === "string"
        ? JSON.parse(value["plaintext"], decodeValue)
        : value;
}

/** A step that a run has begun and not ended. The next run forgets all but creations. */
export interface PendingOperation {
    readonly type: "creating" | "updating" | "deleting" | "reading" | "importing";
    readonly resource: RecordedResource;
}

export interface ExportedState {
    readonly resources: readonly RecordedResource[];
    /** @default - none */
    readonly pending?: readonly PendingOperation[];
}

interface Export {
    readonly deployment?: { readonly resources?: RecordedResource[]; readonly pending_operations?: PendingOperation[] };
}

/**
 * Secrets of an export with `--show-secrets` become their values. Encrypted ones stay objects. Fields with unknown values are left out:
 * the engine records them for outputs that depend on a resource that it has skipped, or failed to create.
 */
export function parseState(text: string): ExportedState {
    // A reviver makes parsing several times slower.
    const needsDecoding = text.includes('"plaintext"') || text.includes(UNKNOWN);
    const { deployment } = JSON.parse(text, needsDecoding ? decodeValue : undefined) as Export;
    return { resources: deployment?.resources ?? [], pending: deployment?.pending_operations };
}

export const parseExport = (text: string): readonly RecordedResource[] => parseState(text).resources;

/** @returns the export with further resources, and without pending operations */
export function addResources(text: string, added: readonly RecordedResource[]): string {
    const { deployment, ...rest } = JSON.parse(text) as Export;
    const resources = [...(deployment?.resources ?? []), ...added];
    return JSON.stringify({ ...rest, deployment: { ...deployment, resources, pending_operations: [] } });
}
