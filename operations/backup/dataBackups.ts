/** Makes and lists the snapshots of `backup.data`, and reads their ages. */
import type { Ssh } from "../../clients/ssh/ssh";
import { confirms } from "../../common/consent";
import { firstLine, UserError } from "../../common/errors";
import { lookUp, type Lookup } from "../../common/lookup";
import { dataPaths } from "../../site/services/backup/paths";
import { listDataSets } from "../../site/services/backup/dataSets";
import type { HostSpec } from "../../site/plan/types";
import { runOnEach } from "../rescue/hosts";
import type { RescueContext, RescueSite } from "../rescue/site";
import { HostData, type Snapshot } from "../rescue/data/hostData";

type PlannedSite = Pick<RescueSite, "site" | "plan">;

const openAll = ({ site, plan }: PlannedSite): HostData[] => listDataSets(site).map((set) => new HostData(plan, set));

/** @throws {UserError} with every failure, after all hosts have tried */
async function runOnDataHosts(
    { site, progress }: RescueContext,
    work: (store: HostData, host: string) => Promise<string[]>,
): Promise<void> {
    const errors: string[] = [];
    const jobs = openAll(site).flatMap((store) => store.hosts.map((host) => ({ store, host })));
    await runOnEach(jobs, async ({ store, host }) => {
        await progress
            .runStep(
                `data ${store.set.name} on ${host}`,
                () => work(store, host),
                (lines) => lines.join(", ") || "none there",
            )
            .catch((error: unknown) => errors.push(firstLine(error)));
    });
    if (errors.length > 0) throw new UserError(`some data is not backed up:\n  ${errors.sort().join("\n  ")}`);
}

export const saveData = (context: RescueContext): Promise<void> =>
    runOnDataHosts(context, (store, host) => {
        const startsOver = confirms(context.site.plan, "empty", `${store.set.name}@${host}`);
        return store.save(host, startsOver ? "start-over" : "save");
    });

export const previewSaving = (context: RescueContext): Promise<void> =>
    runOnDataHosts(context, async (store, host) =>
        (await store.inspect([host])).map(({ path }) => `would save ${path}`),
    );

/** By the name of the data; the oldest first. */
export async function listDataSnapshots(site: PlannedSite): Promise<Map<string, Lookup<readonly Snapshot[]>>> {
    const list = async (store: HostData) =>
        [store.set.name, await lookUp(store.measureSnapshots().then((all) => all.toReversed()))] as const;
    return new Map(await runOnEach(openAll(site), list));
}

/** As mesos_records.py writes it. Version 1.2 wrote none of the optional fields. */
interface DataRecord {
    readonly name: string;
    /** Of the last success, seconds since 1970; 0 without one. */
    readonly time: number;
    /** Of the last run. */
    readonly error: string;
    /** Of the last check of its repository. */
    readonly checkError?: string;
    /** By id. */
    readonly volumes?: Readonly<
        Record<string, { readonly path: string; readonly generation: number; readonly isGivenUp?: boolean }>
    >;
}

async function readRecords({ host, connection }: HostSpec, ssh: Ssh): Promise<DataRecord[]> {
    const command = `sh -c 'cat ${dataPaths.records}/*.json 2>/dev/null || true'`;
    const text = await ssh.runCommand(host, connection, command, { step: "backups", stdin: "", timeoutSec: 10 });
    return text.split("\n").flatMap((line) => (line === "" ? [] : (JSON.parse(line) as DataRecord)));
}

/** A host that has just returned does not know yet that its volume has moved, so the records are also compared. */
function describeSpareVolumes(records: ReadonlyMap<string, DataRecord>): string[] {
    const all = [...records].flatMap(([host, { volumes = {} }]) =>
        Object.entries(volumes).map(([id, volume]) => ({ ...volume, id, host })),
    );
    return all.flatMap(({ id, host, path, generation, isGivenUp }) => {
        const twins = all.filter((other) => other.id === id && other.host !== host && other.isGivenUp !== true);
        if (isGivenUp === true || twins.some((twin) => twin.generation > generation))
            return `${host} still has ${path}, which was abandoned and is no longer backed up: copy the files that you need, empty the folder, and run backup`;
        // Version 1.2 left no claim when it moved a volume.
        const equal = twins.find((twin) => twin.generation === generation && twin.host > host);
        return equal === undefined
            ? []
            : `${host} and ${equal.host} both back up the volume ${id}: empty the copy that no task uses, and run backup`;
    });
}

export interface DataAge {
    readonly name: string;
    /** Of the host that is furthest behind, milliseconds since 1970. @default - there is no backup */
    readonly timeMs?: number;
    readonly trouble?: string;
}

/** A store that is down fails all hosts alike. */
const summarize = (troubles: readonly string[]): readonly string[] =>
    troubles.length > 3 ? [...troubles.slice(0, 2), `and ${troubles.length - 2} more`] : troubles;

export async function readDataAges({ site, plan }: PlannedSite, ssh: Ssh): Promise<DataAge[]> {
    const specs = plan.services.dataBackup.filter(({ offline }) => offline !== true);
    const answers = await runOnEach(specs, async (spec) => ({
        host: spec.host,
        found: await lookUp(readRecords(spec, ssh)),
    }));
    return listDataSets(site).flatMap(({ name, hosts, isImplied }) => {
        const records = new Map<string, DataRecord>();
        const failures: string[] = [];
        const damages: string[] = [];
        for (const { host, found } of answers.filter((answer) => hosts.includes(answer.host))) {
            if (found.kind === "unknown") failures.push(`not checked: ${found.reason}`);
            const record = found.kind === "known" ? found.value.find((one) => one.name === name) : undefined;
            if (record === undefined) continue;
            records.set(host, record);
            if (record.error) failures.unshift(`the last run on ${host} failed: ${record.error}`);
            if (record.checkError) damages.push(`the repository of ${host} failed its check: ${record.checkError}`);
        }
        const times = [...records.values()].flatMap(({ time }) => (time > 0 ? time * 1000 : []));
        const trouble = [failures, damages, describeSpareVolumes(records)].flatMap(summarize).join("; ") || undefined;
        // Every host has looked, and none has files yet.
        if (isImplied && times.length === 0 && trouble === undefined && records.size === hosts.length) return [];
        return times.length === 0
            ? { name, trouble: trouble ?? "no backup yet" }
            : { name, timeMs: Math.min(...times), trouble };
    });
}
