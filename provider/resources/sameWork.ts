/**
 * After `--replace` or under another name, a new resource takes over what the server has. The engine then deletes the old one, which is
 * the same thing. The plugin skips such a deletion, and the report does not show it.
 */
import { stableText } from "../../clients/definitions/compare";
import { asObject } from "../../common/json";
import type { Properties } from "../wire";

/**
 * Two resources of one type are the same thing if they have a key in common. There is one for each server, because those may change
 * between two runs. Reservations of a role differ in their labels.
 */
export function identifyWork(id: string, { server, masters, labels = {} }: Properties): string[] {
    const servers = asObject(server)["urls"] ?? masters;
    return (Array.isArray(servers) ? servers : [""]).map((one) => stableText([id, labels, one]));
}
