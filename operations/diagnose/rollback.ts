/** An update that `up` has rolled back. Marathon shows only the version that it has returned to, so the state has the record. */
import type { RecordedResource } from "../../clients/pulumiState";
import { maskSecrets } from "../../common/masking";
import { findRollback, type Rollback } from "../../provider/rolledBack";
import { findDifferences, listItems } from "../../stack/declaredWork";
import { formatMoment } from "../observe/amounts";
import type { OpenSite } from "../observe/connect";
import { readWorkSecrets } from "../observe/logs/workSecrets";
import type { SiteServers } from "../observe/servers";
import type { Answer, Reason } from "./answer";
import { readLastLines } from "./sandboxes";

/** @returns by the ids of apps and pods */
export const listRollbacks = (resources: readonly RecordedResource[]): Map<string, Rollback> =>
    new Map(
        resources.flatMap(({ id = "", outputs }) => {
            const rollback = findRollback(outputs);
            return rollback === undefined ? [] : [[id, rollback] as const];
        }),
    );

/** The end of the failed task's stderr, without the stack's secrets; nothing if either cannot be read. */
export async function quoteFailedTask(
    site: OpenSite,
    servers: SiteServers,
    id: string,
    { failedTask }: Rollback,
): Promise<string[]> {
    if (failedTask === undefined) return [];
    try {
        const lines = await readLastLines(servers, { kind: "app", name: id }, failedTask);
        return lines.length === 0 ? [] : maskSecrets(lines.join("\n"), await readWorkSecrets(site)).split("\n");
    } catch {
        return [];
    }
}

/** Whether the stack file still has the definition that has failed. */
async function isStillDeclared({ marathon, access }: SiteServers, id: string, { version }: Rollback): Promise<boolean> {
    const item = access.work && listItems(access.work).find((one) => one.id === id);
    const facts = await marathon?.getFacts();
    if (marathon === undefined || item === undefined || facts === undefined) return false;
    return findDifferences(item, await marathon.getVersion(item.kind, id, version), facts).length === 0;
}

/** Replaces the advice to deploy a definition that has just failed. */
export async function addRollback(site: OpenSite, servers: SiteServers, answer: Answer): Promise<Answer> {
    const stale = answer.reasons.find(({ code }) => code === "definition");
    if (stale === undefined || (answer.kind !== "app" && answer.kind !== "pod")) return answer;
    const { name } = answer;
    const rollback = listRollbacks(site.resources).get(name);
    if (rollback === undefined || !(await isStillDeclared(servers, name, rollback).catch(() => false))) return answer;
    const lines = await quoteFailedTask(site, servers, name, rollback);
    const quote = lines.length === 0 ? "" : " The last lines of its failed task:";
    const logs = rollback.failedTask === undefined ? "" : `; \`logs ${rollback.failedTask} --stderr\` shows more`;
    const reason: Reason = {
        code: "rolledBack",
        text: `The declared version was deployed at ${formatMoment(rollback.version)}, and rolled back: ${rollback.reason}.${quote}`,
        evidence: lines,
        fix: `correct the definition, or what it needs, before you run \`up\` again${logs}`,
    };
    // Scripts may look for the code "definition".
    const others = answer.reasons.map((one) => (one === stale ? { code: one.code, text: one.text } : one));
    return { ...answer, reasons: [reason, ...others] };
}
