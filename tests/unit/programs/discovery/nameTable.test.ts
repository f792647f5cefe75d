/** What a name server says before Marathon has answered, after a restart, and about tasks that cannot serve. */
import { existsSync, mkdtempSync, rmSync, truncateSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readDiscoveryReport } from "../../../../clients/discoveryReport";
import { askNameServer, probeClient } from "../../../../clients/probe";
import { LostHosts } from "../../../../programs/discovery/lostHosts";
import { startNameServer } from "../../../../programs/discovery/nameServer";
import { NameTable } from "../../../../programs/discovery/nameTable";
import { parseServices, type Service } from "../../../../programs/discovery/services";
import { until } from "../../../support/until";

const folder = mkdtempSync(join(tmpdir(), "names-"));
const names = { domain: "mesos", framework: "marathon", ttlSec: 5 };
const settings = { names, everyMs: 10_000, savedFile: join(folder, "apps.json"), probePorts: [] };
const task = (id: string, version = "1") => ({ id, version, host: `10.0.0.${id}`, state: "TASK_RUNNING" });
const web = parseServices({ apps: [{ id: "/web", tasks: [task("1"), task("2"), task("3")] }] });
const idsOf = (services: readonly Service[]) => services.flatMap(({ tasks }) => tasks.map(({ id }) => id)).join();

afterAll(() => rmSync(folder, { recursive: true }));

test("a name is denied only with current data, and the last table survives a restart", async () => {
    let table = new NameTable(settings);
    const address = "127.0.0.1";
    const server = await startNameServer({ address, port: 0 }, names, () => table.readNames());
    const service = { kind: "nameServer", port: server.port, domain: "mesos" };
    const observe = () =>
        Promise.all([
            ...["web.marathon", "other.marathon", "leader"].map(
                async (name) =>
                    (await askNameServer({ ...service, address, route: {} }, { type: "A", name: `${name}.mesos` }))
                        ?.rcode,
            ),
            probeClient.isHealthy(service, address, {}),
            readDiscoveryReport(service, address, {}).then((report) => (report?.isOutdated ? "old" : "current")),
        ]);
    try {
        expect(await observe()).toEqual(["SERVFAIL", "SERVFAIL", "SERVFAIL", false, "old"]);
        table.setServices(web);
        table.setLeader("10.0.0.9:5050");
        expect(await observe()).toEqual(["NOERROR", "NXDOMAIN", "NOERROR", true, "current"]);
        utimesSync(settings.savedFile, 0, 0);
        table = new NameTable(settings);
        expect(await observe()).toEqual(["NOERROR", "SERVFAIL", "SERVFAIL", true, "old"]);
    } finally {
        await server.close();
    }
});

test("the table survives a power cut that has left its newest version empty", async () => {
    const savedFile = join(folder, "cut.json");
    new NameTable({ ...settings, savedFile }).setServices(web);
    await until(() => existsSync(`${savedFile}.flushed`));
    truncateSync(savedFile);
    expect(idsOf(new NameTable({ ...settings, savedFile }).services ?? [])).toBe("1,2,3");
});

test("tasks are left out when their host falls silent, unless it never answered or none would be left", async () => {
    let answering = "";
    const hosts = new LostHosts([1], (address) => Promise.resolve(answering.includes(address.slice(-1))));
    const seen: [boolean, string][] = [];
    for (answering of ["12", "2", "2", "123", ""]) seen.push([await hosts.probeAll(web), idsOf(hosts.omitTasks(web))]);
    expect(seen).toEqual([
        [false, "1,2,3"],
        [true, "2,3"],
        [false, "2,3"],
        [true, "1,2,3"],
        [true, "1,2,3"],
    ]);
});

test("a new task waits for its readiness check, also before the first result and during a rollback", () => {
    const app = {
        id: "/web",
        version: "2",
        readinessChecks: [{}],
        deployments: [{ id: "d" }],
        tasks: [task("1"), task("2", "2")],
    };
    const result = (ready: boolean) => ({ readinessCheckResults: [{ taskId: "2", ready }] });
    let services: Service[] = [];
    const seen = [{}, result(false), { version: "3" }, result(true), {}].map((more) =>
        idsOf((services = parseServices({ apps: [{ ...app, ...more }] }, services))),
    );
    expect(seen).toEqual(["1", "1", "1", "1,2", "1,2"]);
    expect(idsOf(parseServices({ apps: [{ ...app, deployments: [] }] }))).toBe("1,2");
});
