import type { MarathonClient } from "../../../../clients/marathon/client";
import type { SiteServers } from "../../../../operations/observe/servers";
import { readOrphans } from "../../../../operations/observe/work/orphans";
import { checkOrphanedVolumes } from "../../../../provider/resources/marathonVolumes";
import { createAgent, FakeMesos } from "../../../fakes/mesos/mesos";
import { scalar } from "../../../fakes/mesos/resources";
import { forgetConsents, giveConsents } from "../../../support/consents";

afterEach(forgetConsents);

interface Cluster {
    /** Whether each is connected, by id. Each has one task. */
    readonly frameworks: Readonly<Record<string, boolean>>;
    /** Ids of the frameworks that have a volume of /db. */
    readonly volumes: readonly string[];
    readonly failing?: string;
}

function mastersOf({ frameworks, volumes, failing }: Cluster): SiteServers["masters"] {
    const resources = volumes.map((value) => ({
        ...scalar("disk", 10),
        disk: { persistence: { id: `db#data#${value}` } },
        reservations: [{ type: "DYNAMIC", role: "db", labels: { labels: [{ key: "marathon_framework_id", value }] } }],
    }));
    const mesos = new FakeMesos({ a1: createAgent("S1", { resources }) });
    mesos.frameworks = Object.entries(frameworks).map(([id, isConnected]) => ({ id, name: "marathon", isConnected }));
    mesos.tasks = Object.keys(frameworks).map((id) => ({ id, frameworkId: id, agentId: "S1" }));
    mesos.intercept = (type) => (type === failing ? { status: 500 } : undefined);
    return mesos.connect();
}

test.each<[Cluster, RegExp]>([
    [{ frameworks: { new: true }, volumes: ["new"], failing: "GET_TASKS" }, /^$/],
    [{ frameworks: { old: false }, volumes: [] }, /^failing old: no scheduler for 1 task of marathon$/],
    [
        { frameworks: { old: false, new: true }, volumes: ["old", "new"] },
        /^failing old: .*1 task and 1 volume.*another id/,
    ],
    [
        { frameworks: { new: true }, volumes: ["old"] },
        /^failing old: no scheduler for 1 volume \(\/db\).*empty-cluster/,
    ],
    [{ frameworks: {}, volumes: [], failing: "GET_AGENTS" }, /^unknown tasks: GET_AGENTS on master m1: HTTP 500 ?$/],
])("the orphans of %j", async (cluster, expected) => {
    const items = await readOrphans({ masters: mastersOf(cluster) });
    expect(items.map(({ state, name, text }) => `${state} ${name}: ${text}`).join("\n")).toMatch(expected);
});

test.each<[string, Partial<Cluster>, boolean, RegExp]>([
    ["is refused beside its orphaned volume", {}, false, /^\/db would start on empty volumes.*on a1.*--replace test/s],
    ["starts anew with a confirmation", {}, true, /^$/],
    ["has a volume of its own already", { volumes: ["old", "new"] }, false, /^$/],
    ["has a namesake in another Marathon", { frameworks: { old: true, new: true } }, false, /^$/],
    ["cannot be checked", { failing: "GET_AGENTS" }, false, /^warning: .*HTTP 500 ?$/],
])("a new database %s", async (_, cluster, confirmed, expected) => {
    if (confirmed) giveConsents("test:empty:/db");
    const client = { getFacts: () => Promise.resolve({}), readInfo: () => Promise.resolve({ frameworkId: "new" }) };
    const lines: string[] = [];
    const failures = await checkOrphanedVolumes(
        client as unknown as MarathonClient,
        mastersOf({ frameworks: { new: true }, volumes: ["old"], ...cluster }),
        { cluster: "test" },
        { id: "/db", container: { volumes: [{ containerPath: "data", persistent: { size: 10 } }] } },
        { log: (severity, line) => lines.push(`${severity}: ${line}`) },
    );
    expect([...lines, ...failures.map(({ reason }) => reason)].join("\n")).toMatch(expected);
});
