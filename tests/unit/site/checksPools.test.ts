import { changed, faultsOf, planOf } from "./sites";

type Row = readonly [what: string, changes: Record<string, unknown>, code: string, path: string, message: string];

const pools: Row[] = [
    [
        "an attribute with a colon",
        { "pools work attributes": { "a:b": "c" } },
        "ATTRIBUTE_NAME",
        'pools.work.attributes["a:b"]',
        "is not a valid attribute name",
    ],
    [
        "a value with a semicolon",
        { "pools work attributes": { rack: "a;b" } },
        "ATTRIBUTE_VALUE",
        "pools.work.attributes.rack",
        "is not a valid attribute value",
    ],
    [
        "a set",
        { "pools work attributes": { tags: "{gpu,ssd}" } },
        "ATTRIBUTE_VALUE",
        "pools.work.attributes.tags",
        "agents with this value do not start: Mesos does not support sets as attributes",
    ],
    [
        "a bracket in the attribute of one host",
        { "pools work overrides": { bm4: { attributes: { slot: "a[1]" } } } },
        "ATTRIBUTE_VALUE",
        "pools.work.overrides.bm4.attributes.slot",
        "agents with this value do not start: Mesos accepts [ only at the start, for ranges",
    ],
    [
        "a negative number",
        { "pools work attributes": { level: -1 } },
        "ATTRIBUTE_VALUE",
        "pools.work.attributes.level",
        "agents with this value do not start: Mesos accepts only finite numbers of 0 or more",
    ],
    [
        "a drained host with Mesos 1.8",
        {
            "distribution version": "1.8.1-2.0.1",
            "masters tls": false,
            "pools work overrides": { bm4: { state: "drained" } },
        },
        "MESOS_VERSION",
        "pools.work.overrides.bm4.state",
        "drained agents need Mesos 1.9 or newer",
    ],
    [
        "quotas with Mesos 1.8",
        { "distribution version": "1.8.1-2.0.1", "masters tls": false, quotas: { services: { limits: { cpus: 1 } } } },
        "MESOS_VERSION",
        "quotas",
        "quotas need Mesos 1.9 or newer",
    ],
    [
        "a work directory in /tmp",
        { "pools work workDir": "/tmp/mesos" },
        "DIRECTORY_TEMPORARY",
        "pools.work.workDir",
        "the system deletes files there: tasks and the registry would be lost",
    ],
    [
        "a registry in /tmp",
        { "masters workDir": "/tmp" },
        "DIRECTORY_TEMPORARY",
        "masters.workDir",
        "the system deletes files there: tasks and the registry would be lost",
    ],
    [
        "one uid for two users",
        {
            "pools work users": [
                { name: "a", uid: 980 },
                { name: "b", uid: 980 },
            ],
        },
        "UID_TWICE",
        "pools.work.users[1].uid",
        "a and b have the same uid, so each can read the other's files",
    ],
    [
        "a user twice",
        { "pools work users": [{ name: "a" }, { name: "a" }] },
        "USER_TWICE",
        "pools.work.users[1].name",
        "the user is declared twice",
    ],
    [
        "a uid that differs between pools",
        {
            "hosts bm7": { kind: "bareMetal", address: "10.0.0.7" },
            "pools work users": [{ name: "a", uid: 980 }],
            "pools more": {
                hosts: ["bm7"],
                resources: { cpus: 1, memMiB: 512, diskMiB: 100 },
                users: [{ name: "a", uid: 981 }],
            },
        },
        "UID_DIFFERS",
        "pools.work.users[0].uid",
        "a has another uid in the pool more",
    ],
    [
        "cgroup v2 with Apache Mesos",
        { "pools work flags": { enable_cgroupsv2: true }, "pools work containerizers": ["docker"] },
        "CGROUPS_V2_APACHE",
        "pools.work.flags.enable_cgroupsv2",
        "Apache Mesos does not have this flag, only clusterd does",
    ],
    [
        "cgroup v2 with the Mesos containerizer",
        {
            "distribution flavour": "clusterd",
            "pools work flags": { enable_cgroupsv2: true },
            "pools work containerizers": ["docker", "mesos"],
        },
        "CGROUPS_V2_MESOS",
        "pools.work.containerizers",
        "the Mesos containerizer does not work with enable_cgroupsv2",
    ],
    [
        "isolators that need the linux launcher",
        { "pools work launcher": "posix" },
        "LAUNCHER_POSIX",
        "pools.work.launcher",
        "the posix launcher does not support these isolators",
    ],
    [
        "docker/runtime without images",
        { "pools work isolation": ["cgroups/cpu", "docker/runtime"] },
        "IMAGE_PROVIDER",
        "pools.work.imageProviders",
        "the isolator docker/runtime needs Docker images",
    ],
    [
        "a pool's name in capitals",
        { "pools Work": { hosts: [], resources: { cpus: 1, memMiB: 512, diskMiB: 100 } } },
        "POOL_NAME",
        "pools.Work",
        "is not a valid name",
    ],
];

