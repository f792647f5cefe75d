/** The output of `pulumi stack export`. */
import { isObject, type JsonObject } from "../common/json";

export interface RecordedResource {
    readonly urn: string;
    readonly type: string;
    readonly id?: string;
    /** Errors of a creation or update that has not finished. */
    readonly initErrors?: readonly string[];
    readonly parent?: string;
    /** `URN::ID`. */
    readonly provider?: string;
    /** URNs. */
    readonly dependencies?: readonly string[];
    /** The same by input. */
    readonly propertyDependencies?: Readonly<Record<string, readonly string[] | null>>;
    /** It is not a component. */
    readonly custom?: boolean;
    /** The program only reads it. */
    readonly external?: boolean;
    /** From the option `import`. */
    readonly importID?: string;
    /** It was deleted for a replacement that has not been created. */
    readonly pendingReplacement?: boolean;
    readonly protect?: boolean;
    readonly inputs?: JsonObject;
    readonly outputs?: JsonObject;
}

/** The key that marks a special value, such as a secret. */
const SIGNATURE = "4dabf18193072939515e22adb298388d";

export const isEncrypted = (value: unknown): boolean => isObject(value) && SIGNATURE in value && "ciphertext" in value;

const revealSecret = (_key: string, value: unknown): unknown =>
    isObject(value) && SIGNATURE in value && typeof value["plaintext"] === "string"
        ? JSON.parse(value["plaintext"], revealSecret)
        : value;

/** Secrets of an export with `--show-secrets` become their values. Encrypted ones stay objects. */
export function parseExport(text: string): readonly RecordedResource[] {
    // A reviver makes parsing several times slower.
    const { deployment } = JSON.parse(text, text.includes('"plaintext"') ? revealSecret : undefined) as {
        deployment?: { resources?: RecordedResource[] };
    };
    return deployment?.resources ?? [];
}
