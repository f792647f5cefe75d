// Programs for tests, most from conda-forge: the Pythons that hosts may have, CCTools 7, oauth2-proxy, and an SSH server that installs no service.
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { which } from "../../toolchain/debian.mjs";
import { ensureGo, goEnvironment } from "../../toolchain/engine.mjs";
import { withLock } from "../../toolchain/lock.mjs";
import { cacheDir, digest, projectDir } from "../../toolchain/places.mjs";
import { run, say, step } from "../../toolchain/steps.mjs";
import { pytestRequirements } from "./pytest.mjs";

/**
 * @param {string} name
 * @param {{texts: string[], files?: string[]}} inputs when they change, the folder is made anew
 * @param {(dir: string) => Promise<unknown>} install
 * @returns {Promise<string>} the folder of its programs
 */
export async function ensureInstalled(name, inputs, install) {
    const dir = join(cacheDir(), name, digest(inputs));
    const ready = join(dir, ".ready");
    const work = async () => {
        if (existsSync(ready)) return;
        rmSync(dir, { recursive: true, force: true });
        await step(`${name} for the tests`, () => install(dir), { log: say });
        writeFileSync(ready, "");
    };
    await withLock(join(cacheDir(), "locks", name), work, { log: say });
    return join(dir, "bin");
}

/** @param {string} dir @param {string[]} packages */
const createWithConda = (dir, packages) =>
    run("micromamba", ["create", "-q", "-y", "-p", dir, "-c", "conda-forge", ...packages]);

/** @returns {Promise<string>} the path of sshd */
export async function ensureSshd() {
    const packages = ["openssh=10.5p1"];
    return (
        which("sshd") ??
        join(await ensureInstalled("sshd", { texts: packages }, (dir) => createWithConda(dir, packages)), "sshd")
    );
}

/** conda-forge's is too old, so Go compiles it. @returns {Promise<string>} the path of oauth2-proxy */
export async function ensureOauth2Proxy() {
    const [module, version] = ["github.com/oauth2-proxy/oauth2-proxy/v7", "v7.15.6"];
    const bin = await ensureInstalled("oauth2-proxy", { texts: [version] }, async (dir) => {
        const flags = `-s -w -X ${module}/pkg/version.VERSION=${version}`;
        const env = { ...goEnvironment(), GOBIN: join(dir, "bin") };
        await run(await ensureGo({ log: say }), ["install", "-ldflags", flags, `${module}@${version}`], { env });
    });
    return join(bin, "oauth2-proxy");
}

/** Debian's own version, which tests use beside CCTools 7. */
export const cctoolsPackages = [
    { command: "work_queue_worker", package: "coop-computing-tools" },
    { file: "/var/lib/dpkg/info/python3-workqueue.list", package: "python3-workqueue" },
];

/** @returns {Promise<string>} the folder with the programs of CCTools 7, and with the Python that has its library */
export function ensureCctools7() {
    const packages = ["ndcctools=7.16.4", "python=3.11"];
    return ensureInstalled("cctools7", { texts: packages }, (dir) => createWithConda(dir, packages));
}

/** @returns {string | undefined} why this machine cannot have Python 3.6 */
export const explainNoPython36 = () =>
    (which("micromamba") ?? which("python3.6")) ? undefined : "needs micromamba or python3.6 on the PATH";

/** @returns {Promise<NodeJS.ProcessEnv>} an environment whose `python3` is 3.6, with ASCII as its default encoding */
export async function preparePython36() {
    const packages = ["python=3.6.15", "pip=21.3.1"];
    const requirements = join(projectDir, "tests", "runner", "python36.txt");
    const files = [requirements, pytestRequirements];
    const bin = await ensureInstalled("python36", { texts: packages, files }, async (dir) => {
        const base = which("micromamba") && join(dir, "conda");
        if (base) await createWithConda(base, packages);
        // Its own folder keeps conda's other programs, such as an old openssl, off the PATH.
        await run(base ? join(base, "bin", "python3") : "python3.6", ["-m", "venv", dir]);
        const pip = ["-m", "pip", "install", "--disable-pip-version-check", "--no-deps"];
        // The pip of a new environment is too old for these wheels.
        await run(join(dir, "bin", "python3"), [...pip, "pip==21.3.1"]);
        await run(join(dir, "bin", "python3"), [...pip, "-r", requirements, "-r", pytestRequirements]);
    });
    return { ...process.env, PATH: `${bin}${delimiter}${process.env.PATH}`, LC_ALL: "C", PULUMI_MESOS_PYTHON36: bin };
}

/** Of Ubuntu 20.04, EL 9, Ubuntu 22.04, Debian 12, Ubuntu 24.04 and EL 10, and Debian 13. */
export const systemPythons = ["3.8", "3.9", "3.10", "3.11", "3.12", "3.13"];

/**
 * @param {string} version
 * @returns {Promise<NodeJS.ProcessEnv>} variables that make it `python3`, with pytest, and aliBuild from the hosts' lock file
 */
export async function preparePython(version) {
    const packages = [`python=${version}`];
    const lockFile = join(projectDir, "workloads", "builds", "alibuild.txt");
    const files = [lockFile, pytestRequirements];
    const bin = await ensureInstalled(`python${version}`, { texts: packages, files }, async (dir) => {
        await createWithConda(join(dir, "conda"), packages);
        await run(join(dir, "conda", "bin", "python3"), ["-m", "venv", dir]);
        // One at a time: pip wants hashes for all packages of a call, or for none.
        for (const file of files)
            await run(join(dir, "bin", "pip"), ["install", "--only-binary", ":all:", "--no-deps", "-r", file]);
    });
    return { PATH: `${bin}${delimiter}${process.env.PATH}`, PULUMI_MESOS_SYSTEM_PYTHON: bin };
}
