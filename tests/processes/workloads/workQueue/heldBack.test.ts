/** The demand of a real manager that hands its library only a few tasks, as campaigns do. */
import { existsSync } from "node:fs";
import { JobLedger } from "../../../../workloads/workQueue/program/jobs";
import { ManagerWatcher } from "../../../../workloads/workQueue/program/managerWatcher";
import { campaignTest, installations } from "../../../support/campaignBed";
import { until } from "../../../support/until";
import { RECORDS, toManager } from "../../../unit/workloads/workQueue/samples";
import { PATIENCE_MS, startManager } from "./taskBed";

const CAMPAIGN = `
def submit(category, tag):
    task = library.Task("exec sh _task.sh")
    task.specify_category(category)
    task.specify_tag(tag)
    manager.submit(task)
    return task
manager.specify_name("${RECORDS.debian.project}")
submit("withdrawn", "")
submit("campaign:1c-500m-500d-0g:job", "1 left=700")
submit("campaign:1c-500m-500d-0g:job", "2 left=700")
manager.specify_num_tasks_left(700)
open("ready", "w")
while not os.path.exists("merge"):
    manager.wait(1)
submit("campaign:4c-500m-500d-0g:merge-1", "3 left=20")
submit("campaign:4c-500m-500d-0g:merge-1", "withdrawn").specify_end_time(10**7)
manager.specify_num_tasks_left(720)
open("merging", "w")
while True:
    manager.wait(1)
`;

for (const installation of installations)
    campaignTest(
        `${installation}: the tasks that a campaign holds back are counted, each with the size of its step`,
        async (bed) => {
            const process = await startManager(bed, "Work Queue", CAMPAIGN);
            const listed = toManager({ ...RECORDS.debian, port: bed.port, network_interfaces: [] });
            const manager = { ...listed, declared: { host: "127.0.0.1", port: bed.port } };
            const watcher = new ManagerWatcher("secret", new JobLedger());
            const count = async (): Promise<string> => {
                const { queue, groups = [] } = (await watcher.read(manager)) ?? {};
                const withCores = (cores: number): number =>
                    groups.find(({ workerSize }) => workerSize === `${cores}c-500m-500d-0g`)?.count ?? 0;
                return `${queue?.waiting} = ${withCores(1)} + ${withCores(4)}`;
            };
            try {
                await until(async () => (await count()) === "702 = 702 + 0", PATIENCE_MS);
                bed.write("merge");
                await until(() => existsSync(bed.path("merging")), PATIENCE_MS);
                await until(async () => (await count()) === "723 = 702 + 21", PATIENCE_MS);
            } finally {
                process.kill("SIGKILL");
            }
        },
        installation,
    );
