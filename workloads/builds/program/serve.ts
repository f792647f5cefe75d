/** The store's servers: rsync for packages, git for sources, and HTTP for pages and packages. */
import { type ChildProcess, spawn } from "node:child_process";
import { lstatSync, readdirSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import { startPage } from "../../../programs/pages/server";
import { type HttpContext, PLAIN_TEXT, readPath, type Routes } from "../../../programs/service/routes";
import { sendFile } from "../../../programs/service/sendFile";
import { answerJson, statusRoutes } from "../../../programs/service/statusServer";
import { builderRoutes } from "./builderRequests";
import { releaseRoutes } from "./chain/requests";
import { putText } from "./delivery/files";
import { answerStorePath } from "./httpStore";
import { launcherRoutes } from "./launcher/requests";
import { servedDir } from "./mirror";
import { abridgeStatus } from "./outcomes";
import packScript from "./pack.sh";
import { formatRunPage, formatStoreMetrics, formatStorePage } from "./report";
import { CHECK_LOGIN, type StoreConfig } from "./settings";
import { CHECK_UPLOADS, type Store } from "./store";

const formatUploadModule = (name: string, path: string, user: string, secretsFile: string): string => `[${name}]
path = ${path}
read only = no
write only = yes
auth users = ${user}
secrets file = ${secretsFile}
munge symlinks = yes
incoming chmod = u+rwX
refuse options = delete links hard-links devices specials
`;

/**
 * Everybody can read the store. With the password, builders can write to `incoming`, but not read from it.
 * @param isRoot whether this process runs as root: rsync would otherwise change to the user nobody, who cannot write
 */
const formatRsyncConfig = (
    { dir, ports, user, secretsFile }: StoreConfig,
    isRoot = process.getuid?.() === 0,
): string => `port = ${ports.rsync}
use chroot = no
${isRoot ? "uid = root\ngid = root\n" : ""}list = no
max connections = 100
lock file = ${dir}/rsyncd.lock

[store]
path = ${dir}/store
read only = yes
munge symlinks = no

${formatUploadModule("incoming", `${dir}/incoming`, user, secretsFile)}
${formatUploadModule(CHECK_LOGIN.module, `${dir}/${CHECK_UPLOADS}`, CHECK_LOGIN.user, secretsFile)}`;

/** Paths of all files below a folder; links are ignored. */
function listFiles(dir: string, prefix = ""): string[] {
    const entries = lstatSync(dir, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(dir) : [];
    return entries.sort().flatMap((name) => {
        const stat = lstatSync(join(dir, name), { throwIfNoEntry: false });
        if (stat?.isDirectory() === true) return listFiles(join(dir, name), `${prefix}${name}/`);
        return stat?.isFile() === true ? [`${prefix}${name}`] : [];
    });
}

/** `/results/RUN/`, `/results/RUN/run.json` or `/results/RUN/log/FILE` */
function answerResult(c: HttpContext, store: Store): Response | Promise<Response> {
    const [, , name = "", ...rest] = readPath(c).split("/");
    const run = store.findRun(name);
    if (run === undefined) return c.notFound();
    const folder = store.folderOf(run);
    const file = rest.join("/");
    if (file === "run.json") return answerJson(run);
    const files = listFiles(folder).filter((entry) => entry.startsWith("log/"));
    if (file === "") return c.html(formatRunPage(run, files, store.ledger.find(name)));
    // Only listed files are sent, so no path leads out of the folder.
    return files.includes(file) ? sendFile(c, join(folder, file), PLAIN_TEXT) : c.notFound();
}

const storeRoutes = (store: Store): Routes =>
    statusRoutes({
        page: () => formatStorePage(store.status()),
        status: (c) => (c.req.query("brief") === undefined ? store.status() : abridgeStatus(store.status())),
        metrics: () => formatStoreMetrics(store.status()),
        health: () => "keeps",
    })
        .route("/", builderRoutes(store))
        .route("/releases", releaseRoutes(store))
        .route("/launcher", launcherRoutes(store))
        .get("/store/*", (c) => answerStorePath(c, store.pathTo("store")))
        .get("/results/*", (c) => answerResult(c, store));

export const startPageServer = (port: number, store: Store): Promise<Server> =>
    startPage({ port }, storeRoutes(store), {
        tokenFile: () => store.tokenFile,
        headers: { "WWW-Authenticate": 'Basic realm="releases"' },
    });

export function gitDaemonArguments(config: StoreConfig): string[] {
    const served = servedDir(config);
    return ["--reuseaddr", `--port=${config.ports.git}`, "--export-all", `--base-path=${served}`, served];
}

/** Git takes the hook only from its user's own settings. The others halve the memory for a clone. @returns its HOME */
function prepareGitHome({ dir }: StoreConfig): string {
    const [home, hook] = [join(dir, "mirror", ".daemon"), join(dir, "mirror", ".pack.sh")];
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
    const rsyncConfig = join(config.dir, "rsyncd.conf");
    writeFileSync(rsyncConfig, formatRsyncConfig(config));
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
