/**
 * mesos-workqueue: starts Work Queue workers on Mesos.
 *
 *     mesos-workqueue /etc/mesos-workqueue.yaml      # or the configuration itself in WORKQUEUE_CONFIG
 *     mesos-workqueue --check /etc/mesos-workqueue.yaml
 */
import { ENDED_PATH } from "../../../clients/endedWorkers";
import { readSecretFile } from "../../../clients/scheduler";
import { startPage } from "../../../programs/pages/server";
import { frameworkRoutes } from "../../../programs/service/frameworkStatus";
import { type Routes, say } from "../../../programs/service/routes";
import { exitWithError, loadConfig, runFramework } from "../../../programs/service/run";
import { answerJson } from "../../../programs/service/statusServer";
import { WorkQueueFramework } from "./framework";
import { formatWorkQueueMetrics, formatWorkQueuePage, type WorkQueueStatus } from "./report";
import { type Config, readConfig } from "./settings";

const PROGRAM = "mesos-workqueue";

/** Work Queue reads the file as it is: a newline at its end is part of the password. */
export const readPassword = (file: string): string => readSecretFile(file, "the password of the Work Queue managers");

/** @param framework returns undefined while another instance leads */
export const workQueueRoutes = (
    status: () => WorkQueueStatus,
    framework: () => Pick<WorkQueueFramework, "tracker"> | undefined,
): Routes =>
    frameworkRoutes(status, formatWorkQueuePage, formatWorkQueueMetrics).get(ENDED_PATH, (c) => {
        const [project, tracker] = [c.req.query("project"), framework()?.tracker];
        if (project === undefined) return say(400, `name a project: ${ENDED_PATH}?project=NAME`);
        if (tracker === undefined) return say(503, "this instance stands by; ask the leader");
        return answerJson(tracker.listEnded(project, Date.now()));
    });

async function runWorkQueue(config: Config): Promise<void> {
    const { passwordFile, http } = config;
    const password = passwordFile === undefined ? undefined : readPassword(passwordFile);
    await runFramework<WorkQueueStatus, WorkQueueFramework>({
        name: PROGRAM,
        config,
        tasksName: "workers",
        createFramework: (parts) => new WorkQueueFramework({ ...parts, config, password }),
        startServer: (status, framework) =>
            startPage({ port: http.port, host: http.bind }, workQueueRoutes(status, framework)),
    });
}

if (require.main === module) {
    void (async () => {
        const config = loadConfig(process.argv.slice(2), PROGRAM, "WORKQUEUE_CONFIG", readConfig);
        if (config !== undefined) {
            await runWorkQueue(config);
        }
    })().catch(exitWithError);
}
