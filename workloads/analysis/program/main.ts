/**
 * mesos-analysis: runs the workers of Dask clusters on Mesos.
 *
 *     mesos-analysis /etc/mesos-analysis/config.json     # or the configuration itself in ANALYSIS_FRAMEWORK_CONFIG
 *     mesos-analysis --check /etc/mesos-analysis/config.json
 */
import { readSecretFile } from "../../../clients/scheduler";
import { startPage } from "../../../programs/pages/server";
import { exitWithError, loadConfig, runFramework } from "../../../programs/service/run";
import { AnalysisFramework } from "./framework";
import type { AnalysisStatus } from "./report";
import { analysisRoutes } from "./server";
import { readConfig } from "./settings";

const PROGRAM = "mesos-analysis";

async function runAnalysis(argv: readonly string[]): Promise<void> {
    const config = loadConfig(argv, PROGRAM, "ANALYSIS_FRAMEWORK_CONFIG", readConfig);
    if (config === undefined) return;
    const tokens = new Map<string, string>();
    for (const [user, { tokenFile }] of Object.entries(config.users))
        tokens.set(user, readSecretFile(tokenFile, `the token of ${user}`).trim());
    const listen = { host: config.http.bind, port: config.http.port };
    await runFramework<AnalysisStatus, AnalysisFramework>({
        name: PROGRAM,
        config,
        tasksName: "workers",
        createFramework: (parts) => new AnalysisFramework({ ...parts, config }),
        startServer: (status, framework) =>
            startPage(listen, analysisRoutes({ status, tokens, tracker: () => framework()?.tracker })),
    });
}

if (require.main === module) {
    runAnalysis(process.argv.slice(2)).catch(exitWithError);
}
