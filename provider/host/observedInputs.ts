/** The inputs that describe a host as it is now, for the state after a refresh. */
import { omitUndefined } from "../../common/json";
import { contentDigest, parseMark } from "../../common/programMark";
import type { HostConfigInputs } from "./config";
import { findLostSteps, isInstalled, missingArtifacts, type Observation } from "./inspect";
import { needsNode } from "./packages";

/** The text on the host. A program, a binary file, or one that is too large to be sent, is represented by its digest. */
function contentOf(planned: string, sha256: string, base64: string | undefined): string {
    if (sha256 === contentDigest(planned)) return planned;
    const data = base64 === undefined || parseMark(planned) !== undefined ? undefined : Buffer.from(base64, "base64");
    return data === undefined || data.includes(0) ? `(different content, sha256 ${sha256})` : data.toString("utf8");
}

/** Identical to the planned inputs where the host is as planned. */
export function readObservedInputs(config: HostConfigInputs, seen: Observation): HostConfigInputs {
    const files = Object.entries(config.files).flatMap(([path, planned]) => {
        const file = seen.files[path];
        if (!file) return [];
        const { sha256, mode, owner, group } = file;
        const content = contentOf(planned.content, sha256, seen.contents[path]);
        return [[path, { ...planned, content, mode, owner, group }] as const];
    });
    const units = Object.entries(config.units).map(([name, planned]) => {
        const unit = seen.units[name];
        const isCurrent = unit?.active === true && !unit.stale;
        // With a rival, it is not certain to start at the next boot.
        const enabled = unit?.enabled === true && (seen.rivals ?? []).length === 0;
        return [name, { ...planned, enabled, active: isCurrent }] as const;
    });
    const directories = Object.entries(seen.directories).map(
        ([path, { mode, owner, group }]) => [path, { mode, owner, group }] as const,
    );
    const artifacts = missingArtifacts(config, seen);
    const { holdDrift = [] } = seen;
    const lostSteps = findLostSteps(config, seen);
    return {
        ...(omitUndefined({
            ...config,
            holdDrift: undefined,
            lostSteps: undefined,
            isDockerDown: undefined,
        }) as HostConfigInputs),
        ...(holdDrift.length > 0 && { holdDrift }),
        ...(typeof seen.dockerFault === "string" && { isDockerDown: true }),
        ...(lostSteps.length > 0 && { lostSteps: Object.fromEntries(lostSteps) }),
        files: Object.fromEntries(files),
        units: Object.fromEntries(units),
        directories: Object.fromEntries(directories),
        users: config.users.filter(({ name }) => seen.users[name] !== undefined),
        packages: config.packages.flatMap((wanted) => {
            const version = seen.packages[wanted.name];
            if (version === undefined || (seen.lacksNode === true && needsNode(wanted))) return [];
            return [isInstalled(wanted, seen) ? wanted : { ...wanted, version }];
        }),
        artifacts: config.artifacts.filter((artifact) => !artifacts.includes(artifact)),
    };
}
