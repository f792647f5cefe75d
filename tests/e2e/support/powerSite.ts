/** A site of two hosts. All its work keeps its data on the second disk of a host with its own kernel. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument, stringify } from "yaml";
import { schedulerSource } from "../../../lab/schedulers";
import { placeUpstream, UPSTREAM } from "./builds";
import { addressOf, lab, PREFIX } from "./hosts";
import { copyDir, LAB } from "./places";
import { Running } from "./processes";
import { setUpBackups } from "./rebuild";
import { baseSite } from "./stack";
import { eventually, tell } from "./steps";
import { FOLDERS, write } from "./work";

/** A container with the servers, the builder and the store of the backups. */
export const HEAD = `${PREFIX}7`;
export const VICTIM = `${PREFIX}8`;
export const TOOLS = ["unzip", "lsb-release", "nftables"];
export const UP = "up --yes --skip-preview --suppress-outputs";
export const WAIT = { timeoutSec: 600, everyMs: 5000 };
export const STEP_NUMBER = ["hosts", VICTIM, "setup", 0, "environment", "NUMBER"];
export const JOBS = ["workloads", "productions", "mc", "jobs"];
/** The production's jobs wait while their host has this file. */
export const HOLD = "/run/hold-jobs";

const stackFile = (): string => join(copyDir(), "Pulumi.power.yaml");

export function start(line: string, input?: string): Running {
    tell(`pulumi-mesos ${line}`);
    const state = join(copyDir(), "power-state");
    mkdirSync(state, { recursive: true });
    const env = { ...process.env, PULUMI_BACKEND_URL: `file://${state}`, PULUMI_CONFIG_PASSPHRASE: "power" };
    const args = ["cli/pulumi-mesos.mjs", ...line.split(" "), "-s", "power"];
    return new Running(line, process.execPath, args, { cwd: copyDir(), env, input, timeoutSec: 1500 });
}

/** @returns what it wrote */
export async function run(line: string, status = 0, input?: string): Promise<string> {
    const { code, text } = await start(line, input).ended;
    if (code !== status) throw new Error(`${line}: exit status ${code}\n${text}`);
    return text;
}

/** Raises a number in the stack file. @returns its new value */
export function raise(field: readonly (string | number)[], by: number): number {
    const document = parseDocument(readFileSync(stackFile(), "utf8"));
    const path = ["config", "pulumi-mesos:site", ...field];
    const value = Number(document.getIn(path)) + by;
    document.setIn(path, value);
    writeFileSync(stackFile(), document.toString());
    return value;
}

export const startOn = (host: string, command: string, input?: string): Running =>
    new Running(
        `${host}: ${command}`,
        "ssh",
        ["-F", join(LAB, "ssh_config"), "-o", "ConnectTimeout=60", "-o", "ServerAliveInterval=20", host, command],
        { input, timeoutSec: WAIT.timeoutSec },
    );

/** A script that stops at its first failure. @returns its standard output */
export async function onVictim(script: string, input?: string): Promise<string> {
    const { code, text, stdout } = await startOn(VICTIM, `set -e; ${script}`, input).ended;
    if (code !== 0) throw new Error(`${script}: exit status ${code}\n${text}`);
    return stdout;
}

/** Repeats a verb until its exit status is this, and its output matches. */
export async function awaitAnswer(line: string, status: number, pattern = /^/): Promise<string> {
    let last = "";
    const ask = async (): Promise<string | undefined> => {
        const { code, text } = await start(line).ended;
        last = text;
        return code === status && pattern.test(text) ? text : undefined;
    };
    return eventually(line, ask, { ...WAIT, everyMs: 10_000 }, () => last);
}

