/** Finds the settings with which ssh can log in to the machine of a store: the site's, or the administrator's own. */
import { firstLine, UserError } from "../../common/errors";
import { failureReason } from "../../common/process";
import { UNATTENDED_OPTIONS } from "../ssh/arguments";
import { BastionError } from "../ssh/bastion";
import { RemoteCommand, SSH_FAILED, type SshResult } from "../ssh/command";
import { type Connection, sshAddressOf, type SshFailure } from "../ssh/connection";
import { diagnoseFailure, loginOptions } from "../ssh/login";
import { parseSshLocation } from "./location";

type Login = { readonly args: readonly string[] } | SshFailure;

/** What is undefined is left to the administrator's ssh_config. */
function targetArguments(connection: Connection): string[] {
    const { port, user } = connection;
    const address = sshAddressOf(connection);
    return [
        ...(port === undefined ? [] : ["-p", String(port)]),
        "--",
        user === undefined ? address : `${user}@${address}`,
    ];
}

/** @returns undefined in place of the login with the administrator's own configuration */
function listLogins(location: string, connections: readonly Connection[]): (Connection | undefined)[] {
    // Only their owner can read backups. If ssh_config chooses the user, the site's user must not take its place.
    return parseSshLocation(location).user === undefined ? [undefined, ...connections] : [...connections, undefined];
}

async function listArguments(location: string, connection: Connection | undefined): Promise<string[]> {
    if (connection !== undefined) return [...(await loginOptions(connection)), ...targetArguments(connection)];
    return [...UNATTENDED_OPTIONS, ...targetArguments(parseSshLocation(location))];
}

/**
 * @param login as {@link findSshLogin} returns it
 * @throws {UserError} when ssh cannot be started, or does not end in time
 */
export async function runOnStore(
    location: string,
    login: readonly string[],
    command: string,
    timeoutSec: number,
    input?: Buffer,
): Promise<SshResult> {
    const result = await new RemoteCommand(login, command).finish(input ?? "", timeoutSec);
    if (result.startError !== undefined) throw new UserError(result.stderr);
    if (result.isOverdue) throw new UserError(`${location}: not finished within ${timeoutSec} s`);
    return result;
}

async function tryLogin(location: string, connection: Connection | undefined, timeoutSec: number): Promise<Login> {
    try {
        const args = await listArguments(location, connection);
        const result = await runOnStore(location, args, "true", timeoutSec);
        if (result.code !== SSH_FAILED) return { args };
        return connection === undefined
            ? { reason: failureReason(result) }
            : await diagnoseFailure(connection, result.stderr);
    } catch (error) {
        return { reason: firstLine(error), fix: error instanceof BastionError ? error.fix : undefined };
    }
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
    for (const connection of listLogins(location, connections)) {
        const login = await tryLogin(location, connection, timeoutSec);
        if ("args" in login) return login.args;
        if (connection === undefined) reasons.push(`with your own SSH configuration: ${login.reason}`);
        else if (connection === connections[0]) {
            reasons.unshift(`with the site's SSH settings: ${login.reason}`);
            if (login.fix !== undefined) advice = `\n  fix: ${login.fix}`;
        }
    }
    throw new UserError(`${location}: cannot log in ${reasons.join("; ")}${advice}`);
}
