/** The report as a page. */
import { roundAmount } from "../../definitions/mesos/amounts";
import { formatCount, summarizeNames, toGiB } from "../../common/wording";
import { describeMisfit } from "../../site/deployed/headroom";
import { describePool } from "../observe/pools/status";
import { formatBackup } from "../backup/status";
import { type Amount, noCapacity, worstZones } from "./capacity";
import { securityRule } from "./cloudChanges";
import { type DangerKind, listLosses } from "./dangers/danger";
import { fitSections, type Piece, type Section, sizeOf, toPieces } from "./fitSections";
import { formatTimes, renderHosts, renderRestarts, renderSetup } from "./hostSections";
import type { LineGroup } from "./lineGroups";
import { formatHidden, formatMarkdown } from "./markdownText";
import {
    type Block,
    codeBlock,
    codeSpans,
    foldBlock,
    heading,
    type Inline,
    limitLines,
    listItem,
    paragraph,
    strong,
    tableBlock,
} from "./pageBlocks";
import { defaultMaxBytes } from "./pageSize";
import type { CloudGroup, ChangeReport } from "./report";
import { maxMessageLines, renderMessage, renderWarnings } from "./warnings";

const dangerTitles: Readonly<Record<DangerKind, string>> = {
    refused: "Refused",
    unfinished: "Unfinished",
    quorum: "Quorum",
    data: "Data",
    backup: "Backup",
    pet: "Protected",
    machine: "Machine",
    mixed: "Version and configuration",
    agentId: "Agent",
    secrets: "Secrets",
    tls: "TLS",
    unserved: "Not served",
    tasks: "Tasks",
    capacity: "Capacity",
    policy: "Policy",
};

const renderDangers = ({ dangers }: ChangeReport): Piece[] =>
    toPieces(listLosses(dangers).map(({ kind, text }) => listItem(strong(dangerTitles[kind]), `: ${text}`)));

const renderMessages = (messages: readonly string[]): Piece[] => messages.map((message) => renderMessage(message));

const renderWork = ({ work }: ChangeReport): Piece[] =>
    toPieces(
        work.map(({ what, id, verdict, fields }) => {
            const isNamed = fields.some((field) => verdict.includes(field));
            const names = fields.slice(0, 8);
            const details = isNamed || names.length === 0 ? "" : [" (", codeSpans(...names), ")"];
            return listItem(`${what} `, strong(id), ` ${verdict}`, details);
        }),
    );

const otherTitles: Readonly<Record<string, string>> = {
    GeneratedSecret: "generated secret",
    ZooKeeperRoot: "ZooKeeper root",
    Lookup: "recorded id of an image or network",
    Machine: "host keys, properties or file system of a machine",
    AuthorizedKeys: "SSH keys",
    BackupAccess: "hosts' keys for the backup store",
    WorkData: "location of a workload's data",
};

const participles = {
    create: "created",
    update: "changed",
    replace: "replaced",
    delete: "deleted",
    same: "unchanged",
} as const;

/** A reviewer does not read more names; the JSON report has all. */
const maxNames = 12;

function nameResources(names: readonly string[]): string {
    const parts = summarizeNames(names, "resources").split(", ");
    const more = parts.length - maxNames;
    return (more > 1 ? [...parts.slice(0, maxNames), `and ${more} more`] : parts).join(", ");
}

const renderAccess = ({ access = [] }: ChangeReport): Block[] =>
    access.map(({ groups, change, access: openings, isLogin }) => {
        const noun = `${isLogin ? "host" : "security group"}${groups.length === 1 ? "" : "s"}`;
        const verb = change === "opens" ? "opened" : "closed";
        return listItem(`${noun} ${nameResources(groups)}: ${verb}: ${openings.join("; ")}`);
    });

function renderResources(report: ChangeReport): Piece[] {
    const { cloud, others } = report;
    // The dangers already name these.
    const isDanger = ({ what, change }: CloudGroup): boolean =>
        what === "virtual machine" && (change === "replace" || change === "delete");
    return toPieces([
        ...cloud
            .filter((group) => !isDanger(group) && group.what !== securityRule)
            .map(({ what, names, change, because, retained }) => {
                const verb = change === "delete" && retained ? "left in OpenStack" : participles[change];
                const reasons = because.length > 0 ? ` (${because.join(", ")})` : "";
                return listItem(`${what} ${verb}: ${nameResources(names)}${reasons}`);
            }),
        ...renderAccess(report),
        ...others.map(({ type, names, change, fields }) => {
            const title = otherTitles[type] ?? type;
            return listItem(
                `${title} ${participles[change]}: ${nameResources(names)}`,
                fields === undefined ? "" : [" (", codeSpans(...fields), ")"],
            );
        }),
    ]);
}

/** Every host has a certificate, so those that stay as they are get only a count. */
const renderCertificates = ({ certificates }: ChangeReport): Piece[] =>
    toPieces(
        certificates.map(({ names, changes, text }) => {
            const isNamed = changes || names.length === 1;
            return listItem(`${isNamed ? nameResources(names) : formatCount(names.length, "certificate")}: ${text}`);
        }),
    );

