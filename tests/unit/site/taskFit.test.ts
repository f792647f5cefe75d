/** Disks, networks and devices that apps, pods, jobs and the tasks of workloads need, against what the pools offer. */
import { app, bridge, image, job, said } from "./previews";

const site = (pool: object = {}, resources: object = {}): object => ({
    frameworks: Object.fromEntries(
        ["marathon", "metronome", "workqueue", "dds"].map((name) => [name, { roles: ["services"], users: ["www"] }]),
    ),
    marathon: { members: ["bm[1-2]"], features: ["external_volumes", "gpu_resources"] },
    metronome: { members: ["bm[2-3]"] },
    pools: { work: { hosts: ["bm[4-6]"], resources: { cpus: 4, memMiB: 4096, diskMiB: 1000, ...resources }, ...pool } },
});
const check = (definition: object, settings: object): string[] => said({ "apps/a.json": definition }, settings);
const withVolumes = (volumes: readonly object[], more: object = {}): object =>
    app({
        container: {
            type: "MESOS",
            volumes: volumes.map((volume, index) => ({ containerPath: `data${index}`, mode: "RW", ...volume })),
        },
        ...more,
    });
const onDisk = (type: string, size: number, more: object = {}): object => ({ persistent: { type, size, ...more } });
const pod = (more: object, container: object = {}): object => ({
    id: "/p",
    containers: [{ name: "a", exec: { command: { shell: "ls -l" } }, resources: { cpus: 0.1, mem: 32 }, ...container }],
    ...more,
});
const disks = [
    { path: "/mnt/a", sizeMiB: 5000 },
    { path: "/mnt/b", sizeMiB: 9000 },
    { type: "path", path: "/srv/c", sizeMiB: 5000 },
];
const cni = { flags: { network_cni_config_dir: "/etc/cni", network_cni_plugins_dir: "/opt/cni" } };
const posix = { launcher: "posix", isolation: ["posix/cpu"] };
const ucr = { type: "MESOS", docker: { image: "a:1" } };

test.each<[string, object, object, string]>([
    ["a mount disk", withVolumes([onDisk("mount", 10)]), site(), "refused: APP_FIT_DISK"],
    ["a larger disk", withVolumes([onDisk("mount", 9001)]), site({}, { disks }), "refused: APP_FIT_DISK"],
    [
        "a smaller disk",
        withVolumes([onDisk("mount", 10, { maxSize: 20 })]),
        site({}, { disks }),
        "refused: APP_FIT_DISK",
    ],
    [
        "another path",
        withVolumes([onDisk("mount", 10, { constraints: [["path", "LIKE", ".*ssd"]] })]),
        site({}, { disks }),
        "refused: APP_FIT_DISK",
    ],
    [
        "a third disk",
        withVolumes([1, 2, 3].map((size) => onDisk("mount", size))),
        site({}, { disks }),
        "refused: APP_FIT_DISK",
    ],
    [
        "more of the root disk",
        withVolumes([onDisk("root", 2000)]),
        site({}, { disks }),
        "refused: APP_FIT apps/a.json: no pool can hold one instance: disk 2000 > 1000",
    ],
    [
        "disks for all instances",
        withVolumes([onDisk("mount", 6000)], { instances: 4 }),
        site({}, { disks }),
        "warned: APP_FIT_ROOM",
    ],
    [
        "a pod's disk",
        pod({ volumes: [{ name: "v", ...onDisk("path", 10) }] }, { volumeMounts: [{ name: "v", mountPath: "v" }] }),
        site(),
        "refused: POD_FIT_DISK",
    ],
    [
        "a bridge",
        app({ ...bridge, container: { ...ucr, portMappings: [{ containerPort: 80 }] } }),
        site({ imageProviders: ["docker"] }),
        "refused: APP_FIT_CONTAINER",
    ],
    ["a pod's network", pod({ networks: [{ mode: "container", name: "n" }] }), site(), "refused: POD_FIT_CONTAINER"],
    [
        "a job's network",
        job({}, { ucr: { image: { id: "a:1" } }, networks: [{ mode: "container", name: "n" }] }),
        site({ imageProviders: ["docker"] }),
        "refused: JOB_FIT_CONTAINER",
    ],
    ["a folder of the host", withVolumes([{ hostPath: "/srv" }]), site(posix), "refused: APP_FIT_CONTAINER"],
    [
        "an external volume",
        withVolumes([{ external: { name: "v", provider: "dvdi", options: { "dvdi/driver": "d" } } }]),
        site(),
        "warned: APP_FIT_CONTAINER",
    ],
    [
        "GPU devices",
        app({ gpus: 1, container: ucr }),
        site({ imageProviders: ["docker"] }, { gpus: 1 }),
        "warned: APP_FIT_CONTAINER",
    ],
    ["a disk, where there are other agents", withVolumes([onDisk("mount", 5000)]), {}, "warned: APP_FIT_DISK"],
])("no pool offers %s", (_, definition, settings, expected) => {
    expect(check(definition, settings)).toEqual([expect.stringContaining(expected)]);
});

