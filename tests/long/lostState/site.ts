/** A site with tasks, quotas and weights that is backed up to S3, and what must come back of it. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { schedulerSource } from "../../../lab/schedulers";
import { ask, leadingMaster, operatorAuth } from "../../e2e/support/endpoints";
import { addressOf, AGENTS, on, QUORUM } from "../../e2e/support/hosts";
import { copyDir } from "../../e2e/support/places";
import { must } from "../../e2e/support/processes";
import { declare, type Site, up } from "../../e2e/support/stack";
import { type S3, startS3 } from "../../support/s3";

const [M1, M2, M3] = QUORUM;
export const INSTANCES = 3;
/** Where everything is kept, by this machine and by the hosts. */
const BUCKET = "s3://backups/lab";
/** The same, as the store's files. */
export const kept = (): string => join(s3.folder, "lab");

export const at = (name: string): string => join(copyDir(), name);
const stackFile = (): string => at("Pulumi.lab.yaml");
export const key = (): string => at("rescue.key");

let recipient = "";
let s3: S3;
/** The stack file as the site's repository has it: the bucket's key is in it. */
let committed = "";

/** The site with everything that must come back. */
function declareSite(): void {
    declare((site) => {
        Object.assign(site, {
            marathon: { members: [M1, M2], ...schedulerSource("marathon"), port: 8180, timeoutSec: 120 },
            metronome: { members: [M3], ...schedulerSource("metronome"), principal: "marathon", port: 9180 },
            apps: ["rescue-apps"],
            jobs: ["rescue-jobs"],
            quotas: { services: { limits: { cpus: 2 } } },
            weights: { services: 3 },
            backup: {
                recipients: [recipient],
                keep: 2,
                to: BUCKET,
                s3: { endpoint: s3.endpoint },
            },
        });
    });
}

/** Changes the site, and keeps the secrets that the stack file has. @param text of another stack file to start from */
export function changeSite(change: (site: Site) => unknown, text = readFileSync(stackFile(), "utf8")): void {
    const stack = parse(text) as { config: { "pulumi-mesos:site": Site } };
    change(stack.config["pulumi-mesos:site"]);
    writeFileSync(stackFile(), stringify(stack));
}

/** The same, on the stack file as the site's repository has it: without any secret that was adopted since. */
export const changeCommitted = (change: (site: Site) => unknown): void => changeSite(change, committed);

interface MesosState {
    readonly frameworks: readonly {
        readonly name: string;
        readonly id: string;
        /** One that came and went while its id was not kept yet stays known for its failover time-out. */
        readonly active: boolean;
        readonly tasks: readonly { readonly id: string; readonly state: string }[];
    }[];
}

/** Framework ids, running tasks, quotas and weights, as the leader has them. */
export async function running(): Promise<{
    frameworks: Record<string, string>;
    tasks: string[];
    quotas: string;
    weights: string;
}> {
    const auth = await operatorAuth();
    const leader = (await leadingMaster()) ?? M1;
    const get = async (path: string): Promise<string> => (await ask(leader, 5050, path, { auth })).body;
    const { frameworks = [] } = JSON.parse((await get("/state")) || "{}") as Partial<MesosState>;
    const tasks = frameworks.flatMap((one) => one.tasks.filter(({ state }) => state === "TASK_RUNNING"));
    const names = tasks.map(({ id }) => id).filter((id) => id.startsWith("rescue_"));
    return {
        frameworks: Object.fromEntries(frameworks.filter(({ active }) => active).map(({ name, id }) => [name, id])),
        tasks: names.sort(),
        quotas: await get("/quota"),
        weights: await get("/weights"),
    };
}

interface Life {
    /** What each start of a task has noted in its sandbox. */
    readonly starts: string[];
    /** Process id and time of start of each that runs, as the host counts. */
    readonly alive: string[];
}

/** The lives of the app's tasks, by host. */
export async function lives(): Promise<Record<string, Life>> {
    const place = "/var/lib/mesos/agent/slaves/*/frameworks/*/executors/*/runs/*/starts";
    const lines = (text: string): string[] => text.split("\n").filter(Boolean).sort();
    const found = await Promise.all(
        AGENTS.map(async (host) => {
            const noted = await on(host, `for f in $(ls -d ${place} 2>/dev/null | grep -v /latest/); do cat $f; done`);
            const alive = await on(
                host,
                "for p in $(pgrep -u task-marathon -x sleep); do echo $p $(cut -d' ' -f22 /proc/$p/stat); done",
            );
            return [host, { starts: lines(noted), alive: lines(alive) }] as const;
        }),
    );
    return Object.fromEntries(found);
}

/** Each of the app's tasks has been started once and runs. */
export function expectEachOnce(found: Record<string, Life>): void {
    expect(Object.values(found).flatMap(({ starts }) => starts)).toHaveLength(INSTANCES);
    expect(Object.values(found).flatMap(({ alive }) => alive)).toHaveLength(INSTANCES);
}

async function setKey(): Promise<void> {
    for (const [name, value] of [
        ["backup-s3-access-key", s3.accessKey],
        ["backup-s3-secret-key", s3.secretKey],
    ] as const)
        await must(process.execPath, ["toolchain/pulumi.mjs", "config", "set", "-s", "lab", "--secret", name], {
            cwd: copyDir(),
            input: value,
        });
}

export async function deploySite(): Promise<void> {
    // The machine's own address on the hosts' bridge.
    s3 = await startS3("backups", addressOf(M1).replace(/\d+$/, "1"));
    await must("age-keygen", ["-o", key()]);
    recipient = /age1\w+/.exec(readFileSync(key(), "utf8"))?.[0] ?? "";
    mkdirSync(at("rescue-apps"), { recursive: true });
    mkdirSync(at("rescue-jobs"), { recursive: true });
    const app = {
        id: "/rescue/sleeper",
        cmd: "cat /proc/sys/kernel/random/uuid >>starts; exec sleep 86400",
        cpus: 0.1,
        mem: 32,
        instances: INSTANCES,
    };
    writeFileSync(at("rescue-apps/sleeper.json"), JSON.stringify(app));
    const job = { id: "rescue-tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } };
    writeFileSync(at("rescue-jobs/tick.json"), JSON.stringify(job));
    declareSite();
    await setKey();
    committed = readFileSync(stackFile(), "utf8");
    await up();
}

export const stopStore = (): Promise<void> => s3.stop();
