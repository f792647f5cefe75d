/**
 * Detects a running site whose Pulumi state was lost: the new state has generated other secrets. A rollout would change them host by
 * host while nobody knows the old ones, and masters, agents and frameworks would lose each other.
 */
import { HostError } from "../../common/errors";
import { contentDigest } from "../../common/programMark";
import type { HostConfigInputs } from "./config";
import type { Observation } from "./inspect";

/** Generated secrets and the lines of keys in a text. */
const findSecrets = (text: string): string[] => text.match(/(?=[A-Za-z]*\d)[A-Za-z0-9]{24,}/g) ?? [];

/**
 * Whether a host runs the planned service with the stack's secrets or with others. With "none" it does not run the service: something
 * similar that was set up by hand has another unit file.
 */
export function classifySecrets({ files, units }: HostConfigInputs, seen: Observation): "same" | "different" | "none" {
    const isPlanned = (path: string): boolean => seen.files[path]?.sha256 === contentDigest(files[path]?.content ?? "");
    const matches = Object.entries(files).flatMap(([path, { content, mode }]) => {
        const secrets = ["0600", "0640"].includes(mode) ? findSecrets(content) : [];
        if (secrets.length === 0 || !seen.files[path]) return [];
        const live = Buffer.from(seen.contents[path] ?? "", "base64").toString();
        return [isPlanned(path) || secrets.some((secret) => live.includes(secret))];
    });
    if (matches.includes(true)) return "same";
    const isRunning = Object.keys(units).some(
        (name) => seen.units[name]?.active === true && isPlanned(`/etc/systemd/system/${name}`),
    );
    return isRunning && matches.length > 0 ? "different" : "none";
}

/** A quorum member that is about to change. */
interface Member {
    readonly config: HostConfigInputs;
    readonly before?: HostConfigInputs;
    readonly confirmed: boolean;
    readonly prepared: { readonly seen: Observation };
}

/** Whether all members are new to the stack, and none of those that run has a secret of the stack. */
export function isStateLost(members: readonly Member[]): boolean {
    if (members.some(({ before, confirmed }) => before !== undefined || confirmed)) return false;
    const secrets = members.map(({ config, prepared }) => classifySecrets(config, prepared.seen));
    return secrets.includes("different") && !secrets.includes("same");
}

export const lostStateError = ({ host, cluster }: HostConfigInputs): HostError =>
    new HostError(
        host,
        "preflight",
        "this site runs with secrets that the stack does not know: was Pulumi's state lost? Nothing was changed here",
        `pulumi-mesos adopt -s STACK; or, to regenerate all secrets and lose what runs, confirm: ${cluster}`,
    );
