/** The report as data: what `--json` prints, and what the page shows. */
import { groupBy } from "../../common/groupBy";
import { formatValue, UNKNOWN } from "../../common/json";
import { compareNames, sortNames, summarizeNames } from "../../common/wording";
import { peekField } from "../../site/peekField";
import { describeRefreshErrors } from "../../stack/preview/refreshErrors";
import {
    type Change,
    isPartial,
    type Preview,
    type RefreshedResource,
    type Step,
    wasPending,
} from "../../stack/preview/steps";
import type { PoolStatus } from "../observe/pools/status";
import type { Backups } from "../backup/status";
import { type AccessChange, findAccessChanges } from "./accessChanges";
import { type Capacity, capacityOf } from "./capacity";
import { type CertificateGroup, groupCertificates, isCertificate } from "./certificates";
import { type CloudChange, cloudChange, findImpliedSteps } from "./cloudChanges";
import { type Danger, errorsOf, findDangers, findViolations, listLostWork } from "./dangers";
import { inputDifferences, listSettingChanges } from "./deviations";
import { type HostAction, hostChange } from "./hostChanges";
import { groupHosts, type HostGroup, omit } from "./hostGroups";
import { groupByLines, type LineGroup } from "./lineGroups";
import { planRollout, type RolloutStep } from "./rollout";
import { groupSetup, isSetupStep, type SetupChange } from "./setupChanges";
import { findIssues, type ReportedIssue } from "./warnings";
import { mergeRenamings, type WorkChange, workChange } from "./workChanges";

export interface CloudGroup extends Omit<CloudChange, "name" | "protect"> {
    readonly names: readonly string[];
}

/** Resources of other types, such as generated secrets. */
export interface OtherGroup {
    readonly change: Change;
    readonly type: string;
    readonly names: readonly string[];
    /** Paths of the properties that differ. @default - none, or the resources are the plugin's */
    readonly fields?: readonly string[];
}

export interface ChangeReport {
    /** Increased when a field changes its meaning. */
    readonly version: 1;
    readonly stack: string;
    readonly cluster: string;
    readonly verdict: "refused" | "changes" | "no change";
    /** Numbers of resources, without components and the stack itself. */
    readonly counts: Readonly<Partial<Record<Change, number>>>;
    readonly dangers: readonly Danger[];
    readonly errors: readonly string[];
    readonly warnings: readonly string[];
    /** The warnings about the declaration, as data. @default - there are none, or an earlier version has made the preview */
    readonly issues?: readonly ReportedIssue[];
    readonly hosts: readonly HostGroup[];
    /** The site's own scripts. @default - none runs or is removed */
    readonly setup?: readonly SetupChange[];
    readonly rollout: readonly RolloutStep[];
    /** Changes that wait because their host is out of reach. @default - none */
    readonly pending?: readonly string[];
    readonly cloud: readonly CloudGroup[];
    /** What security groups open to whom. @default - no rule changes */
    readonly access?: readonly AccessChange[];
    readonly work: readonly WorkChange[];
    /** Of the site's own authority. */
    readonly certificates: readonly CertificateGroup[];
    readonly others: readonly OtherGroup[];
    /** The changed lines of the program's own commands. @default - none changes */
    readonly commands?: readonly LineGroup[];
    /** Settings of unchanged resources that are only recorded. @default - none changes */
    readonly settings?: readonly LineGroup[];
    /** Undefined when the preview ended early, because agents would be missing. */
    readonly capacity: { readonly before: Capacity; readonly after: Capacity } | undefined;
    /** Undefined when nothing was refreshed. */
    readonly drift: readonly LineGroup[] | undefined;
    /** What could not be read, and why. */
    readonly unseen: readonly string[];
    /** Undefined for a recorded preview. */
    readonly backups?: Backups;
    /** After the change. @default - no pool is elastic, or the preview ended early */
    readonly elasticPools?: readonly PoolStatus[];
}

