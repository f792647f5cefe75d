/** How the releases of Metronome differ from its last source: their `routes` and `jobspec.schema.json`. */
import { asObject, type Json, type JsonObject, omitKeys } from "../../common/json";
import { parseJob } from "../../definitions/metronome/parsed";
import { refuse } from "../marathon/http";

export const OLDEST_RELEASE = "0.6.33";
export const LAST_SOURCE = "0.6.70";

/** @throws {Refused} what 0.6.33 or 0.6.44 refuses */
export function refuseLaterFields(given: Json): void {
    const job = asObject(given);
    const unknown = (object: JsonObject, path: string, ...keys: string[]): JsonObject[] =>
        keys.filter((key) => key in object).map((key) => ({ path, errors: [`${key} is not a known property`] }));
    const details = [
        ...unknown(job, "", "dependencies", "schedules"),
        ...unknown(asObject(job["run"]), "/run", "networks"),
        ...(parseJob(job).id?.includes("--") === true ? [{ path: "/id", errors: ["does not match the pattern"] }] : []),
    ];
    if (details.length > 0) refuse(422, { message: "Object is not valid", details });
}

export const omitLaterFields = (job: JsonObject): JsonObject => ({
    ...omitKeys(job, "dependencies"),
    run: omitKeys(asObject(job["run"]), "networks"),
});
