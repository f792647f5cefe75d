/** What the id of a task says about it. */

export type Owner =
    | { readonly kind: "app" | "pod" | "framework"; readonly name: string }
    | { readonly kind: "job"; readonly name: string; readonly run: string };

const UUID = /([\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}/.source;

/** `shop_web.instance-UUID.CONTAINER.INCARNATION`; the container of an app is `_app` (`Task.Id` in Marathon's Task.scala). */
const INSTANCE_TASK = new RegExp(`^(.+)\\.(?:instance|marathon)-${UUID}\\.([^.]+)(?:\\.\\d+)?$`);
/** `shop_web.UUID`, of apps that an older Marathon has started. */
const LEGACY_TASK = new RegExp(`^(.+)\\.${UUID}(?:\\.\\d+)?$`);
/** `db_nightly_RUN.UUID`: Metronome starts a run as the app `/db/nightly/RUN` (JobRunId.scala). */
const JOB_TASK = new RegExp(`^(.+)_(\\d{14}[A-Za-z\\d]{5})\\.(?:instance-)?${UUID}`);

const toAppId = (safePath: string): string => `/${safePath.replaceAll("_", "/")}`;

/**
 * @param framework the name of the task's framework
 * @param isOfMarathon whether that is the site's Marathon; undefined if its id is not known
 */
export function findOwner(taskId: string, framework: string, isOfMarathon: boolean | undefined): Owner {
    const [, job, run] = JOB_TASK.exec(taskId) ?? [];
    if (job !== undefined && run !== undefined && isOfMarathon !== true)
        return { kind: "job", name: job.replaceAll("_", "."), run };
    const [, path, , container] = INSTANCE_TASK.exec(taskId) ?? [];
    if (path !== undefined && isOfMarathon !== false)
        return { kind: container === "_app" ? "app" : "pod", name: toAppId(path) };
    const [, legacyPath] = LEGACY_TASK.exec(taskId) ?? [];
    if (legacyPath !== undefined && isOfMarathon === true) return { kind: "app", name: toAppId(legacyPath) };
    return { kind: "framework", name: framework };
}

/** An id that can be typed: the start of the UUID in it, and what tells the tasks of one instance apart. */
export function shortenTaskId(id: string): string {
    const [, start, rest = ""] = new RegExp(`${UUID}(.*)$`).exec(id) ?? [];
    return start === undefined ? id : `${start}${rest.replace("._app", "")}`;
}