/** Whether the step is of a resource, not of a component or the stack. */
function isResource({ before, after }: Step): boolean {
    const type = (before ?? after)?.type;
    return type !== undefined && !type.startsWith("pulumi:") && !type.startsWith("pulumi-mesos:");
}

const namesOf = (items: readonly { readonly name: string }[]): string[] => sortNames(items.map(({ name }) => name));

function groupCloud(changes: readonly CloudChange[]): CloudGroup[] {
    const groups = groupBy(changes, (change) => JSON.stringify(omit(change, "name", "protect")));
    return Array.from(groups.values(), (group) => ({ ...omit(group[0], "name", "protect"), names: namesOf(group) }));
}

function groupOthers(steps: readonly Step[]): OtherGroup[] {
    const groups = groupBy(steps, ({ change, type }) => `${change} ${type}`);
    return Array.from(groups.values(), (group) => {
        const [{ change, type }] = group;
        const fields = type.startsWith("mesos:") ? [] : sortNames(new Set(group.flatMap(({ paths }) => paths)));
        return {
            change,
            type: type.split(":").pop() ?? type,
            names: namesOf(group),
            fields: fields.length > 0 ? fields : undefined,
        };
    });
}

/** The engine's warning after the refresh of a resource whose last change is unfinished. That is a danger, not drift. */
const unhealthyWarning = "Refreshed resource is in an unhealthy state:";

/** The messages that say why the resource could not be read. */
const listReadFailures = ({ facts }: RefreshedResource): string[] => [
    ...new Set(facts.filter(({ kind }) => kind === "unreadable").map(({ message }) => message)),
];

function describeDrift(resource: RefreshedResource): string[] {
    const { gone, paths, messages, before } = resource;
    if (gone) return wasPending(before) ? [] : ["is gone"];
    const failures = listReadFailures(resource);
    const lines = messages
        .filter((message) => !failures.includes(message) && !message.startsWith(unhealthyWarning))
        .flatMap((message) => message.split("\n"));
    // The refresh has only put the previous inputs back.
    if (lines.length === 0 && wasPending(before)) return [];
    if (lines.length === 0) return paths.map((path) => `${path} differs`);
    // The resource's name already contains the host.
    const host = before?.inputs?.["host"];
    const prefix = typeof host === "string" ? `${host}: ` : "";
    return lines.map((line) => (line.startsWith(prefix) ? line.slice(prefix.length) : line));
}

function findDrift({ refreshed, facts }: Preview): LineGroup[] | undefined {
    if (refreshed === undefined) return undefined;
    return groupByLines([
        ...refreshed.map((one) => ({ name: one.name, lines: describeDrift(one) })),
        ...facts.flatMap((fact) => (fact.kind === "drift" ? { name: fact.name, lines: [fact.message] } : [])),
    ]);
}

function findUnseen({ refreshed, steps, failed, refreshErrors = [] }: Preview): string[] {
    // A new stack has nothing to refresh.
    const isSkipped =
        refreshed === undefined && !failed && steps.some((step) => step.before !== undefined && isResource(step));
    const reasons = (refreshed ?? []).flatMap((resource) =>
        listReadFailures(resource).map((message) => ({ name: resource.name, reason: message.split("\n")[0] ?? "" })),
    );
    const leaderless = steps.filter(({ facts }) => facts.some(({ kind }) => kind === "leaderUnknown"));
    const lines = [
        ...describeRefreshErrors(refreshErrors),
        ...(isSkipped
            ? ["hosts and APIs were not checked: changes are relative to the state, and drift is unknown"]
            : []),
        ...Array.from(
            groupBy(reasons, ({ reason }) => reason),
            ([reason, group]) => `${summarizeNames(namesOf(group), "resources")}: ${reason}`,
        ),
        ...(leaderless.length > 0
            ? [`the leader of ${namesOf(leaderless).join(", ")} is unknown: no member answered as the leader`]
            : []),
    ];
    return [...new Set(lines)];
}

function groupLines(steps: readonly Step[], describe: (step: Step) => string[]): LineGroup[] | undefined {
    const groups = groupByLines(steps.map((step) => ({ name: step.name, lines: describe(step) })));
    return groups.length > 0 ? groups : undefined;
}

