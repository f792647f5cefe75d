// Who may import what, for `npm run lint`. CONTRIBUTING.md describes the folders.
// @ts-check

/** @typedef {{path: string, pathNot?: string}} Paths regular expressions; in `to`, $1 is the first group of `from` */

/** From the top down: a folder may import from those after it. */
const layers = [
    "cli",
    "operations",
    "stack",
    "workloads",
    "components",
    "policy",
    "provider",
    "site",
    "programs",
    "clients",
    "definitions",
    "common",
];

/** Entry points, and what only development needs. */
const outside = ["api\\.ts", "index\\.ts", "plugin\\.ts", "lab/", "tests/", "toolchain/"];

/** @param {string[]} paths */
const anyOf = (paths) => `^(${paths.join("|")})`;
/** @param {string[]} names */
const folders = (names) => names.map((name) => `${name}/`);

const direction = layers.map((folder, index) => ({
    comment: `${folder}/ may import only from folders below it: ${layers.join(" → ")}.`,
    from: { path: `^${folder}/.*\\.ts$` },
    to: { path: anyOf([...folders(layers.slice(0, index)), ...outside]) },
}));

/** The same within operations/. */
const operations = [
    "frontPage",
    "pipeline",
    "report",
    "autoscale",
    "reboot",
    "work",
    "diagnose",
    "observe",
    "restore",
    "adopt",
    "backup",
    "rescue",
];

/** @type {{comment: string, from: Paths, to: Paths}[]} */
const forbidden = [
    ...direction,
    ...operations.map((folder, index) => ({
        comment: `An operation may import only from those after it: ${operations.join(" → ")}.`,
        from: { path: `^operations/${folder}/` },
        to: { path: "^operations/", pathNot: `^operations/(${operations.slice(index).join("|")})/` },
    })),
    {
        comment:
            "No verb imports another. What they share is in operations/ or stack/, or directly in cli/ if it parses or prints.",
        from: { path: "^cli/([^/]+)/" },
        to: { path: "^cli/[^/]+/", pathNot: "^cli/$1/" },
    },
    {
        comment:
            "Of the files directly in cli/, only tree.ts, verb.ts and generate.ts may import from a verb's folder.",
        from: { path: "^cli/[^/]+$", pathNot: "^cli/(generate|tree|verb)\\.ts$" },
        to: { path: "^cli/[^/]+/" },
    },
    {
        comment: "site/ may import only a program's settings.ts, not its implementation.",
        from: { path: "^site/" },
        to: { path: "^programs/", pathNot: "/settings\\.ts$" },
    },
    {
        comment:
            "A workload's program runs on hosts: it may import only from programs/, clients/, definitions/ and common/.",
        from: { path: "^workloads/([^/]+)/program/" },
        to: { path: anyOf(folders(layers.slice(0, layers.indexOf("programs")))), pathNot: "^workloads/$1/program/" },
    },
    {
        comment:
            "A workload can be removed without touching another. Only campaigns need others: Work Queue, and builds for their releases.",
        from: { path: "^workloads/([^/]+)/", pathNot: "^workloads/campaigns/" },
        to: { path: "^workloads/", pathNot: "^workloads/$1/" },
    },
    {
        comment:
            "cli/, operations/ and stack/ may import the registry of workloads, but no single workload. cli/build/ is exempt: it belongs to release builds.",
        from: { path: "^(cli|operations|stack)/", pathNot: "^cli/build/" },
        to: { path: "^workloads/[^/]+/" },
    },
];

/**
 * @param {string} file
 * @param {Paths} paths
 */
function match(file, { path, pathNot }, group = "") {
    const find = (/** @type {string} */ pattern) => file.match(pattern.replace("$1", group));
    return pathNot !== undefined && find(pathNot) ? null : find(path);
}

/**
 * Both paths start at the project's folder.
 * @param {string} file
 * @returns {(imported: string) => string[]} the rules that an import in this file breaks
 */
export function checkImportsOf(file) {
    const applying = forbidden.flatMap(({ comment, from, to }) => {
        const found = match(file, from);
        return found ? [{ comment, to, group: found[1] }] : [];
    });
    return (imported) => applying.filter(({ to, group }) => match(imported, to, group)).map(({ comment }) => comment);
}
