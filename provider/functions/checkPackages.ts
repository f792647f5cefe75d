/** Tells a program on which hosts its packages cannot be installed. Changes nothing. */
import { ConcurrencyLimit } from "../../common/concurrencyLimit";
import { HostError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { asString } from "../../common/json";
import { abbreviateList } from "../../common/wording";
import type { Installation } from "../host/installation";
import type { Finding, InstallationSimulator } from "../host/simulation";
import type { PluginFunction } from "../resources/resource";

export interface CheckPackagesResult {
    readonly faults?: readonly string[];
    readonly warnings?: readonly string[];
    /** Operating systems, by host. */
    readonly systems?: Readonly<Record<string, string>>;
}

type HostFinding = Finding & { readonly host: string };

const MAX_HOSTS_AT_ONCE = 32;

function nameHosts(findings: readonly HostFinding[]): string {
    return abbreviateList(findings.map(({ host }) => host)).join(", ");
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
    const limit = new ConcurrencyLimit(MAX_HOSTS_AT_ONCE);
    const counts = { answered: 0, silent: 0 };
    const simulate = async (installation: Installation): Promise<HostFinding[]> => {
        const { host, isTentative } = installation;
        // Without a way to the site, a preview must not wait for each of its hosts.
        if (counts.answered === 0 && counts.silent >= MAX_HOSTS_AT_ONCE)
            return [{ host, level: "unchecked", text: "no other host has answered" }];
        try {
            const finding = await simulator.simulate(installation);
            counts.answered += 1;
            if (finding === undefined) return [];
            if (finding.level !== "fault" || isTentative !== true) return [{ ...finding, host }];
            return [
                {
                    ...finding,
                    host,
                    level: "warning",
                    text: `unless the host's setup scripts or package files change it, ${finding.text}`,
                },
            ];
        } catch (error) {
            if (!(error instanceof HostError)) throw error;
            counts.silent += 1;
            return [{ host, level: "unchecked", text: error.reason }];
        }
    };
    return (await Promise.all(installations.map((one) => limit.run(() => simulate(one))))).flat();
}

/** Its argument `installations` is JSON, because the SDK is slow with many values. */
export const checkPackages =
    (simulator: Pick<InstallationSimulator, "simulate" | "systems">): PluginFunction =>
    async ({ installations }) => {
        const findings = await simulateAll(simulator, JSON.parse(asString(installations)) as Installation[]);
        const select = (wanted: Finding["level"]): HostFinding[] => findings.filter(({ level }) => level === wanted);
        const warnings = describeFindings(select("warning"));
        const [unchecked] = select("unchecked");
        if (unchecked !== undefined)
            warnings.push(
                `the installation of packages was not simulated on ${nameHosts(select("unchecked"))} (${unchecked.host}: ${unchecked.text})`,
            );
        return { faults: describeFindings(select("fault")), warnings, systems: simulator.systems };
    };
