// The table of tiers, the cheapest first.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { explainNoLab, hasCgroupV1 } from "../../lab/machine.mjs";
import { readSettings } from "../../lab/settings.mjs";
import { ensurePackages, javaPackages, missing, which } from "../../toolchain/debian.mjs";
import { ensureGo, goEnvironment } from "../../toolchain/engine.mjs";
import { cacheDir, projectDir } from "../../toolchain/places.mjs";
import { ensureBundle } from "../../toolchain/project.mjs";
import { loadEngineRunner } from "../../toolchain/pulumi.mjs";
import { say } from "../../toolchain/steps.mjs";
import {
    cctoolsPackages,
    ensureCctools7,
    ensureOauth2Proxy,
    ensureSshd,
    explainNoPython36,
    preparePython,
    preparePython36,
    systemPythons,
} from "./conda.mjs";
import { hasRoomForSuite, inLanes } from "./lanes.mjs";
import { isUnderCi } from "./limit.js";
import { prepareBackupVersions } from "./otherDebians.mjs";
import { ensurePromtool } from "./promtool.mjs";
import { ensurePytest, pytestSuites } from "./pytest.mjs";
import { commandSuite, jestSuites, nodeSuites, outcome, withVariables } from "./suites.mjs";
import { inTestLab, LANES, onFreshLab } from "./testLab.mjs";

/**
 * @typedef {import("./suites.mjs").Outcome} Outcome
 * @typedef {import("./suites.mjs").Run} Run
 * @typedef {object} Tier
 * @property {string} what
 * @property {import("./suites.mjs").Part[]} parts run one after the other
 * @property {boolean} [asked] runs only when it is named
 * @property {() => string | undefined} [skip] the reason if it cannot run here
 * @property {(run: Run, work: (variables?: NodeJS.ProcessEnv) => Promise<Outcome>) => Promise<Outcome>} [around] sets up and removes what the suites need
 * @property {number} [niceness] of its programs
 * @property {string} [beside] another tier to run at the same time, once that is set up; the output of this one goes to a log file
 * @property {string} [queue] tiers beside the same one take turns, unless they are in different queues
 */

/** The suites make the lab themselves, where they can. */
async function withoutLab(run, work) {
    if (needsLab() !== undefined) return work();
    await ensureBrowser();
    return inTestLab(run, ({ variables }) => work(variables), LANES - 1);
}

/** One package for all suites, and room for their lab. The script `prepare` would rewrite the bundles while other tiers use them. */
async function withPackage(run, work) {
    await ensureBundle();
    // For gitlab-ci-local.
    await ensurePackages([{ command: "rsync", package: "rsync" }]);
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-packed-"));
    try {
        const isPacked =
            (await run("npx", ["tsc", "-p", "tsconfig.types.json"])) &&
            (await run("npm", ["pack", "--silent", "--ignore-scripts", "--pack-destination", folder]));
        if (!isPacked) return outcome({ failed: ["npm pack"] });
        const packed = { PULUMI_MESOS_E2E_PACKAGE: join(folder, readdirSync(folder)[0]) };
        return await withoutLab(run, (variables) => work({ ...variables, ...packed }));
    } finally {
        rmSync(folder, { recursive: true });
    }
}

/** An idle cloud takes half a processor and 5 GiB of memory, so it is stopped again unless it was running before. */
async function onCloud(run, work) {
    const cloud = (verb, options) => {
        const args = verb === "wipe" ? ["down", "--wipe"] : [verb];
        return run(process.execPath, ["cli/pulumi-mesos.mjs", "lab", "openstack", ...args], options);
    };
    const wasUp = await cloud("status", { isQuiet: true });
    try {
        // What an interrupted run has left in its databases may keep it from starting: then it is made anew.
        const isUp = (await cloud("up")) || ((await cloud("wipe")) && (await cloud("up")));
        return isUp ? await work() : outcome({ failed: ["lab openstack up"] });
    } finally {
        if (!wasUp) await cloud("down");
    }
}

