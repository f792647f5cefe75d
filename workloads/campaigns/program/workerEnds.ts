/** Tells the manager why the workers that it has lost have ended. */
import { fetchEndedWorkers } from "../../../clients/endedWorkers";
import type { Manager } from "./manager";
import { type Campaign, projectOf } from "./settings";

const INTERVAL_MS = 1000;

export class WorkerEnds {
    private nextMs = 0;

    /** Does not wait for the framework's answer. */
    public explain(manager: Manager, campaign: Campaign): void {
        if (manager.progress?.hasUnexplainedLosses !== true || Date.now() < this.nextMs) return;
        this.nextMs = Date.now() + INTERVAL_MS;
        void fetchEndedWorkers(campaign.frameworkUrls ?? [], projectOf(campaign)).then((workerEnds) =>
            manager.send({ workerEnds }),
        );
    }
}
