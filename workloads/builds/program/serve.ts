/** The store's servers: rsync for packages, git for sources, and HTTP for pages and packages. */
import { type ChildProcess, spawn } from "node:child_process";
import { lstatSync, readdirSync } from "node:fs";
import type { Server } from "node:http";
import { join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import { startPage } from "../../../programs/pages/server";
import { type HttpContext, PLAIN_TEXT, readPath, type Routes } from "../../../programs/service/routes";
import { sendFile } from "../../../programs/service/sendFile";
import { answerJson, statusRoutes } from "../../../programs/service/statusServer";
import { hasToken } from "../../../programs/service/token";
import { hideOutput, mayRead, refuseReader, writeRsyncConfig } from "./access";
import { builderRoutes } from "./builderRequests";
import { releaseRoutes } from "./chain/requests";
import { putText } from "./delivery/files";
import { gitRoutes } from "./gitRoutes";
import { answerStorePath } from "./httpStore";
import { launcherRoutes } from "./launcher/requests";
import { gitHome, servedDir } from "./mirror";
import { abridgeStatus } from "./outcomes";
import packScript from "./pack.sh";
import { type FailedTag, formatRunPage, formatStoreMetrics, formatStorePage } from "./report";
import type { RunRecord } from "./runs";
import type { StoreConfig } from "./settings";
import type { Store, StoreStatus } from "./store";

/** Paths of all files below a folder; links are ignored. */
function listFiles(dir: string, prefix = ""): string[] {
    const entries = lstatSync(dir, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(dir) : [];
    return entries.sort().flatMap((name) => {
        const stat = lstatSync(join(dir, name), { throwIfNoEntry: false });
        if (stat?.isDirectory() === true) return listFiles(join(dir, name), `${prefix}${name}/`);
        return stat?.isFile() === true ? [`${prefix}${name}`] : [];
    });
}

const isReader = (c: HttpContext, { config, tokenFile, watcher }: Store): boolean =>
    mayRead(
        c,
        config,
        Object.keys(config.deliveries ?? {}).flatMap((name) => watcher.findKeyFile(`delivery-${name}`) ?? []),
    ) ||
    c.var.person !== undefined ||
    hasToken(c, tokenFile);

function readStatus(c: HttpContext, store: Store): StoreStatus {
    const status = store.status();
    return isReader(c, store) ? status : { ...status, runs: status.runs.map(hideOutput) };
}

function findFailedTag({ build, run }: RunRecord, { ledger, decisions }: Store): FailedTag | undefined {
    const record = ledger.tagsOf(build).find(({ failedRun }) => failedRun === run);
    return record && { ...record, isOpen: decisions.describeState({ build, tag: record.tag }) === run };
}

/** `/results/RUN/`, `/results/RUN/run.json` or `/results/RUN/log/FILE` */
function answerResult(c: HttpContext, store: Store): Response | Promise<Response> {
    const [, , name = "", ...rest] = readPath(c).split("/");
    const run = store.findRun(name);
    if (run === undefined) return c.notFound();
    const [file, isAdmitted] = [rest.join("/"), isReader(c, store)];
    if (file === "run.json") return answerJson(isAdmitted ? run : hideOutput(run));
    if (!isAdmitted) return refuseReader(c);
    const folder = store.folderOf(run);
    const files = listFiles(folder).filter((entry) => entry.startsWith("log/"));
    if (file === "") return c.html(formatRunPage(run, files, store.ledger.find(name), findFailedTag(run, store)));
    // Only listed files are sent, so no path leads out of the folder.
    return files.includes(file) ? sendFile(c, join(folder, file), PLAIN_TEXT) : c.notFound();
}

const storeRoutes = (store: Store): Routes =>
    statusRoutes({
        page: (c) => formatStorePage(readStatus(c, store)),
        status: (c) =>
            c.req.query("brief") === undefined ? readStatus(c, store) : abridgeStatus(readStatus(c, store)),
        metrics: () => formatStoreMetrics(store.status()),
        health: () => "keeps",
    })
        .route("/", builderRoutes(store))
        .route("/git", gitRoutes(store.config))
        .route("/releases", releaseRoutes(store))
        .route("/launcher", launcherRoutes(store))
        .get("/store/*", (c) => (isReader(c, store) ? answerStorePath(c, store.pathTo("store")) : refuseReader(c)))
        .get("/results/*", (c) => answerResult(c, store));

export const startPageServer = (port: number, store: Store): Promise<Server> =>
    startPage({ port }, storeRoutes(store), {
        // By default, the store has 256 MiB, which it shares with rsync and git.
        limits: { unsentBytes: 16 * 1024 * 1024 },
        // A request names each ref that the builder wants.
        uploadPath: "/git/*",
        tokenFile: () => store.tokenFile,
        headers: { "WWW-Authenticate": 'Basic realm="releases"' },
    });

export function gitDaemonArguments(config: StoreConfig): string[] {
    const served = servedDir(config);
    return ["--reuseaddr", `--port=${config.ports.git}`, "--export-all", `--base-path=${served}`, served];
}

/** Git takes the hook only from its user's own settings. The others halve the memory for a clone. @returns its HOME */
function prepareGitHome({ dir }: StoreConfig): string {
    const [home, hook] = [gitHome({ dir }), join(dir, "mirror", ".pack.sh")];
    const settings = [
        `[uploadpack] packObjectsHook = ${JSON.stringify(`sh ${quoteForShell(hook)}`)}`,
        "[core] deltaBaseCacheLimit = 8m",
        "[core] bigFileThreshold = 8m",
        "[pack] threads = 1",
        "[pack] window = 0",
    ];
    putText(hook, packScript);
    putText(join(home, ".gitconfig"), `${settings.join("\n")}\n`);
    return home;
}

/**
 * Starts the servers for packages and sources.
 * @param onEnd called when one of them ends
 */
export function startFileServers(config: StoreConfig, onEnd: (message: string) => void): ChildProcess[] {
    const rsyncConfig = writeRsyncConfig(config);
    const servers: [string, string[]][] = [
        ["rsync", ["--daemon", "--no-detach", `--config=${rsyncConfig}`, "--log-file=/dev/null"]],
        ["git", ["daemon", ...gitDaemonArguments(config)]],
    ];
    const env = { ...process.env, HOME: prepareGitHome(config) };
    return servers.map(([program, args]) => {
        const child = spawn(program, args, { env, stdio: ["ignore", "inherit", "inherit"] });
        child.once("error", ({ message }) => onEnd(`${program}: ${message}`));
        child.once("exit", (code, signal) => onEnd(`${program} has ended (${code ?? signal})`));
        return child;
    });
}
