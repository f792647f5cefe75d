/** The record of the earlier defaults that a site keeps. It is made once, so a field that is set and removed again leaves no trace. */
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { SECRETS_TYPE } from "./record";

/** An output of the component that every site has. A resource of its own would be a change in every preview after the upgrade. */
export const KEPT_DEFAULTS = "keptDefaults";

/** @returns undefined for a new site, and for the state of version 1.2 or older */
export function findDefaultsRecord(resources: readonly RecordedResource[]): readonly string[] | undefined {
    const names = resources.find(({ type }) => type === SECRETS_TYPE)?.outputs?.[KEPT_DEFAULTS];
    return Array.isArray(names) ? names.filter((name) => typeof name === "string") : undefined;
}

/** A default is named by the path of its field, followed by `=VALUE` if there have been several. The names are in people's states. */
export class KeptDefaults {
    private readonly names: Set<string>;

    /** @param inferred what a state without a record was deployed with, whether by default or as declared */
    public constructor(
        recorded: readonly string[] = [],
        private readonly inferred: ReadonlySet<string> = new Set(),
    ) {
        this.names = new Set(recorded);
    }

    /** Call it only for a field that is not set: an inferred value then was a default, and enters the record. */
    public keeps(name: string): boolean {
        if (this.inferred.has(name)) this.names.add(name);
        return this.names.has(name);
    }

    public set(name: string, isKept: boolean): void {
        if (isKept) this.names.add(name);
        else this.names.delete(name);
    }

    public toRecord(): string[] {
        return [...this.names].sort();
    }
}

export interface ChangedDefault<T> {
    readonly path: string;
    readonly earlier: T;
    readonly current: T;
    /** @default - the earlier value is as good */
    readonly risk?: string;
    /** The servers that restart for the current value. @default - none */
    readonly restarts?: string;
}

export function describeKept({
    path,
    earlier,
    current,
    risk,
    restarts,
}: ChangedDefault<string | number | boolean>): Issue {
    const field = path.slice(path.lastIndexOf(".") + 1);
    const message = `is not set, so the earlier default ${earlier} is kept`;
    if (risk === undefined)
        return makeIssue("DEFAULT_KEPT", path, message, {
            fix: `write \`${field}: ${earlier}\`, or \`${field}: ${current}\` to change it`,
        });
    const effect = restarts === undefined ? "" : `, which restarts ${restarts} in turn`;
    return makeIssue("DEFAULT_KEPT", path, `${message}: ${risk}`, {
        fix: `write \`${field}: ${earlier}\` to keep it, or better \`${field}: ${current}\`${effect}`,
    });
}

/** The value of a field that is not set. @param warnings gets one if it is the earlier default */
export function chooseDefault<T extends string | number | boolean>(
    kept: KeptDefaults,
    warnings: Issue[],
    changed: ChangedDefault<T>,
): T {
    if (!kept.keeps(changed.path)) return changed.current;
    warnings.push(describeKept(changed));
    return changed.earlier;
}
