/** `pulumi-mesos ssh`: a shell or a command on a host. */
import { loginUser } from "../../clients/ssh/arguments";
import { sshAddressOf } from "../../clients/ssh/connection";
import { findBastion } from "../../clients/ssh/route";
import { loginArguments } from "../../clients/ssh/ssh";
import { UsageError } from "../../common/errors";
import { findHost, openSite, type SiteHost } from "../../operations/observe/connect";
import { runSession } from "../sshSession";
import type { SshOptions } from "./verb";

async function describeLogin({ host, connection }: SiteHost): Promise<object> {
    const { port = 22 } = connection;
    const address = sshAddressOf(connection);
    const bastion = (await findBastion(connection))?.bastion.name;
    return { version: 1, host, address, port, user: loginUser(connection), bastion };
}

const printJson = (value: object): void => void process.stdout.write(`${JSON.stringify(value, undefined, 2)}\n`);

/** @returns the exit status */
export async function logIn(
    name: string,
    command: readonly string[],
    { tty, json, ...options }: SshOptions,
): Promise<number> {
    if (tty && json) throw new UsageError("--tty excludes --json");
    const target = findHost(await openSite({ ...options, isForSsh: true }), name);
    const { host, connection } = target;
    if (json && command.length === 0) {
        printJson(await describeLogin(target));
        return 0;
    }
    const login = await loginArguments(host, connection, "login");
    // The user's configuration holds, unless it conflicts with this command line.
    const settings = [...(tty ? ["-tt"] : []), ...(json ? ["-T"] : [])];
    // Without `--`, ssh would read a command that starts with a dash as its own options.
    const remote = command.length === 0 ? [] : ["-o", "RemoteCommand=none", "--", ...command];
    const args = [...settings, ...login, ...remote];
    const outcome = await runSession(target, args, { collectsOutput: json === true });
    if (json) printJson({ version: 1, host, ...outcome });
    return outcome.exitStatus;
}
