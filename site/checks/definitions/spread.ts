/** Apps whose instances may all land on one agent. Marathon fills the first offer, and spreads only by constraints. */
import { demandOfApp, demandOfPod } from "../../../clients/marathon/definitions";
import { hasHealthCheck } from "../../../clients/marathon/definitions/upgrade";
import { asObject } from "../../../common/json";
import { expandRanges } from "../../hostRanges";
import type { DeclaredWork, DefinitionReport } from "./work";

const SPREADING: readonly string[] = ["UNIQUE", "GROUP_BY", "MAX_PER"];
const PINNING: readonly string[] = ["CLUSTER", "IS"];

export function checkSpread({ site, items }: DeclaredWork, report: DefinitionReport): void {
    for (const { kind, definition, source, pools = [] } of items) {
        const { instances, constraints, hostPorts } = (kind === "app" ? demandOfApp : demandOfPod)(definition);
        const hasClients = hasHealthCheck(definition) || "HAPROXY_GROUP" in asObject(definition["labels"]);
        const isPlaced = constraints.some(
            ({ field, operator }) =>
                SPREADING.includes(operator) || (/^@?hostname$/.test(field) && PINNING.includes(operator)),
        );
        if (instances < 2 || !hasClients || isPlaced || hostPorts.length > 0) continue;
        const agents = expandRanges(pools.flatMap((pool) => site.pools[pool]?.hosts ?? [])).length;
        if (agents < 2) continue;
        // Marathon waits until this many agents take part, so one is left to spare.
        const groups = Math.min(instances, 3, Math.max(2, agents - 1));
        report.warn(
            "NOT_SPREAD",
            `${source}${kind === "app" ? "" : "/scaling"}/instances`,
            "all instances may run on one agent, and be lost together",
            {
                value: instances,
                fix:
                    kind === "app"
                        ? `add [hostname, GROUP_BY, "${groups}"] to constraints`
                        : `add {fieldName: hostname, operator: GROUP_BY, value: "${groups}"} to scheduling.placement.constraints`,
            },
        );
    }
}
