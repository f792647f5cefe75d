/** What all finders of dangers share. */
import type { Preview } from "../../../stack/preview/steps";
import type { Backups } from "../../backup/status";
import type { Capacity } from "../capacity";
import type { CloudChange } from "../cloudChanges";
import type { HostChange } from "../hostChanges";
import type { WorkChange } from "../workChanges";

/** Worst first. */
export const dangerKinds = [
    "refused",
    "unfinished",
    "quorum",
    "data",
    "backup",
    "pet",
    "machine",
    "mixed",
    "agentId",
    "secrets",
    "tls",
    "unserved",
    "tasks",
    "capacity",
    "policy",
] as const;
export type DangerKind = (typeof dangerKinds)[number];

export interface Danger {
    readonly kind: DangerKind;
    readonly text: string;
    /** Nothing is lost, so pages do not list it. `--fail-on` counts it only by its own kind. @default false */
    readonly isRoutine?: true;
}

export const listLosses = (dangers: readonly Danger[]): Danger[] => dangers.filter(({ isRoutine }) => !isRoutine);

/** All changes of a preview. */
export interface Changes {
    readonly preview: Preview;
    readonly hosts: readonly HostChange[];
    readonly cloud: readonly CloudChange[];
    readonly work: readonly WorkChange[];
    /** @default - unknown, because the preview ended early */
    readonly capacity?: { readonly before: Capacity; readonly after: Capacity };
    /** @default - not checked */
    readonly backups?: Backups;
}

/** Each finding is a kind, the affected items and a text. Findings without items are no dangers. */
export const dangersOf = (...findings: readonly (readonly [DangerKind, readonly unknown[], string])[]): Danger[] =>
    findings.flatMap(([kind, items, text]) => (items.length > 0 ? [{ kind, text }] : []));
