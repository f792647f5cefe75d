/** What a reviewer must not overlook, worst first. */
import { nameOf } from "../../../clients/pulumiUrn";
import { groupBy } from "../../../common/groupBy";
import { formatNames } from "../../../common/wording";
import { failureSummary, type Preview } from "../../../stack/preview/steps";
import { backupProblems } from "../../backup/status";
import { type Changes, type Danger, dangerKinds } from "./danger";
import { agentDangers, mixedDangers, quorumDangers, tlsDangers } from "./hosts";
import {
    capacityDangers,
    isProtectionError,
    machineDangers,
    protectionDangers,
    secretDangers,
    unfinishedDangers,
    volumeDangers,
    workDangers,
} from "./resources";
import { unservedDangers } from "./unserved";

export { type Danger, type DangerKind, dangerKinds } from "./danger";

export interface PolicyFinding {
    readonly isMandatory: boolean;
    readonly text: string;
}

/** Violations of policies; those with the same message share an entry. */
export function findViolations({ violations }: Pick<Preview, "violations">): PolicyFinding[] {
    const findings = violations.map(({ message, policyName, enforcementLevel, resourceUrn = "" }) => {
        const name = nameOf(resourceUrn);
        // The engine puts the policy's description on the lines before the message.
        const line = message.split("\n").findLast((text) => text.trim() !== "") ?? "";
        const isNamed = line.startsWith(name);
        return {
            isMandatory: enforcementLevel === "mandatory",
            policy: `${policyName} (${enforcementLevel})`,
            names: isNamed ? [name] : [],
            text: isNamed ? line.slice(name.length).replace(/^[: ]+/, "") : line,
        };
    });
    const groups = groupBy(findings, ({ policy, text }) => `${policy}: ${text}`);
    return Array.from(groups.values(), (group) => {
        const [{ isMandatory, policy, text }] = group;
        const names = group.flatMap((finding) => finding.names);
        return { isMandatory, text: [policy, ...(names.length > 0 ? [formatNames(names)] : []), text].join(": ") };
    });
}

/** Errors without those that a danger describes better. */
export const errorsOf = ({ errors }: Pick<Preview, "errors">): string[] =>
    errors.map(({ message }) => message).filter((message) => message !== failureSummary && !isProtectionError(message));

function refusalDangers({ preview }: Changes): Danger[] {
    const violations = findViolations(preview).filter(({ isMandatory }) => isMandatory);
    const dangers = violations.map(({ text }): Danger => ({ kind: "policy", text }));
    if (!preview.failed) return dangers;
    let reason = "a protected resource would be removed";
    if (violations.length > 0) reason = "a policy is violated";
    if (errorsOf(preview).length > 0) reason = "see Errors";
    return [{ kind: "refused", text: `the preview was refused or failed: ${reason}` }, ...dangers];
}

/** @param dangers all other dangers: some of them require a recent backup */
function backupDangers({ backups, hosts }: Changes, dangers: readonly Danger[]): Danger[] {
    const upgraded = hosts.filter(
        ({ kind, action, packages }) =>
            (kind === "zookeeper" || kind === "mesosMaster") && action !== "joins" && packages.length > 0,
    );
    const reasons = [
        ...(dangers.some(({ kind }) => kind === "quorum") ? ["a quorum changes"] : []),
        ...(dangers.some(({ kind }) => kind === "data") ? ["data may be lost"] : []),
        ...(upgraded.length > 0 ? [`packages change on ${formatNames(upgraded.map(({ host }) => host))}`] : []),
    ];
    if (backups === undefined || reasons.length === 0) return [];
    return backupProblems(backups).map((problem) => ({
        kind: "backup",
        text: `${reasons.join(", ")}, and there is no recent backup: ${problem}. Make one first: pulumi-mesos backup`,
    }));
}

export const listLostWork = ({ facts }: Pick<Preview, "facts">): string[] =>
    [...new Set(facts.filter(({ kind }) => kind === "lostWork").map(({ message }) => message))].sort();

const lostWorkDangers = ({ preview }: Changes): Danger[] =>
    listLostWork(preview).map((text) => ({ kind: "tasks", text }));

export function findDangers(changes: Changes): Danger[] {
    const finders = [
        refusalDangers,
        unfinishedDangers,
        volumeDangers,
        quorumDangers,
        secretDangers,
        machineDangers,
        protectionDangers,
        mixedDangers,
        agentDangers,
        tlsDangers,
        unservedDangers,
        workDangers,
        lostWorkDangers,
        capacityDangers,
    ];
    const dangers = finders.flatMap((find) => find(changes));
    return [...dangers, ...backupDangers(changes, dangers)].sort(
        (a, b) => dangerKinds.indexOf(a.kind) - dangerKinds.indexOf(b.kind),
    );
}
