/** A hybrid site with a real PostgreSQL loses its project and its state, and is rebuilt in another. The tests build on each other. */
import { join } from "node:path";
import { schedulerSource } from "../../lab/schedulers";
import { copyDir, ROOT } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { COUNT_ROWS, CREATE_ROWS, installPostgres, postgresApp, postgresData } from "../e2e/support/postgres";
import { eventually, tell } from "../e2e/support/steps";
import { removeDefinitions, write } from "../e2e/support/work";
import { emptyProjects, holdings, openstack } from "../openstack/support/cloud";
import { openSession, type Session } from "../openstack/support/mishaps";
import { addressOf, AGENTS, healthy, on } from "../openstack/support/site";
import { hybrid, newKey } from "../openstack/support/stack";

const STORE = "hy2";
const key = (): string => join(copyDir(), "elsewhere.key");

let admin: Session;
let first: Session;
let backup: object;
let survivorId: string | undefined;

const enableFirstProject = (enabled: boolean): Promise<unknown> =>
    admin.askKeystone("PATCH", `/projects/${first.projectId}`, { project: { enabled } });

const findSurvivorId = async (): Promise<string | undefined> => (await healthy(AGENTS, 90, ["os1"])).agents["hy1"];

function declareIn(cloud: string): void {
    hybrid.declare((site) => {
        const { hosts, pools } = site;
        site.openstack["projects"] = { one: { cloud } };
        Object.assign(site, {
            hosts: {
                os1: { ...hosts["os[1-3]"], zone: "az1" },
                "hy[1-2]": hosts["hy[1-2]"],
                vm1: { kind: "openstack", flavor: "m1.small", zone: "az1", setup: [installPostgres] },
            },
            zookeeper: { ...site.zookeeper, members: { os1: 1 } },
            masters: { ...site.masters, members: ["os1"] },
            pools: { virtual: { ...pools["virtual"], hosts: ["vm1"] }, metal: { ...pools["metal"], hosts: ["hy1"] } },
            frameworks: { marathon: { roles: ["services"], users: ["task-marathon", "postgres"] } },
            marathon: { members: ["os1"], ...schedulerSource("marathon") },
            apps: ["e2e-apps"],
            backup,
        });
    });
}

beforeAll(async () => {
    [admin, first] = await Promise.all([openSession("lab-admin"), openSession("lab-one")]);
    await emptyProjects();
});

afterAll(async () => {
    await enableFirstProject(true);
    removeDefinitions();
    await hybrid.forget();
    await emptyProjects();
    const hosts = (...args: string[]): Promise<string> =>
        must(process.execPath, [join(ROOT, "cli", "pulumi-mesos.mjs"), "lab", "host", "--hybrid", ...args]);
    await hosts("down", "--purge");
    await hosts("up", "2");
});

test("the site is deployed and backed up", async () => {
    const to = `ssh://root@${addressOf(STORE)}/srv/store`;
    backup = { recipients: [await newKey(key())], to, data: { db: postgresData("vm1") } };
    write("apps", "db", postgresApp("vm1"));
    declareIn("lab-one");
    await hybrid.init();
    await hybrid.up();
    survivorId = await findSurvivorId();
    await on("vm1", CREATE_ROWS);
    expect(await hybrid.rescue("backup")).toMatch(/data db on vm1: .*snapshot/);
});

test("with the project disabled, its machines off and the state gone, one command serves the rows from the second project", async () => {
    for (const { id } of (await holdings()).servers)
        await first.askNova("POST", `/servers/${id}/action`, { "os-stop": null });
    const areOff = async () => (await holdings()).servers.every(({ status }) => status === "SHUTOFF") || undefined;
    await eventually("the machines are off", areOff, { timeoutSec: 300, everyMs: 5000 });
    await enableFirstProject(false);
    await hybrid.forget();
    declareIn("lab-two");
    expect(await hybrid.rescue("restore", "-i", key(), "--check")).toMatch(
        /lost: os1, vm1[^]*no longer used by the site/,
    );
    tell(await hybrid.rescue("restore", "-i", key()));
    await hybrid.up("--refresh", "--expect-no-changes");
    // The tests find addresses by listing both projects.
    await enableFirstProject(true);
    await openstack("empty", "lab-one");
    expect(await findSurvivorId()).toBe(survivorId);
    expect(await on("vm1", COUNT_ROWS)).toBe("1000\n");
});
