// The wheels of the workloads' Python environments, on the lab's package server. Hosts find them through /etc/pip.conf.
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { withLock } from "../toolchain/lock.mjs";
import { cacheDir, digest, projectDir } from "../toolchain/places.mjs";
import { ensureVenv } from "../toolchain/python.mjs";
import { run, say, step } from "../toolchain/steps.mjs";

/** That of Debian 12, whatever this machine has. */
const HOST_PYTHON = "3.11";

/** @returns {Promise<string>} the folder in the cache */
async function downloadWheels({ name, title, lockFile }, log) {
    const requirements = join(projectDir, lockFile);
    const dir = join(cacheDir(), "wheels", `${name}-${digest({ files: [requirements] })}`);
    if (existsSync(dir)) return dir;
    const pip = join(await ensureVenv("pip", ["--no-index", "pip"], { what: "pip", log }), "bin", "pip");
    const download = async () => {
        if (existsSync(dir)) return;
        rmSync(`${dir}.part`, { recursive: true, force: true });
        const locked = [
            "--python-version",
            HOST_PYTHON,
            "--only-binary",
            ":all:",
            "--no-deps",
            "--require-hashes",
            "-r",
            requirements,
        ];
        await run(pip, ["download", "--disable-pip-version-check", "--dest", `${dir}.part`, ...locked], {
            logFile: join(cacheDir(), "logs", `${name}-wheels.log`),
            label: "pip download",
        });
        renameSync(`${dir}.part`, dir);
    };
    mkdirSync(join(cacheDir(), "wheels"), { recursive: true });
    await withLock(`${dir}.lock`, () => step(`${title}: wheels`, download, { log }), { log });
    return dir;
}

/** @param {import("../toolchain/workloads.mjs").Environment[]} environments */
export async function offerWheels({ repository }, environments, { log = say } = {}) {
    const served = join(repository, "wheels");
    mkdirSync(served, { recursive: true });
    for (const environment of environments) {
        const dir = await downloadWheels(environment, log);
        for (const name of readdirSync(dir).filter((wheel) => !existsSync(join(served, wheel)))) {
            copyFileSync(join(dir, name), join(served, ".part"));
            renameSync(join(served, ".part"), join(served, name));
        }
    }
}
