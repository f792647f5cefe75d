/**
 * The real store, two deliveries, a validation and a production in this process, each with its own folder, key and port. They act only when the
 * test says so. The test plays the builder, the workers of the validation, and ZooKeeper.
 */
import { createHash, createHmac } from "node:crypto";
import fs from "node:fs";
import type { Server } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { startHttpServer } from "../../../../../programs/service/httpServer";
import { Delivery } from "../../../../../workloads/builds/program/delivery/delivery";
import { deliveryRoutes } from "../../../../../workloads/builds/program/delivery/serve";
import { deliverySchema } from "../../../../../workloads/builds/program/delivery/settings";
import { startPageServer } from "../../../../../workloads/builds/program/serve";
import { storeSchema, type StoreText } from "../../../../../workloads/builds/program/settings";
import { Store, type StoreStatus } from "../../../../../workloads/builds/program/store";
import type { Progress } from "../../../../../workloads/campaigns/program/manager";
import { CampaignRun } from "../../../../../workloads/campaigns/program/run";
import { startCampaignServer } from "../../../../../workloads/campaigns/program/server";
import { campaignSchema } from "../../../../../workloads/campaigns/program/settings";
import { MemoryEnsemble } from "../../../../fakes/zooKeeperSession";
import { reservePort } from "../../../../support/ports";
import { releaseSite } from "../../../../support/releaseSite";
import { planOf } from "../../../../unit/site/sites";
import { shell } from "../delivery/store";

export const BUILD = "tagged.el9";
export const PARTS = ["store", "grid", "web", "physics", "pilot"] as const;
export type Part = (typeof PARTS)[number];

const ARCHITECTURE = "slc9_x86-64";
const REPOSITORY = "users.test";
const IDS = { grid: "delivery-grid", web: "delivery-web", physics: "validation-physics", pilot: "production-pilot" };
const IDLE_LAUNCHER = {
    listRuns: () => Promise.resolve([]),
    startRun: () => Promise.resolve("1"),
    stopRun: () => Promise.resolve(),
};

/** What a site gets that has a validation `physics`, and does not set `waitFor`. */
const PLANNED = planOf(releaseSite({ "workloads builds releases daily waitFor": undefined })).workloads.releaseChains;

const digest = (algorithm: string, data: string | Buffer): string => createHash(algorithm).update(data).digest("hex");

export function write(path: string, text: string, mode?: number): string {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, text, { mode });
    return path;
}

export interface Judgement {
    readonly tag: string;
    readonly isPassed: boolean;
    /** Otherwise it has agreed with itself. */
    readonly wasCompared: boolean;
}

export class Chain {
    /** What the software of each pushed tag computes. */
    public readonly tags = new Map<string, number>();
    /** Changes the hashes of later builds. */
    public recipes = 0;
    public readonly log: string[] = [];
    public readonly zookeeper = new MemoryEnsemble();
    public store!: Store;
    private readonly deliveries = new Map<Part, Delivery>();
    private readonly campaigns = new Map<Part, CampaignRun>();
    private readonly servers = new Map<Part, Server>();
    private runCount = 200_000;
    private nowMs = 0;

    private constructor(
        public readonly dir: string,
        public readonly ports: Readonly<Record<Part, number>>,
        private readonly settings: { readonly store?: Partial<StoreText>; readonly keep: number },
    ) {}

    public static async create(
        settings: Chain["settings"],
        dir = fs.mkdtempSync(join(tmpdir(), "users-")),
    ): Promise<Chain> {
        const ports = Object.fromEntries(
            await Promise.all(PARTS.map(async (part) => [part, await reservePort()])),
        ) as Chain["ports"];
        const chain = new Chain(fs.realpathSync(dir), ports, settings);
        for (const id of Object.values(IDS)) write(chain.path("keys", id), `key of ${id}`);
        write(chain.path("signing-secret"), "secret of the site");
        write(chain.path("logins"), "builder:secret\n");
        write(chain.path("token"), "token");
        write(chain.path("raw"), "");
        write(chain.path("productions.json"), JSON.stringify({ pilot: chain.urlOf("pilot") }));
        write(
            chain.path(REPOSITORY, "server.conf"),
            `CVMFS_UNION_DIR=${chain.mount}\nCVMFS_SPOOL_DIR=${chain.path("grid/spool")}\n`,
        );
        write(
            chain.path("bin/cvmfs_server"),
            `#!/bin/sh\nSTAND_IN_CONFIG_DIR=${chain.dir} exec sh ${resolve("tests/fakes/cvmfs/cvmfs_server")} "$@"\n`,
            0o755,
        );
        process.env["PATH"] = `${chain.path("bin")}:${process.env["PATH"]}`;
        return chain;
    }

