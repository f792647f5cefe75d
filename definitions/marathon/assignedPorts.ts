/** Ports that the server assigns where an app declares 0. */
import { isObject, type Json, type JsonObject, omitUndefined } from "../../common/json";
import type { App } from "./normalizeApp";
import { type AppHealthCheck, parseApp, type ParsedApp } from "./parsed";

/** Changes the objects of a list, and leaves what is not known before `up` as it is. */
const mapObjects = (
    list: Json | undefined,
    change: (item: JsonObject, index: number) => JsonObject,
): Json | undefined =>
    Array.isArray(list) ? list.map((item, index) => (isObject(item) ? change(item, index) : item)) : list;

/** @param choose gets a port of the definition, and the one at its place in the other definition */
function mapPorts(definition: App, other: ParsedApp, choose: (own: Json, other: number | undefined) => Json): App {
    const { container, portDefinitions } = definition;
    const mapList = (list: Json | undefined, key: string, others: readonly (number | undefined)[] = []) =>
        mapObjects(list, (item, index) =>
            item[key] === undefined ? item : { ...item, [key]: choose(item[key], others[index]) },
        );
    const servicePorts = other.container?.portMappings?.map(({ servicePort }) => servicePort);
    return omitUndefined({
        ...definition,
        portDefinitions: mapList(
            portDefinitions,
            "port",
            other.portDefinitions?.map(({ port }) => port),
        ),
        container: isObject(container)
            ? omitUndefined({
                  ...container,
                  portMappings: mapList(container["portMappings"], "servicePort", servicePorts),
              })
            : container,
    });
}

/** A check without a port is of the first one. The server stores that index only if the check names its protocol. */
function keepPortIndex(declared: JsonObject, live: AppHealthCheck | undefined): JsonObject {
    const hasPort = declared["port"] !== undefined || declared["portIndex"] !== undefined;
    return !hasPort && live?.portIndex === 0 ? { ...declared, portIndex: 0 } : declared;
}

/** The declared app with the ports that the server has assigned. Otherwise each update would assign new ones and restart the app. */
export function keepAssignedPorts(declared: App, live: JsonObject | undefined): App {
    if (live === undefined) return declared;
    const parsed = parseApp(live);
    return omitUndefined({
        ...mapPorts(declared, parsed, (own, assigned) => (own === 0 ? assigned || 0 : own)),
        healthChecks: mapObjects(declared["healthChecks"], (check, index) =>
            keepPortIndex(check, parsed.healthChecks?.[index]),
        ),
    });
}

/** The reverse of {@link keepAssignedPorts}: the live app with 0 where the declaration lets the server choose. */
export const forgetChosenPorts = (live: App, declared: JsonObject): App =>
    mapPorts(live, parseApp(declared), (own, wanted) => (wanted === 0 ? 0 : own));
