/** The options with which ssh logs in to a host, and why it could not. */
import { sshOptions } from "./arguments";
import { isForwardRefused, shareLogin, testForward } from "./bastion";
import type { Connection, SshFailure } from "./connection";
import { explainFailure, explainForwardFailure } from "./failure";
import { findBastion } from "./route";

/** A bastion that has just refused a connection does so again at once, or when the search for the host on its network ends. */
const REFUSAL_MS = 5000;

/**
 * The options without port, user and address. A bastion is logged in to first, once for all hosts.
 *
 * @throws {BastionError} when that fails
 */
export async function loginOptions(connection: Connection): Promise<string[]> {
    const found = await findBastion(connection);
    return sshOptions(connection, found && (await shareLogin(found.bastion)));
}

/** @param stderr of an ssh that ended with status 255 */
export async function diagnoseFailure(connection: Connection, stderr: string): Promise<SshFailure> {
    const found = isForwardRefused(stderr) ? await findBastion(connection) : undefined;
    if (found === undefined) return explainFailure(connection, stderr);
    const result = await testForward(found.bastion, found.host, connection.port ?? 22, REFUSAL_MS);
    return explainForwardFailure(connection, found.bastion.name, result);
}