function renderBackups({ backups }: ChangeReport): Piece[] {
    // Without a declaration, only a change that requires a backup reports it.
    if (backups === undefined || (backups.parts.length === 0 && backups.maxHours === undefined)) return [];
    const { parts, maxHours, trouble } = backups;
    const lines = parts.map((backup) => `${backup.part}: ${formatBackup(backup, maxHours)}`);
    return toPieces([...(trouble === undefined ? [] : [trouble]), ...lines].map((line) => listItem(line)));
}

function formatChange(before: number, after: number, unit = ""): Inline {
    return before === after ? `${after}${unit}` : [`${before}${unit} → `, strong(`${after}${unit}`)];
}

const capacityCells = (name: string, before: Amount = noCapacity, after: Amount = noCapacity): Inline[] => [
    name,
    formatChange(before.agents, after.agents),
    formatChange(before.cpus, after.cpus),
    formatChange(toGiB(before.memMiB), toGiB(after.memMiB), " GiB"),
];

/** What the declared apps need, and what they leave free when any one zone is lost. */
function formatDemand({
    total,
    without,
    declared,
    misfits = [],
}: NonNullable<ChangeReport["capacity"]>["after"]): Block[] {
    if (declared.cpus + declared.memMiB === 0) return [];
    const zones = Object.values(without);
    const cpus = roundAmount(Math.min(total.cpus, ...zones.map((left) => left.cpus)) - declared.cpus);
    const memMiB = Math.min(total.memMiB, ...zones.map((left) => left.memMiB)) - declared.memMiB;
    const spare = `; with any one zone lost, ${cpus} CPUs and ${toGiB(memMiB)} GiB remain free`;
    const [misfit] = misfits;
    let end =
        misfit === undefined
            ? spare
            : `; ${misfit.zone === undefined ? "" : `without zone ${misfit.zone}, `}${describeMisfit(misfit)}`;
    if ((zones.length === 0 && misfit === undefined) || cpus < 0 || memMiB < 0) end = "";
    return [paragraph(`Declared apps need ${declared.cpus} CPUs and ${toGiB(declared.memMiB)} GiB${end}.`)];
}

function renderCapacity({ capacity }: ChangeReport): Piece[] {
    if (capacity === undefined || capacity.before.total.agents + capacity.after.total.agents === 0) return [];
    const { before, after } = capacity;
    const pools = [...new Set([...Object.keys(before.pools), ...Object.keys(after.pools)])];
    const changedPools = pools
        .map((pool) => capacityCells(pool, before.pools[pool], after.pools[pool]))
        .filter((cells) => cells.some((cell) => typeof cell !== "string"));
    const zones = worstZones(after);
    const rows = [
        ...changedPools,
        capacityCells("all", before.total, after.total),
        ...zones.map((zone) =>
            capacityCells(`without zone ${zone}`, before.without[zone] ?? before.total, after.without[zone]),
        ),
    ];
    const oneZone = paragraph(
        "All agents are in one failure domain, or their zones are unknown: no capacity remains if it is lost.",
    );
    return toPieces([
        tableBlock(["pool", "agents", "CPUs", "memory"], rows),
        ...(zones.length === 0 ? [oneZone] : []),
        ...formatDemand(after),
    ]);
}

const renderElasticPools = ({ elasticPools = [] }: ChangeReport): Piece[] =>
    toPieces(elasticPools.flatMap(describePool).map(({ name, text }) => listItem(`${name}: ${text}`)));

const renderDrift = ({ drift = [] }: ChangeReport): Piece[] =>
    toPieces(drift.flatMap(({ names, lines }) => lines.map((line) => listItem(`${nameResources(names)}: ${line}`))));

const renderLineGroups = (groups: readonly LineGroup[] = []): Piece[] =>
    groups.map(({ names, lines }) => ({
        text: foldBlock(nameResources(names), [codeBlock(limitLines(lines, maxMessageLines))]),
        short: listItem(nameResources(names)),
    }));

const sectionsOf = (report: ChangeReport): Section[] =>
    [
        { title: "Dangers", pieces: renderDangers(report) },
        { title: "Errors", pieces: renderMessages(report.errors) },
        { title: "Pending", pieces: renderMessages(report.pending ?? []) },
        { title: "Setup scripts", pieces: renderSetup(report) },
        { title: "Commands", pieces: renderLineGroups(report.commands) },
        { title: "Hosts", pieces: renderHosts(report) },
        { title: "Restarts", pieces: renderRestarts(report) },
        { title: "Apps, jobs and settings", pieces: renderWork(report) },
        { title: "Machines and other resources", pieces: renderResources(report) },
        { title: "Settings that restart nothing", pieces: renderLineGroups(report.settings) },
        { title: "Certificates", pieces: renderCertificates(report) },
        { title: "Latest backup", pieces: renderBackups(report) },
        { title: "Capacity", pieces: renderCapacity(report) },
        { title: "Elastic pools", pieces: renderElasticPools(report) },
        { title: "Drift", pieces: renderDrift(report) },
        { title: "Not checked", pieces: toPieces(report.unseen.map((line) => listItem(line))) },
        { title: "Warnings", pieces: renderWarnings(report.warnings, report.issues) },
    ].filter(({ pieces }) => pieces.length > 0);

