/** Stops an app while its data is replaced. */
import { withoutVersion } from "../../../clients/marathon/client";
import { type App, instancesOf } from "../../../definitions/marathon";
import { isPod } from "../../../definitions/marathon/change";
import { withInstances } from "../../../definitions/marathon/upgrade";
import { isActive, readInventories } from "../../../clients/mesos/inventory";
import { UserError } from "../../../common/errors";
import { ownerOf } from "../catchUp/instances";
import { connectToMasters } from "../masters";
import { pollUntil } from "../../../common/poll";
import type { RescueContext } from "../../rescue/site";
import { connectToMarathon } from "../verify";

const STOP_SEC = 600;

/** If `work` fails, the app stays stopped: it might start on a part of its data. */
export async function pauseApp(context: RescueContext, declared: App, work: () => Promise<void>): Promise<void> {
    const [{ id }, kind] = [declared, isPod(declared) ? "pod" : "app"] as const;
    const [marathon, mesos] = [await connectToMarathon(context), await connectToMasters(context)];
    if (marathon === undefined)
        throw new UserError(
            `${id} runs on a Marathon that is not this site's\n  fix: stop it there, and remove \`app\` from backup.data`,
        );
    /** @returns the former number */
    const scale = async (instances: number): Promise<number> => {
        const status = await marathon.getDetailedStatus(kind, id);
        if (status === undefined) return 0;
        const options = { own: new Set(status.deployments) };
        if (kind === "app")
            await marathon.startDeployment(`scaling ${id}`, "PUT", `/v2/apps${id}`, { instances }, options);
        else
            await marathon.replace(
                kind,
                withInstances(withoutVersion(status.definition), instances),
                status.version,
                options,
            );
        return status.instances;
    };
    const isStopped = async (): Promise<boolean> =>
        !(await readInventories(mesos)).some(({ tasks }) =>
            tasks.some((task) => isActive(task) && ownerOf(task) === id),
        );
    const before = await scale(0);
    context.progress.log(`${id}: scaled to 0 until its data is in place`);
    try {
        if (!(await pollUntil(STOP_SEC, isStopped, Boolean)))
            throw new UserError(`${id} still has tasks after ${STOP_SEC} s`);
        await work();
    } catch (error) {
        context.progress.log(`${id} stays stopped: run this again, or start it as it is with up --refresh`);
        throw error;
    }
    // An interrupted restore has left it at 0.
    await scale(before || instancesOf(declared));
}