    public path = (...names: string[]): string => join(this.dir, ...names);
    public urlOf = (part: Part): string => `http://127.0.0.1:${this.ports[part]}/`;
    public isUp = (part: Part): boolean => this.servers.has(part);

    public get mount(): string {
        return this.path("grid/cvmfs");
    }

    private identify = (part: keyof typeof IDS) => ({ part: IDS[part], keyFile: this.path("keys", IDS[part]) });

    private async startStore(): Promise<Server> {
        const config = storeSchema.parse({
            ...{ dir: this.path("store"), freeMiB: 0, ports: { rsync: 1, git: 2, page: this.ports.store } },
            ...{ user: "builder", secretsFile: this.path("logins"), tokenFile: this.path("token") },
            ...{ keysDir: this.path("keys"), productionsFile: this.path("productions.json") },
            mirror: { everySec: 600, sources: {} },
            deliveries: { grid: this.urlOf("grid"), web: this.urlOf("web") },
            follow: { builds: [{ job: "job", build: BUILD, source: "reco", tags: "v*", everySec: 1 }] },
            chains: { [BUILD]: { ...PLANNED?.["daily.el9"], validations: { physics: this.urlOf("physics") } } },
            ...this.settings.store,
        });
        this.store = new Store({
            config,
            version: "test",
            log: (line) => this.log.push(`store: ${line}`),
            now: () => this.nowMs,
            inZooKeeper: this.zookeeper.connect,
        });
        await this.store.watcher.saveChanges();
        this.store.mirror.readDeclaredRefs = () =>
            Promise.resolve([...this.tags.keys()].map((tag) => `1\trefs/tags/${tag}\n`).join(""));
        return startPageServer(this.ports.store, this.store);
    }

    private startDelivery(part: "grid" | "web"): Promise<Server> {
        for (const folder of [this.mount, this.path("grid/spool")]) fs.mkdirSync(folder, { recursive: true });
        const targets = {
            grid: { cvmfs: { repository: REPOSITORY, configDir: this.dir, prune: true } },
            web: {
                tarballs: true,
                packages: { name: "sw", formats: ["deb"] },
            },
        };
        const config = deliverySchema.parse({
            ...{
                store: this.urlOf("store"),
                builds: [BUILD],
                dir: this.path(part, "dir"),
                identity: this.identify(part),
                signingSecretFile: this.path("signing-secret"),
            },
            ...{ keep: this.settings.keep, freeMiB: 0, ...targets[part] },
        });
        const log = (line: string): void => void this.log.push(`${part}: ${line}`);
        const delivery = new Delivery({ config, signal: new AbortController().signal, log, now: () => this.nowMs });
        this.deliveries.set(part, delivery);
        return startHttpServer({ port: this.ports[part] }, deliveryRoutes(delivery));
    }

    private startCampaign(part: "physics" | "pilot"): Promise<Server> {
        const work = {
            physics: {
                kind: "validation",
                inputs: [this.path("raw")],
                stages: [
                    { name: "reco", kind: "each", command: "reco >{output}" },
                    { name: "compare", kind: "each", command: "diff {reference} {input} >{output}", verdict: true },
                ],
            },
            pilot: { kind: "production", jobs: 1, eventsPerJob: 1, seed: 1, command: "reco >{output}" },
        };
        const campaign = campaignSchema.parse({
            ...{ name: part, dir: this.path(part), catalogs: ["unused"], port: 1, statusPort: this.ports[part] },
            releases: {
                store: this.urlOf("store"),
                build: BUILD,
                delivery: "grid",
                format: "cvmfs",
                identity: this.identify(part),
            },
            work: { ...work[part], release: "tagged" },
        });
        const run = new CampaignRun({ readCampaign: () => campaign, version: "test", log: () => undefined });
        this.campaigns.set(part, run);
        return startCampaignServer(this.ports[part], run, () => undefined);
    }

    public async start(...parts: readonly Part[]): Promise<void> {
        for (const part of parts.filter((one) => !this.isUp(one))) {
            if (part === "store") this.servers.set(part, await this.startStore());
            else if (part === "grid" || part === "web") this.servers.set(part, await this.startDelivery(part));
            else this.servers.set(part, await this.startCampaign(part));
        }
    }

