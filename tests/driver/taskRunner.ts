/** A framework that starts what a test asks for, and an image for its tasks. */
import { execFileSync } from "node:child_process";
import { HttpMesosClient } from "../../clients/mesos/client";
import { type MesosTask, getTaskListing } from "../../clients/mesos/tasks";
import {
    type Credential,
    MastersList,
    MemoryIdStore,
    type Offer,
    type Operation,
    Scheduler,
} from "../../clients/scheduler";
import { eventually } from "../e2e/support/steps";
import type { Server } from "./cluster";

/** Writes the image `tiny`, with this machine's shell, as `docker save` would. */
export function writeImage(folder: string): void {
    const script = `mkdir -p image/1 root/etc && echo inside >root/etc/mark
programs="/bin/sh /bin/cat /bin/sleep /usr/bin/id"
cp -L --parents $programs $(ldd $programs | grep -o '/\\S* ' | sort -u) root
tar -C root -cf image/1/layer.tar .
echo '{"id": "1", "config": {"Env": ["OF_IMAGE=yes"]}}' >image/1/json
echo '{"tiny": {"latest": "1"}}' >image/repositories
tar -C image -cf tiny.tar .`;
    execFileSync("sh", ["-ec", script], { cwd: folder });
}

const resources = Object.entries({ cpus: 0.1, mem: 64, disk: 4 }).map(([name, value]) => ({
    name,
    type: "SCALAR",
    scalar: { value },
}));

export class TaskRunner {
    public readonly masters: HttpMesosClient;
    public readonly scheduler: Scheduler;
    private readonly offers: Offer[] = [];

    public constructor(
        { address, port }: Server,
        credential: Credential,
        operator: Credential,
        failoverTimeoutSec = 0,
    ) {
        this.masters = new HttpMesosClient([{ name: "m1", address: "127.0.0.1", port }], operator, {});
        this.scheduler = new Scheduler({
            masters: new MastersList([address]),
            credential,
            framework: { name: credential.principal, user: "nobody", roles: ["*"], failoverTimeoutSec },
            store: new MemoryIdStore(),
            handler: {
                onOffers: (offers) => void this.offers.push(...offers),
                onUpdate: () => undefined,
                listTasks: () => [],
            },
        });
    }

    /** @param options `pod`: id of the executor, for a nested container; the others are fields of `TaskInfo` */
    public async launch(
        id: string,
        value: string,
        { pod, ...more }: { pod?: string; container?: object; health_check?: object } = {},
    ): Promise<void> {
        const offer = await eventually("an offer", () => this.offers.shift(), { everyMs: 50 });
        const command = { value, environment: { variables: [{ name: "GREETING", value: "grüß dich" }] } };
        const tasks = [{ name: id, task_id: { value: id }, agent_id: offer.agent_id, resources, command, ...more }];
        const executor = { type: "DEFAULT", executor_id: { value: pod }, framework_id: offer.framework_id, resources };
        const operation =
            pod === undefined
                ? { type: "LAUNCH", launch: { task_infos: tasks } }
                : { type: "LAUNCH_GROUP", launch_group: { executor, task_group: { tasks } } };
        const ids = [offer, ...this.offers.splice(0)].map((one) => one.id);
        await this.scheduler.acceptOffers(ids, [operation as unknown as Operation], { refuse_seconds: 0 });
    }

    public awaitState(id: string, state: string): Promise<MesosTask> {
        let task: MesosTask | undefined;
        const probe = async (): Promise<MesosTask | undefined> => {
            task = (await getTaskListing(this.masters)).tasks.find((one) => one.id === id);
            return task?.state === state && (!task.hasEnded || Boolean(task.message)) ? task : undefined;
        };
        return eventually(`${id} is in ${state}`, probe, {}, () => JSON.stringify(task));
    }
}
