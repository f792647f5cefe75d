/**
 * An administrator's laptop on a bad day: an ordinary user without Python, in the C locale, with a long temporary folder, in a network
 * from which only the SSH port of one host can be reached.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { LAB, ROOT } from "../../e2e/support/places";

const NET = process.env["PULUMI_MESOS_LAB_NET"] ?? "10.213.0";
const BRIDGE = process.env["PULUMI_MESOS_LAB_BRIDGE"] ?? "br-mesoslab";
const NAMESPACE = `laptop-${process.pid}`;
const USER_ID = "47110";
const BASIC_TOOLS = ["sh", "cat", "dirname", "ls", "mkdir", "mv", "rm", "sync"];
/** Besides Pulumi, the laptop has no other programs. */
const PROGRAMS = ["node", "ssh", "ssh-keygen", "age", "age-keygen", ...BASIC_TOOLS];

const run = (program: string, ...args: readonly string[]): string =>
    execFileSync(program, args, { encoding: "utf8" }).trim();

export interface Outcome {
    readonly code: number | null;
    readonly stdout: string;
    /** Standard output and standard error. */
    readonly text: string;
}

export class Laptop {
    public readonly home = mkdtempSync("/var/tmp/pulumi-mesos-laptop-");
    /** The site's repository. */
    public readonly folder = join(this.home, "my site");
    private readonly temporary = join(
        this.home,
        "a temporary folder whose name is longer than a socket's path may be".repeat(2),
    );

    /** @param bastion the only address that it reaches */
    public install(packageFile: string, bastion: string): void {
        const { home, folder } = this;
        for (const path of [folder, this.temporary, join(home, "bin"), join(home, ".ssh")]) mkdirSync(path);
        for (const name of PROGRAMS) symlinkSync(run("sh", "-c", `command -v ${name}`), join(home, "bin", name));
        const program =
            'import { ensureEngine } from "./toolchain/engine.mjs"; console.log((await ensureEngine({ needed: [] })).pulumi);';
        const pulumi = execFileSync(process.execPath, ["--input-type=module", "-e", program], {
            cwd: ROOT,
            encoding: "utf8",
        });
        cpSync(dirname(pulumi.trim()), join(home, ".pulumi", "bin"), { recursive: true, verbatimSymlinks: true });
        for (const name of ["id_ed25519", "known_hosts"]) cpSync(join(LAB, name), join(home, ".ssh", name));
        execFileSync("npm", ["install", packageFile], { cwd: folder, stdio: "ignore" });
        const user = `alice:x:${USER_ID}:${USER_ID}::${home}:/bin/sh\n`;
        writeFileSync(join(home, "passwd"), readFileSync("/etc/passwd", "utf8") + user);
        chmodSync(home, 0o755);
        run("chown", "-Rh", `${USER_ID}:${USER_ID}`, home);
        this.connect(bastion);
    }

    private connect(bastion: string): void {
        const outer = `vl-${process.pid}`;
        run("ip", "netns", "add", NAMESPACE);
        run("ip", "link", "add", outer, "type", "veth", "peer", "name", "eth0", "netns", NAMESPACE);
        run("ip", "link", "set", outer, "master", BRIDGE, "up");
        for (const command of [
            "link set lo up",
            "link set eth0 up",
            `address add ${NET}.253/32 dev eth0`,
            `route add ${bastion} dev eth0 table 22`,
            "rule add ipproto tcp dport 22 lookup 22",
            // For the check of the way back, and for ARP.
            `rule add from ${NET}.253 lookup 22`,
        ])
            run("ip", "-n", NAMESPACE, ...command.split(" "));
    }

    /** Writes a file in the home folder. */
    public write(path: string, text: string): void {
        const file = join(this.home, path);
        mkdirSync(dirname(file), { recursive: true });
        writeFileSync(file, text, { mode: 0o600 });
        run("chown", `${USER_ID}:${USER_ID}`, dirname(file), file);
    }

    /** Runs a program as the user, in the site's repository. */
    public run(...command: readonly string[]): Outcome {
        const { home } = this;
        const variables = [`HOME=${home}`, `PATH=${home}/bin`, "LC_ALL=C", `TMPDIR=${this.temporary}`];
        const asUser = [
            "setpriv",
            `--reuid=${USER_ID}`,
            `--regid=${USER_ID}`,
            "--clear-groups",
            "env",
            "-i",
            ...variables,
        ];
        // `ip netns exec` has mounts of its own. As on macOS, there is no folder in memory.
        const mount = 'mount --bind "$0" /etc/passwd && mount -t tmpfs -o mode=0700 none /dev/shm && exec "$@"';
        const args = ["netns", "exec", NAMESPACE, "sh", "-c", mount, join(home, "passwd"), ...asUser, ...command];
        const { status, stdout, stderr } = spawnSync("ip", args, {
            cwd: this.folder,
            encoding: "utf8",
            timeout: 900_000,
        });
        return { code: status, stdout, text: stdout + stderr };
    }

    public remove(): void {
        spawnSync("ip", ["netns", "delete", NAMESPACE]);
        spawnSync("ip", ["link", "delete", `vl-${process.pid}`]);
        rmSync(this.home, { recursive: true, force: true });
    }
}
