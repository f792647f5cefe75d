/** Apps, pods and jobs against the rest of the stack file: what the servers would accept, and then could not run. */
import { app, expectRefused, image, job, said } from "./previews";
import { changed, faultsOf, warningsOf } from "./sites";

/** A site that runs its own Marathon and Metronome. */
const own = {
    frameworks: {
        marathon: { roles: ["services", "shop"], users: ["www"] },
        metronome: { roles: ["jobs"], users: ["www"] },
    },
    marathon: { members: ["bm[1-2]"] },
    metronome: { members: ["bm[2-3]"] },
};
const pool = (more: object): object => ({
    pools: { work: { hosts: ["bm[4-6]"], resources: { cpus: 4, memMiB: 4096, diskMiB: 10000 }, ...more } },
});
const ucr = { container: { type: "MESOS", docker: { image: "nginx:1" } } };
const pod = (container: object): object => ({
    id: "/p",
    containers: [{ name: "a", exec: { command: { shell: "ls -l" } }, resources: { cpus: 0.1, mem: 32 }, ...container }],
});
const served = (port: number, labels: object = {}): object =>
    app({ portDefinitions: [{ port }], labels: { HAPROXY_GROUP: "external", ...labels } });
const balancer = { ...own, loadBalancer: { hosts: ["bm1"] }, monitoring: { hosts: ["bm1"] } };

test.each<[string, unknown, object, string]>([
    [
        "a role that Marathon may not use",
        app({ id: "/dev/a", role: "dev" }),
        own,
        "RIGHTS apps/a.json/role: the principal",
    ],
    [
        "a role that a group enforces",
        { id: "/dev", enforceRole: true, apps: [app({ id: "a" })] },
        own,
        "RIGHTS apps/a.json/apps(0)/role: the principal marathon may not use this role",
    ],
    ["a user of an app", app({ user: "alice" }), own, "RIGHTS apps/a.json/user"],
    ["a user of a pod's container", pod({ user: "alice" }), own, "RIGHTS apps/a.json/containers(0)/user"],
    ["a user of a job", job({}, { user: "alice" }), own, "RIGHTS apps/a.json/run/user"],
    ["a Docker container", image({}), own, "APP_FIT apps/a.json: no pool can run Docker containers"],
    ["a Docker job", job({}, { docker: { image: "a:1" } }), own, "JOB_FIT apps/a.json: no pool can run Docker"],
    [
        "a command without the Mesos containerizer",
        app({}),
        { ...own, ...pool({ containerizers: ["docker"] }) },
        "APP_FIT apps/a.json: no pool can run tasks of the Mesos containerizer",
    ],
    [
        "an image without a provider",
        { ...app({}), ...ucr },
        own,
        "APP_FIT apps/a.json: no pool can run Docker images in the Mesos containerizer",
    ],
    [
        "a pod's image",
        pod({ image: { kind: "DOCKER", id: "a:1" } }),
        own,
        "POD_FIT apps/a.json: no pool can run Docker",
    ],
])("refuses %s", (_what, definition, settings, expected) =>
    expectRefused(said({ "apps/a.json": definition }, settings), expected),
);

test.each<[string, unknown, object, string]>([
    ["a Docker app on an existing Marathon", image({}), pool({}), "APP_FIT apps/a.json: no pool can run Docker"],
    ["a Docker job on an existing Metronome", job({}, { docker: { image: "a:1" } }), pool({}), "JOB_FIT apps/a.json"],
    ["a quota of 0", app({}), { ...own, quotas: { services: { limits: { cpus: 0 } } } }, "QUOTA_FIT apps/a.json"],
    [
        "an instance above the quota of its role",
        app({ cpus: 1 }),
        { ...own, quotas: { services: { limits: { cpus: 0.5 } } } },
        "QUOTA_FIT apps/a.json: no instance can start: quotas.services.limits.cpus is less than the cpus of one instance",
    ],
    [
        "a job above the quota of Metronome's role",
        job({}, { mem: 512 }),
        { ...own, quotas: { jobs: { limits: { memMiB: 256 } } } },
        "QUOTA_FIT apps/a.json: no instance can start: quotas.jobs.limits.memMiB",
    ],
    [
        "Marathon's port on a load balancer",
        served(8080),
        balancer,
        "PORT_CLASH apps/a.json/portDefinitions(0)/port: the load balancers cannot serve this port: marathon.port on bm1",
    ],
    ["Prometheus' port", served(9090), balancer, "PORT_CLASH apps/a.json/portDefinitions(0)/port"],
    [
        "the port of SSH, by a label",
        served(0, { HAPROXY_0_PORT: "22" }),
        balancer,
        "PORT_CLASH apps/a.json/labels/HAPROXY_0_PORT: the load balancers cannot serve this port: SSH on bm1",
    ],
])("only warns of %s", (_what, definition, settings, expected) =>
    expect(said({ "apps/a.json": definition }, settings)).toContainEqual(
        expect.stringContaining(`warned: ${expected}`),
    ),
);

