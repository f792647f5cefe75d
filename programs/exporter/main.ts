/**
 * Exports metrics of Mesos, ZooKeeper, Marathon and other servers to Prometheus. Runs beside a site's Prometheus.
 *
 *   exporter.js FILE     serves /probe, with the parameters `job` and `host`, for the targets in the settings file
 */
import type { Server } from "node:http";
import { DEFAULT_LIMITS } from "../service/connectionLimits";
import { createHttpServer } from "../service/httpServer";
import { createRoutes, say } from "../service/routes";
import { answerMetrics } from "../service/statusServer";
import { JobWatch } from "./jobs";
import { formatSamples } from "./metrics";
import { probeTarget } from "./probe";
import { type ExporterFile, readSettings } from "./settings";

const printLine = (line: string): void => void process.stdout.write(`${line}\n`);

/** Logs a failure once: a host that is down for days gives one line. */
class FailureLog {
    private readonly failures = new Map<string, string>();

    public update(job: string, host: string, failure: string | undefined): void {
        const key = `${job} ${host}`;
        const previous = this.failures.get(key);
        if (failure === undefined) {
            if (previous !== undefined) printLine(`${host}: ${job} is available again`);
            this.failures.delete(key);
        } else {
            if (failure !== previous) printLine(failure);
            this.failures.set(key, failure);
        }
    }
}

export function createExporter(jobs: ExporterFile["jobs"], dueRunsFile?: string): Server {
    const jobWatch = new JobWatch(dueRunsFile);
    const targets = new Map(Object.entries(jobs));
    const failures = new FailureLog();
    const routes = createRoutes().get("/probe", async (c) => {
        const job = c.req.query("job") ?? "";
        const target = targets.get(job)?.find(({ host }) => host === c.req.query("host"));
        if (target === undefined) return say(404, "use /probe?job=JOB&host=HOST with a job and a host of the site");
        let failure: string | undefined;
        const samples = await probeTarget(target, (line) => (failure = line), jobWatch);
        failures.update(job, target.host, failure);
        return answerMetrics(formatSamples(samples));
    });
    // Prometheus may probe all targets at once.
    const targetCount = Object.values(jobs).flat().length;
    const limits = {
        connections: DEFAULT_LIMITS.connections + targetCount,
        connectionsPerClient: DEFAULT_LIMITS.connectionsPerClient + targetCount,
    };
    return createHttpServer(routes, { limits });
}

if (require.main === module) {
    const [file] = process.argv.slice(2);
    process.on("SIGTERM", () => process.exit(0));
    if (file === undefined) {
        process.stderr.write("usage: exporter.js FILE\n");
        process.exit(2);
    }
    const { listen, jobs, dueRunsFile } = readSettings(file);
    const onListening = (): void => printLine(`listening at ${listen.address}:${listen.port}`);
    createExporter(jobs, dueRunsFile).listen(listen.port, listen.address, onListening);
}
