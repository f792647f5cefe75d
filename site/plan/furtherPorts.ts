/** `firewall.ports`: ports of programs that the site does not run itself. */
import { type NumberRange, parseRange } from "../../common/ranges";
import { expandRanges } from "../hostRanges";
import type { SiteConfig } from "../schema";

type Declared = NonNullable<SiteConfig["firewall"]["ports"]>[string];

export interface FurtherPorts {
    readonly name: string;
    readonly ports: readonly { readonly protocol: "tcp" | "udp"; readonly range: NumberRange }[];
    /** Names of the hosts that listen. */
    readonly hosts: ReadonlySet<string>;
    /** Networks, and the names of audiences. */
    readonly from: readonly string[];
}

const listPorts = (declared: Declared): FurtherPorts["ports"] =>
    (["tcp", "udp"] as const).flatMap((protocol) =>
        (declared[protocol] ?? []).map((port) => ({ protocol, range: parseRange(String(port)) })),
    );

export const listFurtherPorts = (site: SiteConfig): FurtherPorts[] =>
    Object.entries(site.firewall.ports ?? {}).map(([name, declared]) => {
        const { hosts = [], pools = [], from } = declared;
        const ofPools = pools.flatMap((pool) => site.pools[pool]?.hosts ?? []);
        return { name, ports: listPorts(declared), hosts: new Set(expandRanges([...hosts, ...ofPools])), from };
    });

export function formatPort({ protocol, range: [first, last] }: FurtherPorts["ports"][number]): string {
    const numbers = first === last ? `${first}` : `${first}-${last}`;
    return protocol === "udp" ? `${numbers}/udp` : numbers;
}