/** Tests skip themselves where a program is missing. Under CI, root can install them all, so that is a failure. */
async function tryToPrepare(tests, prepare) {
    try {
        await prepare();
    } catch (error) {
        if (isUnderCi(process.env) && process.getuid() === 0) throw error;
        say(`${tests} are skipped: ${error.message}`);
    }
}

const ensureBrowser = () =>
    tryToPrepare("the tests with a browser", () =>
        ensurePackages([{ command: "chromium-headless-shell", package: "chromium-headless-shell" }]),
    );

/** The S3 store takes longer to compile than a test may take to start it. */
async function withS3(run, work) {
    if (!(await run(process.execPath, ["toolchain/s3.mjs", "--prepare"])))
        return outcome({ failed: ["toolchain/s3.mjs --prepare"] });
    return work();
}

async function withPrograms(run, work) {
    await ensureBrowser();
    await tryToPrepare("some tests of deliveries", () =>
        ensurePackages([
            { command: "rpmbuild", package: "rpm" },
            { command: "createrepo_c", package: "createrepo-c" },
            { command: "dnf", package: "dnf" },
            { command: "gpg-agent", package: "gnupg" },
            { command: "modulecmd", package: "environment-modules" },
            { command: "rsync", package: "rsync" },
        ]),
    );
    await tryToPrepare("some tests of backups", () =>
        ensurePackages([
            { command: "age", package: "age" },
            { command: "restic", package: "restic" },
            { file: "/usr/lib/openssh/sftp-server", package: "openssh-sftp-server" },
        ]),
    );
    await tryToPrepare("the tests of the load balancer", () =>
        ensurePackages([{ file: "/usr/sbin/haproxy", package: "haproxy" }]),
    );
    await tryToPrepare("the tests of the firewall", () =>
        ensurePackages([
            { file: "/usr/sbin/nft", package: "nftables" },
            { command: "ip", package: "iproute2" },
        ]),
    );
    await tryToPrepare(
        "the tests of logins",
        async () => (process.env.PULUMI_MESOS_OAUTH2_PROXY ??= await ensureOauth2Proxy()),
    );
    await tryToPrepare("the tests of alerts", ensurePromtool);
    await tryToPrepare("some tests of file formats", () =>
        ensurePackages([...javaPackages, { command: "systemd-analyze", package: "systemd" }]),
    );
    await tryToPrepare("the test of a login shell", () => ensurePackages([{ command: "tcsh", package: "tcsh" }]));
    await tryToPrepare(
        "the tests with an SSH server",
        async () => (process.env.PULUMI_MESOS_SSHD ??= await ensureSshd()),
    );
    await tryToPrepare("the tests of campaigns", async () => {
        await ensurePackages([
            ...cctoolsPackages,
            { command: "xrdcp", package: "xrootd-client" },
            { command: "xrootd", package: "xrootd-server" },
            { file: "/usr/sbin/apache2", package: "apache2-bin" },
        ]);
        process.env.PULUMI_MESOS_CCTOOLS7 ??= await ensureCctools7();
    });
    return withS3(run, work);
}

async function withBackupVersions(run, work) {
    await ensurePackages([
        { command: "age", package: "age" },
        { file: "/usr/share/keyrings/debian-archive-keyring.gpg", package: "debian-archive-keyring" },
    ]);
    return withS3(run, async () => work(await prepareBackupVersions()));
}

/** The lab's Mesos runs on this machine itself. */
const driverPackages = [
    ...javaPackages,
    { file: "/usr/lib/x86_64-linux-gnu/libsvn_delta-1.so.1", package: "libsvn1" },
    { file: "/usr/lib/x86_64-linux-gnu/libcurl.so.4", package: "libcurl4" },
    { file: "/usr/lib/x86_64-linux-gnu/sasl2/libcrammd5.so", package: "libsasl2-modules" },
];

async function withDriverPackages(run, work) {
    await ensurePackages(driverPackages);
    return work();
}

function skipDriver() {
    if (process.arch !== "x64") return `the lab's Mesos needs x86-64, this is ${process.arch}`;
    const names = missing(driverPackages).map((want) => want.package);
    return names.length === 0 ? undefined : needsRoot(`to install ${names.join(", ")}`);
}

