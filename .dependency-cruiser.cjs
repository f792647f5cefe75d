/** Rules for imports, which `npm run lint` checks. CONTRIBUTING.md describes the folders. */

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
    "common",
];

/** Entry points, and what only development needs. */
const outside = ["api\\.ts", "index\\.ts", "plugin\\.ts", "lab/", "tests/", "toolchain/"];

const anyOf = (paths) => `^(${paths.join("|")})`;
const folders = (names) => names.map((name) => `${name}/`);

const direction = layers.map((folder, index) => ({
    name: `direction-${folder}`,
    comment: `${folder}/ may import only from folders below it: ${layers.join(" → ")}.`,
    from: { path: `^${folder}/.*\\.ts$` },
    to: { path: anyOf([...folders(layers.slice(0, index)), ...outside]) },
}));

/** The same within operations/. */
const operations = ["frontPage", "pipeline", "report", "autoscale", "reboot", "work", "diagnose", "observe", "rescue"];

const rules = [
    ...direction,
    ...operations.map((folder, index) => ({
        name: `direction-operations-${folder}`,
        comment: `An operation may import only from those after it: ${operations.join(" → ")}.`,
        from: { path: `^operations/${folder}/` },
        to: { path: "^operations/", pathNot: `^operations/(${operations.slice(index).join("|")})/` },
    })),
    {
        name: "separate-verbs",
        comment:
            "No verb imports another. What they share is in operations/ or stack/, or directly in cli/ if it parses or prints.",
        from: { path: "^cli/([^/]+)/" },
        to: { path: "^cli/[^/]+/", pathNot: "^cli/$1/" },
    },
    {
        name: "shared-by-verbs",
        comment: "Only the tree knows the verbs.",
        from: { path: "^cli/[^/]+$", pathNot: "^cli/(tree|verb)\\.ts$" },
        to: { path: "^cli/[^/]+/" },
    },
    {
        name: "no-cycles",
        comment: "Modules must not need each other, not even for types. Only a verb may load its code with import().",
        from: {},
        to: { circular: true, viaOnly: { dependencyTypesNot: ["dynamic-import"] } },
    },
    {
        name: "settings-only",
        comment: "site/ knows what a program can be told, not how it works.",
        from: { path: "^site/" },
        to: { path: "^programs/", pathNot: "/settings\\.ts$" },
    },
    {
        name: "host-programs",
        comment: "A workload's program runs on hosts: it may import only from programs/, clients/ and common/.",
        from: { path: "^workloads/([^/]+)/program/" },
        to: { path: anyOf(folders(layers.slice(0, layers.indexOf("programs")))), pathNot: "^workloads/$1/program/" },
    },
    {
        name: "separate-workloads",
        comment:
            "A workload can be removed without touching another. Only campaigns need others: Work Queue, and builds for their releases.",
        from: { path: "^workloads/([^/]+)/", pathNot: "^workloads/campaigns/" },
        to: { path: "^workloads/", pathNot: "^workloads/$1/" },
    },
    {
        name: "unnamed-workloads",
        comment: "Verbs know the registry, not the workloads in it. `build` belongs to release builds.",
        from: { path: "^(cli|operations|stack)/", pathNot: "^cli/build/" },
        to: { path: "^workloads/[^/]+/" },
    },
];

module.exports = {
    forbidden: rules.map((rule) => ({ ...rule, severity: "error" })),
    options: {
        doNotFollow: { path: "node_modules" },
        tsPreCompilationDeps: true,
        tsConfig: { fileName: "tsconfig.json" },
    },
};
