/** Reads which operating systems the hosts of a new site run. */
import pLimit from "p-limit";
import { openSsh, type Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import type { SiteAnswers } from "./answers";
import { type HostSystem, hasRepository, isHostSystem } from "./distribution";

const MAX_CONNECTIONS = 16;

export interface SystemSurvey {
    /** By address, for the hosts that have answered. */
    readonly systems: ReadonlyMap<string, HostSystem>;
    /** @default - no host has answered */
    readonly commonest?: HostSystem;
    readonly warnings: readonly string[];
}

/** @param text of /etc/os-release */
function parseRelease(text: string): { system: HostSystem; title: string } {
    const read = (key: string): string => new RegExp(`^${key}=["']?([^"'\\r\\n]*)`, "m").exec(text)?.[1] ?? "";
    const name = read("ID") + read("VERSION_ID").replace(/\.04$/, "");
    const other = /\b(rhel|centos|fedora)\b/.test(`${read("ID")} ${read("ID_LIKE")}`) ? "el" : "other";
    return { system: isHostSystem(name) ? name : other, title: read("PRETTY_NAME") || "an unknown system" };
}

export async function surveySystems(
    addresses: readonly string[],
    { user, privateKeyFile, knownHostsFile }: Pick<SiteAnswers, "user" | "privateKeyFile" | "knownHostsFile">,
    ssh: Pick<Ssh, "runCommand"> = openSsh,
): Promise<SystemSurvey> {
    const limit = pLimit(MAX_CONNECTIONS);
    const options = { step: "read its system", stdin: "", timeoutSec: 30 };
    const warnings: string[] = [];
    const readHost = async (address: string) => {
        try {
            const connection = { address, user, privateKeyFile, knownHostsFile };
            return [
                { address, ...parseRelease(await ssh.runCommand(address, connection, "cat /etc/os-release", options)) },
            ];
        } catch (error) {
            warnings.push(`${firstLine(error)}; check that \`distribution\` suits this host`);
            return [];
        }
    };
    const hosts = (await Promise.all(addresses.map((address) => limit(() => readHost(address))))).flat();
    for (const [title, same] of groupBy(
        hosts.filter(({ system }) => !hasRepository(system)),
        (host) => host.title,
    ))
        warnings.push(
            `no repository of clusterd is known for ${title} (${same.map(({ address }) => address).join(", ")}); replace the placeholder in \`distribution\` with your own packages (docs/systems.md)`,
        );
    const [largest] = [...groupBy(hosts, ({ system }) => system)].sort(([, a], [, b]) => b.length - a.length);
    return {
        systems: new Map(hosts.map(({ address, system }) => [address, system])),
        commonest: largest?.[0],
        warnings,
    };
}