/** A failed installation fails the tier. @param {import("./suites.mjs").Part} part */
const onPython36 = (part) => ({
    ...part,
    start: async (run, suites) => {
        const env = await preparePython36();
        return part.start((command, args) => run(command, args, { env }), suites);
    },
});

/**
 * Each version counts as one suite. The lock files are tested on all of them. The hosts' code runs on the oldest and the newest, and on
 * those between with `PULUMI_MESOS_RUNS=all`.
 * @param {string} version
 */
const onSystemPython = (version) =>
    commandSuite(`Python ${version}`, async (run) => {
        const runThere = withVariables(run, await preparePython(version));
        const jest = ["jest", "--config", "tests/jest.config.js", "--maxWorkers=4", "--selectProjects", "pythons"];
        const isBetween = systemPythons.slice(1, -1).includes(version);
        if (isBetween && process.env.PULUMI_MESOS_RUNS !== "all") return runThere("npx", jest);
        const { failed } = await pytestSuites().start(runThere);
        return (await runThere("npx", [...jest, "python36"])) && failed.length === 0;
    });

/** Some suites start the command, which must not see the user's stacks. */
async function withBundle(run, work) {
    await ensureBundle();
    return work({
        PULUMI_MESOS_STATE: join(cacheDir(), "test-state"),
        SWC_NATIVE_BINDING_CACHE: join(cacheDir(), "swc"),
    });
}

/** The engine and its plugins take longer to compile than a test waits for `up`. */
async function withEngine(run, work) {
    const { preparePulumi } = await loadEngineRunner();
    await preparePulumi();
    return work();
}

const workflowDir = join(projectDir, ".github", "workflows");
const workflows = readdirSync(workflowDir).map((name) => join(workflowDir, name));

const runGo = async (run, args) => run(await ensureGo({ log: say }), args, { env: goEnvironment() });

const needsLinux = () => (process.platform === "linux" ? undefined : `needs Linux, this is ${process.platform}`);
const needsRoot = (why) => needsLinux() ?? (process.getuid() === 0 ? undefined : `needs root, ${why}`);

function needsLab() {
    const reason = explainNoLab(readSettings().dir);
    return reason && `the lab ${reason}`;
}

/** The long tiers on hosts test limits and images of tasks, too. */
const needsLimits = () =>
    needsLab() ?? (hasCgroupV1() ? undefined : "the lab's Mesos needs cgroup v1 for these suites");

/** @param {string} name of a folder in tests/ @param {number} [workers] suites on hosts share them, so the default is one */
const folderSuites = (name, workers = 1, only = undefined) =>
    jestSuites({ config: "tests/jest.config.js", args: [`--selectProjects=${name}`, `--maxWorkers=${workers}`], only });

const SLOW_JOURNEYS = [
    "tls",
    "builds",
    "services",
    "workqueue",
    "renewal",
    "hostLosses",
    "availability",
    "servers",
    "lostState",
    "lostMasters",
    "analysis",
    "mixedSystems",
    "powerCuts",
    "lostData",
    "weeks",
    "monitoring",
    "onCall",
    "delivery",
    "reboot",
    "outages",
    "sharing",
];

/** For tiers without tight time limits: they take only the processor time that others leave. */
const PATIENT = 19;