const routes = { HAPROXY_0_VHOST: "shop.example.org", HAPROXY_0_PATH: "/a" };

test.each<[string, Record<string, unknown>, object, string]>([
    [
        "a load balancer's port that is taken, if the app has a host name",
        { "apps/a.json": served(8080, routes) },
        balancer,
        "PORT_CLASH apps/a.json/portDefinitions(0)/port",
    ],
    [
        "more instances than the quota allows",
        { "apps/a.json": app({ instances: 9 }) },
        { ...own, quotas: { services: { limits: { cpus: 0.5 } } } },
        "QUOTA_ROOM quotas.services.limits.cpus",
    ],
    [
        "two apps with the same host name and path",
        { "apps/a.json": served(0, routes), "apps/b.json": { ...served(0, routes), id: "/b" } },
        own,
        "VHOST_TWICE apps/b.json/labels/HAPROXY_0_VHOST: /a has the same host name and path",
    ],
    [
        "two apps with one DNS name",
        { "apps/a.json": app({ id: "/shop/web" }), "apps/b.json": app({ id: "/web-shop" }) },
        { ...own, discovery: { hosts: ["bm1"] } },
        "DNS_NAME_TWICE apps/b.json/id: /shop/web has the same DNS name",
    ],
    [
        "an image whose port Marathon does not reserve",
        { "apps/a.json": image({ ports: [80] }) },
        { ...own, ...pool({ containerizers: ["docker", "mesos"] }) },
        "PORT_NOT_REQUIRED apps/a.json/portDefinitions(0)/port: the task gets another port, in $PORT0",
    ],
    [
        "a role that no principal of the site has, for an existing Marathon",
        { "apps/a.json": app({ id: "/dev/a", role: "dev" }) },
        { frameworks: own.frameworks },
        "RIGHTS apps/a.json/role: no principal may use this role",
    ],
])("warns of %s", (_what, files, settings, expected) =>
    expect(said(files, settings).filter((line) => line.startsWith(`warned: ${expected}`))).toHaveLength(1),
);

test("says nothing about what fits", () => {
    const files = {
        "apps/a.json": app({
            user: "www",
            role: "services",
            cmd: "serve --port $PORT0",
            portDefinitions: [{ port: 10000 }],
        }),
        "apps/b.json": image({ id: "/shop/b" }),
        "apps/c.json": { ...app({ id: "/c" }), ...ucr },
        "apps/d.json": app({ id: "/suspended", user: "alice", instances: 0 }),
        "jobs/j.json": job({}, { user: "www" }),
    };
    const settings = {
        ...balancer,
        ...pool({ containerizers: ["docker", "mesos"], imageProviders: ["docker"] }),
        quotas: { services: { limits: { cpus: 8 } } },
    };
    expect(said(files, settings)).toEqual([]);
});

test("guarantees that the agents do not have get a warning, and quotas of nested roles are refused", () => {
    const quotas = (value: object, find = warningsOf): string[] =>
        find(changed({ quotas: value })).map(({ code, path }) => `${code} ${path}`);
    expect(quotas({ a: { guarantees: { cpus: 8 } }, b: { guarantees: { cpus: 5 } } })).toEqual([
        "QUOTA_CAPACITY quotas.a.guarantees.cpus",
    ]);
    expect(quotas({ a: { guarantees: { cpus: 13 }, force: true } })).toEqual([]);
    expect(quotas({ "a/b": { limits: { cpus: 1 } } }, faultsOf)).toEqual(['QUOTA_NESTED quotas["a/b"]']);
});

