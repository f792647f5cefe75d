/** Runs aliBuild with the hooks in `hooks/`, answers their questions about sources, and reads what it has built. */
import { once } from "node:events";
import {
    existsSync,
    lstatSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    readlinkSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { CommandResult } from "../../../programs/service/command";
import { sha256OfFile } from "../../../programs/service/files";
import { messageOf } from "../../../programs/service/process";
import { BuildFailure, lastLines } from "./failure";
import mainHook from "./hooks/main.py";
import publicHook from "./hooks/public.py";
import recipesHook from "./hooks/recipes.py";
import storesHook from "./hooks/stores.py";
import { tarballPath } from "./publish";
import { type Package, packageSchema } from "./runs";
import type { Build } from "./settings";
import type { BuildSources } from "./sources";

const HOOKS = { main: mainHook, public: publicHook, recipes: recipesHook, stores: storesHook };
const RECORD = "packages.jsonl";

/** One line of JSON on each connection. */
type Question = { readonly sources: Record<string, string> } | { readonly copy: string };

/** Finds the cause in the output of aliBuild (1.17): `BUILD FAILED: PACKAGE@VERSION`, or its last error. */
export function findFailure(output: string): { readonly message: string; readonly package?: string } {
    // oxlint-disable-next-line no-control-regex
    const text = output.replace(/\x1b\[[0-9;]*m/g, "");
    const [, name, version = ""] = /BUILD FAILED: ([^@\s]+)@(\S+)/.exec(text) ?? [];
    if (name !== undefined) return { message: `${name} ${version} has failed`, package: name };
    const errors = [...text.matchAll(/\bERROR(?::[^:\n]*:[^:\n]*:\d*)?: *(.+)$/gm)];
    return { message: errors.at(-1)?.[1] ?? (lastLines(text, 3) || "aliBuild has failed without a message") };
}

/** All symbolic links below a folder: path → target. */
function listLinks(dir: string, prefix: string): Record<string, string> {
    const links: Record<string, string> = {};
    for (const name of existsSync(dir) ? readdirSync(dir) : []) {
        const path = join(dir, name);
        const stat = lstatSync(path);
        if (stat.isSymbolicLink()) links[`${prefix}/${name}`] = readlinkSync(path);
        else if (stat.isDirectory()) Object.assign(links, listLinks(path, `${prefix}/${name}`));
    }
    return links;
}

/** The Python interpreter in aliBuild's first line, which has aliBuild's modules. */
function findInterpreter(program: string): string {
    const [firstLine = ""] = existsSync(program) ? readFileSync(program, "utf8").split("\n", 1) : [];
    return /^#!\s*(\/\S*python\S*)\s*$/.exec(firstLine)?.[1] ?? "python3";
}

async function answerHook(socket: Socket, sources: BuildSources): Promise<void> {
    // aliBuild may be stopped while it waits.
    const lines = createInterface(socket).on("error", () => socket.destroy());
    socket.on("error", () => socket.destroy());
    try {
        const [line] = (await once(lines, "line")) as [string];
        const question = JSON.parse(line) as Question;
        const result = await ("copy" in question
            ? sources.provideCopy(question.copy)
            : sources.readRefs(question.sources));
        socket.end(JSON.stringify({ result }));
    } catch (error) {
        socket.end(JSON.stringify({ error: messageOf(error) }));
    }
}

function writeHooks({ patienceSec, publicStores, store }: Build, folder: string, socket: string): void {
    mkdirSync(join(folder, "hooks"));
    for (const [name, text] of Object.entries(HOOKS)) writeFileSync(join(folder, "hooks", `${name}.py`), text);
    const stores = {
        record: RECORD,
        logs: "out/log",
        patience_sec: patienceSec,
        public_stores: publicStores,
        password_file: store.passwordFile,
    };
    writeFileSync(join(folder, "hooks/settings.json"), JSON.stringify({ stores, recipes: { socket_path: socket } }));
}

const listArguments = (build: Build, folder: string): string[] => [
    ...["hooks/main.py", "hooks/settings.json", build.program, "build"],
    ...[
        "-a",
        build.architecture,
        "--force-unknown-architecture",
        "--defaults",
        build.defaults,
        "-j",
        String(build.jobs),
    ],
    // Without --force-tracked, the folder `qa` would count as the sources of a package of that name.
    ...["-c", "recipes", "-w", "sw", "--force-tracked"],
    ...[
        "--remote-store",
        `rsync://${build.store.user}@${build.store.rsync}/packages`,
        "--write-store",
        join(folder, "stage"),
    ],
    ...Object.entries(build.environment).flatMap(([name, value]) => ["-e", `${name}=${value}`]),
    ...build.arguments,
    ...build.packages,
];

/** Also keeps the log of the package that has failed. */
function explainFailure(output: string, folder: string): string {
    const failure = findFailure(output);
    const log = join(folder, "sw", "BUILD", `${failure.package ?? ""}-latest`, "log");
    if (failure.package === undefined || !existsSync(log)) return failure.message;
    const logText = readFileSync(log, "utf8");
    writeFileSync(join(folder, "out", "log", `${failure.package}.log`), logText);
    return `${failure.message}\n${lastLines(logText)}`;
}

/**
 * @param folder has the `recipes`; new packages are left in its `stage`
 * @param run runs a program in that folder
 * @throws {BuildFailure}
 */
export async function runAliBuild(
    build: Build,
    folder: string,
    sources: BuildSources,
    run: (program: string, args: readonly string[]) => Promise<CommandResult>,
): Promise<void> {
    // The path of a task's sandbox is too long for a socket.
    const socketDir = mkdtempSync("/tmp/mesos-builds-");
    const socket = join(socketDir, "socket");
    const server = createServer((connection) => void answerHook(connection, sources)).listen(socket);
    try {
        await once(server, "listening");
        writeHooks(build, folder, socket);
        const { code, text } = await run(findInterpreter(build.program), listArguments(build, folder));
        if (code === "timeout") throw new BuildFailure(`the build took longer than ${build.timeoutSec} s`);
        if (code !== 0) throw new BuildFailure(explainFailure(text, folder));
    } finally {
        server.close();
        rmSync(socketDir, { recursive: true, force: true });
    }
}

export interface BuiltPackages {
    readonly packages: Package[];
    /** Names of those from a public store. */
    readonly imported: string[];
}

/**
 * Reads what the hooks have recorded, and adds the digests of new tarballs.
 * @throws {BuildFailure} for a package that the store would not accept
 */
export async function readPackages(folder: string, architecture: string): Promise<BuiltPackages> {
    const file = join(folder, RECORD);
    const built: BuiltPackages = { packages: [], imported: [] };
    for (const line of existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : []) {
        const { imported, ...pkg } = JSON.parse(line) as Package & { imported: boolean };
        if (!packageSchema.safeParse(pkg).success)
            throw new BuildFailure(
                `${pkg.name} ${pkg.version}: names and versions must be letters, digits, dots, dashes, + and _`,
            );
        const tarball = join(folder, "stage", "TARS", architecture, "store", tarballPath(pkg, architecture));
        built.packages.push(pkg.reused || !existsSync(tarball) ? pkg : { ...pkg, sha256: await sha256OfFile(tarball) });
        if (imported) built.imported.push(pkg.name);
    }
    return built;
}

/** aliBuild's lists of dependencies for the new packages: path → target. */
export function readLists(folder: string, architecture: string): Record<string, string> {
    const top = `TARS/${architecture}`;
    const lists = ["dist", "dist-direct", "dist-runtime"].map((kind) =>
        listLinks(join(folder, "stage", top, kind), `${top}/${kind}`),
    );
    return Object.assign({}, ...lists) as Record<string, string>;
}
