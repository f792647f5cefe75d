/** `destroy` does not run the program, so its check of persistent volumes is made here. */
import { spawnSync } from "node:child_process";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { asString } from "../../common/json";
import { isLossConfirmed } from "../../provider/resources/resource";
import { readVolumeAccess } from "../../provider/volumes/access";
import { liveVolumeSources, takeInventory } from "../../provider/volumes/inventory";
import { listExpectedVolumes, readDeployment } from "../../site/change/volumes/deployment";
import { findLoss, fixByEnvironment, formatConfirmedLoss, formatRefusal } from "../../site/change/volumes/losses";
import { findVolumeRisks } from "../../site/change/volumes/risks";
import { planStackFile, type StackLocation } from "../location";

export class DestroyRefused extends Error {}

const CONFIRMING_TYPES = /^mesos:index:(HostConfig|MarathonApp|MarathonPod|MesosReservation)$/;

/** @throws {DestroyRefused} when the state cannot be read: the engine may succeed a moment later */
function readResources(engine: string, { folder, stack }: StackLocation): readonly RecordedResource[] {
    const args = [engine, "-C", folder, "stack", "export", "--show-secrets", "--non-interactive", "--stack", stack];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8", maxBuffer: Infinity });
    if (status === 0) return parseExport(stdout);
    // The engine itself reports that.
    if (stderr.includes("no stack named")) return [];
    // The engine asks for it. The plugin's gate then checks each step.
    if (stderr.includes("passphrase must be set")) return [];
    throw new DestroyRefused(
        `the state cannot be read, so it is not known which volumes would be lost; nothing was changed\n${stderr.trim()}`,
    );
}

/**
 * @param engine path of the program that starts Pulumi
 * @returns variables that pass a confirmation on to the plugin
 * @throws {DestroyRefused} if volumes would be lost without a confirmation
 */
export async function checkDestroy(
    engine: string,
    location: StackLocation,
    sources = liveVolumeSources,
): Promise<NodeJS.ProcessEnv> {
    const resources = readResources(engine, location);
    const recorded = resources.find(
        ({ type, inputs }) => CONFIRMING_TYPES.test(type) && inputs?.["cluster"] !== undefined,
    )?.inputs;
    const deployment = readDeployment(resources);
    const risks = findVolumeRisks(deployment, readDeployment([]));
    if (recorded === undefined || risks.length === 0) return {};
    const inventory = await takeInventory(
        sources,
        readVolumeAccess(resources),
        risks.map(({ scope }) => scope),
    );
    const expected = listExpectedVolumes(deployment);
    // The plugin refuses to delete an app that declares volumes, even if none was found. Better now than half-way.
    const known = { ...inventory, isComplete: false };
    const volumes = new Set(risks.flatMap((risk) => findLoss(risk, known, expected)?.volumes ?? []));
    if (volumes.size === 0) return {};
    const losses = [{ cause: "the stack is destroyed", volumes: [...volumes] }];
    const cluster = asString(recorded["cluster"]);
    // A site that a program declares has its `confirm` only in the state.
    const { result } = planStackFile(location.file);
    const confirmed = "plan" in result ? result.plan.confirm === cluster : recorded["confirmed"] === true;
    const notes = risks.some((risk) => risk.isProtected)
        ? ["run up once before: the state still protects some of them"]
        : [];
    if (!isLossConfirmed({ cluster, confirmed }))
        throw new DestroyRefused(formatRefusal(losses, "nothing was changed", fixByEnvironment(cluster), ...notes));
    process.stderr.write(`warning: ${formatConfirmedLoss(losses)}\n`);
    return { PULUMI_MESOS_CONFIRM: cluster };
}