test.each<[string, object, object]>([
    [
        "two mount disks",
        withVolumes([onDisk("mount", 10), onDisk("mount", 20, { maxSize: 6000 })]),
        site({}, { disks }),
    ],
    ["a shared disk", withVolumes([onDisk("path", 2000), onDisk("path", 3000)]), site({}, { disks })],
    [
        "the disk of one host",
        withVolumes([onDisk("mount", 10)]),
        site({ overrides: { bm5: { resources: { disks } } } }),
    ],
    ["a CNI network", pod({ networks: [{ mode: "container", name: "n" }] }), site(cni)],
    [
        "what a module may add",
        pod({ networks: [{ mode: "container", name: "n" }] }),
        site({ flags: { modules_dir: "/m" } }),
    ],
    [
        "Docker's own bridge",
        image(bridge, { portMappings: [{ containerPort: 80 }] }),
        site({ containerizers: ["docker"] }),
    ],
])("a pool offers %s", (_, definition, settings) => expect(check(definition, settings)).toEqual([]));

const size = { name: "small", memMiB: 100, diskMiB: 100 };
const small = { memMiB: 100, diskMiB: 100 };
const workQueue = (more: object): object => ({
    workQueue: { members: ["bm1"], catalog: { hosts: ["bm2"] }, sizes: [size], ...more },
});
const container = { image: "a:1", containerizer: "mesos" };
const production = (more: object): object => ({
    ...workQueue({ sizes: [] }),
    productions: {
        p: {
            host: "bm1",
            jobs: 1,
            eventsPerJob: 1,
            seed: 1,
            command: "sim {seed} {output}",
            resources: small,
            ...more,
        },
    },
});
const dds = (more: object): object => ({
    dds: { members: ["bm1"], sessions: { s: { agents: 1, package: "/srv/p.sh", diskMiB: 500, ...more } } },
});

test.each<[object, object, string]>([
    [workQueue({ container }), {}, "TASK_FIT workloads.workQueue.container: no pool can run Docker images"],
    [
        workQueue({ projectWorkers: [{ projects: "a", container }] }),
        {},
        "TASK_FIT workloads.workQueue.projectWorkers[0].container",
    ],
    [
        workQueue({ sizes: [size, { ...size, name: "gpu", gpus: 1 }] }),
        {},
        "TASK_FIT workloads.workQueue.sizes[1]: no pool can hold one instance: gpus 1 > 0",
    ],
    [
        workQueue({ volumes: [{ host: "/cvmfs" }] }),
        posix,
        "TASK_FIT_CONTAINER workloads.workQueue: no pool that could run it has volumes",
    ],
    [production({ resources: { ...small, cores: 64 } }), {}, "TASK_FIT workloads.productions.p.resources: no pool"],
    [
        production({ merge: { command: "cat {inputs} >{output}", resources: { ...small, gpus: 1 } } }),
        {},
        "TASK_FIT workloads.productions.p.merge.resources: no pool can hold one instance: gpus 1 > 0",
    ],
    [workQueue({}), { defaultRole: "other" }, "TASK_FIT_ROLE workloads.workQueue"],
    [dds({ container: { image: "a:1" } }), {}, "TASK_FIT workloads.dds.sessions.s: no pool can run Docker images"],
])("the tasks of %j get one warning", (workloads, pool, expected) => {
    const warnings = said({}, { ...site(pool), workloads }).filter((line) => !line.includes("needs dds-info"));
    expect(warnings).toEqual([expect.stringContaining(`warned: ${expected}`)]);
});
