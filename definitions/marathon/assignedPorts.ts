/** Ports that the server assigns where an app declares 0. */
import { isObject, type Json, type JsonObject, asObject, objectsIn, omitUndefined } from "../../common/json";
import type { App } from "./normalizeApp";

function keepPorts(declared: Json[], live: Json | undefined, key: "port" | "servicePort"): JsonObject[] {
    const assigned = objectsIn(live).map((item) => item[key]);
    return objectsIn(declared).map((item, index) =>
        item[key] === 0 && typeof assigned[index] === "number" ? { ...item, [key]: assigned[index] } : item,
    );
}

/** A check without a port is of the first one. The server stores that index only if the check names its protocol. */
function keepPortIndex(declared: JsonObject, live: JsonObject | undefined): JsonObject {
    const hasPort = declared["port"] !== undefined || declared["portIndex"] !== undefined;
    return !hasPort && live?.["portIndex"] === 0 ? { ...declared, portIndex: 0 } : declared;
}

/** The declared app with the ports that the server has assigned. Otherwise each update would assign new ones and restart the app. */
export function keepAssignedPorts(declared: App, live: JsonObject | undefined): App {
    if (live === undefined) return declared;
    const { container, healthChecks, portDefinitions } = declared;
    const kept = { ...declared };
    if (Array.isArray(portDefinitions))
        kept["portDefinitions"] = keepPorts(portDefinitions, live["portDefinitions"], "port");
    if (Array.isArray(healthChecks)) {
        const liveChecks = objectsIn(live["healthChecks"]);
        kept["healthChecks"] = objectsIn(healthChecks).map((check, index) => keepPortIndex(check, liveChecks[index]));
    }
    if (isObject(container) && Array.isArray(container["portMappings"])) {
        const liveMappings = asObject(live["container"])["portMappings"];
        kept["container"] = {
            ...container,
            portMappings: keepPorts(container["portMappings"], liveMappings, "servicePort"),
        };
    }
    return kept;
}

/** Live ports with 0 where the declaration lets the server choose. */
const zeroChosenPorts = (live: Json | undefined, declared: Json | undefined, key: string): Json | undefined =>
    Array.isArray(live) && Array.isArray(declared)
        ? live.map((port, index) =>
              isObject(port) && asObject(declared[index])[key] === 0 ? { ...port, [key]: 0 } : port,
          )
        : live;

/** The reverse of {@link keepAssignedPorts}. */
export function forgetChosenPorts(live: App, declared: JsonObject): App {
    const { container, portDefinitions } = live;
    const mappings = asObject(declared["container"])["portMappings"];
    return omitUndefined({
        ...live,
        portDefinitions: zeroChosenPorts(portDefinitions, declared["portDefinitions"], "port"),
        container: isObject(container)
            ? omitUndefined({
                  ...container,
                  portMappings: zeroChosenPorts(container["portMappings"], mappings, "servicePort"),
              })
            : container,
    });
}
