// Builds the dependency graph of the repository's files from imports, from paths in the sources, and from the tables in dependence.mjs.
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, normalize } from "node:path";
import { build } from "esbuild";
import { bundles } from "../../build.mjs";
import { covers, declared, namesOnly, needs } from "./dependence.mjs";

const isModule = (file) => /\.([cm]?js|ts)$/.test(file);
/** Other files whose paths count. Documents and recordings mention files without using them. */
const isReadForPaths = (file) => /\.(sh|py|ya?ml)$/.test(file);

/**
 * @typedef {object} Module
 * @property {string[]} imports as they are written
 * @property {string} text the source without comments and types
 */

/**
 * Parses every module on its own, so that an import that cannot be resolved is not an error.
 * @returns {Promise<Map<string, Module>>}
 */
export async function readModules(root, files) {
    const options = {
        absWorkingDir: root,
        bundle: true,
        external: ["./*", "../*"],
        format: "esm",
        legalComments: "none",
        logLevel: "silent",
        metafile: true,
        outbase: root,
        outdir: join(root, "out"),
        packages: "external",
        platform: "node",
        write: false,
    };
    let entryPoints = files.filter((file) => isModule(file) && existsSync(join(root, file)));
    for (;;) {
        try {
            const { metafile, outputFiles } = await build({ ...options, entryPoints });
            const texts = new Map(outputFiles.map(({ path, text }) => [path, text]));
            return new Map(
                Object.entries(metafile.outputs).map(([path, { entryPoint, imports }]) => [
                    entryPoint,
                    { imports: imports.map((one) => one.path), text: texts.get(join(root, path)) ?? "" },
                ]),
            );
        } catch (error) {
            // A file with a syntax error is being edited. It counts as changed anyway, so its own imports do not matter.
            const broken = new Set((error.errors ?? []).map(({ location }) => location?.file));
            const others = entryPoints.filter((file) => !broken.has(file));
            if (others.length === entryPoints.length) throw error;
            entryPoints = others;
        }
    }
}

/** Resolves paths as they are written in sources. A folder stands for all files in it. */
class Places {
    /** @param {string[]} files */
    constructor(files) {
        this.files = new Set(files);
        /** @type {Map<string, string[]>} */
        this.folders = new Map();
        for (const file of files) {
            for (let dir = dirname(file); dir !== "."; dir = dirname(dir)) {
                this.folders.set(dir, [...(this.folders.get(dir) ?? []), file]);
            }
        }
    }

    /** @param {string} path relative to the root */
    at(path) {
        const clean = normalize(path).replace(/\/$/, "");
        return this.files.has(clean) ? [clean] : (this.folders.get(clean) ?? []);
    }

    /** Resolves an import, with or without its file extension. */
    imported(from, path) {
        const target = join(dirname(from), path);
        const candidates = [
            target,
            ...["ts", "js", "mjs", "json"].map((ending) => `${target}.${ending}`),
            `${target}/index.ts`,
        ];
        return candidates.filter((file) => this.files.has(file)).slice(0, 1);
    }
}

