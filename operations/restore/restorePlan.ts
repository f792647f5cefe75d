/** Plans a restore: inspects all hosts, opens the backup, and refuses before anything is changed. */
import { UserError } from "../../common/errors";
import type { StackState } from "../../stack/pulumiStack";
import type { StateEdit } from "../../stack/stateEdit";
import { readFacts } from "../rescue/archive";
import { findUnrecorded } from "./catchUp/frameworks";
import { findHoldFaults, type HoldSurvey, surveyHolds } from "./catchUp/holds";
import type { DataRequest } from "../rescue/data/choose";
import { decideRestore, type Decision } from "../rescue/decide";
import { replacesCluster } from "./emptyCluster";
import { finishAll } from "../rescue/finishAll";
import { inspectMembers, packPart } from "../rescue/hosts";
import { describeFacts, type HostPart, hostParts, type BackupPart, partTitles, sha256 } from "../rescue/manifest";
import type { Copy, OpenParts } from "../rescue/openBackup";
import type { ProgramSource } from "./supplyPrograms";
import type { Progress } from "../rescue/progress";
import { type Member, parseOwnState, type RescueContext, type RescueSite } from "../rescue/site";

export interface RestoreOptions {
    readonly openParts: OpenParts;
    /** @default - hosts install all programs from their sources */
    readonly programs?: ProgramSource;
    /** Host whose data is used for parts without a quorum, instead of a backup. */
    readonly survivor?: string;
    /** Moves existing data aside where it is in the way. */
    readonly replace: boolean;
    /** @default - all missing data, from the latest snapshots */
    readonly data?: DataRequest;
    /** Reads a program's site with an edited state, which may lack the resources of its addresses. @default - it is no program */
    readonly readEdited?: (edit: StateEdit) => Promise<RescueSite>;
}

export interface PartPlan {
    readonly decision: Decision;
    /** Undefined if the part still has its data. */
    readonly copy: Copy | undefined;
    /** Of that copy, or of the one that an interrupted restore has installed. */
    readonly copyId: string | undefined;
    /** The service runs on no host. */
    readonly isStopped: boolean;
    /** The service starts with restored data, or on all hosts at once. */
    readonly isStarting: boolean;
}

export interface RestorePlan {
    readonly parts: ReadonlyMap<HostPart, PartPlan>;
    /** Undefined when Pulumi's state is lost. */
    readonly state: StackState | undefined;
    /** From the backup, when Pulumi's state is lost. */
    readonly savedState: string | undefined;
    readonly holds: HoldSurvey;
    /** A cluster has formed on emptied hosts, and the backup takes its place. */
    readonly isOtherCluster: boolean;
}

export const hasCopies = ({ parts }: RestorePlan): boolean =>
    [...parts.values()].some(({ copy }) => copy !== undefined);

/** Whether the schedulers must wait until their state, and that of the masters, is up to date. */
export const needsHolds = (plan: RestorePlan): boolean => hasCopies(plan) || plan.holds.isHeld;

export async function requireGivenSecrets({ site, stack }: RescueContext): Promise<void> {
    const names = site.plan.secrets.filter(({ given }) => given === true).map(({ name }) => name);
    const missing = await stack.findMissingSecrets(names);
    if (missing.length > 0) throw new UserError(`nothing was changed: ${missing.join("\n  ")}`);
}

/** @throws {UserError} when a part cannot be restored */
export async function planRestore(
    context: RescueContext,
    { openParts, survivor, replace }: RestoreOptions,
): Promise<RestorePlan> {
    const { site, stack, progress } = context;
    const { cluster } = site.plan;
    const state = await progress.runStep(
        "Pulumi's state",
        () => stack.exportState(),
        (found) => (found === undefined ? "none" : `${found.resources.length} resources`),
    );
    const usedParts = hostParts.filter((part) => site.members[part].length > 0);
    const inspectPart = async (part: HostPart) => [part, await inspectMembers(site.members[part])] as const;
    const [, inspected, holds] = await finishAll([
        requireGivenSecrets(context),
        progress.runStep("hosts inspected", () => Promise.all(usedParts.map(inspectPart))),
        surveyHolds(site.plan),
    ]);
    const states = new Map(inspected);
    const ensemble = states.get("zookeeper");
    const request = { copy: "", survivor, replace, cluster };
    const isResumed =
        holds.isHeld && [...(ensemble?.values() ?? [])].every((host) => "error" in host || host.restored !== "");
    const isOtherCluster =
        ensemble !== undefined &&
        survivor === undefined &&
        !isResumed &&
        decideRestore("zookeeper", ensemble, request).action === "leave" &&
        (await progress.runStep("framework ids compared", () =>
            replacesCluster(context, ensemble, { openParts, replace }),
        ));
    const decide = (part: HostPart, copy = ""): Decision =>
        decideRestore(part, states.get(part) ?? new Map(), { ...request, copy, isOtherCluster });
    const lost = usedParts.filter((part) => decide(part).action !== "leave");
    const needed: BackupPart[] = survivor === undefined ? [...lost] : [];
    if (state === undefined) needed.push("pulumi");
    const backup =
        needed.length === 0
            ? undefined
            : await progress.runStep(
                  "backup opened and verified",
                  () => openParts(needed),
                  ({ sources }) => [...new Set(sources.values())].join(", "),
              );
    const copies = new Map<HostPart, Copy>(backup?.copies);
    if (survivor !== undefined)
        for (const part of lost) copies.set(part, await copyFromSurvivor(part, site.members[part], survivor, progress));
    const parts = new Map<HostPart, PartPlan>();
    for (const [part, hosts] of states) {
        const copy = copies.get(part);
        // Again, with the id of the copy: if an interrupted restore has installed the same one, it is not in the way.
        const decision = decide(part, copy?.id);
        const installed = [...hosts.values()].flatMap((host) => ("restored" in host ? host.restored : []));
        const copyId = copy?.id ?? installed.find((id) => id !== "");
        const isStopped = [...hosts.values()].every((host) => "active" in host && !host.active);
        parts.set(part, { decision, copy, copyId, isStopped, isStarting: copyId !== undefined || isStopped });
    }
    const plan = { parts, state, savedState: backup?.pulumi?.state, holds, isOtherCluster };
    const resources = state?.resources ?? parseOwnState(site, plan.savedState ?? "{}");
    const reasons = new Set([
        ...[...parts.values()].flatMap(({ decision }) => (decision.action === "refuse" ? decision.reasons : [])),
        ...(needsHolds(plan) ? findHoldFaults(site.plan, plan.holds) : []),
        ...(copies.has("zookeeper") ? findUnrecorded(site.plan, resources) : []),
    ]);
    if (reasons.size > 0) throw new UserError(`nothing was changed: ${[...reasons].join("\n")}`);
    return plan;
}

async function copyFromSurvivor(
    part: HostPart,
    members: readonly Member[],
    survivor: string,
    progress: Progress,
): Promise<Copy> {
    const member = members.find(({ host }) => host === survivor);
    if (member === undefined) throw new UserError(`${survivor} is not a host of ${partTitles[part]}`);
    return progress.runStep(
        `${part}: copied from ${survivor} and verified`,
        async () => {
            const archive = await packPart(member, true);
            const facts = readFacts(archive, part);
            // Equal data has the same id, whenever it is copied.
            const digest = sha256(JSON.stringify({ ...facts, time: 0 })).slice(0, 16);
            return { id: `${survivor}:${digest}`, archive, facts };
        },
        ({ facts }) => describeFacts(facts),
    );
}
