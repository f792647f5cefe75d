/** Settings and definitions as sites have them that were not built with pulumi-mesos. */
import { app, bridge, image, said } from "./previews";
import { changed, planOf } from "./sites";

const marathon = { members: ["bm[1-2]"] };
const own = { frameworks: { marathon: { roles: ["services"] } }, marathon };
const pool = (hosts: string, gpus?: number) => ({
    hosts: [hosts],
    resources: { cpus: 4, memMiB: 4096, diskMiB: 10000, gpus },
    containerizers: ["docker", "mesos"],
});
const find = (code: string, definition: object, settings: object = {}): string[] =>
    said({ "apps/a.json": definition }, { ...own, pools: { work: pool("bm[4-6]") }, ...settings }).filter(
        (line) => line.includes(code) || line.startsWith("refused"),
    );
const containing = (...texts: string[]): unknown[] => texts.map((text): unknown => expect.stringContaining(text));

test("ZooKeeper's ids may start at 0", () => {
    const [first] = planOf(changed({ zookeeper: { members: { bm1: 0, bm2: 1, bm3: 2 } } })).zookeeper.members;
    const texts = Object.values(first?.files ?? {}).map(({ content }) => content);
    expect(texts).toEqual(expect.arrayContaining(["0\n", expect.stringMatching(/^server\.0=/m)]));
});

test.each([
    [{ portDefinitions: [{ port: 10040, protocol: "tcp", labels: {} }], ports: [10040] }, []],
    [{ portDefinitions: [{ port: 10041 }] }, ["APP_PORTS_DROPPED"]],
    [{ portDefinitions: [{ port: 10040, labels: { a: "b" } }] }, ["APP_PORTS_DROPPED"]],
    [{ ports: [10040, 10041] }, ["APP_PORTS_DROPPED"]],
])("an old export may repeat its service ports, but add nothing: %j", (ports, expected) => {
    const docker = { image: "a:1", network: "BRIDGE", portMappings: [{ containerPort: 80, servicePort: 10040 }] };
    expect(find("APP_PORTS", image(ports, { docker }))).toEqual(containing(...expected));
});

test.each([
    ["*", { HAPROXY_GROUP: "internal,other" }, ["PORT_CLASH"]],
    ["*", {}, []],
    ["external", { HAPROXY_GROUP: "internal" }, []],
])("the load balancers of the group %s, and an app with %j", (group, labels, expected) => {
    const definition = app({ portDefinitions: [{ port: 5050 }], labels });
    expect(find("PORT_CLASH", definition, { loadBalancer: { hosts: ["bm1"], group } })).toEqual(
        containing(...expected),
    );
});

test.each([
    [app({ env: { DB: "db://u:p@db.marathon.l4lb.thisdcos.directory" } }), ["env/DB: only DC/OS provides the names"]],
    [image({ networks: [{ mode: "container", name: "dcos" }] }), ["the network dcos"]],
    [image(bridge, { portMappings: [{ containerPort: 1, labels: { VIP_0: "/a:1" } }] }), ["the virtual address"]],
    [app({ labels: { name: "dcos", VIP_0: "yes" } }), []],
])("what only DC/OS provides is named: %j", (definition, expected) => {
    expect(find("DCOS_ONLY", definition)).toEqual(containing(...expected));
});

const withGpus = { ...marathon, features: ["gpu_resources"] };
const unrestricted = { labels: { GPU_SCHEDULING_BEHAVIOR: "unrestricted" } };

test.each([
    [{}, {}, ["gets no offers"]],
    [unrestricted, {}, ["gets no offers"]],
    [{}, { marathon: withGpus }, ["Marathon does not start it"]],
    [unrestricted, { marathon: withGpus }, []],
    [{ gpus: 1 }, { marathon: withGpus }, []],
    [{}, { marathon: { ...withGpus, settings: { gpu_scheduling_behavior: "unrestricted" } } }, []],
    [{}, { pools: { gpu: pool("bm[4-5]", 2), plain: pool("bm6") } }, []],
])("an app with %j among agents with GPUs, and %j", (fields, settings, expected) => {
    expect(find("GPU_AGENTS", app(fields), { pools: { gpu: pool("bm[4-6]", 2) }, ...settings })).toEqual(
        containing(...expected),
    );
});
