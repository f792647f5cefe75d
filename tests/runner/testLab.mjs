// The labs on which the tiers with hosts run.
import { copyFileSync, existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readSettings } from "../../lab/settings.mjs";
import { cacheDir, projectDir } from "../../toolchain/places.mjs";
import { outcome, withVariables } from "./suites.mjs";

/** The most labs that the tests have at a time. The last one is for the tier `package`. */
export const LANES = 5;

/**
 * The tests' own lab. It shares the Debian tree and its packages with the user's, but no host, network, stack or stack file.
 * @param {number} [lane] each further lab has the next network
 */
export function locateTestLab(env = process.env, lane = 0) {
    const firstNet = env.PULUMI_MESOS_TEST_NET || "10.215.0";
    const network = {
        PULUMI_MESOS_LAB_NET: firstNet.replace(/(?<=\.)\d+$/, (last) => String((Number(last) + lane) % 256)),
        PULUMI_MESOS_LAB_NET_FROM: "PULUMI_MESOS_TEST_NET",
    };
    const { dir, images, net } = readSettings({ ...env, ...network });
    const name = `test-${net.split(".").slice(1).join("-")}`;
    const folder = join(cacheDir(env), `lab-${name}`);
    const site = join(folder, "site");
    const variables = {
        ...network,
        PULUMI_MESOS_LAB: `${resolve(dir)}-${name}`,
        PULUMI_MESOS_LAB_BRIDGE: `br-${name}`,
        PULUMI_MESOS_LAB_IMAGES: images,
        // With a long prefix, the hosts' links would have the names of the user's.
        PULUMI_MESOS_LAB_PREFIX: undefined,
        PULUMI_MESOS_E2E_SITE: site,
        PULUMI_MESOS_STATE: join(folder, "state"),
        // For the backup keys that `init` writes.
        XDG_CONFIG_HOME: join(folder, "config"),
        // These could lead to a backend that has the user's own stack "lab".
        PULUMI_HOME: join(folder, "state", "pulumi-home"),
        PULUMI_BACKEND_URL: undefined,
        PULUMI_ACCESS_TOKEN: undefined,
        PULUMI_CREDENTIALS_PATH: undefined,
    };
    return { folder, site, variables, workingCopy: join(tmpdir(), `pulumi-mesos-e2e-${name}`) };
}

/** Its logs stay. @param {import("./suites.mjs").Run} run @param {number} lane */
async function removeTestLab(run, lane) {
    const { folder, variables, workingCopy } = locateTestLab(process.env, lane);
    const isDown =
        !existsSync(variables.PULUMI_MESOS_LAB) ||
        (await withVariables(run, variables)(process.execPath, [
            "cli/pulumi-mesos.mjs",
            "lab",
            "host",
            "down",
            "--purge",
        ]));
    const inLab = ["project.json", "saved"].map((name) => join(variables.PULUMI_MESOS_LAB, name));
    for (const path of [folder, workingCopy, ...inLab]) rmSync(path, { recursive: true, force: true });
    return isDown;
}

/** @param {import("./suites.mjs").Run} run */
export async function removeTestLabs(run) {
    const lanes = Array.from({ length: LANES }, (_, lane) => removeTestLab(run, lane));
    return (await Promise.all(lanes)).every(Boolean);
}

/** An interrupted run may have left hosts in a state that the suites cannot repair. */
export async function inTestLab(run, work, lane = 0) {
    if (!(await removeTestLab(run, lane))) return outcome({ failed: ["the removal of the last run's lab"] });
    try {
        return await work(locateTestLab(process.env, lane));
    } finally {
        await removeTestLab(run, lane);
    }
}

/** New hosts with the bare site. All suites on them share one working copy, and with it the saved labs. */
export function onFreshLab(run, work, lane = 0) {
    const deploy = async ({ site, variables, workingCopy }) => {
        mkdirSync(site, { recursive: true });
        copyFileSync(join(projectDir, "Pulumi.yaml"), join(site, "Pulumi.yaml"));
        for (const name of ["bin", "node_modules", "package.json"])
            symlinkSync(join(projectDir, name), join(site, name));
        const args = ["cli/pulumi-mesos.mjs", "lab", "up", "--bare", "--cwd", site];
        if (!(await withVariables(run, variables)(process.execPath, args)))
            return outcome({ failed: ["lab up --bare"] });
        return work({ ...variables, PULUMI_MESOS_E2E_COPY: workingCopy });
    };
    return inTestLab(run, deploy, lane);
}
