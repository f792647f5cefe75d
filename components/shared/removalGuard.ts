/** Refuses a preview that removes a dead host, as `up` would when it comes to that step (provider/rollout/removal.ts). */
import * as pulumi from "@pulumi/pulumi";
import { adviseForgetting, confirms } from "../../common/consent";
import { readRunContext } from "../../common/runContext";
import type { CheckRemovalsArgs, CheckRemovalsResult } from "../../provider/functions/checkRemovals";
import { findPending } from "../../provider/pending";
import { listRecordedServices, type PlacedService } from "../../site/deployed/resources";
import { listServices } from "../../site/plan/services";
import type { GuardedRun, RunCheck } from "./guard";

const WITNESSES = 3;

const listHosts = (services: readonly PlacedService[]): CheckRemovalsArgs["leaving"] => [
    ...new Map(services.map(({ host, connection }) => [host, { host, connection }])).values(),
];

export function guardRemovals({ plan, recorded, owner }: GuardedRun): RunCheck | undefined {
    if (!pulumi.runtime.isDryRun() || readRunContext().resize) return undefined;
    const planned = listServices(plan);
    const keyOf = ({ host, service }: PlacedService): string => `${service.kind} ${host}`;
    const declared = new Set(planned.map(keyOf));
    // Other servers of a tier carry on for one that is lost. Agents do not.
    const succeeded = new Set(
        planned.flatMap(({ service, rollout }) => (service.kind === "mesosAgent" ? [] : rollout.tier)),
    );
    const created = recorded.filter(({ outputs }) => findPending(outputs)?.isNew !== true);
    const online = listRecordedServices(created).filter(({ offline }) => offline !== true);
    const leaving = listHosts(
        online.filter(
            (spec) =>
                !declared.has(keyOf(spec)) && !succeeded.has(spec.rollout.tier) && !confirms(plan, "forget", spec.host),
        ),
    );
    if (leaving.length === 0) return undefined;
    const staying = listHosts(online.filter((spec) => declared.has(keyOf(spec)))).slice(0, WITNESSES);
    return async () => {
        const { dead = [] } = (await pulumi.runtime.invoke(
            "mesos:index:checkRemovals",
            { cluster: plan.cluster, leaving, staying },
            { parent: owner },
        )) as CheckRemovalsResult;
        if (dead.length === 0) return;
        const lines = dead.map(({ host, reason }) => `${host}: its services cannot be removed: ${reason}`);
        throw new pulumi.RunError(
            `${lines.join("\n")}\n  fix: bring the host back; or, ${adviseForgetting(plan.cluster, ...dead.map(({ host }) => host))}`,
        );
    };
}
