/** Ids of apps, pods and groups, which are paths. */
import { type JsonObject, formatValue } from "../../common/json";

/** The absolute id as the server forms it: `.` and `..` resolved, no slash at the end. */
export function absoluteId(id: string, base = "/"): string {
    const parts: string[] = [];
    for (const part of (id.startsWith("/") ? id : `${base}/${id}`).split("/")) {
        if (part === "..") parts.pop();
        else if (part !== "" && part !== ".") parts.push(part);
    }
    return `/${parts.join("/")}`;
}

/** The group that an app or pod is in; "/" for the root. */
export function parentOf(id: string): string {
    return id.slice(0, id.lastIndexOf("/")) || "/";
}

/** The first part of an absolute id: the group whose role may be enforced. Undefined for an app in the root group. */
export function topGroup(id: string): string | undefined {
    const [, top, below] = id.split("/");
    return below === undefined || top === "" ? undefined : top;
}

/** Absolute ids of the dependencies of the app or pod with this id. */
export function dependenciesOf(definition: JsonObject, id: string): string[] {
    const { dependencies } = definition;
    return Array.isArray(dependencies) ? dependencies.map((other) => absoluteId(formatValue(other), parentOf(id))) : [];
}
