/** The configuration, the workers' Mesos tasks, and secrets. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TaskDescription } from "../../../../programs/service/framework";
import { readZooKeeperDigest } from "../../../../programs/service/run";
import { BadConfiguration } from "../../../../programs/service/settings";
import { NOTICE_SETTINGS } from "../../../../programs/sharing/notices";
import { readPassword } from "../../../../workloads/workQueue/program/main";
import { projectPattern, readConfig, roleOfProject, rolesOf } from "../../../../workloads/workQueue/program/settings";
import type { Size } from "../../../../workloads/workQueue/program/sizes";
import { workerArguments, workerLifeSec, describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { createConfig, MINIMUM, SAME, toManager } from "./samples";

function findFaults(text: string): readonly string[] {
    try {
        readConfig(text);
        return [];
    } catch (error) {
        expect(error).toBeInstanceOf(BadConfiguration);
        return (error as BadConfiguration).faults;
    }
}

test("a minimal configuration gets defaults", () => {
    expect(createConfig()).toMatchObject({
        role: "workqueue",
        projects: ".*",
        pollSec: 1,
        idleSec: 30,
        failoverTimeoutSec: 86_400,
        avoid: { failures: 3, earlySec: 60, avoidSec: 600 },
        http: { bind: "0.0.0.0", port: 9099 },
        sizes: [{ name: "small", cores: 1, cpus: 1, gpus: 0 }],
    });
});

test("a configuration may be YAML", () => {
    expect(
        readConfig(
            "masters: [m1:5050]\nzookeeper: zk://m1/wq\nuser: wq\ncatalogs: [c:9097]\nsizes:\n  - { name: s, cores: 2, cpus: 0.5, memMiB: 1, diskMiB: 1 }\n",
        ).sizes[0],
    ).toMatchObject({ cores: 2, cpus: 0.5 });
});

test("all faults are reported, each with its path", () => {
    const bad = {
        ...MINIMUM,
        masters: "zk://user:secret@m1:2181/mesos",
        user: undefined,
        catalogs: ["catalog"],
        projects: "alirelval_(",
        role: "*",
        sizes: [{ name: "a b", memMiB: 0, diskMiB: 1 }],
        idleSecs: 3,
    };
    const found = findFaults(JSON.stringify(bad));
    expect(found.map((line) => line.split(":")[0])).toEqual([
        "masters",
        "role",
        "user",
        "catalogs[0]",
        "projects",
        "sizes[0].name",
        "sizes[0].memMiB",
        "(all of it)",
    ]);
    expect(found.join()).not.toContain("secret");
});

test.each<[string, object, RegExp]>([
    ["a principal without a secret", { principal: "p" }, /^secretFile: /],
    ["a secret twice", { principal: "p", secretFile: "/s", secretEnv: "S" }, /^secretFile: /],
    ["a secret without a principal", { secretFile: "/s" }, /^principal: /],
    ["a size twice", { sizes: [...MINIMUM.sizes, ...MINIMUM.sizes] }, /^sizes\[1\]\.name: "small" is used twice/],
    ["the role *", { roles: { "*": "x" } }, /^roles\.\*: /],
    ["a role without a pattern", { roles: { mc: "(" } }, /^roles\.mc: must be a regular expression/],
    ["a life of 0 s", { lifeSec: 0 }, /^lifeSec: /],
    ["a secret in the environment", { environment: { DB_PASSWORD: "x" } }, /^environment\.DB_PASSWORD: /],
    ["a reserved argument", { arguments: ["--cores=3"] }, /^arguments\[0\]: /],
    ["a password that the agents lack", { passwordFile: "/p" }, /^passwordFileOnAgents: /],
    [
        "a bad pattern of a project's worker",
        { projectWorkers: [{ projects: "(" }] },
        /^projectWorkers\[0\]\.projects: /,
    ],
    [
        "a project's reserved argument",
        { projectWorkers: [{ projects: "a", arguments: ["-M"] }] },
        /^projectWorkers\[0\]\.arguments\[0\]: /,
    ],
    ["a password on agents only", { passwordFileOnAgents: "/p" }, /^passwordFile: /],
])("%s is refused", (_name, settings, pattern) => {
    const found = findFaults(JSON.stringify({ ...MINIMUM, ...settings }));
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(pattern);
});

test.each(["", "[", "7", "null"])("%j is refused", (text) => expect(findFaults(text).length).toBeGreaterThan(0));

test("the pattern matches whole names of projects", () => {
    const pattern = projectPattern({ projects: "alirelval_.*|mc" });
    expect(["alirelval_x", "mc", "mcx", "xmc"].map((name) => pattern.test(name))).toEqual([true, true, false, false]);
});

test("a project runs in the first role whose pattern matches, or in the framework's own role", () => {
    const config = createConfig({
        role: "wq",
        roles: { mc: "production-.*", fast: "production-fast|relval", wq: "x" },
    });
    expect(rolesOf(config)).toEqual(["wq", "mc", "fast"]);
    expect(["production-fast", "relval", "relval2", "production"].map(roleOfProject(config))).toEqual([
        "mc",
        "fast",
        "wq",
        "wq",
    ]);
});

test("workers live a little less than lifeSec, each for a different time", () => {
    const lives = Array.from({ length: 200 }, (_, index) => workerLifeSec(`small.${index}.p`, 1000));
    expect(Math.max(...lives)).toBeLessThanOrEqual(1000);
    expect(Math.min(...lives)).toBeGreaterThanOrEqual(800);
    expect(new Set(lives).size).toBeGreaterThan(50);
    expect(workerLifeSec("a", 1)).toBe(1);
});

test("a worker connects to its manager, and asks no catalog", () => {
    expect(workerArguments("p", createConfig().sizes[0] as never, createConfig(), toManager(SAME)).join(" ")).toBe(
        "work_queue_worker --single-shot -t 30 --cores 1 --memory 1000 --disk 500 --gpus 0 127.0.0.1 1026",
    );
});

describe("the task", () => {
    const createTask = (settings: object = {}): TaskDescription => {
        const config = createConfig(settings);
        const size = config.sizes[0] as Size;
        return describeWorkerTask("small.1.p", "p", size, config, toManager(SAME));
    };
    const digest = expect.objectContaining({ name: "WORKER_ENVIRONMENT" }) as unknown;
    test("runs as the configured user, with the configured environment", () => {
        const task = createTask({ environment: { LANG: "C" } });
        expect(task.command).toMatchObject({
            shell: true,
            user: "wq",
            environment: { variables: [{ name: "LANG", value: "C" }, digest, NOTICE_SETTINGS.variable] },
        });
        expect(task.container).toBeUndefined();
    });
    test("names the agent's password and authorities, and mounts them into an image", () => {
        const files = { passwordFileOnAgents: "/etc/wq/pw", authoritiesFileOnAgents: "/etc/ca/site.pem" };
        const task = createTask({ passwordFile: "/etc/pw", ...files, container: { image: "i" } });
        expect(task.command?.value).toContain(" -P /etc/wq/pw ");
        expect(task.command?.environment?.variables).toEqual([
            { name: "WORKER_PASSWORD_FILE", value: "/etc/wq/pw" },
            { name: "WORKER_AUTHORITIES_FILE", value: "/etc/ca/site.pem" },
            digest,
            NOTICE_SETTINGS.variable,
        ]);
        const volumes = ["/etc/wq/pw", "/etc/ca"].map((path) => ({ host_path: path, mode: "RO" }));
        expect(task.container).toMatchObject({ volumes });
    });
    test("has the program and image of the first entry that matches its project", () => {
        const projectWorkers = [
            { projects: "pp", worker: "other" },
            { projects: "p|q", worker: "/new/worker", container: { image: "new" } },
            { projects: ".*", worker: "other" },
        ];
        const { command, container } = createTask({ container: { image: "old" }, projectWorkers });
        expect(command?.value).toContain(" /new/worker ");
        expect(container).toMatchObject({ docker: { image: "new" } });
    });
    test("has the image and the volumes, for either containerizer", () => {
        const volumes = [{ host: "/cvmfs" }, { host: "/scratch", container: "/data", readOnly: false }];
        expect(createTask({ volumes, container: { image: "alisw/slc9-builder", privileged: true } }).container).toEqual(
            {
                type: "DOCKER",
                docker: {
                    image: "alisw/slc9-builder",
                    privileged: true,
                    network: "HOST",
                    parameters: [{ key: "stop-signal", value: "SIGTERM" }],
                },
                volumes: [
                    { host_path: "/cvmfs", container_path: "/cvmfs", mode: "RO" },
                    { host_path: "/scratch", container_path: "/data", mode: "RW" },
                ],
            },
        );
        expect(createTask({ container: { image: "i", containerizer: "mesos" } }).container).toEqual({
            type: "MESOS",
            volumes: [],
            mesos: { image: { type: "DOCKER", docker: { name: "i" } } },
        });
        expect(createTask({ volumes: [{ host: "/cvmfs" }] }).container).toMatchObject({ type: "MESOS" });
    });
});

test("files with secrets must not be readable for others", () => {
    const dir = mkdtempSync(join(tmpdir(), "wq-"));
    try {
        const writeSecret = (text: string, mode: number): string => {
            const path = join(dir, String(Math.random()));
            writeFileSync(path, text, { mode });
            return path;
        };
        // A newline at the end is part of a Work Queue password.
        expect(readPassword(writeSecret("word\n", 0o600))).toBe("word\n");
        expect(() => readPassword(writeSecret("word", 0o644))).toThrow(/chmod 600/);
        expect(() => readPassword(writeSecret("\n", 0o600))).toThrow(/is empty/);
        expect(readZooKeeperDigest(writeSecret("wq:pa:ss\n", 0o600))).toEqual({ user: "wq", password: "pa:ss" });
        expect(() => readZooKeeperDigest(writeSecret("wq", 0o600))).toThrow(/must contain user:password/);
    } finally {
        rmSync(dir, { recursive: true });
    }
});
