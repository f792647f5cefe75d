/** What an administrator changes in a site's files, as the runbooks describe it. */

export interface Declaration {
    /** Members of ZooKeeper. The first three are also masters. */
    readonly servers: readonly string[];
    readonly formerServers: readonly string[];
    readonly agents: readonly string[];
    readonly drained: readonly string[];
    readonly hostOf: Readonly<Record<Work, string>>;
    /** By secret; `all` stands for `secrets.generation`. */
    readonly generations: Readonly<Record<string, number>>;
    /** The version of each app. All but {@link WEB} are databases with a volume. */
    readonly apps: Readonly<Record<string, number>>;
}

export type Work = "production" | "store";

export const WEB = "web";

export type Edit =
    | { readonly do: "add server" | "remove server" | "add agent" | "remove agent"; readonly host: string }
    | { readonly do: "drain" | "end drain" | "reboot"; readonly host: string }
    | { readonly do: "replace server" | "replace agent"; readonly host: string; readonly by: string }
    | { readonly do: "move"; readonly work: Work; readonly host: string }
    | { readonly do: "rotate"; readonly secret: string }
    | { readonly do: "add app" | "change app" | "remove app"; readonly app: string };

export interface Step {
    readonly edits: readonly Edit[];
    /** A host on which no settings can be written during the first run. @default - none */
    readonly failsOn?: string;
    /** The first run is killed when it has printed so many lines of progress. @default - it is not killed */
    readonly killedAfter?: number;
    /** The files are taken back after the first run, however that has ended. @default false */
    readonly isReverted?: boolean;
}

export const numberOf = (host: string): number => Number(host.replace(/\D/g, ""));

export const listMasters = ({ servers }: Declaration): string[] => servers.slice(0, 3);
export const listMarathons = ({ servers }: Declaration): string[] => servers.filter((_, index) => index !== 2);
export const listHosts = ({ servers, agents }: Declaration): string[] => [...servers, ...agents];
export const listDatabases = ({ apps }: Declaration): string[] => Object.keys(apps).filter((app) => app !== WEB);

export const without = (names: readonly string[], ...others: readonly string[]): string[] =>
    names.filter((name) => !others.includes(name));

/** As the lab names its hosts. */
export const nameHost = (prefix: string, number: number): string => `${prefix}${number}`;

export function declareFirst(prefix: string): Declaration {
    const name = (number: number): string => nameHost(prefix, number);
    return {
        servers: [1, 2, 3].map(name),
        formerServers: [],
        agents: [4, 5, 6].map(name),
        drained: [],
        hostOf: { production: name(5), store: name(6) },
        generations: {},
        apps: { [WEB]: 1, db1: 1 },
    };
}

/** The work of an agent that stops taking tasks moves in the same edit. */
function vacate(site: Declaration, host: string): Declaration {
    const other = without(site.agents, host, ...site.drained).at(-1) ?? host;
    const place = (work: Work): string => (site.hostOf[work] === host ? other : site.hostOf[work]);
    return { ...site, hostOf: { production: place("production"), store: place("store") } };
}

const removeAgent = (site: Declaration, host: string): Declaration => ({
    ...vacate(site, host),
    agents: without(site.agents, host),
    drained: without(site.drained, host),
});

const raise = (numbers: Readonly<Record<string, number>>, name: string): Record<string, number> => ({
    ...numbers,
    [name]: (numbers[name] ?? 1) + 1,
});

export function applyEdit(site: Declaration, edit: Edit): Declaration {
    const { servers, formerServers, agents, drained, apps } = site;
    switch (edit.do) {
        case "add server":
            return { ...site, servers: [...servers, edit.host] };
        case "remove server":
            return { ...site, servers: without(servers, edit.host), formerServers: [...formerServers, edit.host] };
        case "replace server":
            return {
                ...site,
                servers: servers.map((host) => (host === edit.host ? edit.by : host)),
                formerServers: [...formerServers, edit.host],
            };
        case "add agent":
            return { ...site, agents: [...agents, edit.host] };
        case "remove agent":
            return removeAgent(site, edit.host);
        case "replace agent":
            return removeAgent({ ...site, agents: [...agents, edit.by] }, edit.host);
        case "drain":
            return { ...vacate(site, edit.host), drained: [...drained, edit.host] };
        case "end drain":
            return { ...site, drained: without(drained, edit.host) };
        case "reboot":
            return site;
        case "move":
            return { ...site, hostOf: { ...site.hostOf, [edit.work]: edit.host } };
        case "rotate":
            return { ...site, generations: raise(site.generations, edit.secret) };
        case "add app":
            return { ...site, apps: { ...apps, [edit.app]: 1 } };
        case "change app":
            return { ...site, apps: raise(apps, edit.app) };
        case "remove app":
            return { ...site, apps: Object.fromEntries(Object.entries(apps).filter(([app]) => app !== edit.app)) };
    }
}
