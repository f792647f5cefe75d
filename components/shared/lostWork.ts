/** Warns a preview about the work of the services that it removes. The plugin does so for those that change. */
import * as pulumi from "@pulumi/pulumi";
import { readRunContext } from "../../common/runContext";
import { encodeFact } from "../../provider/facts";
import type { CheckLostWorkResult } from "../../provider/functions/checkLostWork";
import { listRecordedServices, type PlacedService } from "../../site/deployed/resources";
import { listServices } from "../../site/plan/services";
import { serviceKinds } from "../../site/serviceKinds";
import type { GuardedRun, RunCheck } from "./guard";

const hasWork = ({ service }: PlacedService): boolean => serviceKinds()[service.kind].work !== undefined;

export function warnAboutLostWork({ plan, recorded, owner }: GuardedRun): RunCheck | undefined {
    if (!pulumi.runtime.isDryRun() || readRunContext().resize) return undefined;
    const planned = new Map(
        listServices(plan)
            .filter(hasWork)
            .map(({ rollout, host }) => [rollout.tier, host]),
    );
    const services = listRecordedServices(recorded)
        .filter((spec) => hasWork(spec) && planned.get(spec.rollout.tier) !== spec.host)
        .map(({ host, connection, offline, rollout, service }) => ({ host, connection, offline, rollout, service }));
    if (services.length === 0) return undefined;
    return async () => {
        const { warnings = [] } = (await pulumi.runtime.invoke(
            "mesos:index:checkLostWork",
            { services },
            { parent: owner },
        )) as CheckLostWorkResult;
        for (const warning of warnings) {
            await pulumi.log.warn(warning);
            await pulumi.log.debug(encodeFact({ kind: "lostWork" }, warning));
        }
    };
}
