/**
 * Definitions that the servers refuse with status 422, by their own validators: `AppValidation.scala`, `AppDefinition.scala` and
 * `PodsValidation.scala` of Marathon 1.11, `JobSpec.scala` and `JobRunSpec.scala` of Metronome 0.6.
 */
import { checkApp, checkPod, type Finding, predictRefusal } from "../../../definitions/marathon";
import { checkJob } from "../../../definitions/metronome";

const server = { role: "services", features: ["secrets", "external_volumes"] };
const ports = { portDefinitions: [{ port: 0 }, { port: 0 }] };
const docker = { container: { type: "DOCKER", docker: { image: "a:1" } } };
const ucr = { container: { type: "MESOS", docker: { image: "a:1" } } };
const networks = [
    { mode: "container", name: "a" },
    { mode: "container", name: "b" },
];
const volume = (more: object): object => ({
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", ...more }] },
});
const disk = (persistent: object): object => volume({ persistent: { type: "mount", size: 10, ...persistent } });
const external = (name: string, more: object = {}): object => ({
    containerPath: name,
    mode: "RW",
    external: { provider: "dvdi", name: "v", options: { "dvdi/driver": "rexray" }, ...more },
});

function expectRefused(findings: readonly Finding[], expected: string): void {
    expect(findings.map(({ code, path }) => `${code} ${path}`)).toContain(expected);
    expect(predictRefusal(findings)?.status).toBe(422);
}

test.each<[string, object, string]>([
    [
        "a volume from an undeclared secret",
        { container: { type: "MESOS", volumes: [{ containerPath: "key", secret: "none" }] } },
        "APP_SECRET_UNDEFINED /container/volumes(0)/secret",
    ],
    [
        "an image with undeclared credentials",
        { container: { type: "MESOS", docker: { image: "a:1", pullConfig: { secret: "none" } } } },
        "APP_SECRET_UNDEFINED /container/docker/pullConfig/secret",
    ],
    ["a Mesos check of a Docker container", { ...docker, check: { tcp: { port: 80 } } }, "APP_CHECK_DOCKER /check"],
    ["a Mesos check of one of two ports", { ...ports, check: { tcp: {} } }, "APP_CHECK_PORT /check"],
    [
        "IPv6 in a check by Marathon",
        { ...docker, healthChecks: [{ protocol: "HTTP", ipProtocol: "IPv6" }] },
        "APP_CHECK_IPV6 /healthChecks(0)/ipProtocol",
    ],
    ["two networks of a Docker container", { ...docker, networks }, "APP_NETWORKS_DOCKER /networks"],
    [
        "a host port in two networks",
        { networks, container: { ...ucr.container, portMappings: [{ hostPort: 0, networkNames: ["a", "b"] }] } },
        "APP_MAPPINGS /container/portMappings(0)",
    ],
    ["labels of the host's network", { networks: [{ mode: "host", labels: { a: "b" } }] }, "APP_NETWORKS /networks"],
    ["maxSize like size", disk({ maxSize: 10 }), "APP_VOLUME_MAX /container/volumes(0)/persistent/maxSize"],
    [
        "a disk by another field than its path",
        disk({ constraints: [["hostname", "LIKE", "a"]] }),
        "APP_VOLUME_CONSTRAINTS /container/volumes(0)/persistent/constraints(0)",
    ],
    [
        "a disk by an exact path",
        disk({ constraints: [["path", "IS", "/a"]] }),
        "APP_VOLUME_CONSTRAINTS /container/volumes(0)/persistent/constraints(0)",
    ],
    [
        "an external volume twice",
        { container: { type: "MESOS", volumes: [external("a"), external("b")] } },
        "APP_EXTERNAL_NAME /container/volumes",
    ],
    [
        "an external volume without a driver",
        { container: { type: "MESOS", volumes: [external("a", { options: {} })] } },
        "APP_EXTERNAL_DRIVER /container/volumes(0)/external/options",
    ],
    ["half a migration API", { labels: { DCOS_MIGRATION_API_VERSION: "v1" } }, "APP_MIGRATION /labels"],
])("app: %s", (_what, more, expected) =>
    expectRefused(checkApp({ id: "/a", cmd: "ls -l", ...more }, server), expected),
);

const resources = { cpus: 0.1, mem: 32 };
const command = { exec: { command: { shell: "ls -l" } } };
const mount = { volumeMounts: [{ name: "v", mountPath: "v" }] };
const http = { name: "http", containerPort: 80 };