function summarizeChanges({ counts, verdict, capacity, drift, unseen }: ChangeReport): string {
    const changes = (["create", "update", "replace", "delete"] as const).flatMap((change) => {
        const count = counts[change] ?? 0;
        return count > 0 ? [`${count} to ${change}`] : [];
    });
    let text = verdict === "refused" ? "nothing would change" : "no change";
    if (changes.length > 0) text = changes.join(", ");
    // A preview that ended early has no capacity.
    if (changes.length > 0 && capacity === undefined) text = `incomplete: ${text}`;
    const drifted = drift?.flatMap(({ names }) => names).length;
    if (drifted === undefined) return `${text}; ${counts.same ?? 0} unchanged`;
    const withoutDrift = unseen.length === 0 ? "no drift" : "not fully checked for drift";
    return `${text}; ${counts.same ?? 0} unchanged; ${drifted === 0 ? withoutDrift : `drift in ${drifted}`}`;
}

function summarizeRestarts({ hosts, rollout }: ChangeReport): Block[] {
    const changed = new Set(hosts.flatMap((group) => group.hosts)).size;
    if (changed === 0) return [];
    const restarts = rollout.flatMap(({ waves }) => waves.flat()).length;
    const verb = restarts === 1 ? "restarts" : "restart";
    const text = `${formatCount(restarts, "service")} ${verb}: ${formatTimes(rollout)}`;
    return [paragraph(`On ${formatCount(changed, "host")}; ${restarts === 0 ? "no service restarts" : text}.`)];
}

/** The first line of a stack's page, by which a pipeline finds its comment. */
export const commentMark = (stack: string): string => formatHidden(`pulumi-mesos report of stack ${stack}`);

/** Bytes for the note about incomplete sections, if it names all of them. */
const noteBytes = 340;

function renderHead(report: ChangeReport): Block[] {
    const { stack, cluster, verdict } = report;
    const dangers = listLosses(report.dangers);
    const name = cluster === "" ? stack : `${stack} (cluster ${cluster})`;
    const refused = verdict === "refused" ? [strong("Refused."), " "] : "";
    const dangerCount =
        dangers.length === 0 ? "No dangers found." : strong(`${formatCount(dangers.length, "danger")}.`);
    return [
        heading(2, `Preview of ${name}`),
        paragraph(refused, `${summarizeChanges(report)}. `, dangerCount),
        ...summarizeRestarts(report),
    ];
}

/** Entries of a section in the short form. */
const maxShortPieces = 6;

/** For the screen above a question, so what matters most comes last. Errors and dangers are never shortened, and no warning is left out. */
export function renderShortPage(report: ChangeReport): Block[] {
    const sections = sectionsOf(report);
    const urgent = sections.filter(({ title }) => ["Dangers", "Errors"].includes(title));
    const others = sections.filter(
        (section) => !urgent.includes(section) && !["Capacity", "Elastic pools"].includes(section.title),
    );
    const shorten = ({ title, pieces }: Section): Block[] => {
        const shown = title === "Warnings" ? pieces : pieces.slice(0, maxShortPieces);
        return [
            heading(3, title),
            ...shown.map(({ short, text }) => short ?? text),
            ...(pieces.length > shown.length ? [listItem(`and ${pieces.length - shown.length} more`)] : []),
        ];
    };
    const head = renderHead(report);
    return [
        ...head.slice(0, 1),
        ...others.flatMap(shorten),
        ...urgent.flatMap(({ title, pieces }) => [heading(3, title), ...pieces.map(({ text }) => text)]),
        ...head.slice(1),
    ];
}

/**
 * Renders the page. If it is too long, details of hosts are left out first, then the last sections.
 *
 * @param maxBytes in UTF-8; at least 1000
 */
export function renderReportPage(report: ChangeReport, maxBytes = defaultMaxBytes): Block[] {
    const head = renderHead(report);
    const { blocks, incomplete } = fitSections(
        sectionsOf(report),
        maxBytes - commentMark(report.stack).length - sizeOf(head) - noteBytes,
    );
    const note = `Too long for one page; shortened or left out: ${incomplete.join(", ")}. The JSON report is complete.`;
    return [...head, ...blocks, ...(incomplete.length === 0 ? [] : [paragraph(note)])];
}

export const renderMarkdown = (report: ChangeReport, maxBytes = defaultMaxBytes): string =>
    `${commentMark(report.stack)}\n${formatMarkdown(renderReportPage(report, maxBytes))}`;
