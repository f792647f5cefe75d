/** The phases that bring the schedulers' state up to date while they are held, and then release them. */
import { completeSurvey, surveyAgents } from "../catchUp/agents";
import { CatchUp } from "../catchUp/catchUp";
import type { Comparison } from "../catchUp/compare";
import { isOwnFramework } from "../catchUp/frameworks";
import { controlHolds } from "../catchUp/holds";
import { removeSettings } from "../catchUp/registry";
import { connectToMasters, endFrameworks } from "../masters";
import { describeChanges } from "../prepareHosts";
import { selectTargets } from "../reachable";
import { forgetOriginal } from "../rehearsal/copy";
import { findMissingSettings } from "../verify";
import type { Phase, RestoreRun } from "./phase";

/** @param applies besides the hold */
const whileHeld =
    (
        intent: string,
        apply: (run: RestoreRun, comparison: Comparison) => Promise<unknown>,
        applies: (run: RestoreRun) => boolean = () => true,
    ): Phase =>
    (run) => {
        const { comparison } = run;
        return comparison !== undefined && applies(run) ? { intent, apply: () => apply(run, comparison) } : undefined;
    };

const isFromCopy = (run: RestoreRun, part: "registry" | "zookeeper"): boolean =>
    run.get("plan").parts.get(part)?.copyId !== undefined;

export const awaitAgents = whileHeld("wait for the agents, and ask them for their tasks", async (run, comparison) => {
    const { site, progress } = run.context;
    const mesos = await connectToMasters(run.context);
    const agents = await progress.runStep("agents registered", async () =>
        completeSurvey(mesos, await surveyAgents(site, comparison.removedAgents)),
    );
    run.record({ mesos, agents });
    const facts = run.get("plan").parts.get("registry")?.copy?.facts;
    const missing = facts?.part === "registry" ? await findMissingSettings(mesos, facts) : [];
    if (missing.length > 0) run.problems.push(`the masters lack settings of the backup: ${missing.join(", ")}`);
});

export const removeOldSettings = whileHeld(
    "remove the masters' settings that were deleted after the backup",
    (run, { evidence }) => removeSettings(run.get("mesos"), evidence),
    (run) => isFromCopy(run, "registry"),
);

export const endReplacedFrameworks = whileHeld(
    "compare the frameworks with their tasks, and end those of a replaced cluster",
    async (run, comparison) => {
        const catchUp = await CatchUp.open(run.context, comparison);
        const frameworks = isFromCopy(run, "zookeeper") ? await catchUp.planFrameworks(run.get("agents")) : [];
        run.record({ catchUp, frameworks });
        const twinIds = frameworks.flatMap((framework) => framework.twinIds);
        if (twinIds.length > 0)
            await run.context.progress.runStep("frameworks of the replaced cluster ended", () =>
                endFrameworks(run.get("mesos"), twinIds),
            );
    },
);

export const forgetOriginalSite = whileHeld(
    "clear the schedulers' state of work that the rehearsal must not run",
    (run) => forgetOriginal(run.context),
    (run) => run.context.site.site.rehearsal !== undefined,
);

export const startDetached = whileHeld("start the schedulers, detached from Mesos", async (run) => {
    const { site, stack, progress } = run.context;
    const servers = site.plan.schedulers.flatMap(({ members }) => members);
    const start = async (): Promise<number> => {
        // All at once: `up` would start those that are still installed one after the other.
        await controlHolds(
            run.get("plan").holds.reachable.filter(({ mode }) => mode === "detached"),
            "start",
        );
        const agents = await run.get("data").listEmptyAgents("volumes");
        return stack.repairResources(selectTargets(site, run.get("services").targets, [...servers, ...agents]));
    };
    await progress.runStep("schedulers, detached from Mesos", start, describeChanges);
});

export const updateState = whileHeld(
    "update the schedulers' state to match the running tasks",
    async (run) => {
        for (const framework of run.get("frameworks"))
            await run.context.progress.runStep(`state of ${framework.title} updated`, () =>
                run.get("catchUp").update(framework, run.get("plan").holds.reachable),
            );
    },
    (run) => isFromCopy(run, "zookeeper"),
);

export const restoreVolumes = whileHeld("restore missing volumes", (run, { evidence }) =>
    run.get("data").restoreVolumes(evidence.nodes),
);

export const attachToMesos = whileHeld("attach the schedulers to Mesos", async (run) => {
    await run.context.progress.runStep("schedulers attached to Mesos", async () => {
        await controlHolds(run.get("plan").holds.reachable, "release");
        for (const framework of run.get("frameworks"))
            if (!isOwnFramework(framework)) await run.get("catchUp").waitForLeader(framework);
    });
    run.failureNote = undefined;
});
