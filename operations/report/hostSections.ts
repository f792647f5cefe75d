/** The sections of the page about hosts: changes and restarts. */
import { formatDuration, formatNames, summarizeNames } from "../../common/wording";
import { type Piece, toPieces } from "./fitSections";
import type { FileChange } from "./hostChanges";
import type { HostGroup } from "./hostGroups";
import { type Block, codeBlock, codeSpans, foldBlock, limitLines, listItem, paragraph, tableBlock } from "./pageBlocks";
import type { ChangeReport } from "./report";
import { isDrained, isNewAgent, type RolloutStep } from "./rollout";
import { describeSetup } from "./setupChanges";

const maxDiffLines = 80;
/** A longer difference is shown once, because pools have many files in common. */
const maxRepeatedLines = 6;

/** The usual and the longest time. */
export function formatTimes(steps: readonly RolloutStep[]): string {
    const sum = (key: "expectedSec" | "atMostSec"): number => steps.reduce((total, step) => total + step[key], 0);
    // How long tasks need to end is unknown.
    const usual = steps.some(({ drains }) => drains) ? "from" : "about";
    return `${usual} ${formatDuration(sum("expectedSec"))}, at most ${formatDuration(sum("atMostSec"))}`;
}

function describeUpdate(group: HostGroup): string {
    const units = group.restarts.map(({ unit }) => unit);
    const effects = [...group.packages];
    if (isNewAgent(group)) effects.push("drained, new agent id");
    else if (group.startsDrain) effects.push("drained");
    if (units.length > 0) effects.push(`restarts ${units.join(", ")}`);
    else if (!isNewAgent(group)) effects.push("no restart");
    return effects.join("; ");
}

function titleOf(group: HostGroup): string {
    const { hosts, tier, action } = group;
    const names = hosts.length === 1 ? formatNames(hosts) : `${hosts.length} hosts (${formatNames(hosts)})`;
    let effect: string = action;
    if (action === "changes") effect = describeUpdate(group);
    if (action === "leaves" && isDrained(group)) effect = "drained, then leaves";
    return `${tier} on ${names}: ${group.isPending ? "stays pending" : effect}`;
}

/** @param shown groups that already show a long difference, by the difference */
function renderFile({ path, change, lines }: FileChange, group: HostGroup, shown: Map<string, string>): Block[] {
    if (change !== "changed") return [paragraph(codeSpans(path), change === "new" ? " is new" : " is removed")];
    const key = JSON.stringify([path, lines]);
    const sameAs = shown.get(key);
    if (sameAs !== undefined) return [paragraph(codeSpans(path), ` changes as on ${sameAs}`)];
    if (lines.length > maxRepeatedLines) shown.set(key, `${group.tier}, ${formatNames(group.hosts)}`);
    return [paragraph(codeSpans(path)), codeBlock(limitLines(lines, maxDiffLines), "diff")];
}

function renderDetails(group: HostGroup, shown: Map<string, string>): Block[] {
    const { agent, files, others } = group;
    const reasons = agent?.reasons ?? [];
    return [
        ...(reasons.length > 0 ? [paragraph(`Agent: ${reasons.join("; ")}`)] : []),
        ...files.flatMap((file) => renderFile(file, group, shown)),
        ...(others.length > 0 ? [paragraph("Other properties: ", codeSpans(...others))] : []),
    ];
}

export function renderHosts({ hosts }: ChangeReport): Piece[] {
    const shown = new Map<string, string>();
    return hosts.map((group) => {
        const title = titleOf(group);
        const details = renderDetails(group, shown);
        const short = listItem(title);
        if (details.length === 0) return { text: short };
        return { text: foldBlock(title, details), short };
    });
}

export function renderSetup({ setup = [] }: ChangeReport): Piece[] {
    return setup.map((change) => {
        const title = describeSetup(change);
        const short = listItem(title);
        if (change.lines.length === 0) return { text: short };
        const code = codeBlock(limitLines(change.lines, maxDiffLines), "diff");
        return { text: foldBlock(title, [code]), short };
    });
}

function formatOrder({ waves, orderKnown }: RolloutStep): string {
    const hosts = waves.flat();
    return hosts.length <= 5 && orderKnown ? waves.map((wave) => wave.join(" + ")).join(" → ") : summarizeNames(hosts);
}

export function renderRestarts({ rollout }: ChangeReport): Piece[] {
    if (rollout.length === 0) return [];
    const rows = rollout.map((step) => [step.tier, formatOrder(step), step.note, formatTimes([step])]);
    const total = paragraph(`In sequence: ${formatTimes(rollout)}. Pools may restart at the same time.`);
    return toPieces([tableBlock(["service", "order", "how", "time"], rows), ...(rollout.length > 1 ? [total] : [])]);
}