/** @type {Record<string, Tier>} */
export const tiers = {
    check: {
        what: "types, lint, format, generated files",
        parts: [commandSuite("npm run check", (run) => run("npm", ["run", "-s", "check"]))],
        beside: "e2e",
        niceness: PATIENT,
    },
    fast: {
        what: "unit, golden, graph and contract tests",
        parts: [
            jestSuites({
                config: "jest.config.js",
                args: ["--silent", `--cacheDirectory=${join(cacheDir(), "jest")}`],
            }),
        ],
        around: withBundle,
    },
    processes: {
        what: "what talks to other programs: a browser, GitLab's runner, an S3 store, OpenSSL, Work Queue",
        parts: [folderSuites("processes", 3)],
        around: withPrograms,
    },
    driver: {
        what: "the Java scheduler driver and generated settings against the lab's Mesos, no hosts",
        skip: skipDriver,
        parts: [folderSuites("driver", 3)],
        around: withDriverPackages,
        // Its suites mostly wait for Mesos, so it goes first.
        beside: "processes",
    },
    python36: {
        what: "the hosts' Python on version 3.6, which EL 8 has, and on this machine's",
        skip: () => needsLinux() ?? explainNoPython36(),
        parts: [
            ...[
                pytestSuites(),
                nodeSuites("tests/toolchain/scripts", "ansible-templates/library"),
                folderSuites("python36", 3),
            ].map(onPython36),
            pytestSuites({ findPython: ensurePytest, args: ["-m", "not real"] }),
        ],
        around: withPrograms,
        beside: "processes",
    },
    toolchain: {
        what: "the scripts of toolchain, lab and test runner; the engine's parts that are ours, in Go; the workflow files",
        skip: () => (process.env.PULUMI_MESOS_ENGINE === "installed" ? "an installed engine is used" : undefined),
        parts: [
            nodeSuites("tests/toolchain/scripts"),
            commandSuite("go test toolchain/core", (run) =>
                runGo(run, ["-C", "toolchain/core", "test", "-count=1", "./..."]),
            ),
            commandSuite("actionlint", (run) =>
                runGo(run, ["-C", "toolchain/lint", "tool", "actionlint", ...workflows]),
            ),
        ],
        around: withBundle,
        // At normal priority: the search for Pulumi's release waits only 1.5 s for its server.
        beside: "e2e",
    },
    engine: {
        what: "the real Pulumi engine and plugin, no hosts",
        skip: needsLinux,
        parts: [folderSuites("engine", 2)],
        around: withEngine,
        beside: "e2e",
        niceness: PATIENT,
    },
    e2e: {
        what: "a site's whole life on real hosts",
        skip: needsLab,
        parts: [folderSuites("e2e")],
        around: onFreshLab,
    },
    pythons: {
        what: "the lock files and the hosts' Python on the version of each supported system",
        asked: true,
        skip: () => needsLinux() ?? (which("micromamba") ? undefined : "needs micromamba"),
        parts: systemPythons.map(onSystemPython),
        around: withPrograms,
    },
    "backup-versions": {
        what: "the hosts' backups with Debian 13's restic and boto3, and Debian 11's restic",
        asked: true,
        skip: () => (which("apt-get") ? undefined : "needs apt, to fetch Debian's packages"),
        parts: [
            pytestSuites({ only: "tests/python36/programs/backup", findPython: ensurePytest }),
            folderSuites("python36", 4, "tests/python36/programs/backup/"),
        ],
        around: withBackupVersions,
    },
    "engine-long": {
        what: "disasters, rare changes and large sites on the real engine, no hosts",
        asked: true,
        skip: needsLinux,
        parts: [folderSuites("engine-long", 3)],
        around: withEngine,
    },
    long: {
        what: "disasters, rare changes and frameworks of our own on real hosts",
        asked: true,
        skip: needsLimits,
        parts: [
            inLanes(folderSuites("long"), {
                count: LANES - 1,
                hasRoom: hasRoomForSuite,
                around: onFreshLab,
                large: ["modelLosses", "modelSite"],
                slow: SLOW_JOURNEYS,
            }),
        ],
        around: async (run, work) => {
            await ensureBrowser();
            await ensurePackages(["age", "restic", "tcpdump"].map((name) => ({ command: name, package: name })));
            return withEngine(run, () => withS3(run, work));
        },
    },
    openstack: {
        what: "a hybrid site's whole life on a real OpenStack",
        asked: true,
        skip: needsLimits,
        parts: [inLanes(folderSuites("openstack"), { count: 1, around: onCloud })],
        beside: "long",
        queue: "cloud",
    },
    package: {
        what: "installed from a package and from Git: a laptop behind a bastion, and pipelines",
        asked: true,
        skip: needsLinux,
        parts: [inLanes(folderSuites("package"), { count: 1, around: withPackage })],
        beside: "long",
    },
    "openstack-long": {
        what: "disasters and rare changes of virtual machines",
        asked: true,
        skip: needsLimits,
        parts: [inLanes(folderSuites("openstack-long"), { count: 1, around: onCloud })],
        beside: "long",
        queue: "cloud",
    },
};
