/** The phases that only `--data NAME` has. They touch nothing but the hosts and the app of that data. */
import { UserError } from "../../../common/errors";
import { controlHolds, surveyHolds } from "../catchUp/holds";
import { inspectMembers } from "../../rescue/hosts";
import { hostParts } from "../../rescue/manifest";
import { announceMove } from "../place/newPlace";
import { prepareHosts } from "../prepareHosts";
import type { Phase } from "./phase";

export const requireRunningSite: Phase = async (run) => {
    const { site, stack } = run.context;
    const found = await stack.exportState();
    const holds = await surveyHolds(site.plan);
    const members = holds.isHeld ? await Promise.all(hostParts.map((part) => inspectMembers(site.members[part]))) : [];
    if (
        found === undefined ||
        members.flatMap((part) => [...part.values()]).some((one) => "error" in one || one.restored !== "")
    )
        throw new UserError("nothing was changed: the site itself needs a restore\n  fix: run it without --data");
    announceMove(run.context, found.text, run.get("cloud"));
    run.record({ foundState: found, formerText: found.text, holds });
    return undefined;
};

export const prepareNewHosts: Phase = async (run) => {
    const data = run.get("data");
    if (!(await data.hasNewHosts())) return undefined;
    return {
        intent: "install restic and run the setup steps on the data's new hosts",
        apply: () => prepareHosts(run.context, run.get("state"), run.get("services"), data.hosts),
    };
};

export const releaseMarathon: Phase = (run) => {
    const { isHeld, reachable } = run.get("holds");
    if (!isHeld) return undefined;
    const servers = reachable.filter(({ spec }) => spec.service.kind === "marathon");
    return {
        intent: "release Marathon, which an interrupted run has left on hold",
        apply: () => controlHolds(servers, "release"),
    };
};

export const awaitApps: Phase = (run) => ({
    intent: "wait for the data's apps",
    apply: async () => run.problems.push(...(await run.get("data").waitForApps())),
});
