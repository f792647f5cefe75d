/**
 * After `--replace` or under another name, a new resource takes over what the server has. The engine then deletes the old one, which is
 * the same thing. The plugin skips such a deletion, and the report does not show it.
 */
import { stableText } from "../../definitions/compare";
import { asObject, asString, formatValue, objectsIn } from "../../common/json";
import type { Properties } from "../wire";

/** URLs, or `ADDRESS:PORT` of masters. None if the plugin's configuration has them. */
export function listAddresses({ server, masters }: Properties): string[] {
    const { urls } = asObject(server);
    return Array.isArray(urls)
        ? urls.map(asString)
        : objectsIn(masters).map(({ address, port }) => `${asString(address)}:${formatValue(port)}`);
}

/**
 * Two resources of one type are the same thing if they have a key in common. There is one for each server, because those may change
 * between two runs. Reservations of a role differ in their labels.
 */
export function identifyWork(id: string, properties: Properties): string[] {
    const addresses = listAddresses(properties);
    return (addresses.length > 0 ? addresses : [""]).map((one) => stableText([id, properties["labels"] ?? {}, one]));
}
