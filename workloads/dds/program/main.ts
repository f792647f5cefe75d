/**
 * mesos-dds: keeps agents of DDS sessions running on Mesos.
 *
 *     mesos-dds /etc/mesos-dds/config.json           # or the configuration itself in DDS_FRAMEWORK_CONFIG
 *     mesos-dds --check /etc/mesos-dds/config.json
 *     mesos-dds submit FILE DDSWorker.sh             # FILE has seven lines, see SubmitFile
 *     mesos-dds plug-in --session … --id … --path …  # started by dds-submit -r mesos
 */
import { homedir } from "node:os";
import { exitWith, logLine } from "../../../programs/service/process";
import { exitWithError, loadConfig, runFramework } from "../../../programs/service/run";
import { DdsFramework } from "./framework";
import { runPlugIn, submitFile } from "./plugin";
import type { DdsStatus } from "./report";
import { startDdsServer } from "./server";
import { type Config, readConfig } from "./settings";

const PROGRAM = "mesos-dds";

function runDds(config: Config): Promise<void> {
    return runFramework<DdsStatus, DdsFramework>({
        name: PROGRAM,
        config,
        tasksName: "agents",
        createFramework: ({ createStore, ...parts }) =>
            new DdsFramework({
                ...parts,
                config,
                stores: {
                    state: createStore("state"),
                    sessions: createStore("sessions"),
                    submissions: createStore("submissions"),
                    packages: createStore("packages"),
                },
            }),
        startServer: (status, framework) =>
            startDdsServer({ ...config.http, status, framework, submitters: config.submissions?.from }),
    });
}

async function runVerb(argv: readonly string[]): Promise<void> {
    const [verb, ...args] = argv;
    if (verb === "plug-in") {
        process.exitCode = await runPlugIn(args, homedir());
        return;
    }
    if (verb === "submit") {
        const [file, workerPackage] = args;
        if (file === undefined || workerPackage === undefined) {
            exitWith(2, `usage: ${PROGRAM} submit FILE DDSWorker.sh`);
        }
        logLine(`submission ${await submitFile(file, workerPackage)}`);
        return;
    }
    const config = loadConfig(argv, PROGRAM, "DDS_FRAMEWORK_CONFIG", readConfig);
    if (config !== undefined) {
        await runDds(config);
    }
}

if (require.main === module) {
    runVerb(process.argv.slice(2)).catch(exitWithError);
}
