/** The `offline` marks of the stack file, for a refresh: the engine reads hosts before it runs the program. */
import { existsSync, readFileSync } from "node:fs";
import { asObject, asString } from "../../common/json";
import type { RunContext } from "../../common/runContext";
import { expandRanges } from "../../site/hostRanges";
import { loadStack } from "../../site/load";

/** Linux limits a variable to 128 KiB. Further marks count once a run has recorded them. */
const MAX_HOSTS = 1000;

export function readOfflineHosts(file: string): RunContext["offline"] {
    // Large stack files take a while to load.
    if (!existsSync(file) || !/offline|hostFiles/.test(readFileSync(file, "utf8"))) return undefined;
    const { cluster, hosts } = asObject(loadStack(file).config);
    const marked = Object.entries(asObject(hosts)).flatMap(([range, entry]) => {
        const { offline } = asObject(entry);
        if (offline === true) return expandRanges([range]);
        return Array.isArray(offline) ? offline.map(String) : [];
    });
    return { cluster: asString(cluster), hosts: marked.slice(0, MAX_HOSTS) };
}
