/** How a verb learns of a program's sites, when it runs the program without an engine (`cli/program`). */
import type { ProgramWork } from "../../site/programWork";

/** Stands for a secret of the configuration that was not decrypted. It is valid JSON, because programs may parse it. */
export const UNREAD_SECRET = '"a secret that was not decrypted"';

export interface InspectedSite {
    /** The prefix of its resource names. @default - it has none */
    readonly name?: string;
    /** As under `pulumi-mesos:site` in a stack file, with placeholders for unknown values. @default - that of the stack file */
    readonly declaration?: unknown;
    readonly work: ProgramWork;
    readonly givenSecrets: Readonly<Record<string, string | undefined>>;
    readonly origins: Origins;
}

/** The components in which fields were declared, by the fields' paths. The empty path stands for all others. */
export type Origins = Readonly<Record<string, string>>;

export function findOrigin(origins: Origins, path: string): string | undefined {
    const isAround = (own: string): boolean => path.startsWith(own) && /^($|[.[])/.test(path.slice(own.length));
    return origins[Object.keys(origins).find(isAround) ?? ""];
}

export interface Inspector {
    /** The value that a field had in the last `up`. */
    recall(site: string | undefined, path: readonly (string | number)[]): unknown;
    /** @param describe is called when the program has ended, and has declared all of its work */
    report(describe: () => InspectedSite): void;
}

/** The verb and the program each have their own copy of this module. */
const KEY = Symbol.for("pulumi-mesos.inspector");

export const findInspector = (): Inspector | undefined => Reflect.get(globalThis, KEY) as Inspector | undefined;

export function setInspector(inspector: Inspector): void {
    Reflect.set(globalThis, KEY, inspector);
}
