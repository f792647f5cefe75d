/** `workloads.dds`: files on hosts, and errors. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseStack } from "../../../../site/load";
import { parseSite } from "../../../../site/validate";
import { listNeeds } from "../../../../site/workloads/workload";
import { readConfig } from "../../../../workloads/dds/program/settings";
import { changed, faultsOf, planOf, textOf, type Tree } from "../../site/sites";

const example = (): Tree =>
    structuredClone(
        parseStack(readFileSync(join(__dirname, "../../../../tests/sites/Pulumi.dds.yaml"), "utf8"), "/home/admin")
            .config,
    ) as Tree;
const codes = (changes: Readonly<Record<string, unknown>>): string[] =>
    faultsOf(changed(changes, example())).map(({ code, path }) => `${code} ${path}`);
const dds = planOf(example()).workloads.dds;

test("the framework's settings are valid, and only its own user can read the secrets", () => {
    const text = textOf(dds?.members ?? [], "/etc/mesos-dds/config.json");
    expect(text).not.toContain("@@secret");
    expect(readConfig(text)).toMatchObject({
        zookeeper: "zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181/dds",
        user: "dds",
        sessions: { reconstruction: { agents: 16, slots: 8, commander: "10.0.0.1" } },
        advertise: "10.0.0.1:9098",
    });
    const secret = Object.entries(dds?.members[0]?.files ?? {}).filter(([, { secrets }]) => secrets.length > 0);
    expect(secret.map(([path, { mode, owner }]) => [path, mode, owner])).toEqual([
        ["/etc/mesos-dds/mesos-secret", "0600", "dds"],
        ["/etc/mesos-dds/zookeeper-digest", "0600", "dds"],
        ["/etc/pulumi-mesos/page-9098.pem", "0600", "dds"],
    ]);
});

const root = "workloads dds";
const one = `${root} sessions reconstruction`;
const at = "workloads.dds.sessions.reconstruction";
test.each<[string, Record<string, unknown>, string]>([
    ["no instance", { [`${root} members`]: [] }, "EMPTY workloads.dds.members"],
    ["an unknown host", { [`${root} members`]: ["mesos9"] }, "HOST_UNKNOWN workloads.dds.members[0]"],
    ["a host twice", { [`${root} members`]: ["mesos1", "mesos1"] }, "HOST_REUSED workloads.dds.members[1]"],
    ["a principal of nobody's", { frameworks: {} }, "SCHEDULER_PRINCIPAL workloads.dds.principal"],
    ["the masters' port", { [`${root} port`]: 5050 }, "PORT_CLASH workloads.dds.port"],
    ["more agents than hosts", { [`${one} agents`]: 21 }, `DDS_ROOM ${at}.agents`],
    ["agents larger than a host", { [`${one} cpus`]: 31 }, `DDS_ROOM ${at}.agents`],
    ["no such hosts", { [`${one} attributes`]: { rack: "r9" } }, `DDS_ROOM ${at}.agents`],
    ["queues that two would share", { [`${one} agentsPerHost`]: 2 }, `DDS_QUEUES ${at}.agentsPerHost`],
    [
        "a secret in the environment",
        { [`${one} environment`]: { A_TOKEN: "x" } },
        `DDS_CONFIG ${at}.environment.A_TOKEN`,
    ],
    [
        "a submission's name",
        { [`${root} sessions r-1`]: { package: "/x", agents: 1 } },
        "DDS_CONFIG workloads.dds.sessions.r-1",
    ],
])("refuses %s", (_, changes, expected) => expect(codes(changes)).toContain(expected));

test("suggests the right name for an unknown key", () => {
    const faults = faultsOf(changed({ [`${one} agent`]: 3 }, example()));
    expect(faults.map(({ path }) => path)).toContain(`${at}.agent`);
});

test("accepts two agents on a host if each has its own message queues", () => {
    const isolation = ["cgroups/cpu", "cgroups/mem", "filesystem/linux", "namespaces/pid", "namespaces/ipc"];
    expect(codes({ "pools online isolation": isolation, [`${one} agentsPerHost`]: 2, [`${one} agents`]: 40 })).toEqual(
        [],
    );
});

test("a declared session lacks the agents that do not run, and a standby knows of none", () => {
    const site = parseSite(example());
    const framework = site && listNeeds(site, "frameworks").find(({ kind }) => kind === "dds");
    const sessions = ["reconstruction", "r-1"].map((name) => ({ name, agents: { wanted: 16, running: 10 } }));
    expect(framework?.listMissingTasks({ sessions })).toMatchObject([{ name: "DDS session reconstruction", count: 6 }]);
    expect(framework?.listMissingTasks({})).toEqual([]);
});
