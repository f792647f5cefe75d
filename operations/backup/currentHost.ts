/** A checkout from before a restore names the hosts that were given up. If they run again, their data must not become the latest backup. */
import { formatCall, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { UserError } from "../../common/errors";
import ask from "../../programs/backup/mesos_ask.py";
import { listRecordedServices } from "../../site/deployed/resources";
import { timerPaths } from "../../site/services/backup/paths";
import type { StackState } from "../../stack/pulumiStack";
import { runPython } from "../rescue/hosts";
import { type Member, parseOwnState, type RescueSite } from "../rescue/site";

const STORE_SEC = 60;

/** The state may be as old as the checkout, so the host also asks the store, as its timer does. @throws {UserError} */
export async function requireCurrentHost(
    site: RescueSite,
    member: Member,
    state: StackState | undefined,
): Promise<void> {
    const { host, connection } = member;
    const refuse = (reason: string): UserError =>
        new UserError(
            `nothing was stored: ${reason}\n  fix: update this checkout, and switch ${host} at ${connection.address} off`,
        );
    const recorded = state === undefined ? [] : listRecordedServices(parseOwnState(site, state.text));
    if (recorded.length > 0 && !recorded.some((one) => one.connection.address === connection.address))
        throw refuse(`the stack file names ${host}, but the deployed site has no host at ${connection.address}`);
    if (site.plan.services.backup.length === 0) return;
    const input = Buffer.from(formatCall({ mesos_ask: ask }, "explain_given_up", timerPaths));
    const answer = await runPython(member, "claims", RUN_FIRST_LINE, { input, timeoutSec: STORE_SEC }).catch(
        () => "null",
    );
    const reason = JSON.parse(answer.toString()) as string | null;
    if (reason !== null) throw refuse(reason);
}
