/** Dangers for quorums and agents. */
import { groupBy } from "../../../common/groupBy";
import { formatCount, formatNames } from "../../../common/wording";
import { SERVICES } from "../../../site/deployed/resources";
import { listConsents, type Step } from "../../../stack/preview/steps";
import type { HostAction, HostChange } from "../hostChanges";
import { isNewAgent } from "../rollout";
import { type Changes, type Danger, dangersOf } from "./danger";

const namesOf = (hosts: readonly HostChange[]): string => formatNames(hosts.map(({ host }) => host));

/** The fields of services that this file needs. */
interface ServiceInputs {
    readonly kind?: string;
    readonly quorum?: number;
    readonly tlsMode?: string;
}

const serviceOf = (state: Step["before"]): ServiceInputs => SERVICES.read(state)?.service ?? {};

function memberDangers({ hosts, preview }: Changes, kind: "zookeeper" | "mesosMaster", noun: string): Danger[] {
    const select = (action: HostAction): HostChange[] =>
        hosts.filter((host) => host.kind === kind && host.action === action);
    const [joining, leaving, moving] = [select("joins"), select("leaves"), select("moves to another machine")];
    const members = preview.steps.filter(({ before }) => serviceOf(before).kind === kind);
    const size = `${members.length} → ${members.length - leaving.length + joining.length}`;
    const end =
        leaving.length === members.length
            ? `all ${formatCount(members.length, noun)} leave: the site's state is lost`
            : `${noun} leaves the quorum: ${namesOf(leaving)} (${size})`;
    return dangersOf(
        ["quorum", leaving, end],
        // The first members endanger nothing.
        ["quorum", members.length > 0 ? joining : [], `${noun} joins the quorum: ${namesOf(joining)}`],
        ["quorum", moving, `${noun} moves to another machine: ${namesOf(moving)}`],
    );
}

export function quorumDangers(changes: Changes): Danger[] {
    const { steps } = changes.preview;
    const sizes = steps.flatMap(({ before, after }) => {
        const [old, next] = [serviceOf(before).quorum, serviceOf(after).quorum];
        return old === undefined || next === undefined || old === next ? [] : [`${old} → ${next}`];
    });
    const size = [...new Set(sizes)].join(", ");
    const together = changes.hosts.filter(({ hasOutage, kind }) => hasOutage && kind === "zookeeper");
    const masters = changes.hosts.filter(({ hasOutage, kind }) => hasOutage && kind === "mesosMaster");
    const consents = listConsents(changes.preview);
    return [
        ...memberDangers(changes, "zookeeper", "ZooKeeper member"),
        ...memberDangers(changes, "mesosMaster", "Mesos master"),
        ...dangersOf(
            [
                "quorum",
                together,
                `a short outage: ZooKeeper restarts on ${namesOf(together)} at once; tasks keep running`,
            ],
            [
                "quorum",
                masters,
                `a short outage: the masters restart on ${namesOf(masters)} at once; tasks keep running`,
            ],
            [
                "quorum",
                sizes,
                `the masters' quorum changes: ${size}; both sizes are in use until the last master has restarted`,
            ],
            ["data", consents, `the stack file allows changes that would be refused: ${consents.join(", ")}`],
        ),
    ];
}

/** When such a run fails, either change may be the cause. DC/OS forbids it, too. */
export function mixedDangers({ hosts }: Changes): Danger[] {
    const mixed = hosts.filter((host) => host.packages.length > 0 && (host.files.length > 0 || isNewAgent(host)));
    return Array.from(
        groupBy(mixed, ({ tier }) => tier),
        ([tier, group]): Danger => ({
            kind: "mixed",
            // A package comes or goes with the configuration that uses it, so the two cannot be split.
            isRoutine: group.every(({ changesVersion }) => !changesVersion) || undefined,
            text: `version and configuration of ${tier} change in one run (${namesOf(group)}): use two runs`,
        }),
    );
}

interface Drain {
    readonly kind: "agentId" | "tasks";
    readonly effect: string;
    readonly reason?: string;
}

/** How a change drains an agent; undefined when the tasks keep running. */
function drainOf(host: HostChange): Drain | undefined {
    const reason = host.agent?.reasons.join("; ");
    const effect = "drained and registered under a new id";
    if (host.action === "leaves") return { kind: "agentId", effect: "drained and removed" };
    if (host.action === "moves to another machine") return { kind: "agentId", effect, reason: "on another machine" };
    if (isNewAgent(host)) return { kind: "agentId", effect, reason };
    return host.agent?.kind === "drains" ? { kind: "tasks", effect: "drained in batches", reason } : undefined;
}

export function agentDangers({ hosts, preview }: Changes): Danger[] {
    const stops = preview.facts
        .filter(({ kind }) => kind === "appStops")
        .map(({ message }): Danger => ({ kind: "tasks", text: message.split("\n")[0] ?? "" }));
    const moved = `services start elsewhere first${stops.length === 0 ? "" : " where there is room"}, other tasks end`;
    const agents = hosts.filter(({ kind }) => kind === "mesosAgent");
    const drains = Array.from(groupBy(agents, (host) => JSON.stringify(drainOf(host))).values()).flatMap((group) => {
        const drain = drainOf(group[0]);
        if (drain === undefined) return [];
        const { kind, effect, reason } = drain;
        const isMoved = group.every(({ movesServices }) => movesServices === true);
        const tasks = isMoved ? moved : "their tasks end";
        const loss =
            kind === "tasks" ? "ids and reservations stay" : "reservations and persistent volumes on them are lost";
        const names = `${namesOf(group)}${reason === undefined ? "" : ` (${reason})`}`;
        return [{ kind, text: `${formatCount(group.length, "agent")} ${effect}: ${names}; ${tasks}, ${loss}` }];
    });
    return [...drains, ...stops];
}

/** The effect of a new TLS mode, by kind of service and mode. */
const tlsEffects: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    mesosMaster: {
        required:
            "the masters require TLS: frameworks, executors, scripts and browsers that use plain text are refused",
        offered: "the masters offer TLS: clients without it still send their passwords in plain text",
        none: "the masters use only plain text: clients that require TLS cannot connect",
    },
    zookeeper: {
        required: "ZooKeeper members require TLS from each other: members outside this stack file are refused",
        offered: "ZooKeeper members use TLS with each other, and still accept plain text",
        accepted: "ZooKeeper members accept TLS from each other, and still use plain text",
        none: "ZooKeeper members use only plain text with each other",
    },
};

export function tlsDangers({ preview }: Changes): Danger[] {
    const effects = preview.steps.flatMap(({ before, after }) => {
        const [old, next] = [serviceOf(before), serviceOf(after)];
        if (old.kind === undefined || old.kind !== next.kind || old.tlsMode === next.tlsMode) return [];
        return tlsEffects[old.kind]?.[next.tlsMode ?? "none"] ?? [];
    });
    return Array.from(new Set(effects), (text) => ({ kind: "tls", text }));
}
