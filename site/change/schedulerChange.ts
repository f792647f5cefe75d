/** Settings of Marathon and Metronome that cannot change while they are registered with Mesos. */
import { type Issue, makeIssue } from "../../common/issue";
import type { SchedulerService } from "../plan/types";

/** What would happen, by setting (docs/framework-id.md of Marathon). */
const consequences = {
    principal: "cannot change: Mesos would refuse the framework, which would then exit",
    user: "cannot change: Mesos would refuse the framework, which would then exit",
    zkPath: "cannot change: the framework would start without its state, and run everything twice",
} as const;

const readSettings = ({ principal, user, zookeeper }: SchedulerService): Record<keyof typeof consequences, string> => ({
    principal,
    user,
    zkPath: zookeeper.path,
});

export function checkSchedulerChange(before: SchedulerService, after: SchedulerService): Issue[] {
    const old = readSettings(before);
    const next = readSettings(after);
    return (["principal", "user", "zkPath"] as const)
        .filter((name) => old[name] !== next[name])
        .map((name) =>
            makeIssue("SCHEDULER_FIXED", `${after.kind}.${name}`, consequences[name], {
                value: next[name],
                allowed: old[name],
                fix: `remove ${after.kind} and its work from the stack file, run up, and add them again with the new value`,
            }),
        );
}
