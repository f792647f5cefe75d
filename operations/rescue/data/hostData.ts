/** Runs mesos_data.py on the hosts of `backup.data`. The data itself travels between them and the store, never through this machine. */
import { UserError } from "../../../common/errors";
import { dataPaths } from "../../../site/services/backup/paths";
import type { DataSet } from "../../../site/services/backup/dataSets";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { readFiles, runOnEach, runPython } from "../hosts";

export interface Snapshot {
    readonly id: string;
    /** Orders the snapshots: the start of the run that made it, unless an earlier one is ahead of that. Milliseconds since 1970. */
    readonly timeMs: number;
    /** That start by its host's clock. @default - `timeMs` */
    readonly dateMs?: number;
    /** The host that made it. */
    readonly host: string;
    /** The id of a volume; for a directory, the name of that host. */
    readonly source: string;
    /** The host that has this directory now, or had it last (see mesos_history.py). @default - the source */
    readonly owner?: string;
    /** Its data did not continue the series (see mesos_series.py), so only its id chooses it. @default false */
    readonly isApart?: boolean;
    /** `instance` is the label of a volume's first reservation. Older snapshots lack `bytes` and `files`. */
    readonly tags: Readonly<Record<string, string>>;
}

/** A directory or a volume. */
export interface DataPlace {
    readonly host: string;
    /** As in its snapshots. */
    readonly source: string;
    /** Of the snapshot that it was restored from. @default - the same */
    readonly formerSource?: string;
    /** The snapshot that it was restored from, until it is saved again. @default - none */
    readonly restoredId?: string | null;
    readonly path: string;
    readonly hasData: boolean;
    /** The host has saved or restored this data before. */
    readonly isKnown: boolean;
    /** It has since been restored elsewhere. @default - the store was not asked, or does not answer */
    readonly isGivenUp?: boolean;
}

export interface Transfer {
    readonly host: string;
    readonly path: string;
    readonly snapshot: Snapshot;
    /** Of the snapshots that will be made there. */
    readonly source: string;
    /** What happens to data that is there. `keep` replaces it only if it is older than the snapshot. */
    readonly existing: "refuse" | "keep" | "replace";
}

export interface Restored {
    /** Where the former data is, or ""; null if it was kept in place. */
    readonly former: string | null;
    /** Names the files that are missing. @default - none */
    readonly damage?: string;
}

const LIST_SEC = 1800;
/** As the limit of the hosts' own service. */
const TRANSFER_SEC = 48 * 3600;

export class HostData {
    private readonly specs: ReadonlyMap<string, HostSpec>;
    private snapshots: readonly Snapshot[] | undefined;

    /** @param silent names of hosts that are not asked */
    public constructor(
        { services }: SitePlan,
        public readonly set: DataSet,
        silent: readonly string[] = [],
    ) {
        const usable = services.dataBackup.filter(
            ({ host, offline }) => set.hosts.includes(host) && !silent.includes(host) && !offline,
        );
        this.specs = new Map(usable.map((spec) => [spec.host, spec]));
    }

    public get hosts(): string[] {
        return [...this.specs.keys()];
    }

    private async run(host: string, verb: string, timeoutSec: number, request: object = {}): Promise<string> {
        const [spec, { name }] = [this.specs.get(host), this.set];
        if (spec === undefined)
            throw new UserError(`${host} does not answer, or is not among the hosts of the data ${name}`);
        const command = `${dataPaths.program} ${verb} ${dataPaths.settings(name)}`;
        const input = Buffer.from(JSON.stringify(request));
        try {
            return String(await runPython(spec, `data ${name}`, command, { timeoutSec, input }));
        } catch (error) {
            // The program names a verb that it does not know in quotes.
            if (!(error instanceof UserError && error.message.endsWith(`: '${verb}'`))) throw error;
            throw new UserError(`${host} has the backup program of an older version; run up first`);
        }
    }

    /** @returns the hosts that lack restic and its settings, as after a reinstallation */
    public async listBareHosts(): Promise<string[]> {
        const file = dataPaths.settings(this.set.name);
        const ask = async (spec: HostSpec) => (file in (await readFiles(spec, [file])) ? [] : [spec.host]);
        return (await runOnEach([...this.specs.values()], ask)).flat();
    }

    /** @returns a line for each snapshot */
    public async save(host: string, verb: "save" | "start-over"): Promise<string[]> {
        return (await this.run(host, verb, TRANSFER_SEC)).split("\n").filter(Boolean);
    }

    public async inspect(hosts: readonly string[] = this.hosts): Promise<DataPlace[]> {
        const ask = async (host: string): Promise<DataPlace[]> =>
            (JSON.parse(await this.run(host, "inspect", LIST_SEC)) as DataPlace[]).map((place) => ({ ...place, host }));
        return (await runOnEach([...new Set(hosts)], ask)).flat();
    }

    private async askForSnapshots(ask: (host: string) => Promise<string>): Promise<Snapshot[]> {
        let failure: unknown = new UserError(`no host of the data ${this.set.name} answers`);
        for (const host of this.hosts.slice(0, 3)) {
            try {
                return (JSON.parse(await ask(host)) as Snapshot[]).sort((a, b) => b.timeMs - a.timeMs);
            } catch (error) {
                failure = error;
            }
        }
        throw failure;
    }

    /** Those of all hosts, past and present; the newest first. */
    public async listSnapshots(): Promise<readonly Snapshot[]> {
        return (this.snapshots ??= await this.askForSnapshots((host) => this.run(host, "snapshots", LIST_SEC)));
    }

    /** The same, with the sizes of older snapshots too, which takes longer. */
    public measureSnapshots(): Promise<readonly Snapshot[]> {
        return this.askForSnapshots((host) => this.run(host, "measure", LIST_SEC));
    }

    /**
     * @returns the number of files that are newer than the snapshot
     * @throws {UserError} if the host cannot read the snapshot, or has no room for it
     */
    public async probe(transfer: Transfer): Promise<number> {
        return Number(await this.run(transfer.host, "probe", LIST_SEC, transfer));
    }

    /** @param acceptsDamage puts the intact files in place even if others cannot be read */
    public async restore(transfer: Transfer, acceptsDamage: boolean): Promise<Restored> {
        const request = { ...transfer, acceptsDamage, afterMs: this.snapshots?.[0]?.timeMs };
        const answer = await this.run(transfer.host, "restore", TRANSFER_SEC, request);
        const [former = "", damage] = answer.trim().split("\n");
        return { former: JSON.parse(former) as string | null, damage: damage && (JSON.parse(damage) as string) };
    }

    /** Shuts out the host's predecessors, and all other copies of the restored sources. */
    public async claim(host: string, sources: readonly string[]): Promise<void> {
        await this.run(host, "claim", LIST_SEC, { sources });
    }
}
