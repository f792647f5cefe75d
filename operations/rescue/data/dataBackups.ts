/** Makes and lists the snapshots of `backup.data`, and reads their ages. */
import type { Ssh } from "../../../clients/ssh/ssh";
import { firstLine, UserError } from "../../../common/errors";
import { lookUp, type Lookup } from "../../../common/lookup";
import { dataPaths } from "../../../site/plan/dataBackups";
import { listDataSets } from "../../../site/plan/dataSets";
import type { HostSpec } from "../../../site/plan/types";
import { runOnEach } from "../hosts";
import type { RescueContext, RescueSite } from "../site";
import { HostData, type Snapshot } from "./hostData";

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
    runOnDataHosts(context, (store, host) => store.save(host));

export const previewSaving = (context: RescueContext): Promise<void> =>
    runOnDataHosts(context, async (store, host) =>
        (await store.inspect([host])).map(({ path }) => `would save ${path}`),
    );

/** By the name of the data; the oldest first. */
export async function listDataSnapshots(site: PlannedSite): Promise<Map<string, Lookup<readonly Snapshot[]>>> {
    const list = async (store: HostData) =>
        [store.set.name, await lookUp(store.listSnapshots().then((all) => all.toReversed()))] as const;
    return new Map(await runOnEach(openAll(site), list));
}

/** As `write_record` in mesos_data.py leaves it. */
interface DataRecord {
    readonly name: string;
    /** Of the last success, seconds since 1970; 0 without one. */
    readonly time: number;
    /** Of the last run. */
    readonly error: string;
}

async function readRecords({ host, connection }: HostSpec, ssh: Ssh): Promise<DataRecord[]> {
    const command = `sh -c 'cat ${dataPaths.records}/*.json 2>/dev/null || true'`;
    const text = await ssh.runCommand(host, connection, command, { step: "backups", stdin: "", timeoutSec: 10 });
    return text.split("\n").flatMap((line) => (line === "" ? [] : (JSON.parse(line) as DataRecord)));
}

export interface DataAge {
    readonly name: string;
    /** Of the host that is furthest behind, milliseconds since 1970. @default - there is no backup */
    readonly timeMs?: number;
    readonly trouble?: string;
}

export async function readDataAges({ site, plan }: PlannedSite, ssh: Ssh): Promise<DataAge[]> {
    const specs = (plan.dataBackups ?? []).filter(({ offline }) => offline !== true);
    const answers = await runOnEach(specs, async (spec) => ({
        host: spec.host,
        found: await lookUp(readRecords(spec, ssh)),
    }));
    return listDataSets(site).map(({ name, hosts }) => {
        const [times, troubles]: [number[], string[]] = [[], []];
        for (const { host, found } of answers.filter((answer) => hosts.includes(answer.host))) {
            if (found.kind === "unknown") troubles.push(`not checked: ${found.reason}`);
            const record = found.kind === "known" ? found.value.find((one) => one.name === name) : undefined;
            if (record?.error) troubles.unshift(`the last run on ${host} failed: ${record.error}`);
            if (record?.time) times.push(record.time * 1000);
        }
        if (times.length === 0) return { name, trouble: troubles[0] ?? "no backup yet" };
        return { name, timeMs: Math.min(...times), trouble: troubles[0] };
    });
}
