// Dependencies between files that neither imports nor paths in the sources show, for `npm test -- --since`. Every entry gives its reason.
// A path that ends in "/" is a folder.

/** A change to one of these can change the result of any suite. */
export const affectsEverything = [
    { path: "package.json", why: "versions of the npm packages, and the commands" },
    { path: "package-lock.json", why: "versions of the npm packages" },
    { path: ".npmrc", why: "how the npm packages are installed" },
    { path: "tsconfig.json", why: "how sources are read" },
    { path: "jest.config.js", why: "how suites are found and run" },
    { path: "tests/tier.js", why: "how suites are found and run" },
    { path: "tests/workloads.js", why: "how suites get the workloads" },
    { path: "tests/runtime.js", why: "how modules of suites are run" },
    { path: "tests/run.mjs", why: "the runner itself" },
    { path: "tests/runner/", why: "the runner itself" },
    { path: "toolchain/engine.mjs", why: "the engine that runs every stack" },
];

/** Only the tier `check` covers these. */
export const onlyChecked = [
    { path: "tests/bench/", why: "measurements, run by hand" },
    { path: "lab/run-task.py", why: "a tool for people; no suite runs it" },
    { path: "eslint.config.mjs", why: "rules of the linter" },
    { path: ".dependency-cruiser.cjs", why: "rules for imports" },
    { path: ".prettierrc.json", why: "rules of the formatter" },
    { path: "pyproject.toml", why: "rules of the checks of Python" },
    { path: "toolchain/lint/python.mjs", why: "the checks of Python" },
    { path: "toolchain/lint/requirements.txt", why: "the tools that check Python" },
    { path: "toolchain/lint/shell.mjs", why: "the check of shell scripts" },
    { path: "toolchain/lint/shell.txt", why: "the tool that checks shell scripts" },
    { path: ".ci/", why: "calls the test runner; no suite calls it" },
];

/** These files mention paths without depending on them: the caller decides which are used. */
export const namesOnly = [
    { path: "build.mjs", why: "names every entry point; a bundle depends on its own" },
    { path: "toolchain/project.mjs", why: "looks at the age of every source, to bundle anew" },
    { path: "toolchain/command.mjs", why: "runs the verb that its caller names" },
    {
        path: "toolchain/programs.mjs",
        why: "packs all programs for the hosts' repository; `declared` below tells which are installed",
    },
    { path: "tests/unit/toolchain/runner.test.mjs", why: "its paths belong to a made-up repository" },
    { path: "lab/stand-ins.mjs", why: "packs both stand-ins for the hosts' repository; `declared` applies here too" },
];

/** Files that are needed at run time, although the text does not mention them. */
export const needs = [
    { path: "cli/pulumi-mesos.mjs", needs: ["bin/pulumi-mesos.js"], why: "it may run any verb" },
    { path: "cli/demo/project.ts", needs: ["Pulumi.prod.yaml", "bin/plugin/demo.js"], why: "its site and its plugin" },
    { path: "Pulumi.prod.yaml", needs: ["prod/"], why: "its apps, jobs and scripts" },
    { path: "lab/lab.mjs", needs: ["cli/lab/verb.ts", "examples/"], why: "its command line, and what it can run" },
    { path: "lab/hosts.mjs", needs: ["cli/lab/hostVerb.ts"], why: "its command line" },
    { path: "lab/openstack/openstack.mjs", needs: ["cli/lab/openstackVerb.ts"], why: "its command line" },
    {
        path: "tests/driver/scheduler.ts",
        needs: ["programs/driver/", "lab/mesos/"],
        why: "the tier's setup builds both",
    },
    { path: "tests/driver/sandbox.ts", needs: ["lab/mesos/"], why: "the tier's setup builds it" },
    {
        path: "stack/engine/run.ts",
        needs: ["Pulumi.yaml", "bin/index.js", "bin/start.js", "bin/sdk.js", "bin/setup.js", "bin/plugin/"],
        why: "a stack's program and plugin are what Pulumi.yaml names",
    },
    {
        path: "toolchain/engine.mjs",
        needs: ["toolchain/core/", "toolchain/openstack/"],
        why: "the engine and its plugins are built from these Go modules",
    },
    {
        path: "toolchain/languages.mjs",
        needs: ["toolchain/languages/", "toolchain/yaml/"],
        why: "the language hosts are built from these Go modules",
    },
    {
        path: "bin/plugin/provider.js",
        needs: ["ansible-templates/"],
        why: "the plugin runs the role that lies above it",
    },
    {
        path: "tests/unit/docs/docs.test.ts",
        needs: [
            "README.md",
            "CONTRIBUTING.md",
            "CHANGELOG.md",
            "docs/",
            "examples/",
            "lab/README.md",
            "lab/internals.md",
        ],
        why: "it reads every document",
    },
];

/** Suites with real hosts, their helpers and their stack files. */
const onHosts = /^tests\/(e2e|openstack)\/|^lab\/Pulumi\./;
/** Suites and stack files for which the program puts these bundles into its plan, on real or fake hosts. */
const inPlans = /^tests\/(e2e|openstack|engine)\/|(^|\/)Pulumi\.[^/]+\.yaml$/;

/** Programs that a host gets only if its site declares them. A file depends on them if it is in `places` and contains `word`. */
export const declared = [
    {
        word: /\banalysis\b/,
        places: onHosts,
        needs: [
            "bin/programs/mesos-analysis.js",
            "workloads/analysis/program/python/",
            "workloads/analysis/environment.txt",
        ],
        why: "the framework for Dask clusters",
    },
    {
        word: /\bdds\b/,
        places: onHosts,
        needs: ["bin/programs/mesos-dds.js", "workloads/dds/program/dds-submit-mesos.sh"],
        why: "the framework for DDS sessions",
    },
    {
        word: /\b(workQueue|mesos-workqueue)\b/,
        places: onHosts,
        needs: ["bin/programs/mesos-workqueue.js"],
        why: "the framework for Work Queue",
    },
    {
        word: /\b(productions|validations|mesos-campaign)\b/,
        places: onHosts,
        needs: ["bin/programs/mesos-campaign.js"],
        why: "campaigns on Work Queue",
    },
    {
        word: /\b(builders|mesos-builds)\b/,
        places: onHosts,
        needs: ["bin/programs/mesos-builds.js", "workloads/builds/alibuild.txt"],
        why: "release builds",
    },
    {
        word: /-stand-in\b|\bschedulerSource\b/,
        places: onHosts,
        needs: ["bin/lab/marathon-stand-in.js", "bin/lab/metronome-stand-in.js"],
        why: "the lab's hosts run them as Marathon and Metronome",
    },
    {
        word: /\b(discovery|loadBalancer)\b/,
        places: inPlans,
        needs: ["bin/host/discovery.js"],
        why: "it runs beside HAProxy and as name server",
    },
    { word: /\bmonitoring\b/, places: inPlans, needs: ["bin/host/exporter.js"], why: "it runs beside Prometheus" },
    {
        word: /\brelay\b/,
        places: inPlans,
        needs: ["bin/host/relay.js", "programs/driver/mesos-http-driver.jar"],
        why: "a relay's hosts get them",
    },
    { word: /\bfrontPage\b/, places: inPlans, needs: ["bin/host/frontPage.js"], why: "it serves the front page" },
    { word: /\bautoscaler\b/, places: inPlans, needs: ["bin/host/autoscaler.js"], why: "it resizes elastic pools" },
];

/** Is `file` the path of such an entry, or below it? @param {{path: string}} entry */
export const covers = ({ path }, file) => (path.endsWith("/") ? file.startsWith(path) : file === path);
