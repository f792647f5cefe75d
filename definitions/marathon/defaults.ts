/** What the server fills into apps and pods, where it depends on other settings or on the server's flags. */
import { isObject, type Json, type JsonObject, objectsIn } from "../../common/json";
import { topGroup } from "./paths";
import { isAtLeast, type MarathonFacts } from "./server";
import { parseApp, type Volume } from "./parsed";

/** The volumes of an app or a pod. */
export function volumesOf(definition: JsonObject): Volume[] {
    const { volumes, container } = parseApp(definition);
    return volumes ?? container?.volumes ?? [];
}

/** Whether an app or a pod has persistent volumes, which keep it on its agent. */
export function isResident(definition: JsonObject): boolean {
    return volumesOf(definition).some(({ persistent }) => persistent !== undefined);
}

export function hasExternalVolumes(definition: JsonObject): boolean {
    return volumesOf(definition).some(({ external }) => external !== undefined);
}

export function defaultUpgrade(definition: JsonObject): JsonObject {
    if (hasExternalVolumes(definition)) return { maximumOverCapacity: 0, minimumHealthCapacity: 0 };
    return isResident(definition)
        ? { maximumOverCapacity: 0, minimumHealthCapacity: 0.5 }
        : { maximumOverCapacity: 1, minimumHealthCapacity: 1 };
}

/** Fills in an unreachable strategy. Up to version 1.4 lost tasks were kept for minutes. */
export function fillUnreachable(strategy: Json | undefined, definition: JsonObject, server: MarathonFacts): Json {
    if (isObject(strategy)) return { inactiveAfterSeconds: 0, expungeAfterSeconds: 0, ...strategy };
    if (strategy !== undefined) return strategy;
    if (isResident(definition)) return "disabled";
    return isAtLeast(server, 1, 5)
        ? { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 }
        : { inactiveAfterSeconds: 300, expungeAfterSeconds: 600 };
}

/** Gives container networks without a name the server's default one. */
export function fillNetworkNames(networks: Json | undefined, { defaultNetworkName }: MarathonFacts): JsonObject[] {
    return objectsIn(networks).map((network) =>
        network["mode"] === "container" && network["name"] === undefined && defaultNetworkName !== undefined
            ? { name: defaultNetworkName, ...network }
            : network,
    );
}

/** The roles that an app or pod may have; its default role is the first. */
export function rolesFor(id: string, server: MarathonFacts): [string, ...string[]] {
    const top = topGroup(id);
    if (top === undefined || top === server.role) return [server.role];
    return server.enforcedGroups?.includes(top) === true ? [top] : [server.role, top];
}
