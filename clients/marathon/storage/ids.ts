/** What the ids of Marathon's tasks, instances and reservations say (`Task.scala`, `Reservation.scala` of Marathon 1.11). */

/** Labels of the resources that Marathon reserves for an instance. */
export const reservationLabels = { framework: "marathon_framework_id", instance: "marathon_task_id" } as const;

/** Takes the place of a container's name in the task ids of an app. */
export const APP_CONTAINER = "_app";

/** The id of an app or pod as a part of other ids. */
export const toSafePath = (id: string): string => id.slice(1).replaceAll("/", "_");
export const fromSafePath = (text: string): string => `/${text.replaceAll("_", "/")}`;

export interface TaskIdParts {
    /** Id of the app or pod. */
    readonly owner: string;
    readonly instanceId: string;
    /** Number of launches of the instance; 0 in ids from before Marathon 1.8. */
    readonly attempt: number;
}

const UUID = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
const WITH_INSTANCE = new RegExp(`^(.+)\\.((?:instance|marathon)-${UUID})(?:[._][^.]+(?:\\.(\\d+))?)?$`);
/** Metronome still creates these. */
const LEGACY = new RegExp(`^(.+)[._](${UUID})(?:\\.(\\d+))?$`);

/** Also reads the id of an instance or a reservation. @returns undefined for an id that Marathon cannot have created */
export function parseTaskId(id: string): TaskIdParts | undefined {
    const current = WITH_INSTANCE.exec(id);
    const [, path, name, attempt = "0"] = current ?? LEGACY.exec(id) ?? [];
    if (path === undefined || name === undefined) return undefined;
    const instanceId = `${path}.${current === null ? "marathon-" : ""}${name}`;
    return { owner: fromSafePath(path), instanceId, attempt: Number(attempt) };
}

/** Reads `APP#NAME#UUID` (`LocalVolume.scala`). The name is the path of the volume in an app, and its name in a pod. */
export function parseVolumeId(id: string): { owner: string; name: string; uuid: string } {
    const [path = "", name = "", uuid = ""] = id.split("#");
    return { owner: fromSafePath(path), name, uuid };
}
