/** Finds the settings with which ssh can log in to the machine of a store: the site's, or the administrator's own. */
import { firstLine, UserError } from "../errors";
import { failureReason, runProcess } from "../process";
import { CONNECT_TIMEOUT_SEC, sshOptions } from "../ssh/arguments";
import type { Connection } from "../ssh/connection";
import { explainFailure } from "../ssh/failure";

/** The exit status of ssh when it has failed itself. */
const SSH_FAILED = 255;

interface Login {
    readonly args: readonly string[];
    /** @default - ssh uses only its own configuration */
    readonly connection?: Connection;
}

/** What is undefined is left to the administrator's ssh_config. */
const targetArguments = ({ address, port, user }: Connection): string[] => [
    ...(port === undefined ? [] : ["-p", String(port)]),
    "--",
    user === undefined ? address : `${user}@${address}`,
];

/** @throws {UserError} when the location is not `ssh://[user@]host[:port]/folder` */
export function parseSshLocation(location: string): Pick<Connection, "address" | "port" | "user"> & { folder: string } {
    const url = URL.canParse(location) ? new URL(location) : undefined;
    if (url === undefined || url.hostname === "" || url.pathname === "")
        throw new UserError(`${location} is not a valid location: the form is ssh://[user@]host[:port]/folder`);
    return {
        address: url.hostname,
        port: url.port === "" ? undefined : Number(url.port),
        user: url.username === "" ? undefined : url.username,
        folder: url.pathname.replace(/(?<=.)\/$/, ""),
    };
}

function listLogins(location: string, connections: readonly Connection[]): Login[] {
    const target = parseSshLocation(location);
    const options = ["-o", "BatchMode=yes", "-o", `ConnectTimeout=${CONNECT_TIMEOUT_SEC}`];
    const own = { args: [...options, ...targetArguments(target)] };
    const ofSite = connections.map((connection) => ({
        connection,
        args: [...sshOptions(connection), ...targetArguments(connection)],
    }));
    // Only their owner can read backups. If ssh_config chooses the user, the site's user must not take its place.
    return target.user === undefined ? [own, ...ofSite] : [...ofSite, own];
}

/**
 * @param connections by the site's settings, the preferred one first
 * @param timeoutSec for each attempt
 * @returns the arguments of ssh, up to the command
 * @throws {UserError} when no login succeeds
 */
export async function findSshLogin(
    location: string,
    connections: readonly Connection[],
    timeoutSec: number,
): Promise<readonly string[]> {
    const reasons: string[] = [];
    let advice = "";
    for (const { args, connection } of listLogins(location, connections)) {
        const result = await runProcess("ssh", [...args, "true"], { timeoutSec }).catch((error: unknown) => ({
            code: SSH_FAILED,
            stdout: Buffer.alloc(0),
            stderr: firstLine(error),
        }));
        if (result.code !== SSH_FAILED) return args;
        if (connection === undefined) reasons.push(`with your own SSH configuration: ${failureReason(result)}`);
        else if (connection === connections[0]) {
            const { reason, fix } = explainFailure(connection, result.stderr);
            reasons.unshift(`with the site's SSH settings: ${reason}`);
            if (fix !== undefined) advice = `\n  fix: ${fix}`;
        }
    }
    throw new UserError(`${location}: cannot log in ${reasons.join("; ")}${advice}`);
}