const workloads = {
    workQueue: {
        catalog: { hosts: [HEAD] },
        members: [HEAD],
        sizes: [{ name: "small", cores: 1, cpus: 0.3, memMiB: 80, diskMiB: 200 }],
        ceiling: { workers: 2 },
    },
    productions: {
        mc: {
            host: VICTIM,
            dir: "/data/mc",
            jobs: 2,
            eventsPerJob: 20_000,
            seed: 1,
            command: `while [ -e ${HOLD} ]; do sleep 1; done; sleep 1; seq {seed} {events} >{output}`,
            resources: { memMiB: 80, diskMiB: 200 },
        },
    },
    builds: {
        store: { host: VICTIM, dir: "/data/builds", freeMiB: 50 },
        mirror: { sources: { alidist: `file://${UPSTREAM}/alidist`, greeting: `file://${UPSTREAM}/greeting` } },
        builders: {
            here: {
                pool: "build",
                architecture: "slc9_x86-64",
                sizes: { small: { cpus: 1, memMiB: 256, diskMiB: 300 } },
            },
        },
        releases: {
            good: {
                builders: ["here"],
                size: "small",
                recipes: { source: "alidist", ref: "daily-1" },
                packages: ["top"],
            },
        },
        deliveries: {
            web: {
                host: VICTIM,
                dir: "/data/web",
                releases: ["good"],
                candidates: true,
                everySec: 5,
                freeMiB: 10,
                tarballs: true,
                packages: { formats: ["deb"], name: "sw" },
            },
        },
    },
};

const database = {
    id: "/db",
    cmd: "test -s data/born || { date +%s%N >data/born; sync data/born; }; exec sleep 9999999",
    constraints: [["hostname", "IS", VICTIM]],
    cpus: 0.1,
    mem: 64,
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 20 } }] },
    upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
    unreachableStrategy: "disabled",
};

function describeSite(backup: object): object {
    const { ssh, distribution, pools } = baseSite();
    const pool = { resources: { cpus: 4, memMiB: 1024, diskMiB: 2048 }, packages: ["coop-computing-tools"] };
    const step = {
        name: "numbers",
        script: "mkdir -p /data/files; seq 100000 >/data/files/step-$NUMBER",
        environment: { NUMBER: 0 },
    };
    return {
        ...{ cluster: "power", ssh, distribution, backup, workloads, apps: [FOLDERS.apps] },
        hosts: {
            [HEAD]: { kind: "bareMetal", address: addressOf(HEAD) },
            [VICTIM]: { kind: "bareMetal", address: addressOf(VICTIM), setup: [step] },
        },
        zookeeper: { members: { [HEAD]: 1 }, heapMiB: 128 },
        masters: { members: [HEAD] },
        // Debian's User-mode Linux lacks the tables of nftables.
        firewall: { bareMetal: "open" },
        pools: {
            build: { ...pools["build"], ...pool, hosts: [HEAD] },
            data: { ...pool, hosts: [VICTIM], dataDir: "/data/mesos", packages: [...pool.packages, ...TOOLS] },
        },
        frameworks: {
            marathon: { roles: ["services"] },
            workqueue: { roles: ["workqueue"] },
        },
        marathon: { members: [HEAD], ...schedulerSource("marathon") },
    };
}

/** The kernel is stopped first: by the time that the lab's command has started, the moment would have passed. */
export async function cutPower(): Promise<void> {
    process.kill(Number(readFileSync(join(LAB, "hosts", VICTIM, "kernel.pid"), "utf8")), "SIGSTOP");
    await lab("power-cut", VICTIM);
    tell("the power is cut");
}

export async function createHosts(): Promise<void> {
    await lab("add", HEAD);
    await lab("add", VICTIM, "--own-kernel", "--data-disk", "4G");
}

export async function declareSite(): Promise<void> {
    await placeUpstream(VICTIM);
    const to = `ssh://root@${addressOf(HEAD)}/srv/store`;
    const data = { files: { path: "/data/files", hosts: [VICTIM] } };
    const backup = { ...(await setUpBackups()), to, data };
    write("apps", "db", database);
    writeFileSync(
        stackFile(),
        stringify({ config: { "pulumi-mesos:site": describeSite(backup) } }, { aliasDuplicateObjects: false }),
    );
    await run("stack init");
}
