/** The `offline` marks of the stack file, for a refresh: the engine reads hosts before it runs the program. */
import { existsSync, readFileSync } from "node:fs";
import type { RunContext } from "../../common/runContext";
import { expandRanges } from "../../site/hostRanges";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";

/** Linux limits a variable to 128 KiB. Further marks count once a run has recorded them. */
const MAX_HOSTS = 1000;

export function readOfflineHosts(file: string): RunContext["offline"] {
    // Large stack files take a while to load.
    if (!existsSync(file) || !/offline|hostFiles/.test(readFileSync(file, "utf8"))) return undefined;
    const { config } = loadStack(file);
    const marked = Object.entries(peekField(config, "hosts") ?? {}).flatMap(([range, { offline }]) =>
        offline === true ? expandRanges([range]) : offline || [],
    );
    return { cluster: peekField(config, "cluster") ?? "", hosts: marked.slice(0, MAX_HOSTS) };
}
