/** What `check` accepts, the real Mesos starts with. */
import { spawnSync } from "node:child_process";
import fc from "fast-check";
import { listControllers } from "../../clients/mesos/cgroups";
import { type FlagType, flagTypes, isolators, type MesosProgram } from "../../clients/mesos/flags";
import { fieldsOf, sectionSchema, valuesOf, type Vocabulary } from "../support/schemaValues";
import { changed, faultsOf, planOf, type Tree } from "../unit/site/sites";
import { countRuns } from "../support/searches";
import {
    AGENT_ADDRESS,
    AGENT_NAME,
    CGROUP,
    DISTRIBUTION,
    listMountedControllers,
    MASTER_ADDRESS,
    MASTER_NAME,
    Sandbox,
    ZOOKEEPER,
} from "./sandbox";

/** A search for new faults sets other numbers. */
const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const RUNS = countRuns(4, 100);

/** Each step of shrinking starts Mesos, and may wait a minute for it. */
const IS_SHRUNK = process.env["PULUMI_MESOS_SEED"] !== undefined;

const hasNamespaces = process.getuid?.() === 0 && spawnSync("unshare", ["--net", "--mount", "true"]).status === 0;
const mounted = hasNamespaces ? listMountedControllers() : [];
const isMounted = (isolation: string[]): boolean =>
    listControllers("v1", isolation).every((name) => mounted.includes(name));
const hasCgroups = isMounted(["cgroups/cpu", "cgroups/mem"]);

/** A path with spaces between its keys, and the value to set there. */
type Edit = readonly [path: string, value: unknown];

let count = 0;

function siteWith(edits: readonly Edit[]): Tree {
    const pool = {
        hosts: ["w1"],
        resources: { cpus: 4, memMiB: 4096, diskMiB: 10_000 },
        cgroupsRoot: CGROUP,
        // No systemd runs in the sandbox.
        systemdSupport: false,
    };
    const site = changed(Object.fromEntries(structuredClone(edits)), {
        cluster: "sandbox",
        distribution: DISTRIBUTION,
        hosts: {
            m1: { kind: "bareMetal", address: MASTER_ADDRESS },
            w1: { kind: "bareMetal", address: AGENT_ADDRESS },
        },
        zookeeper: { existing: { servers: [ZOOKEEPER], authenticated: false } },
        // With TLS, the agent would need a socket from systemd.
        masters: { members: ["m1"], tls: false },
        pools: { work: hasCgroups ? pool : { ...pool, launcher: "posix", isolation: ["posix/cpu", "posix/mem"] } },
    });
    // ZooKeeper remembers the masters of earlier runs.
    const { zkPath = "" } = site["masters"] as { zkPath?: string };
    return changed({ "masters zkPath": `/run${count++}${zkPath}` }, site);
}

/** They depend on what the host has, or the lab's build of Mesos lacks them. */
const untriedIsolators =
    /^(cgroups\/all|disk\/xfs|docker\/volume|gpu\/|linux\/(capabilities|seccomp)|network\/port|volume\/csi)/;
const untriedFlags = [
    ...["agent_removal_rate_limit", "slave_removal_rate_limit", "firewall_rules", "modules", "modules_dir"],
    ...["agent_subsystems", "slave_subsystems", "csi_plugin_config_dir", "ip6_discovery_command"],
    ...["allocator", "role_sorter", "user_sorter", "framework_sorter", "memory_profiling"],
    ...["cgroups_hierarchy", "cgroups_limit_swap", "perf_events", "network_cni_config_dir", "network_cni_plugins_dir"],
    ...["resource_provider_config_dir", "image_provisioner_backend", "http_executor_domain_sockets"],
];

const flagValues: Readonly<Record<FlagType, readonly unknown[]>> = {
    boolean: [true, false, "yes"],
    bytes: ["1MB", "0B", "1M"],
    duration: ["0secs", "1secs", "20secs", "2mins", "1days", "100000weeks", "5"],
    integer: [0, 1, 1000, -1],
    number: [0, 0.5, 7, -1],
    text: ["text", "a/b", "{}", "{a: 1}", "1", "INFO", "in_memory", "[1-5]", "cpus:1"],
};

function editsOfFlags(program: MesosProgram, section: string): fc.Arbitrary<Edit> {
    const flags = Object.entries(flagTypes[program]).filter(([name]) => !untriedFlags.includes(name));
    const edits = flags.flatMap(([name, type]) =>
        flagValues[type].map((value): Edit => [`${section} flags ${name}`, value]),
    );
    return fc.constantFrom(...edits);
}

const directories = fc.constantFrom(
    "/srv/a",
    "/srv/a/",
    "/srv//a/../b",
    "/srv/ä$%;:,(x)",
    "/var/lib/mesos",
    "/mnt/1",
    "/mnt/2",
);
const triedIsolators = isolators.filter(
    (name) => !untriedIsolators.test(name) && (!name.startsWith("cgroups/") || isMounted([name])),
);
const vocabulary: Vocabulary = {
    workDir: directories,
    dataDir: directories,
    runtimeDir: directories,
    path: directories,
    zkPath: fc.constantFrom("/a", "/a/b.c", "/a//b", "/a/../b", "/./a"),
    // No Docker here.
    containerizers: fc.array(fc.constant("mesos"), { maxLength: 2 }),
    isolation: fc.array(fc.constantFrom(...triedIsolators), { maxLength: 6 }),
    launcher: hasCgroups ? undefined : fc.constant("posix"),
    cgroupsRoot: fc.constantFrom("/a", "/a/b", "/a b", "/", "/a//b").map((path) => CGROUP + path),
    port: fc.constantFrom(1, 5050, 31_000, 65_535),
    "ports items": fc.constantFrom("1-1", "20000-20010", "20005-65535", "40000-39999"),
    "overrides keys": fc.constant("w1"),
    "registries keys": fc.constantFrom("docker.io", "registry.sandbox.test:5000", "https://registry.sandbox.test/v2/"),
};

