/** What the preview of a change asks its host. */
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine, HostError } from "../../common/errors";
import { describeFlavourChange } from "../../site/change/flavourChange";
import type { HostConfigInputs } from "../host/config";
import { inspectHost, surveyHost } from "../host/inspect";
import { describeLostJobs, describeLostWork, type ReadStatus } from "../host/lostWork";
import { checkDocker } from "../host/preflight";
import { checkCgroups } from "../host/systemChecks";
import type { Context } from "./resource";

/** Only a warning: a setup script may install Docker before the agent's turn. */
export async function previewDocker(ssh: Ssh, config: HostConfigInputs, before: HostConfigInputs): Promise<string[]> {
    if (config.preflight.docker === undefined || before.preflight.docker !== undefined) return [];
    const seen = await inspectHost(ssh, { ...before, preflight: config.preflight }, "preview").catch(() => undefined);
    return seen === undefined ? [] : checkDocker(config, seen);
}

/**
 * Asks every host before the first one changes: the masters would otherwise move, only for the agents to be refused.
 * @throws {HostError} when the other flavour could not start there
 */
export async function previewFlavour(ssh: Ssh, config: HostConfigInputs, before: HostConfigInputs): Promise<string[]> {
    const change = describeFlavourChange(before, config);
    if (change === undefined) return [];
    // A preview may not know the contents of files yet, and the check of cgroups needs only the flags.
    const known = { ...before, preflight: config.preflight, packages: config.packages };
    const seen = await surveyHost(ssh, known).catch((error: unknown) => firstLine(error));
    const runbook = "docs/runbooks/clusterd.md";
    if (typeof seen === "string")
        return [
            `${change}; agents may need a drain and a reboot into another cgroup version (${runbook}). Not checked: ${seen}`,
        ];
    const [fault] = checkCgroups(config, seen);
    if (fault === undefined) return [];
    throw new HostError(
        config.host,
        "preflight",
        `${change}, but ${fault}`,
        `drain the agent before the reboot; ${runbook} has the steps`,
    );
}

export async function previewLostWork(
    before: HostConfigInputs,
    config: HostConfigInputs,
    readStatus: ReadStatus | undefined,
    context: Context,
): Promise<void> {
    for (const line of await describeLostWork(before, config, readStatus))
        context.log("warning", line, { kind: "lostWork" });
}

/** @param replaced the services of the host's machine, if that is replaced */
export async function previewMovedWork(
    replaced: readonly HostConfigInputs[],
    config: HostConfigInputs,
    readStatus: ReadStatus | undefined,
    context: Context,
): Promise<void> {
    const before = replaced.find(({ rollout }) => rollout.tier === config.rollout.tier);
    if (before === undefined) return;
    for (const line of await describeLostJobs(before, "move", readStatus))
        context.log("warning", line, { kind: "lostWork" });
}