const flags: Row[] = [
    [
        "an owned flag of the masters",
        { "masters flags": { quorum: 1 } },
        "FLAG_OWNED",
        "masters.flags.quorum",
        "cannot be set here",
    ],
    [
        "an owned flag of agents",
        { "pools work flags": { attributes: "a:b" } },
        "FLAG_OWNED",
        "pools.work.flags.attributes",
        "cannot be set here",
    ],
    [
        "a log directory",
        { "masters flags": { log_dir: "/var/log" } },
        "FLAG_OWNED",
        "masters.flags.log_dir",
        "cannot be set here",
    ],
    [
        "a flag with dashes",
        { "masters flags": { "--offer-timeout": "30secs" } },
        "FLAG_NAME",
        'masters.flags["--offer-timeout"]',
        "is not a valid name",
    ],
    [
        "a duration with a unit that Mesos does not know",
        { "pools work flags": { docker_stop_timeout: "2m" } },
        "FLAG_VALUE",
        "pools.work.flags.docker_stop_timeout",
        "the agents would not start with this value",
    ],
    [
        "the old name of a flag that the site sets",
        { "masters flags": { slave_ping_timeout: "15secs" } },
        "FLAG_OWNED",
        "masters.flags.slave_ping_timeout",
        "cannot be set here",
    ],
    [
        "a misspelt isolator",
        { "pools work isolation": ["cgroups/cpu", "cgroups/memory"] },
        "ISOLATOR_UNKNOWN",
        "pools.work.isolation[1]",
        "Apache Mesos has no such isolator, and its agents do not start with it",
    ],
    [
        "an isolator of a later version",
        {
            "distribution version": "1.8.1-2.0.1",
            "masters tls": false,
            "pools work isolation": ["cgroups/cpu", "linux/nnp"],
        },
        "ISOLATOR_VERSION",
        "pools.work.isolation[1]",
        "agents do not start with linux/nnp before 1.9",
    ],
    [
        "a value that breaks the line",
        { "masters flags": { offer_timeout: "a\nb" } },
        "FLAG_VALUE",
        "masters.flags.offer_timeout",
        "the value must not contain a line break",
    ],
];

const others: Row[] = [
    [
        "the cluster's name as a consent",
        { confirm: "small" },
        "CONFIRM_NAME",
        "confirm",
        "is not a consent for this cluster",
    ],
    [
        "a consent of another cluster",
        { confirm: "prod:data:bm1" },
        "CONFIRM_NAME",
        "confirm",
        "is not a consent for this cluster",
    ],
    [
        "the site's own principal",
        { frameworks: { operator: {} } },
        "PRINCIPAL_RESERVED",
        "frameworks.operator",
        "the site itself uses this principal",
    ],
    [
        "a reader with the operator's name",
        { readers: { operator: {} } },
        "PRINCIPAL_RESERVED",
        "readers.operator",
        "the site itself uses this principal",
    ],
    [
        "a reader that is a framework",
        { readers: { a: {} }, frameworks: { a: {} } },
        "PRINCIPAL_TAKEN",
        "readers.a",
        "is also the principal of a framework",
    ],
    [
        "a principal with a dot",
        { frameworks: { "a.b": {} } },
        "PRINCIPAL_NAME",
        'frameworks["a.b"]',
        "is not a valid name",
    ],
    [
        "a role with a space",
        { frameworks: { a: { roles: ["x y"] } } },
        "ROLE_NAME",
        "frameworks.a.roles[0]",
        "is not a valid role",
    ],
];

test.each([...pools, ...flags, ...others])("refuses %s", (_what, changes, code, path, message) => {
    const faults = faultsOf(changed(changes)).map((fault) => [fault.code, fault.path, fault.message]);
    expect(faults).toEqual([[code, path, message]]);
});

test("an override keeps the pool's other resources", () => {
    const plan = planOf(
        changed({
            "pools work resources ports": ["40000-41000"],
            "pools work overrides": { bm4: { resources: { cpus: 2 } } },
        }),
    );
    const agents = plan.pools[0]?.agents.map(({ host, service }) => [
        host,
        service.kind === "mesosAgent" ? service.resources.ports : [],
    ]);
    expect(agents?.[0]).toEqual(["bm4", [[40000, 41000]]]);
});
