/** A real OpenSSH server on the loopback address. Its only user, `keeper`, is the one who runs the tests. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";

export const sshdProgram = process.env["PULUMI_MESOS_SSHD"] ?? "/usr/sbin/sshd";

/** With its own list of users and not as root, sshd needs no account and no folder of this machine. */
const START = 'mount --bind passwd /etc/passwd && exec unshare --map-user=1000 --map-group=1000 "$0" -i -e -f config';

/** The default key exchange takes most of a login's time. */
const CONFIG = "AuthorizedKeysFile id.pub .ssh/authorized_keys\nStrictModes no\nKexAlgorithms curve25519-sha256";

export const hasSshd = existsSync(sshdProgram) && spawnSync("unshare", ["-rm", "true"]).status === 0;

export interface Sshd {
    readonly port: number;
    /** `type key` */
    readonly hostKey: string;
    readonly privateKeyFile: string;
    readonly knownHostsFile: string;
    countConnections(): number;
    /** Closes the next connections at once, as sshd does beyond `MaxStartups`. */
    dropConnections(count: number): void;
    /** Gives the account another shell. @param startUp its commands at each login */
    setShell(shell: "bash" | "tcsh", startUp: string): void;
    stop(): void;
}

/** @param settings further lines of sshd_config */
export async function startSshd(dir: string, settings = "", address = "127.0.0.1"): Promise<Sshd> {
    mkdirSync(dir);
    for (const name of ["host", "id"])
        execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", join(dir, name)]);
    const writeAccount = (shell: string): void =>
        writeFileSync(join(dir, "passwd"), `keeper:*:1000:1000::${dir}:/bin/${shell}\n`);
    writeAccount("sh");
    writeFileSync(join(dir, "config"), `HostKey ${dir}/host\n${CONFIG}\n${settings}\n`);
    let connections = 0;
    let toDrop = 0;
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
        connections += 1;
        if (toDrop > 0) toDrop -= 1;
        else
            spawn("unshare", ["-rm", "sh", "-c", START, sshdProgram], {
                cwd: dir,
                stdio: [socket, socket, "ignore"],
            }).unref();
        socket.destroy();
    });
    await once(server.listen(0, address), "listening");
    const { port } = server.address() as AddressInfo;
    const hostKey = readFileSync(join(dir, "host.pub"), "utf8").trim();
    const knownHostsFile = join(dir, "known_hosts");
    writeFileSync(knownHostsFile, `[${address}]:${port} ${hostKey}\n`);
    return {
        port,
        hostKey,
        knownHostsFile,
        privateKeyFile: join(dir, "id"),
        countConnections: () => connections,
        dropConnections: (count) => void (toDrop = count),
        setShell(shell, startUp) {
            writeAccount(shell);
            writeFileSync(join(dir, `.${shell}rc`), `${startUp}\n`);
        },
        stop: () => void server.close(),
    };
}