    public async stop(...parts: readonly Part[]): Promise<void> {
        for (const part of parts) {
            const server = this.servers.get(part);
            this.servers.delete(part);
            if (server !== undefined) await new Promise((done) => server.close(done).closeAllConnections());
        }
        // Until the clients in this process have noticed that their idle connections are closed.
        await new Promise((done) => setTimeout(done, 5));
    }

    public async remove(): Promise<void> {
        await this.stop(...PARTS);
        process.env["PATH"] = process.env["PATH"]?.replace(`${this.path("bin")}:`, "");
        fs.rmSync(this.dir, { recursive: true, maxRetries: 3 });
    }

    /** One round of a part's work. @returns the verdict, if the validation has given one */
    public async act(part: Part): Promise<Judgement | undefined> {
        if (!this.isUp(part)) return undefined;
        this.nowMs += 1_000_000;
        if (part === "physics") return this.validate();
        if (part === "pilot") await this.produce();
        else if (part === "store") await this.runStore();
        else await this.deliveries.get(part)?.deliverAll();
        return undefined;
    }

    private async runStore(): Promise<void> {
        await this.store.watcher.watch();
        await this.store.processRuns();
        await this.store.followers[0]?.advance(IDLE_LAUNCHER);
        await this.store.watcher.saveChanges();
    }

    /** The folder of the software that a campaign works with. */
    public softwareOf(part: "physics" | "pilot"): string | undefined {
        return this.campaigns
            .get(part)
            ?.follower?.campaign.assignment?.release.location.replace(`/cvmfs/${REPOSITORY}`, this.mount);
    }

    private async produce(): Promise<void> {
        const follower = this.campaigns.get("pilot")?.follower;
        await follower?.advance();
        const { folder, release } = follower?.campaign.assignment ?? {};
        if (folder !== undefined) write(join(folder.path, "_release.json"), JSON.stringify(release));
    }

    private async validate(): Promise<Judgement | undefined> {
        const follower = this.campaigns.get("physics")?.follower;
        await follower?.advance();
        const [campaign, software] = [follower?.campaign, this.softwareOf("physics")];
        const { folder, referenceFolder, doubt, release } = campaign?.assignment ?? {};
        if (campaign === undefined || folder === undefined || fs.existsSync(join(folder.path, "ended")))
            return undefined;
        // Its tasks would wait for the path.
        if (!fs.existsSync(`${software}/env.sh`)) return undefined;
        const [tag = "", result = ""] = (await shell(`. ${software}/env.sh; reco`)).split(" ");
        write(join(folder.path, "result"), result);
        write(join(folder.path, "_comparable.sha256"), `${digest("sha256", result)}  result\n`);
        const isPassed =
            doubt === undefined && fs.readFileSync(join(referenceFolder ?? folder.path, "result"), "utf8") === result;
        const summary = {
            passed: isPassed,
            verdict: isPassed ? "agrees" : "differs",
            strays: [],
            failures: [],
            tasks: {},
        };
        const progress = {
            phase: "ended",
            summary,
            failures: [],
            slow: [],
            stages: [],
            tasks: {},
            running: [],
        } as unknown as Progress;
        const isVerdict = follower?.series.findTrial(release?.run)?.folder === folder.path.split("/").at(-1);
        await follower?.advance({ folder: folder.path, campaign, progress });
        write(join(folder.path, "ended"), "");
        return isVerdict ? { tag, isPassed, wasCompared: referenceFolder !== undefined } : undefined;
    }