// join(root, "lab", "hosts.mjs"), join(__dirname, "report", `${name}.events.gz`): the first arguments, the literals, the template.
const joined =
    /\b(?:join|resolve)\(((?:[^()"'`]|\((?:[^()]|\([^()]*\))*\))*?)("[^"\\\n]*"(?:,\s*"[^"\\\n]*")*)(?:,\s*`([^`$]*)\$\{[^}`]*\}([^`$]*)`)?/g;
const besideFile = /^\s*(__dirname|here)\b/;
/** Names for the checkout or a copy of it. Below any other folder, "bin" is probably not the checkout's. */
const inCheckout =
    /^\s*(this\.)?(root|repository|projectDir|copyDir\(\)|process\.cwd\(\)|(join\()?dirname\(fileURLToPath)/i;
// "toolchain/pulumi.mjs", `${root}/lab/hosts`, <rootDir>/tests/x; but not /etc/x.
const slashed = /(?:^|[^\w./@$-]|[}>]\/)((?:\.{1,2}\/)*[\w@-][\w.@-]*(?:\/[\w@-][\w.@-]*)+)(?![\w@-]|\/[\w$*{])/g;
const fileName = /["'`]([\w@-][\w.@-]*\.\w+)["'`]/g;
// stack.tool("report"), "toolchain/tool.mjs", "build", node toolchain/tool.mjs report
const toolName = /\btool(?:\("|\.mjs"?\)?,?\s+"?)([\w-]+)/g;

/**
 * Finds the files of the repository that a source mentions.
 * @param {string} from the file that the text is of
 * @param {Places} places
 */
function findNamed(text, from, places) {
    const beside = dirname(from);
    const found = [];
    for (const [, first, literals, begin = "", end = ""] of text.matchAll(joined)) {
        const path = join(...JSON.parse(`[${literals}]`));
        // This is the checkout's root; the files used below it are mentioned elsewhere.
        if (/^[./]*$/.test(path)) continue;
        if (!besideFile.test(first) && !inCheckout.test(first) && !path.includes("/")) continue;
        const bases = besideFile.test(first) ? [beside] : [beside, "."];
        const named = bases.flatMap((base) => places.at(join(base, path)));
        found.push(...named.filter((file) => basename(file).startsWith(begin) && file.endsWith(end)));
    }
    for (const [, path] of [...text.matchAll(slashed), ...text.matchAll(fileName)]) {
        const clean = path.replace(/\.+$/, "");
        found.push(...places.at(clean), ...places.at(join(beside, clean)));
    }
    for (const [, name] of text.matchAll(toolName)) found.push(...places.at(`cli/${name}/verb.ts`));
    return found;
}

/** Jest keeps snapshots in a folder beside the suite. */
const suiteOf = (snapshot) => join(dirname(dirname(snapshot)), basename(snapshot, ".snap"));

/**
 * @param {string} root
 * @param {string[]} files of the repository, relative to the root; may include deleted files, to find out where they are mentioned
 * @param {{path: string, needs: string[]}[]} [more] further dependencies
 * @returns {Promise<{graph: Map<string, Set<string>>, isInert: (file: string) => boolean}>} the dependencies of every
 * file and bundle, and whether a module contains only types
 */
export async function readGraph(root, files, more = []) {
    const modules = await readModules(root, files);
    const places = new Places([...files, ...Object.keys(bundles)]);
    const graph = new Map();
    const add = (from, targets) => {
        const known = graph.get(from) ?? new Set();
        for (const target of targets) if (target !== from) known.add(target);
        graph.set(from, known);
    };
    const find = (paths) => paths.flatMap((path) => places.at(path));
    for (const file of files) {
        const module = modules.get(file);
        add(file, module?.imports.flatMap((path) => places.imported(file, path)) ?? []);
        const text = module?.text ?? (isReadForPaths(file) ? readText(root, file) : "");
        if (!namesOnly.some((entry) => covers(entry, file))) add(file, findNamed(text, file, places));
        for (const { word, places: where, needs: wanted } of declared) {
            if (where.test(file) && word.test(text)) add(file, find(wanted));
        }
        if (file.endsWith(".snap")) add(suiteOf(file), [file]);
    }
    for (const [bundle, { entry }] of Object.entries(bundles)) add(bundle, [entry, "build.mjs"]);
    for (const one of [...needs, ...more]) add(one.path, find(one.needs));
    const isEmpty = (text) => text.split("\n").every((line) => line === "" || line.startsWith("//"));
    return { graph, isInert: (file) => isEmpty(modules.get(file)?.text ?? "unknown") };
}

/** Reads a file without its comment lines; a deleted file is empty. */
function readText(root, file) {
    try {
        return readFileSync(join(root, file), "utf8").replace(/^\s*#.*$/gm, "");
    } catch {
        return "";
    }
}
