/** Fields that earlier versions had. A declaration gets an error for them, but a record in a state or a backup cannot be edited. */
import { isObject, type Json, omitKeys } from "../../common/json";
import { workloads } from "../workloads/workload";

/** The fix for each, by its path. */
export const listRemovedFields = (): ReadonlyMap<string, string> =>
    new Map(workloads.list().flatMap(({ removedFields = {} }) => Object.entries(removedFields)));

function omitField(value: Json, [key = "", ...rest]: readonly string[]): Json {
    if (!isObject(value) || value[key] === undefined) return value;
    return rest.length === 0 ? omitKeys(value, key) : { ...value, [key]: omitField(value[key], rest) };
}

export const omitRemovedFields = (recorded: Json): Json =>
    [...listRemovedFields().keys()].reduce((kept, path) => omitField(kept, path.split(".")), recorded);
