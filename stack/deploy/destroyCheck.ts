/** `destroy` does not run the program, so its check of persistent volumes is made here. */
import type { RecordedResource } from "../../clients/pulumiState";
import { confirms } from "../../common/consent";
import { UserError } from "../../common/errors";
import { asString } from "../../common/json";
import { readVolumeAccess } from "../../provider/volumes/access";
import { liveVolumeSources, takeInventory } from "../../provider/volumes/inventory";
import { listExpectedVolumes, readDeployment } from "../../site/change/volumes/deployment";
import { adviseOnLosses, findLoss, formatConfirmedLoss, formatRefusal } from "../../site/change/volumes/losses";
import { findVolumeRisks } from "../../site/change/volumes/risks";
import { says } from "../engine/formats";
import { planStackFile, type StackLocation } from "../location";
import { PulumiStack } from "../pulumiStack";

const TYPES_WITH_CLUSTER = /^mesos:index:(HostConfig|MarathonApp|MarathonPod|MesosReservation)$/;

/** @throws {UserError} when the state cannot be read: the engine may succeed a moment later */
const readResources = (stack: Pick<PulumiStack, "revealResources">): Promise<readonly RecordedResource[]> =>
    stack.revealResources().catch((error: unknown) => {
        const { message } = error as Error;
        // The engine itself reports these.
        if (says(message, "unknownStack") || says(message, "missingPassphrase")) return [];
        throw new UserError(
            `the state cannot be read, so it is not known which volumes would be lost; nothing was changed\n${message}`,
        );
    });

/** @throws {UserError} if volumes would be lost without a consent */
export async function checkDestroy(
    stack: Pick<PulumiStack, "revealResources">,
    location: StackLocation,
    sources = liveVolumeSources,
): Promise<void> {
    const resources = await readResources(stack);
    const recorded = resources.find(
        ({ type, inputs }) => TYPES_WITH_CLUSTER.test(type) && inputs?.["cluster"] !== undefined,
    )?.inputs;
    const deployment = readDeployment(resources);
    const risks = findVolumeRisks(deployment, readDeployment([]));
    if (recorded === undefined || risks.length === 0) return;
    const inventory = await takeInventory(
        sources,
        readVolumeAccess(resources),
        risks.map(({ scope }) => scope),
    );
    const expected = listExpectedVolumes(deployment);
    // The plugin refuses to delete an app that declares volumes, even if none was found. Better now than half-way.
    const known = { ...inventory, isComplete: false };
    const found = risks.flatMap((risk) => findLoss(risk, known, expected) ?? []);
    if (found.length === 0) return;
    const losses = [
        { cause: "the stack is destroyed", owner: "", volumes: [...new Set(found.flatMap(({ volumes }) => volumes))] },
    ];
    const cluster = asString(recorded["cluster"]);
    // A site that a program declares takes consents only from the variable.
    const { result } = planStackFile(location.file);
    const confirm = "plan" in result ? result.plan.confirm : undefined;
    const notes = risks.some((risk) => risk.isProtected)
        ? ["run up once before: the state still protects some of them"]
        : [];
    if (!found.every(({ owner }) => confirms({ cluster, confirm }, "volumes", owner)))
        throw new UserError(formatRefusal(losses, "nothing was changed", adviseOnLosses(cluster, found), ...notes));
    process.stderr.write(`warning: ${formatConfirmedLoss(losses)}\n`);
}
