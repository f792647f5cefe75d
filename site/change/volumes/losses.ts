/** Matches risky changes with the volumes that exist, and words the result. */
import { formatVolume, type PersistentVolume } from "../../../clients/mesos/volumes";
import { adviseConsent } from "../../../common/consent";
import type { ExpectedVolume } from "./volumeUse";
import type { VolumeRisk, VolumeScope } from "./risks";

export interface Inventory {
    readonly volumes: readonly PersistentVolume[];
    /** Host names of the agents whose volumes are known. */
    readonly checked: ReadonlySet<string>;
    /** Whether these are all agents of the cluster. */
    readonly isComplete: boolean;
}

export interface VolumeLoss extends Omit<VolumeRisk, "scope"> {
    /** One line each. */
    readonly volumes: readonly string[];
}

/** What is unknown about a volume does not take it out of the scope. */
export function isInScope(volume: PersistentVolume, scope: VolumeScope): boolean {
    const { app = volume.app, isOfMarathon = volume.app !== undefined } = scope;
    if (app !== volume.app || isOfMarathon !== (volume.app !== undefined)) return false;
    return (["id", "hostname", "role", "principal"] as const).every(
        (key) => !scope[key] || !volume[key] || scope[key] === volume[key],
    );
}

const isInstanceOf = (volume: PersistentVolume, { app, path, id, hostname }: ExpectedVolume): boolean =>
    app === undefined ? volume.id === id && volume.hostname === hostname : volume.app === app && volume.path === path;

/** A declared volume that was found nowhere may be on any agent that could not be checked. */
export function findLoss(
    { scope, ...risk }: VolumeRisk,
    { volumes, checked, isComplete }: Inventory,
    expected: readonly ExpectedVolume[],
): VolumeLoss | undefined {
    const found = volumes
        .filter((volume) => isInScope(volume, scope))
        // A directory has no size, but the declaration has.
        .map((volume) => formatVolume({ ...expected.find((one) => isInstanceOf(volume, one)), ...volume }));
    const possible = expected
        .filter((one) => isInScope(one, scope))
        .filter(({ hostname = scope.hostname }) => (hostname === undefined ? !isComplete : !checked.has(hostname)))
        .filter((one) => volumes.filter((volume) => isInstanceOf(volume, one)).length < one.count)
        .map(
            (one) =>
                `${formatVolume(one)} (declared; ${one.hostname ?? scope.hostname ?? "its host"} could not be checked)`,
        );
    const lines = [...found.sort(), ...possible];
    return lines.length === 0 ? undefined : { ...risk, volumes: lines };
}

const formatLosses = (losses: readonly VolumeLoss[]): string[] =>
    losses.flatMap(({ cause, volumes }) => [`  because ${cause}:`, ...volumes.map((volume) => `    - ${volume}`)]);

/** @param notes further lines, the fix last */
export const formatRefusal = (losses: readonly VolumeLoss[], ...notes: readonly string[]): string =>
    ["persistent volumes would be lost", ...formatLosses(losses), ...notes.map((note) => `  ${note}`)].join("\n");

export const formatConfirmedLoss = (losses: readonly VolumeLoss[]): string =>
    [
        "the loss of these persistent volumes is confirmed",
        ...formatLosses(losses),
        "  for an app that then waits for its volume, see docs/runbooks/storage.md",
    ].join("\n");

export const adviseOnLosses = (cluster: string, losses: readonly Pick<VolumeLoss, "owner">[]): string =>
    `fix: undo the change, or first move the data (docs/runbooks/storage.md); to accept the loss, ${adviseConsent(cluster, "volumes", ...losses.map(({ owner }) => owner))}`;