test("a role below one with a quota gets a warning, as Mesos does not limit it", () => {
    const site = changed({
        frameworks: { batch: { roles: ["a", "a/b", "c/d"] } },
        quotas: { a: { limits: { cpus: 1 } } },
    });
    expect(warningsOf(site).filter(({ code }) => code === "QUOTA_NOT_INHERITED")).toMatchObject([{ value: '"a/b"' }]);
});

test("agents that wait longer for a task than Marathon and Metronome do are reported", () => {
    const site = (settings: object): object => ({
        "pools work executorRegistrationTimeoutSec": 1800,
        frameworks: own.frameworks,
        marathon: { ...own.marathon, settings },
        metronome: own.metronome,
    });
    const fixes = (settings: object): (string | undefined)[] =>
        warningsOf(changed({ ...site(settings) }))
            .filter(({ code }) => code === "LAUNCH_TIMEOUT")
            .map(({ fix }) => fix);
    expect(fixes({})).toEqual([
        "marathon.settings.task_launch_timeout: 1800000",
        "metronome.settings.scheduler_task_launch_timeout: 1800000",
    ]);
    expect(fixes({ task_launch_timeout: 1800000 })).toHaveLength(1);
});

test("a pod's exec check gets a warning only where an agent runs clusterd", () => {
    const distribution = { kind: "installed", flavour: "clusterd" };
    const checked = pod({ healthCheck: { exec: { command: { shell: "test -e up" } } } });
    const warning = "warned: POD_EXEC_CHECK apps/a.json/containers(0)/healthCheck/exec";
    expect(said({ "apps/a.json": checked }, { distribution }).join()).toContain(warning);
    expect(said({ "apps/a.json": checked }, pool({ distribution })).join()).toContain(warning);
    expect(said({ "apps/a.json": checked })).toEqual([]);
    expect(said({ "apps/a.json": pod({}) }, { distribution })).toEqual([]);
});

test("a forwarded port gets a warning where Mesos-DNS answers with the container's address", () => {
    const container = { type: "DOCKER", docker: { image: "nginx:1" }, portMappings: [{ containerPort: 80 }] };
    const check = (mode: string, mesosDns?: object): string => {
        const networks = [mode === "container" ? { mode, name: "overlay" } : { mode }];
        const site = {
            ...own,
            ...pool({ containerizers: ["docker", "mesos"] }),
            discovery: { hosts: ["bm1"], mesosDns },
        };
        return said({ "apps/a.json": app({ container, networks }) }, site).join();
    };
    expect(check("container/bridge", {})).toContain("warned: DNS_CONTAINER_ADDRESS apps/a.json/container");
    expect(check("container/bridge", { settings: { ipSources: ["host"] } })).toBe("");
    expect(check("container/bridge")).toBe("");
    expect(check("container", {})).toBe("");
});

describe("a pod gets the warnings of an app, which their fixes remove", () => {
    const web = (endpoint: object, healthCheck: object = { tcp: { endpoint: "web" } }): object => ({
        ...pod({ endpoints: [{ name: "web", hostPort: 0, ...endpoint }], healthCheck }),
        networks: [{ mode: "host" }],
    });
    const http = (path: string): object => ({ http: { endpoint: "web", path } });
    const upgrade = { minimumHealthCapacity: 0, maximumOverCapacity: 0 };
    test.each([
        ["POD_CHECK_PATH apps/a.json/containers(0)/healthCheck/http/path", web({}, http("up")), web({}, http("/up"))],
        ["POD_CHECK_NEVER_KILLS", web({}, { ...http("/"), maxConsecutiveFailures: 0 }), web({}, http("/"))],
        [
            "POD_FIXED_PORT apps/a.json/scheduling/upgrade",
            web({ hostPort: 31500 }),
            { ...web({ hostPort: 31500 }), scheduling: { upgrade } },
        ],
    ])("%s", (warning, faulty, fixed) => {
        expect(said({ "apps/a.json": faulty })).toEqual([expect.stringContaining(`warned: ${warning}`)]);
        expect(said({ "apps/a.json": fixed })).toEqual([]);
    });

    test("what is an error in an app is one in a pod", () => {
        expect(said({ "apps/a.json": web({ protocol: ["udp"] }) })).toEqual([
            expect.stringMatching(/^refused: POD_CHECK_UDP/),
        ]);
        expect(said({ "apps/a.json": web({ protocol: ["udp", "tcp"] }) })).toEqual([]);
    });
});