/** Without `update`, the plugin `command` runs `create` again. */
function describeCommand({ change, before, after }: Step): string[] {
    const [old, next] = [before?.inputs ?? {}, after?.inputs ?? {}];
    const scripts = {
        same: [],
        create: [next["create"]],
        update: [next["update"] ?? next["create"]],
        replace: [next["create"], old["delete"]],
        delete: [old["delete"]],
    }[change];
    const runs = scripts
        .map(formatValue)
        .filter(Boolean)
        .flatMap((script) => `runs: ${script.replace(UNKNOWN, "(known after up)")}`.split("\n"));
    return [...runs, ...(before && after ? inputDifferences(before, after) : [])];
}

const actionOrder: readonly HostAction[] = ["leaves", "moves to another machine", "changes", "joins"];

/** @param backups undefined for a recorded preview */
export function createReport(previewed: Preview, backups?: Backups): ChangeReport {
    const preview = { ...previewed, steps: mergeRenamings(previewed.steps) };
    const { steps, stack, site, failed } = preview;
    const hosts = steps.flatMap((step) => hostChange(step) ?? []);
    const implied = findImpliedSteps(steps);
    const cloud = steps.flatMap((step) => (implied.has(step) ? [] : (cloudChange(step) ?? [])));
    const work = steps.flatMap((step) => workChange(step) ?? []);
    const resources = steps.filter(isResource);
    const changed = resources.filter(({ change }) => change !== "same");
    const others = changed.filter(
        (step) =>
            !implied.has(step) &&
            !isCertificate(step) &&
            !isSetupStep(step) &&
            !hostChange(step) &&
            !cloudChange(step) &&
            !workChange(step),
    );
    const capacity = isPartial(preview)
        ? undefined
        : { before: capacityOf(preview, "before"), after: capacityOf(preview, "after") };
    const violations = findViolations(preview);
    const setup = groupSetup(steps);
    const pending = preview.facts
        .filter(({ kind }) => kind === "pending")
        .map(({ message }) => message)
        .sort();
    const lostWork = listLostWork(preview);
    const warnings = [
        ...preview.warnings.filter((text) => !lostWork.includes(text)),
        ...violations.flatMap(({ isMandatory, text }) => (isMandatory ? [] : [text])),
    ];
    const access = findAccessChanges(steps);
    // A program's site is not in the configuration.
    const cluster = peekField(site, "cluster") ?? steps.map(({ after }) => after?.inputs?.["cluster"]).find(Boolean);
    const verdict = changed.length > 0 ? "changes" : "no change";
    const sortedHosts = [...hosts].sort(
        (a, b) => actionOrder.indexOf(a.action) - actionOrder.indexOf(b.action) || compareNames(a.host, b.host),
    );
    return {
        version: 1,
        stack,
        cluster: typeof cluster === "string" ? cluster : "",
        verdict: failed ? "refused" : verdict,
        counts: Object.fromEntries(
            Array.from(
                groupBy(resources, ({ change }) => change),
                ([change, group]) => [change, group.length],
            ),
        ),
        dangers: findDangers({ preview, hosts, cloud, work, capacity, backups }),
        errors: errorsOf(preview),
        warnings,
        issues: findIssues(warnings, preview.facts),
        hosts: groupHosts(sortedHosts),
        ...(setup.length > 0 && { setup }),
        rollout: planRollout(hosts.filter(({ isPending }) => isPending !== true)),
        ...(pending.length > 0 && { pending }),
        cloud: groupCloud(cloud),
        ...(access.length > 0 && { access }),
        work,
        certificates: groupCertificates(steps),
        others: groupOthers(others),
        commands: groupLines(
            others.filter(({ type }) => /^command:\w+:Command$/.test(type)),
            describeCommand,
        ),
        settings: groupLines(resources, listSettingChanges),
        capacity,
        drift: findDrift(preview),
        unseen: findUnseen(preview),
        backups,
    };
}