test.each<[string, object, object, string]>([
    ["a volume that no container mounts", {}, { volumes: [{ name: "v" }] }, "POD_VOLUME_UNUSED /volumes(0)"],
    ["two volumes of one name", mount, { volumes: [{ name: "v" }, { name: "v" }] }, "POD_VOLUME_NAMES /volumes"],
    [
        "a volume from an undeclared secret",
        mount,
        { volumes: [{ name: "v", secret: "none" }] },
        "APP_SECRET_UNDEFINED /volumes(0)/secret",
    ],
    [
        "an image with undeclared credentials",
        { image: { kind: "DOCKER", id: "a:1", pullConfig: { secret: "none" } } },
        {},
        "APP_SECRET_UNDEFINED /containers(0)/image/pullConfig/secret",
    ],
    [
        "a container port in the host's network",
        { endpoints: [{ ...http, hostPort: 0 }] },
        { networks: [{ mode: "host" }] },
        "POD_CONTAINER_PORT /containers(0)/endpoints(0)/containerPort",
    ],
    [
        "a container port twice",
        { endpoints: [http, { ...http, name: "other" }] },
        { networks: [{ mode: "container/bridge" }] },
        "POD_CONTAINER_PORTS /",
    ],
    [
        "two kinds of networks",
        {},
        { networks: [{ mode: "host" }, { mode: "container/bridge" }] },
        "POD_NETWORK /networks",
    ],
    ["a limit below the request", { resourceLimits: { mem: 16 } }, {}, "POD_LIMIT /containers(0)/resourceLimits/mem"],
    [
        "extra instances with persistent volumes",
        mount,
        {
            volumes: [{ name: "v", persistent: { size: 10 } }],
            scheduling: { upgrade: { minimumHealthCapacity: 0, maximumOverCapacity: 1 } },
        },
        "POD_UPGRADE_RESIDENT /scheduling/upgrade/maximumOverCapacity",
    ],
])("pod: %s", (_what, container, more, expected) =>
    expectRefused(
        checkPod({ id: "/p", containers: [{ name: "a", ...command, resources, ...container }], ...more }, server),
        expected,
    ),
);

const job = (run: object, more: object = {}): object => ({
    id: "job",
    run: { cmd: "ls -l", ...resources, disk: 0, ...run },
    ...more,
});
const image = { docker: { image: "a:1" } };

test.each<[string, object, string]>([
    ["a bridge without a container", job({ networks: [{ mode: "container/bridge" }] }), "JOB_NETWORKS /run/networks"],
    [
        "two kinds of networks",
        job({ ...image, networks: [{ mode: "host" }, networks[0]] }),
        "JOB_NETWORKS /run/networks",
    ],
    ["two networks of a Docker container", job({ ...image, networks }), "JOB_NETWORKS /run/networks"],
    ["a dependency twice", job({}, { dependencies: [{ id: "a" }, { id: "a" }] }), "JOB_DEPENDENCY_TWICE /dependencies"],
])("job: %s", (_what, definition, expected) => expectRefused(checkJob(definition), expected));

test("what the servers accept is accepted", () => {
    const secrets = { key: { source: "/key" } };
    const volumes = [{ containerPath: "key", secret: "key" }, external("a")];
    const app = { id: "/a", ...ucr, networks, secrets, container: { ...ucr.container, volumes } };
    expect(predictRefusal(checkApp(app, server))).toBeUndefined();
    expect(predictRefusal(checkApp({ id: "/b", cmd: "ls -l", ...disk({ maxSize: 11 }) }, server))).toBeUndefined();
    expect(predictRefusal(checkJob(job({ ...image, networks: [networks[0]] })))).toBeUndefined();
});

test("a pod with endpoints and no network is refused, although the server accepts it", () => {
    const containers = [
        {
            name: "a",
            resources: { cpus: 1, mem: 32 },
            exec: { command: { shell: "serve" } },
            endpoints: [{ name: "http", hostPort: 0 }],
        },
    ];
    const findings = checkPod({ id: "/p", containers }, server);
    expect(findings).toMatchObject([{ code: "POD_NETWORK_MISSING", severity: "refused" }]);
    expect(predictRefusal(findings)).toBeUndefined();
    expect(checkPod({ id: "/p", containers, networks: [{ mode: "host" }] }, server)).toEqual([]);
});
