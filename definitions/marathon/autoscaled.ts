/** Apps and pods whose number of instances is left to somebody else. The declared one counts only for their creation. */
import type { JsonObject } from "../../common/json";
import { Findings } from "../finding";
import { instancesOf } from "./change";
import type { App } from "./normalizeApp";
import { withInstances } from "./upgrade";
import { parseApp, type ParsedApp } from "./parsed";

const LABEL = "PULUMI_MESOS_AUTOSCALED";

export const isAutoscaled = (definition: JsonObject): boolean => parseApp(definition).labels?.[LABEL] === "true";

/** The definition with the other one's number of instances, if it is autoscaled. */
export const keepScale = (definition: App, other: JsonObject): App =>
    isAutoscaled(definition) ? withInstances(definition, instancesOf(other)) : definition;

export function checkAutoscaled(kind: "APP" | "POD", { labels }: ParsedApp, findings: Findings): void {
    const value = labels?.[LABEL] ?? "false";
    if (value !== "true" && value !== "false")
        findings.refuse(`${kind}_AUTOSCALED`, `/labels/${LABEL}`, "has an unknown value", {
            value,
            allowed: '"true" or "false"',
        });
}
