/** The phases that follow once the servers run. */
import { firstLine } from "../../../common/errors";
import { askTwice } from "../../../common/lookup";
import { resourcesOf } from "../catchUp/evidence";
import { settingTypes } from "../catchUp/registry";
import { leaveClaims, listHostClaims } from "../claims";
import { finishRestore } from "../../rescue/hosts";
import { parseOwnState } from "../../rescue/site";
import { completeSite } from "../verify";
import type { Phase } from "./phase";

const WORK_TYPES = ["MarathonApp", "MarathonPod", "MarathonGroup", "MetronomeJob", "MetronomeSchedule"];

/** If the schedulers were held, the data is already in place. */
export const restoreDataOnRunningSite: Phase = (run) => {
    if (
        run.comparison !== undefined ||
        run.context.site.plan.services.dataBackup.length === 0 ||
        run.options.data?.isSkipped
    )
        return undefined;
    const data = run.get("data");
    return {
        intent: "restore the apps' data",
        apply: () => data.restoreOnRunningSite(),
        preview: () => data.preview(),
    };
};

/** Otherwise `up` would compare the repository with a state that may be as old as the backup. */
export const refreshWork: Phase = (run) => {
    const { site, stack, progress } = run.context;
    if ([...run.get("plan").parts.values()].every(({ copyId }) => copyId === undefined)) return undefined;
    const urns = resourcesOf(parseOwnState(site, run.get("state").text), ...WORK_TYPES, ...settingTypes).map(
        ({ urn }) => urn,
    );
    if (urns.length === 0) return undefined;
    return {
        intent: "refresh apps, jobs and quotas",
        apply: () => progress.runStep("apps, jobs and quotas refreshed", () => stack.refreshResources(urns)),
    };
};

export const deployRest: Phase = (run) => {
    // Only schedulers that were held are sure to run by now, and a reservation can be read only when its agent is back.
    const isReadable =
        run.comparison !== undefined &&
        run.get("services").silentHosts.length === 0 &&
        !run.get("state").resources.some(({ type }) => type === "mesos:index:MesosReservation");
    return {
        intent: "deploy everything else, and wait for agents and apps",
        apply: async () => run.problems.push(...(await completeSite(run.context, isReadable))),
    };
};

export const claimStore: Phase = (run) => {
    const { site, progress } = run.context;
    const claims = listHostClaims(site, run.get("services").silentHosts);
    if (claims.length === 0 || site.site.rehearsal !== undefined) return undefined;
    return {
        intent: "stop former hosts from writing backups",
        apply: () => progress.runStep("store claimed", () => leaveClaims(run.context, claims)),
    };
};

export const removeMarks: Phase = ({ context: { site, progress }, problems }) => {
    if (problems.length > 0) return undefined;
    const members = Object.values(site.members).flat();
    const warn = (error: unknown): void =>
        progress.log(`warning: a host still records this restore as unfinished: ${firstLine(error)}`);
    return {
        intent: "record on the hosts that the restore has finished",
        apply: () => Promise.all(members.map((member) => askTwice(() => finishRestore(member)).catch(warn))),
    };
};
