/** A site with a release, its validation and a front page. */
import type { Status } from "../../workloads/campaigns/program/api";
import { changed, type Tree } from "../unit/site/sites";

const makeBuilds = (): Tree => ({
    store: { host: "bm2", dir: "/build/store" },
    mirror: { sources: { recipes: "git://127.0.0.1/recipes" } },
    builders: {
        el9: { pool: "work", architecture: "slc9_x86-64", sizes: { large: { cpus: 2, memMiB: 2000, diskMiB: 2000 } } },
    },
    releases: {
        daily: {
            builders: ["el9"],
            size: "large",
            recipes: { source: "recipes" },
            packages: ["O2"],
            qa: { command: "true" },
            schedule: { cron: "0 1 * * *" },
            waitFor: ["physics"],
        },
    },
    deliveries: { public: { host: "bm1", user: "owner", releases: ["daily"], cvmfs: { repository: "sw.test" } } },
});

export const releaseSite = (changes: Tree = {}): Tree =>
    changed(changes, {
        cluster: "alice",
        distribution: { kind: "apt" },
        hosts: { "bm[1-3]": { kind: "bareMetal", address: "10.0.0.[1-3]", zone: "a" } },
        zookeeper: { members: { bm1: 1 } },
        masters: { members: ["bm1"] },
        pools: {
            work: {
                hosts: ["bm[2-3]"],
                packages: ["coop-computing-tools"],
                resources: { cpus: 64, memMiB: 128_000, diskMiB: 600_000 },
            },
        },
        frameworks: {
            marathon: { roles: ["services"] },
            metronome: { roles: ["jobs"] },
            workqueue: { roles: ["montecarlo"] },
        },
        marathon: { members: ["bm1"] },
        metronome: { members: ["bm1"] },
        monitoring: { hosts: ["bm1"] },
        frontPage: { hosts: ["bm3"], from: ["127.0.0.0/30"] },
        workloads: {
            builds: makeBuilds(),
            workQueue: {
                catalog: { hosts: ["bm1"] },
                members: ["bm1"],
                sizes: [{ name: "small", cores: 1, memMiB: 2000, diskMiB: 10_000 }],
            },
            validations: {
                physics: {
                    host: "bm1",
                    release: "daily",
                    inputs: ["/data/run1.root"],
                    stages: [{ name: "reco", kind: "each", command: "reco {input} {output}" }],
                },
            },
        },
    });

export const campaignStatus = (changes: Partial<Status> = {}): Status => ({
    name: "physics",
    kind: "validation",
    version: "test",
    state: "running",
    run: "/runs/a",
    troubles: [],
    isWaiting: false,
    warnings: [],
    tasks: { total: 40, done: 26, failed: 0, running: 8, waiting: 6, retried: 0 },
    stages: [],
    running: [],
    failures: [],
    avoided: [],
    ...changes,
});
