/**
 * Reads event logs that were saved before the plugin logged facts. The patterns are the wordings of those releases: they never follow
 * a change of today's messages, and a new kind of fact needs none.
 */
import type { Fact } from "../../provider/facts";
import type { Role } from "../../provider/rollout/order";

const unreadable =
    /(?:kept as recorded|checked without the masters|kept as it was remembered|looked at without the masters): /;
const unknownLeader = /(?:the leader|who leads) is not known: no member answered/;
const rolloutTurn = /; turn (\d+) of (\d+)(?:, (.+))?$/m;
const workEffect = /^\/\S*: ((?:restarts(?: (\d+) task)?|scales|starts|no change).*)/m;
const volumeLoss = /(persistent volumes would be lost)|the loss of these persistent volumes is confirmed/;
const lossCause = /^ +because (.+):((?:\n +- .+)+)/gm;

const roles: Readonly<Record<string, Role>> = { "the leader": "leader", "a follower": "follower" };

export function readOldFact(message: string): Fact | undefined {
    if (unreadable.test(message)) return { kind: "unreadable" };
    if (unknownLeader.test(message)) return { kind: "leaderUnknown" };
    if (message.includes(" will miss a run.")) return { kind: "missedRun" };
    const [, turn, turns, role = ""] = rolloutTurn.exec(message) ?? [];
    if (turn !== undefined)
        return { kind: "turn", turn: Number(turn), turns: Number(turns), role: roles[role] ?? "down" };
    const [, text, tasks = "0"] = workEffect.exec(message) ?? [];
    if (text !== undefined) return { kind: "workEffect", restartedTasks: Number(tasks), text };
    const [loss, refusal] = volumeLoss.exec(message) ?? [];
    if (loss === undefined) return undefined;
    const losses = Array.from(message.matchAll(lossCause), ([, cause = "", list = ""]) => ({
        cause,
        volumes: list.split(/\n +- /).slice(1),
    }));
    return { kind: "volumeLoss", isConfirmed: refusal === undefined, losses };
}
