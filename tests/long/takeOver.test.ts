/** A cluster that was set up by hand is adopted while its tasks run, and ends up with authentication. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { agentIds, ask, leadingMaster, operatorAuth } from "../e2e/support/endpoints";
import { FOREIGN_PASSWORD, foreignName, startForeignCluster } from "../e2e/support/foreignCluster";
import { Framework } from "../e2e/support/framework";
import { addressOf, AGENTS, on, QUORUM, tryOn, type Unit } from "../e2e/support/hosts";
import { copyDir, LAB } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { declare, destroy, failingUp, forgetOutputs, pulumi, type Site, up } from "../e2e/support/stack";
import { eventually } from "../e2e/support/steps";

const SECRET = "the-secret-of-the-old-framework";
let framework: Framework | undefined;
let proposed: Site;
let ids: Record<string, string>;
let tasks: string[];
let sinceSec = 0;

const taskProcesses = (): Promise<string[]> => Promise.all(AGENTS.map((host) => on(host, "pgrep -x sleep")));
const askLeader = async (path: string, auth?: string) =>
    ask((await leadingMaster()) ?? QUORUM[0], 5050, path, { auth });

/** Starts by systemd since the adoption began. */
const countStarts = (hosts: readonly string[], unit: Unit): Promise<number[]> =>
    Promise.all(
        hosts.map(async (host) =>
            Number(
                await on(host, `journalctl -q -o cat -u ${unit} --since @${sinceSec} _PID=1 | grep ^Started | wc -l`),
            ),
        ),
    );

async function declareProposed(change: (site: Site) => unknown = () => undefined): Promise<void> {
    declare((site) => change(Object.assign(site, structuredClone(proposed), { cluster: "lab" })));
    await pulumi(["config", "set", "--secret", "principal-tester", SECRET]);
    await pulumi(["config", "set", "--secret", "zookeeper-digest", FOREIGN_PASSWORD]);
}

beforeAll(async () => {
    await destroy();
    await startForeignCluster();
    await eventually("a master leads", leadingMaster, { timeoutSec: 120 });
    framework = await Framework.subscribe(SECRET);
    // That has read the outputs of the destroyed stack, which has none.
    forgetOutputs();
    for (const host of AGENTS) await framework.launch(`on-${host}`, host, "exec sleep 3600", foreignName(host));
    const { slaves } = JSON.parse((await askLeader("/slaves")).body) as {
        slaves: { hostname: string; id: string }[];
    };
    ids = Object.fromEntries(slaves.map(({ hostname, id }) => [hostname, id]));
    tasks = await taskProcesses();
    sinceSec = Math.floor(Date.now() / 1000);
});
afterAll(() => framework?.teardown());

test("init --from-hosts declares what runs", async () => {
    const hosts = ["--masters", QUORUM.map(addressOf).join(), "--agents", AGENTS.map(addressOf).join()];
    const access = ["--key", join(LAB, "id_ed25519"), "--host-keys", join(LAB, "known_hosts")];
    await must(process.execPath, ["cli/pulumi-mesos.mjs", "init", "old", "--from-hosts", ...hosts, ...access], {
        cwd: copyDir(),
    });
    const text = readFileSync(join(copyDir(), "Pulumi.old.yaml"), "utf8");
    proposed = (parse(text) as { config: { "pulumi-mesos:site": Site } }).config["pulumi-mesos:site"];
    expect(proposed).toMatchObject({
        hosts: { [AGENTS[0]]: { hostname: foreignName(AGENTS[0]) } },
        zookeeper: { members: { [QUORUM[0]]: 11 }, dataDir: "/srv/old/zk", peerPort: 2999 },
        masters: { zkPath: "/old", zkUser: "keeper", workDir: "/srv/old/master" },
        pools: {
            pool1: { hosts: AGENTS, resources: { cpus: 3 }, attributes: { rack: "old", slots: "4", ids: "[1-3,7-9]" } },
        },
    });
});

test("masters that would lock out the agents are refused", async () => {
    await declareProposed((site) => delete site["authentication"]);
    expect(await failingUp()).toContain("set authentication.agents: offered");
    for (const host of QUORUM) expect((await tryOn(host, "test -e /etc/mesos/master.env")).code).toBe(1);
});

test("agents that would not recover are refused", async () => {
    await declareProposed((site) => {
        delete site.hosts[AGENTS[0]]?.["hostname"];
        Object.assign(site.pools["pool1"]?.resources ?? {}, { cpus: 2 });
    });
    const text = await failingUp();
    expect(text).toContain(`the host name changes from ${foreignName(AGENTS[0])} to ${AGENTS[0]}`);
    expect(text).toContain("cpus decreases from 3 to 2");
});

test("after two runs authentication is on, and the same tasks run on the same agents", async () => {
    await declareProposed();
    await up();
    await declareProposed((site) => (site["authentication"] = { executors: false }));
    await up();
    await up("--refresh", "--expect-no-changes");

    expect(await agentIds()).toEqual(ids);
    expect(await taskProcesses()).toEqual(tasks);
    for (const host of AGENTS) expect(await framework?.runsByMaster(`on-${host}`, await operatorAuth())).toBe(true);
    expect((await askLeader("/state")).status).toBe(401);
    expect(JSON.parse((await askLeader("/flags", await operatorAuth())).body)).toMatchObject({
        flags: { authenticate_agents: "true", authenticate_frameworks: "true" },
    });
    expect(await countStarts(AGENTS, "mesos-agent")).toEqual([1, 1, 1]);
    expect(await countStarts(QUORUM, "mesos-master")).toEqual([2, 2, 2]);
    await framework?.launch("afterwards", AGENTS[1], "exec sleep 3600", foreignName(AGENTS[1]));
});

test("the unit of the old package is disabled, and is drift when it comes back", async () => {
    const state = async (): Promise<string> =>
        (await tryOn(AGENTS[1], "systemctl is-enabled mesos-slave")).stdout.trim();
    expect(await state()).toBe("disabled");
    await on(AGENTS[1], "systemctl -q enable mesos-slave");
    expect(await up("--refresh")).toContain("mesos-slave.service runs or is enabled");
    expect(await state()).toBe("disabled");
});
