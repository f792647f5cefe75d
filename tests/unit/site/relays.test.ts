import type { ExporterFile } from "../../../programs/exporter/settings";
import { changed, faultsOf, cloudSections, planOf, textOf, type Tree, warningsOf } from "./sites";

const SETTINGS = "/etc/pulumi-mesos/mesos-relay-spark.json";

const framework = (relay: Tree = {}): Tree => ({ relay: { hosts: ["bm4"], users: ["alice"], ...relay } });
const site = (relay: Tree = {}, changes: Tree = {}): Tree =>
    changed({ "frameworks spark": framework(relay), ...changes });

test("a relay changes no file of the masters, and has only its framework's secret", () => {
    const { masters, services } = planOf(site());
    expect(masters).toEqual(planOf(changed({ "frameworks spark": {} })).masters);
    const secret = Object.entries(services.relay[0]?.files ?? {}).filter(([, file]) => file.secrets.length > 0);
    expect(secret).toMatchObject([[SETTINGS, { mode: "0600", owner: "mesos-relay", secrets: ["principal-spark"] }]]);
});

test("it follows the masters' TLS, and restarts for a new authority", () => {
    const { services } = planOf(site({}, { "masters tls": { mode: "required" } }));
    const caFile = "/etc/pulumi-mesos/mesos-relay-spark.pem";
    expect(JSON.parse(textOf(services.relay, SETTINGS))).toMatchObject({ tls: { mode: "required", caFile } });
    expect(services.relay[0]?.units["mesos-relay-spark.service"]?.restartOn).toContain(caFile);
});

test("security groups open the scheduler's ports", () => {
    const machine = { kind: "openstack", project: "p", flavor: "f", image: "i", zone: "a", address: "10.0.0.9" };
    const cloud = { ...cloudSections(), "hosts login": machine };
    const plan = (schedulerPorts: string[]) =>
        JSON.stringify(planOf(site({ hosts: ["login"], schedulerPorts }, cloud)).openstack);
    expect(plan(["7080-7116"])).toMatch(/7080\D+7116/);
    expect(plan([])).not.toContain("7080");
});

test("two relays on a host need two ports, and both are monitored", () => {
    expect(faultsOf(site({}, { "frameworks airflow": framework() }))).toMatchObject([{ code: "PORT_CLASH" }]);
    const { services } = planOf(
        site({}, { "frameworks airflow": framework({ port: 506 }), "monitoring hosts": ["bm1"] }),
    );
    const { jobs } = JSON.parse(textOf(services.monitoring, "/etc/pulumi-mesos/exporter.json")) as ExporterFile;
    expect(jobs["relay"]).toMatchObject([
        { host: "bm4", port: 506 },
        { host: "bm4:505", port: 505 },
    ]);
});

test.each<[Tree, string]>([
    [{ port: 5049 }, "port"],
    [{ hosts: [] }, "hosts"],
    [{ hosts: ["bm9"] }, "hosts[0]"],
    [{ hosts: ["bm4", "bm[4-5]"] }, "hosts"],
    [{ users: [] }, "users"],
    [{ users: ["1000"] }, "users[0]"],
    [{ users: ["*"] }, "users[0]"],
    [{ schedulerPorts: ["7116-7080"] }, "schedulerPorts[0]"],
])("%j gets one error", (relay, field) => {
    expect(faultsOf(site(relay))).toMatchObject([{ path: `frameworks.spark.relay.${field}` }]);
});

test.each<[Tree, boolean]>([
    [{ users: ["task-spark"] }, true],
    [{ users: [0] }, true],
    [{ users: ["task-spark"], hosts: ["bm1"] }, false],
    [{ users: ["alice"] }, false],
])("tasks could use the relay %j: %s", (relay, isWarned) => {
    const warnings = warningsOf(site(relay, { "frameworks other": { users: ["root"] } }));
    expect(warnings.some(({ code }) => code === "RELAY_TASKS")).toBe(isWarned);
});
