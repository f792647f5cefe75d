/** Runs mesos_data.py on the hosts of `backup.data`. The data itself travels between them and the store, never through this machine. */
import { UserError } from "../../../common/errors";
import { dataPaths } from "../../../site/plan/dataBackups";
import type { DataSet } from "../../../site/plan/dataSets";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { readFiles, runOnEach, runPython } from "../hosts";

export interface Snapshot {
    readonly id: string;
    /** Start of the run that made it, milliseconds since 1970. */
    readonly timeMs: number;
    /** The host that made it. */
    readonly host: string;
    /** The id of a volume; for a directory, the name of that host. */
    readonly source: string;
    /** `instance` is the label of a volume's reservation. */
    readonly tags: Readonly<Record<string, string>>;
}

/** A directory or a volume. */
export interface DataPlace {
    readonly host: string;
    /** As in its snapshots. */
    readonly source: string;
    readonly path: string;
    readonly hasData: boolean;
    /** The host has saved or restored this data before. */
    readonly isKnown: boolean;
}

export interface Transfer {
    readonly host: string;
    readonly path: string;
    readonly snapshot: Snapshot;
    /** What happens to data that is there. */
    readonly existing: "refuse" | "keep" | "replace";
}

const LIST_SEC = 1800;
/** As the limit of the hosts' own service. */
const TRANSFER_SEC = 48 * 3600;

export class HostData {
    private readonly specs: ReadonlyMap<string, HostSpec>;
    private snapshots: readonly Snapshot[] | undefined;

    /** @param silent names of hosts that are not asked */
    public constructor(
        { dataBackups = [] }: SitePlan,
        public readonly set: DataSet,
        silent: readonly string[] = [],
    ) {
        const usable = dataBackups.filter(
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
        return String(
            await runPython(spec, `data ${name}`, command, { timeoutSec, input: Buffer.from(JSON.stringify(request)) }),
        );
    }

    /** @returns the hosts that lack restic and its settings, as after a reinstallation */
    public async listBareHosts(): Promise<string[]> {
        const file = dataPaths.settings(this.set.name);
        const ask = async (spec: HostSpec) => (file in (await readFiles(spec, [file])) ? [] : [spec.host]);
        return (await runOnEach([...this.specs.values()], ask)).flat();
    }

    /** @returns a line for each snapshot */
    public async save(host: string): Promise<string[]> {
        return (await this.run(host, "save", TRANSFER_SEC)).split("\n").filter(Boolean);
    }

    public async inspect(hosts: readonly string[] = this.hosts): Promise<DataPlace[]> {
        const ask = async (host: string): Promise<DataPlace[]> =>
            (JSON.parse(await this.run(host, "inspect", LIST_SEC)) as DataPlace[]).map((place) => ({ ...place, host }));
        return (await runOnEach([...new Set(hosts)], ask)).flat();
    }

    /** Those of all hosts, past and present; the newest first. */
    public async listSnapshots(): Promise<readonly Snapshot[]> {
        let failure: unknown = new UserError(`no host of the data ${this.set.name} answers`);
        for (const host of this.hosts.slice(0, 3)) {
            try {
                this.snapshots ??= JSON.parse(await this.run(host, "snapshots", LIST_SEC)) as Snapshot[];
                return this.snapshots.toSorted((a, b) => b.timeMs - a.timeMs);
            } catch (error) {
                failure = error;
            }
        }
        throw failure;
    }

    /** @returns where the former data is, or ""; null if it was kept in place */
    public async restore(transfer: Transfer): Promise<string | null> {
        return JSON.parse(await this.run(transfer.host, "restore", TRANSFER_SEC, transfer)) as string | null;
    }
}
