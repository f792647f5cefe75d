/** Tells a program on which hosts its software cannot be installed. Changes nothing. */
import { existsSync } from "node:fs";
import pLimit from "p-limit";
import { resolveLocalPath } from "../../clients/localPath";
import { HostError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { asString } from "../../common/json";
import { abbreviateList } from "../../common/wording";
import { type Download, explainUnreachable } from "../host/downloads";
import type { Installation } from "../host/installation";
import type { Finding, InstallationSimulator } from "../host/simulation";
import type { PluginFunction } from "../resources/resource";

export interface CheckPackagesResult {
    readonly faults?: readonly string[];
    readonly warnings?: readonly string[];
    /** Operating systems, by host. */
    readonly systems?: Readonly<Record<string, string>>;
}

/** A file on this machine that a host will get. */
export type Upload = Download & { readonly host: string };

type HostFinding = Finding & { readonly host: string };

const MAX_HOSTS_AT_ONCE = 32;

function nameHosts(findings: readonly HostFinding[]): string {
    return abbreviateList([...new Set(findings.map(({ host }) => host))]).join(", ");
}

/** One message for all hosts with the same finding. */
function describeFindings(findings: readonly HostFinding[]): string[] {
    const groups = groupBy(findings, ({ text, fix }) => (fix === undefined ? text : `${text}\n  fix: ${fix}`));
    return Array.from(groups, ([message, same]) => `${nameHosts(same)}: preflight: ${message}`);
}

async function simulateAll(
    simulator: Pick<InstallationSimulator, "simulate">,
    installations: readonly Installation[],
): Promise<HostFinding[]> {
    const limit = pLimit(MAX_HOSTS_AT_ONCE);
    const counts = { answered: 0, silent: 0 };
    const simulate = async (installation: Installation): Promise<HostFinding[]> => {
        const { host } = installation;
        // Without a way to the site, a preview must not wait for each of its hosts.
        if (counts.answered === 0 && counts.silent >= MAX_HOSTS_AT_ONCE)
            return [{ host, level: "unchecked", text: "no other host has answered" }];
        try {
            const findings = await simulator.simulate(installation);
            counts.answered += 1;
            return findings.map((finding) => ({ ...finding, host }));
        } catch (error) {
            if (!(error instanceof HostError)) throw error;
            counts.silent += 1;
            return [{ host, level: "unchecked", text: error.reason }];
        }
    };
    return (await Promise.all(installations.map((one) => limit(() => simulate(one))))).flat();
}

const findMissingFiles = (uploads: readonly Upload[]): HostFinding[] =>
    uploads
        .filter(({ source }) => !existsSync(resolveLocalPath(source)))
        .map((upload) => ({
            host: upload.host,
            level: "fault",
            ...explainUnreachable(upload, "the machine that runs Pulumi has no such file"),
        }));

/** Its arguments `installations` and `uploads` are JSON, because the SDK is slow with many values. */
export const checkPackages =
    (simulator: Pick<InstallationSimulator, "simulate" | "systems">): PluginFunction =>
    async ({ installations, uploads = "[]" }) => {
        const findings = [
            ...(await simulateAll(simulator, JSON.parse(asString(installations)) as Installation[])),
            ...findMissingFiles(JSON.parse(asString(uploads)) as Upload[]),
        ];
        const select = (wanted: Finding["level"]): HostFinding[] => findings.filter(({ level }) => level === wanted);
        const warnings = describeFindings(select("warning"));
        const [unchecked] = select("unchecked");
        if (unchecked !== undefined)
            warnings.push(
                `the installation of packages was not simulated on ${nameHosts(select("unchecked"))} (${unchecked.host}: ${unchecked.text})`,
            );
        return { faults: describeFindings(select("fault")), warnings, systems: simulator.systems };
    };
