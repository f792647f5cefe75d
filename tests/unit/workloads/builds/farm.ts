/** Repositories, a store and builders on this machine, with the real aliBuild, git and rsync. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buildRelease, type RunOptions } from "../../../../workloads/builds/program/build";
import type { RunRecord } from "../../../../workloads/builds/program/runs";
import { startFileServers, startPageServer } from "../../../../workloads/builds/program/serve";
import {
    buildSchema,
    type BuildText,
    storeSchema,
    type StoreText,
} from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { MemoryEnsemble } from "../../../fakes/zooKeeperSession";
import { findAliBuild } from "../../../support/aliBuild";
import { isListening, reservePort } from "../../../support/ports";
import { until } from "../../../support/until";

/** Newer than any in aliBuild's own table. */
export const ARCHITECTURE = "ubuntu2604_x86-64";

const waitForPort = (port: number): Promise<void> => until(() => isListening(port));

/** A package with the file `out`: its source's `text`, the files of those that it requires, and `$MODE$DEBUG`. */
export function recipeOf(name: string, source?: string, requires: readonly string[] = []): string {
    const header = { package: name, version: "v1", source, requires };
    const files = [
        ...(source === undefined ? [] : ["$SOURCEDIR/text"]),
        ...requires.map((other) => `$${other.toUpperCase()}_ROOT/out`),
    ];
    return `${JSON.stringify(header)}\n---\necho $(cat /dev/null ${files.join(" ")}) $MODE$DEBUG >$INSTALLROOT/out\n`;
}

/** The servers from which sources come. */
export class Upstream {
    public readonly dir = mkdtempSync(join(tmpdir(), "upstream-"));
    public url = "";
    private daemon: ChildProcess | undefined;

    public async start(): Promise<void> {
        const port = await reservePort();
        this.url = `git://127.0.0.1:${port}`;
        const args = ["daemon", "--listen=127.0.0.1", `--port=${port}`, "--export-all", `--base-path=${this.dir}`];
        this.daemon = spawn("git", args, { stdio: "ignore" });
        await waitForPort(port);
        this.commit("recipes", {
            "defaults-release.sh": 'package: defaults-release\nversion: v1\nenv: {MODE: ""}\n---\n',
        });
    }

    public stop(): void {
        this.daemon?.kill();
        rmSync(this.dir, { recursive: true });
    }

    public git(repository: string, ...args: string[]): string {
        const options = { cwd: join(this.dir, repository), encoding: "utf8", stdio: "pipe" } as const;
        return execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@localhost", ...args], options).trim();
    }

    /** @returns the commit */
    public commit(repository: string, files: Readonly<Record<string, string | Buffer>>, tag?: string): string {
        mkdirSync(join(this.dir, repository), { recursive: true });
        this.git(repository, "init", "-b", "main");
        for (const [name, text] of Object.entries(files)) writeFileSync(join(this.dir, repository, name), text);
        this.git(repository, "add", ".");
        this.git(repository, "commit", "-m", "change");
        if (tag !== undefined) this.git(repository, "tag", tag);
        return this.git(repository, "rev-parse", "HEAD");
    }
}

export type Farm = Awaited<ReturnType<typeof startFarm>>;

/** @param declared sources of the mirror, besides the recipes */
export async function startFarm(
    upstream: Upstream,
    declared: Readonly<Record<string, string>> = {},
    checks?: StoreText["checks"],
    settings: Partial<StoreText> = {},
) {
    const dir = mkdtempSync(join(tmpdir(), "farm-"));
    const write = (name: string, text: string): string => {
        mkdirSync(dirname(join(dir, name)), { recursive: true });
        writeFileSync(join(dir, name), text, { mode: 0o600 });
        return join(dir, name);
    };
    const program = findAliBuild();
    const sources = { recipes: `${upstream.url}/recipes`, ...declared };
    const ports = { rsync: await reservePort(), git: await reservePort(), page: await reservePort() };
    const secretsFile = write("logins", "builder:of-builder\nchecker:of-checker\n");
    const config = storeSchema.parse({
        dir,
        ports,
        user: "builder",
        secretsFile,
        freeMiB: 0,
        mirror: { everySec: 600, sources },
        checks,
        ...settings,
    });
    const store = new Store({
        config,
        version: "test",
        log: () => undefined,
        memMiB: 256,
        inZooKeeper: new MemoryEnsemble().connect,
    });
    await store.watcher.saveChanges();
    const page = await startPageServer(ports.page, store);
    const servers = startFileServers(config, () => undefined);
    await Promise.all([waitForPort(ports.rsync), waitForPort(ports.git), store.processRuns()]);
    const timer = setInterval(() => void store.processRuns(), 100);
    const url = `http://127.0.0.1:${ports.page}`;
    const stopRuns = new AbortController();

    /** Its QA keeps the file `out` of the first package. */
    const optionsOf = (packages: string[], more: Partial<BuildText> = {}, user = "builder"): RunOptions => ({
        build: buildSchema.parse({
            ...{
                name: "daily.here",
                architecture: ARCHITECTURE,
                recipes: { source: "recipes" },
                packages,
                jobs: 1,
                program,
                patienceSec: 30,
            },
            qa: { command: `cp $INSTALLED/${packages[0]}/latest/out $QA_RESULTS` },
            store: { rsync: `127.0.0.1:${ports.rsync}`, url, user, passwordFile: write(user, `of-${user}`) },
            mirror: { url: `git://127.0.0.1:${ports.git}`, sources, dir: join(dir, "copies") },
            ...more,
        }),
        folder: mkdtempSync(join(dir, "sandbox-")),
        signal: stopRuns.signal,
        log: () => undefined,
    });
    const logOf = ({ run }: RunRecord, name: string): string =>
        readFileSync(join(dir, "results", run, "log", name), "utf8").trim();
    return {
        ...{ dir, url, store, program, write, optionsOf, logOf },
        build: async (packages: string[], more?: Partial<BuildText>) =>
            (await buildRelease(optionsOf(packages, more))) as RunRecord,
        /** The file `out`, or why there is none. */
        outputOf: (run: RunRecord): string =>
            run.message === "" ? logOf(run, "qa/out") : `${run.state}: ${run.message}`,
        stop(): void {
            stopRuns.abort();
            clearInterval(timer);
            page.close().closeAllConnections();
            servers.forEach((server) => server.kill());
            rmSync(dir, { recursive: true, maxRetries: 3 });
        },
    };
}
