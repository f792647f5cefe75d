import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { listTree } from "../../common/listTree";

const root = join(__dirname, "..", "..");

/** Where it is allowed, a network with nothing but loopback. */
const offline = ["unshare", "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh"];
const canGoOffline = spawnSync("unshare", [...offline.slice(1), "true"]).status === 0;

/**
 * Checks that the demo succeeds whatever the user's settings are, and leaves nothing behind.
 * @returns its standard output
 */
export function runDemo(folder: string, ...options: string[]): string {
    const [cwd = "", temporary = "", state = "", backend = ""] = ["cwd", "tmp", "state", "backend"].map((name) =>
        mkdtempSync(join(folder, name)),
    );
    const before = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
    const args = [
        ...(canGoOffline ? offline : []),
        process.execPath,
        join(root, "cli", "pulumi-mesos.mjs"),
        "demo",
        ...options,
    ];
    const { status, stdout, stderr } = spawnSync("env", args, {
        cwd,
        encoding: "utf8",
        timeout: 300_000,
        env: {
            PULUMI_MESOS_ENGINE: "build",
            ...process.env,
            TMPDIR: temporary,
            PULUMI_MESOS_STATE: state,
            PULUMI_HOME: "",
            PULUMI_BACKEND_URL: `file://${backend}`,
            PULUMI_CONFIG_PASSPHRASE_FILE: join(folder, "missing"),
            PULUMI_STACK: "other",
            OS_CLOUD: "missing",
        },
    });
    expect({ status, stderr }).toMatchObject({
        status: 0,
        stderr: expect.stringContaining("nothing was created") as string,
    });
    for (const name of ["alimesos", "/web/pages", "cvmfs.probe", "/builds/store"]) expect(stdout).toContain(name);
    expect([cwd, temporary, backend].flatMap((path) => listTree(path))).toEqual([]);
    expect(listTree(state).filter((path) => !/^pulumi-home($|\/plugins)/.test(path))).toEqual([]);
    expect(readFileSync(join(root, "Pulumi.prod.yaml"), "utf8")).toBe(before);
    return stdout;
}