    /** Builds the tag that the store hands out. As aliBuild does, it takes the lowest revision that has no link to another hash. */
    public async build(fails = false): Promise<string | undefined> {
        if (!this.isUp("store")) return undefined;
        const run = `${BUILD}-20270101-${this.runCount++}-aaaa`;
        const body = JSON.stringify({ run, build: BUILD });
        const headers = { "x-signature": createHmac("sha256", "secret").update(body).digest("hex") };
        const answer = await fetch(`${this.urlOf("store")}tags`, { method: "POST", body, headers });
        const { tag } = answer.ok ? ((await answer.json()) as { tag?: string }) : {};
        if (tag === undefined) return undefined;
        const hash = digest("sha1", `${tag} ${this.recipes}`);
        const nameOf = (revision: number): string => `reco-${tag}-${revision}.${ARCHITECTURE}.tar.gz`;
        const isTaken = (link: string): boolean =>
            fs.lstatSync(link, { throwIfNoEntry: false }) !== undefined && !fs.readlinkSync(link).includes(hash);
        let revision = 1;
        while (isTaken(this.path("store/store/TARS", ARCHITECTURE, "reco", nameOf(revision)))) revision++;
        const [out, version, stored] = [
            this.path("sandbox/out"),
            `${tag}-${revision}`,
            `${hash.slice(0, 2)}/${hash}/${nameOf(revision)}`,
        ];
        const root = this.path("sandbox", ARCHITECTURE, "reco", version);
        write(`${root}/bin/reco`, `#!/bin/sh\necho ${tag} ${this.tags.get(tag)}\n`, 0o755);
        write(`${root}/relocate-me.sh`, "");
        write(
            `${root}/etc/profile.d/init.sh`,
            `export RECO_HASH=${hash} PATH=$WORK_DIR/$ALIBUILD_ARCH_PREFIX/reco/${version}/bin:$PATH\n`,
        );
        write(
            `${root}/etc/modulefiles/reco`,
            `#%Module1.0\nmodule load BASE/1.0\nprepend-path PATH $::env(BASEDIR)/reco/${version}/bin\n`,
        );
        await shell(
            `tar -czf ${write(`${out}/tars/${stored}`, "")} ${ARCHITECTURE}; rm -r ${ARCHITECTURE}`,
            this.path("sandbox"),
        );
        const sha256 = digest("sha256", fs.readFileSync(`${out}/tars/${stored}`));
        write(`${out}/details.json`, JSON.stringify({ requested: ["reco"], tag, tags: { reco: tag } }));
        const result = {
            ...{ build: BUILD, run, architecture: ARCHITECTURE, host: "b1", stage: "publishing", recipes: "" },
            ...{
                startedAt: this.runCount,
                endedAt: this.runCount,
                outcome: fails ? "failed" : "built",
                message: fails ? "a download timed out" : "",
            },
            packages: [{ name: "reco", version: tag, revision: String(revision), hash, reused: false, sha256 }],
            lists: {
                [`TARS/${ARCHITECTURE}/dist-runtime/reco/reco-${version}/${nameOf(revision)}`]: `../../../store/${stored}`,
            },
        };
        write(`${out}/result.json`, JSON.stringify(result));
        fs.renameSync(out, this.path("store/incoming", run));
        await this.store.processRuns();
        await this.store.watcher.saveChanges();
        return tag;
    }

    /** @param path below `/releases/` */
    public async post(path: string): Promise<{ status: number; text: string }> {
        const answer = await fetch(`${this.urlOf("store")}releases/${path}`, {
            method: "POST",
            headers: { authorization: "Bearer token" },
        });
        return { status: answer.status, text: await answer.text() };
    }

    public decide = (action: string, tag: string) => this.post(`${BUILD}/${action}?tag=${tag}`);

    public async readStatus(): Promise<StoreStatus> {
        return (await (await fetch(`${this.urlOf("store")}status.json`)).json()) as StoreStatus;
    }

    /** Lets all parts work until nothing changes any more. */
    public async calm(act = (part: Part): Promise<unknown> => this.act(part)): Promise<void> {
        for (let round = 0, idle = 0; idle < 2; round++) {
            if (round > 60) throw new Error(`the chain does not come to rest:\n${this.log.slice(-20).join("\n")}`);
            const count = this.log.length;
            const outcomes = [];
            for (const part of PARTS) outcomes.push(await act(part));
            outcomes.push(await this.build());
            const isBusy = this.log.length > count || outcomes.some(Boolean);
            idle = isBusy ? 0 : idle + 1;
        }
    }

    public async release(tag: string, result = 1): Promise<void> {
        this.tags.set(tag, result);
        await this.calm();
    }

    public backUp = (part: Part): Promise<string> =>
        shell(`mkdir -p ${part}; rm -rf ${part}.backup; cp -a ${part} ${part}.backup`, this.dir);

    /** @param from @default - it starts empty */
    public async replace(part: Part, from?: "backup"): Promise<void> {
        await this.stop(part);
        await shell(`rm -rf ${part}; ${from === undefined ? ":" : `cp -a ${part}.backup ${part}`}`, this.dir);
        await this.start(part);
    }
}
