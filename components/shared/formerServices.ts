/** A removal from a host that is out of reach does not fail the run. It stays pending until a later run reaches the host. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { adviseForgetting, confirms } from "../../common/consent";
import { groupBy } from "../../common/groupBy";
import { isRunFor, readRunContext } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import { encodeFact } from "../../provider/facts";
import type { SettleRemovalsResult } from "../../provider/functions/settleRemovals";
import { findPending } from "../../provider/pending";
import type { SitePlan } from "../../site";
import { findFormerServices, type FormerService, identifyFormer } from "../../site/deployed/formerServices";
import { hasEngine } from "./ownState";

/** `status` looks for the hosts of an abandoned site for so long. */
const ABANDONED_MS = 30 * 86_400_000;

async function describePending(services: readonly FormerService[], cluster: string): Promise<void> {
    // A preview does not ask the host, which may be back.
    const outlook = pulumi.runtime.isDryRun()
        ? "is pending; up carries it out if the host answers"
        : "stays pending until an up reaches the host";
    for (const [host, own] of groupBy(services, (service) => service.host)) {
        const message = `${host}: the removal of ${formatNames(own.map(({ name }) => name))} ${outlook}`;
        await pulumi.log.warn(`${message}\n  if the host will not return: ${adviseForgetting(cluster, host)}`);
        await pulumi.log.debug(encodeFact({ kind: "pending" }, message));
    }
}

/** @returns what the state is to record */
export async function settleFormerServices(
    plan: SitePlan,
    recorded: readonly RecordedResource[],
    owner: pulumi.Resource | undefined,
): Promise<readonly FormerService[] | undefined> {
    const nowMs = Date.now();
    // A service that has never reached its host has left nothing there.
    const existing = recorded.filter(({ outputs }) => findPending(outputs)?.isNew !== true);
    const found = findFormerServices(plan, existing, nowMs);
    const isKept = ({ host }: FormerService): boolean => !confirms(plan, "forget", host);
    const abandoned = found.pending.filter((one) => one.isAbandoned === true && nowMs - one.sinceMs < ABANDONED_MS);
    let pending: readonly FormerService[] = found.pending.filter((one) => one.isAbandoned !== true && isKept(one));
    const leaving = found.leaving.filter(isKept);
    const isDeployment = hasEngine() && !pulumi.runtime.isDryRun() && !readRunContext().resize;
    if (isDeployment && leaving.length + pending.length > 0) {
        const args = { leaving, pending };
        const result = (await pulumi.runtime.invoke("mesos:index:settleRemovals", args, {
            parent: owner,
        })) as SettleRemovalsResult;
        for (const { host, name } of result.removed ?? [])
            await pulumi.log.info(`${host} has returned: ${name} is removed there, and its data stays`);
        pending = result.pending ?? [];
    }
    if (!readRunContext().resize && !isRunFor("repair")) await describePending(pending, plan.cluster);
    const all = [...abandoned.filter(isKept), ...pending];
    return all.length === 0 ? undefined : all.sort((a, b) => identifyFormer(a).localeCompare(identifyFormer(b)));
}
