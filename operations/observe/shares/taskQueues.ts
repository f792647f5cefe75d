/** What waits in the frameworks that run as tasks. */
import { HttpGroup } from "../../../clients/http/group";
import { isObject } from "../../../common/json";
import { findWaitingTasks, type Waiting } from "../../../programs/sharing/waiting";
import { routeToMembers } from "../../../site/plan/routes";
import { listServices } from "../../../site/plan/services";
import type { SitePlan } from "../../../site/plan/types";
import { type TaskQueue, taskQueueUrl } from "../../../site/workloads/needs";

const TIMEOUT_MS = 3000;

/** @throws {Error} when it does not answer, or cannot start tasks at present */
export async function readTaskQueue(plan: SitePlan, queue: TaskQueue): Promise<Waiting[]> {
    const members = listServices(plan).filter(({ host }) => host === queue.host);
    const urls = [taskQueueUrl(queue, members[0]?.connection.address)];
    const page = new HttpGroup(queue.title, { urls, route: routeToMembers(members) });
    const status = await page.tryGet("/status.json", TIMEOUT_MS);
    if (!isObject(status)) throw new Error("it does not answer");
    if (status["master"] === undefined) throw new Error("it is not subscribed to a master");
    return findWaitingTasks(status);
}