/** Mesos does not see these, or they have generators of their own. */
const otherFields = [
    "hosts",
    "members",
    "existing",
    "autoscale",
    "distribution",
    "setup",
    "tls",
    "flags",
    "systemdSupport",
];

function editsOfFields(name: "masters" | "pools", section: string): fc.Arbitrary<Edit>[] {
    return Object.entries(fieldsOf(sectionSchema(name)))
        .filter(([field]) => !otherFields.includes(field))
        .map(([field, schema]) =>
            valuesOf(schema, field, vocabulary).map((value): Edit => [`${section} ${field}`, value]),
        );
}

const edit = fc.oneof(
    ...editsOfFields("masters", "masters"),
    ...editsOfFields("pools", "pools work"),
    fc.constantFrom<Edit>(["hosts m1 address", MASTER_NAME], ["hosts w1 address", AGENT_NAME], ["domain region", "r"]),
    { weight: 10, arbitrary: editsOfFlags("masters", "masters") },
    { weight: 20, arbitrary: editsOfFlags("agents", "pools work") },
);

/** Each in turn, if `check` accepts the site with it. So one start of Mesos tries many. */
const keepAccepted = (edits: readonly Edit[]): Edit[] =>
    edits.reduce<Edit[]>(
        (kept, next) => (faultsOf(siteWith([...kept, next])).length === 0 ? [...kept, next] : kept),
        [],
    );

(hasNamespaces ? describe : describe.skip)("as root", () => {
    let sandbox: Sandbox;
    beforeAll(() => (sandbox = new Sandbox()).open());
    afterAll(() => sandbox.close());

    test(
        "masters and pools that are generated from the schema start",
        async () => {
            const property = fc.asyncProperty(
                // Few runs must try many edits, but shrinking needs short lists.
                fc.array(edit, { minLength: IS_SHRUNK ? 0 : 40, maxLength: 80, size: "max" }),
                async (edits) => {
                    const accepted = keepAccepted(edits);
                    // With these, an agent may wait for days before it tries.
                    const registers = !accepted.some(([path]) => /backoff|authentication_/.test(path));
                    const { isStarted, log } = await sandbox.start(planOf(siteWith(accepted)), { registers });
                    if (!isStarted)
                        throw new Error(
                            `${JSON.stringify(accepted)}\n${log.replace(/^.*( http\.cpp:|ZOO_).*\n/gm, "").slice(-1500)}`,
                        );
                },
            );
            await fc.assert(property, { seed: SEED, numRuns: RUNS, endOnFailure: !IS_SHRUNK });
        },
        RUNS * 90_000,
    );

    test("names as addresses, disks, images and secrets arrive, and no secret is logged", async () => {
        const disks = [
            { path: "/mnt/1", sizeMiB: 100 },
            { type: "path", path: "/mnt/2", sizeMiB: 200 },
        ];
        const site = siteWith([
            ["hosts m1 address", MASTER_NAME],
            ["hosts w1 address", AGENT_NAME],
            ["masters flags webui_dir", "/srv/${secret:word}"],
            ["pools work resources disks", disks],
            ["pools work imageProviders", hasCgroups ? ["docker"] : []],
            ["pools work registries", { "docker.io": { loginSecret: "login" } }],
            ["pools work flags executor_environment_variables", '{"PATH": "/bin", "WORD": "${secret:word}"}'],
        ]);
        // In base64, this login has a slash and a plus sign.
        const given = { login: "me:???>>>hidden", word: `hidden "a\\b' $c/ä` };
        const auth = Buffer.from(given.login).toString("base64");
        const { isStarted, log, state } = await sandbox.start(planOf(site), { given });
        expect([isStarted, log]).toEqual([true, expect.stringContaining('"auth":"(secret)"')]);
        for (const text of ["hidden", auth.slice(0, 8), auth.slice(-8)]) expect(log).not.toContain(text);
        const { flags, unreserved_resources_full: resources } = JSON.parse(state) as {
            flags: Record<string, string>;
            unreserved_resources_full: object[];
        };
        expect(flags["ip"]).toBe(AGENT_ADDRESS);
        expect(JSON.parse(flags["executor_environment_variables"] ?? "")).toMatchObject({ WORD: given.word });
        expect(JSON.parse(flags["docker_config"] ?? "")).toEqual({
            auths: { "https://index.docker.io/v1/": { auth } },
        });
        expect(resources.slice(-2)).toMatchObject([
            { scalar: { value: 100 }, disk: { source: { type: "MOUNT", mount: { root: "/mnt/1" } } } },
            { scalar: { value: 200 }, disk: { source: { type: "PATH", path: { root: "/mnt/2" } } } },
        ]);
    });
});
