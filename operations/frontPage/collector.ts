/** Keeps the last answer of each source, so that no request waits for one, and none for another. */
import type { ReleaseRow } from "../../clients/releases/row";
import { firstLine } from "../../common/errors";
import { formatNames } from "../../common/wording";
import type { FrontPageFile } from "../../programs/pages/settings";
import { formatTime } from "../observe/amounts";
import { assignWork, type Problem } from "../observe/problem";
import { listRoleShares, type SiteShares } from "../observe/shares/roleShares";
import type { Reading, ShownWork, Source } from "./sources";

/** A source without current data. */
export interface Gap {
    readonly source: string;
    readonly reason: string;
    /** When the data that is still shown was read, ISO 8601. @default - there is none */
    readonly readAt?: string | undefined;
}

/** Served as `/status.json`. */
export interface Overview {
    readonly site: string;
    /** ISO 8601. */
    readonly at: string;
    readonly gaps: readonly Gap[];
    /** As `status` has them, but only those of work and of the agents that it needs. */
    readonly problemDetails: readonly Problem[];
    readonly releases: readonly ReleaseRow[];
    readonly work: readonly ShownWork[];
    /** Undefined until the masters have answered. */
    readonly shares?: SiteShares | undefined;
}

interface Entry {
    readonly source: Source;
    isReading: boolean;
    last?: { readonly reading: Reading; readonly atMs: number };
    failure?: string | undefined;
}

/** Beyond the interval. A source takes up to half of it to give up on a dead member. */
const STALE_AFTER_MS = 20_000;

const asUnknown = ({ kind, name, url, text }: ShownWork): ShownWork => ({
    kind,
    name,
    url,
    state: "unknown",
    text: `last known: ${text}`,
});

function describeGap({ source, reason, readAt }: Gap): Problem {
    const age = readAt === undefined ? "" : ` Its data is from ${formatTime(readAt)}.`;
    return { code: "unchecked", text: `${source} cannot be read: ${reason}.${age}` };
}

interface Result extends Reading {
    readonly source: Source;
    readonly gap: Gap | undefined;
}

/** A page that has stopped with its host is a part of that host's problem. */
function judge(results: readonly Result[]): Pick<Overview, "work" | "problemDetails"> {
    const dead = new Set(
        results
            .filter(({ gap }) => gap === undefined)
            .flatMap(({ silentHosts = [], work = [] }) => [
                ...silentHosts,
                ...work.flatMap(({ lostOn = [] }) => lostOn),
            ])
            .filter(Boolean),
    );
    const work = results.flatMap(({ work: found, source: { host = "", expected = [] }, gap }): readonly ShownWork[] => {
        if (gap === undefined) return found ?? expected;
        if (!dead.has(host)) return found?.map(asUnknown) ?? expected;
        return expected.map((item) => ({
            ...item,
            state: "failing",
            text: `stopped; its host ${host} is down`,
            lostOn: [host],
        }));
    });
    const hosts = [...dead];
    const outage = { code: "host", text: `no agent answers on ${formatNames(hosts)}`, hosts };
    const { outages, others } = assignWork(hosts.length === 0 ? [] : [outage], work);
    const gaps = results.flatMap(({ source: { host = "" }, gap }) => (gap === undefined || dead.has(host) ? [] : gap));
    // The page is about work, and does not know which agents are meant to be off.
    const harmful = outages.filter((problem) => problem.work !== undefined);
    return { work, problemDetails: [...gaps.map(describeGap), ...harmful, ...others] };
}

export class Collector {
    private readonly entries: readonly Entry[];

    public constructor(
        private readonly settings: Pick<FrontPageFile, "site" | "everySec" | "sharedSchedulers">,
        sources: readonly Source[],
        private readonly log: (line: string) => void,
        private readonly now = Date.now,
    ) {
        this.entries = sources.map((source) => ({ source, isReading: false }));
    }

    /** Reads the sources that are not still being read. Never rejects. */
    public async collect(): Promise<void> {
        await Promise.all(this.entries.filter(({ isReading }) => !isReading).map((entry) => this.read(entry)));
    }

    private async read(entry: Entry): Promise<void> {
        const { source, failure: before } = entry;
        entry.isReading = true;
        try {
            entry.last = { reading: await source.read(), atMs: this.now() };
            entry.failure = undefined;
        } catch (error) {
            entry.failure = firstLine(error);
        }
        entry.isReading = false;
        if ((before === undefined) !== (entry.failure === undefined))
            this.log(`${source.title}: ${entry.failure ?? "answers again"}`);
    }

    private findGap({ source, last, failure }: Entry): Gap | undefined {
        if (last === undefined) return { source: source.title, reason: failure ?? "it has not answered yet" };
        const isStale = this.now() - last.atMs > this.settings.everySec * 1000 + STALE_AFTER_MS;
        if (failure === undefined && !isStale) return undefined;
        return {
            source: source.title,
            reason: failure ?? "its answer is overdue",
            readAt: new Date(last.atMs).toISOString(),
        };
    }

    public overview(): Overview {
        const { site, sharedSchedulers } = this.settings;
        const all = this.entries.map((entry) => ({
            ...entry.last?.reading,
            source: entry.source,
            gap: this.findGap(entry),
        }));
        const current = all.filter(({ gap }) => gap === undefined);
        const roles = all.find((one) => one.roles !== undefined)?.roles;
        const unread = all.flatMap(({ source, gap }) =>
            gap !== undefined && source.isScheduler === true ? source.title : [],
        );
        const queues = {
            waiting: current.flatMap(({ waiting = [] }) => waiting),
            shares: current.flatMap(({ shares = [] }) => shares),
        };
        return {
            site,
            at: new Date(this.now()).toISOString(),
            gaps: all.flatMap(({ gap }) => gap ?? []),
            releases: all.flatMap(({ releases = [] }) => releases),
            ...judge(all),
            shares: roles && { roles: listRoleShares(roles, queues), unread: [...sharedSchedulers, ...unread] },
        };
    }
}
