/** Sites of the releases before the last one are upgraded while they work. `PULUMI_MESOS_RUNS` is the number of sites. */
import { QUORUM } from "../e2e/support/hosts";
import { countRuns } from "../support/searches";
import { awaitHalfDone, expectNoJobRepeated, HELD_PRODUCTION } from "./support/heldProduction";
import { mesos } from "./support/installed";
import {
    describeOnHosts,
    expectSettled,
    expectUpgradeUnnoticed,
    listProcesses,
    SERVED_APPS,
    SERVING,
    testLaterChanges,
    UP,
    useSiteOf,
} from "./support/releasedSite";

const web = {
    id: "/web",
    cmd: "exec python3 -m http.server $PORT0",
    cpus: 0.1,
    mem: 64,
    instances: 3,
    user: "nobody",
    constraints: [["hostname", "UNIQUE"]],
    portDefinitions: [{ port: 10000 }],
    labels: { HAPROXY_GROUP: "external" },
    healthChecks: [{ protocol: "MESOS_HTTP", portIndex: 0, path: "/", intervalSeconds: 5, timeoutSeconds: 4 }],
};

const balanced = { loadBalancer: { hosts: [QUORUM[2]] } };

function testProduction(release: string): void {
    const site = useSiteOf(release, { ...balanced, ...HELD_PRODUCTION }, { web });

    test("a production continues after the upgrade, and repeats no finished job", async () => {
        const [results, processes] = [await awaitHalfDone(), await listProcesses()];
        expect(mesos(site, "preview")).toContain("production pilot loses its running jobs; their number is unknown");
        mesos(site, ...UP, "--refresh");
        await expectNoJobRepeated(site, results);
        expect(await listProcesses()).toEqual(processes);
        expectSettled(site);
    });
}

function testTasks(release: string): void {
    const site = useSiteOf(release, balanced, { web });

    test("is upgraded without a restart of a task", async () => {
        const before = await listProcesses();
        mesos(site, ...UP, "--refresh");
        expect(await listProcesses()).toEqual(before);
        expectSettled(site);
    });
}

function testClients(release: string): void {
    const site = useSiteOf(release, SERVING, SERVED_APPS);

    test("clients do not notice the upgrade, which restarts no task", async () => {
        await expectUpgradeUnnoticed(site);
        expectSettled(site);
    });
    testLaterChanges(site);
}

const sites = [
    ["c5ccdbd", testProduction],
    ["52f782f", testTasks],
    ["d138a8f", testClients],
    ["c5ccdbd", testClients],
    ["a66aec9", testTasks],
] as const;

describeOnHosts.each(sites.slice(0, countRuns(1)))("a site of %s", (release, defineTests) => defineTests(release));
