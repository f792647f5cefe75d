/** Release builds on the lab: a site with both schedulers, sources of our own, and what the store tells. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { schedulerSource } from "../../../lab/schedulers";
import type { RunRecord } from "../../../workloads/builds/program/runs";
import type { StoreStatus } from "../../../workloads/builds/program/store";
import { addressOf, AGENTS, on, QUORUM } from "./hosts";
import { copyDir } from "./places";
import { type Result, run } from "./processes";
import { siteFetch, type SiteRequest } from "./siteFetch";
import type { Site } from "./stack";
import { eventually } from "./steps";

/** Where the store is; the other two agents build. */
export const STORE = AGENTS[2];
export const UPSTREAM = "/srv/e2e-upstream";
const DIR = "/srv/builds";
const PAGE = `http://${addressOf(STORE)}:8731`;

/** The repositories as they are somewhere else: builders cannot reach them. */
export async function placeUpstream(host = STORE): Promise<void> {
    const dir = mkdtempSync(join(tmpdir(), "upstream-"));
    const git = (repository: string, ...args: string[]): unknown =>
        execFileSync("git", ["-c", "user.name=e2e", "-c", "user.email=e2e@localhost", ...args], {
            cwd: join(dir, repository),
        });
    try {
        cpSync(join(__dirname, "builds", "recipes"), join(dir, "alidist"), { recursive: true });
        cpSync(join(__dirname, "builds", "sources"), dir, { recursive: true });
        for (const [name, tag] of [
            ["alidist", "daily-1"],
            ["greeting", "v1.0"],
        ] as const) {
            git(name, "init", "-q", "-b", "main");
            git(name, "add", ".");
            git(name, "commit", "-q", "-m", "first");
            git(name, "tag", tag);
            // Lets a plain web server serve it.
            git(name, "update-server-info");
        }
        const packed = execFileSync("tar", ["-C", dir, "-cz", "."]).toString("base64");
        await on(
            host,
            // Git reads only repositories of its own user, which is that of the store.
            `id mesos-store || useradd --system mesos-store
            mkdir -p ${UPSTREAM} && base64 -d | tar -C ${UPSTREAM} -xz && chown -R mesos-store ${UPSTREAM}`,
            packed,
        );
    } finally {
        rmSync(dir, { recursive: true });
    }
}

const release = (packages: readonly string[], qa: string, more: object = {}): object => ({
    builders: ["here"],
    size: "small",
    recipes: { source: "alidist", ref: "daily-1" },
    packages,
    qa: { command: qa, timeoutSec: 60 },
    ...more,
});

export function addBuilds(site: Site): void {
    Object.assign(site, {
        marathon: {
            members: [QUORUM[0]],
            ...schedulerSource("marathon"),
            port: 8180,
        },
        metronome: {
            members: [QUORUM[2]],
            ...schedulerSource("metronome"),
            principal: "marathon",
            port: 9180,
        },
        workloads: {
            builds: {
                store: { host: STORE, dir: DIR, freeMiB: 50, lostSec: 20, memMiB: 160 },
                mirror: {
                    everySec: 2,
                    sources: { alidist: `file://${UPSTREAM}/alidist`, greeting: `file://${UPSTREAM}/greeting` },
                },
                builders: {
                    here: {
                        pool: "build",
                        architecture: "slc9_x86-64",
                        sizes: { small: { cpus: 0.5, memMiB: 256, diskMiB: 300 } },
                    },
                },
                releases: {
                    good: release(["top"], 'sh "$RECIPES/qa.sh"'),
                    broken: release(["bad"], "true"),
                    untrue: release(["other"], "echo 'histogram 3 is empty'; exit 3"),
                    // It would begin by itself once a month.
                    long: release(["long"], "true", { schedule: { cron: "0 0 1 * *" } }),
                },
            },
        },
    });
}

async function ask(url: string, request: SiteRequest = {}): Promise<{ status: number; text: string }> {
    const answer = await siteFetch(url, { ...request, signal: AbortSignal.timeout(10_000) });
    return { status: answer.status, text: await answer.text() };
}

async function askLauncher(name: string, path: string): Promise<string> {
    const token = (await on(STORE, "cat /etc/mesos-builds/launch-token")).trim();
    const request = { method: "POST", headers: { Authorization: `Bearer ${token}` } };
    const { status, text } = await ask(`${PAGE}/launcher/jobs/builds.${name}.here/${path}`, request);
    expect([status, text]).toEqual([200, expect.any(String)]);
    return text;
}

/** Runs a build now, as the documentation tells. @returns the launcher's id of the run */
export const start = async (name: string): Promise<string> =>
    (JSON.parse(await askLauncher(name, "runs")) as { id: string }).id;

export const stop = (name: string, run: string): Promise<unknown> => askLauncher(name, `runs/${run}/stop`);

export async function storeStatus(): Promise<StoreStatus | undefined> {
    try {
        return JSON.parse((await ask(`${PAGE}/status.json`)).text) as StoreStatus;
    } catch {
        return undefined;
    }
}

export const awaitMirror = (): Promise<true> =>
    eventually(
        "the mirror has everything",
        async () => (await storeStatus())?.mirror.every(({ freshAt }) => freshAt !== undefined) || undefined,
    );

export const logOf = async ({ run }: RunRecord, name: string): Promise<string> =>
    (await ask(`${PAGE}/results/${run}/log/${name}`)).text;

/** The newest run of a build that is such. */
export const runOf = (
    name: string,
    isSuch: (run: RunRecord) => boolean,
    before: readonly string[] = [],
    timeoutSec = 120,
): Promise<RunRecord> =>
    eventually(
        `a run of ${name}`,
        async () =>
            (await storeStatus())?.runs.find(
                (run) => run.build === `${name}.here` && !before.includes(run.run) && isSuch(run),
            ),
        { timeoutSec },
    );

export const isOver = ({ state }: RunRecord): boolean => state !== "running";

/** Runs a build to its end. */
export async function built(name: string): Promise<RunRecord> {
    const before = ((await storeStatus())?.runs ?? []).map(({ run }) => run);
    await start(name);
    return runOf(name, isOver, before);
}

/** `pulumi-mesos build`, on the tests' stack. */
export const buildNow = (...args: string[]): Promise<Result> =>
    run(process.execPath, ["cli/pulumi-mesos.mjs", "build", "-s", "lab", ...args], {
        cwd: copyDir(),
        timeoutSec: 180,
    });

/** Run that a build's latest packages are of. */
export const latestOf = async (build: string): Promise<string> =>
    on(STORE, `cat ${DIR}/store/releases/${build}/latest.json`);

/** Names of all packages that the store hands out, and of whatever lies about unfinished. */
export async function published(): Promise<{ packages: string[]; unfinished: string[] }> {
    const list = async (command: string): Promise<string[]> =>
        (await on(STORE, `cd ${DIR} && ${command}`)).trim().split("\n").filter(Boolean).sort();
    return {
        packages: await list(
            "find store/TARS/*/* -maxdepth 1 -name '*.tar.gz' -type l -printf '%f\\n' 2>/dev/null || true",
        ),
        unfinished: await list("ls incoming publishing | grep -v : || true"),
    };
}
