/**
 * Exports metrics of Mesos, ZooKeeper, Marathon and other servers to Prometheus. Runs beside a site's Prometheus.
 *
 *   exporter.js FILE     serves /probe, with the parameters `job` and `host`, for the targets in the settings file
 */
import type { Server } from "node:http";
import { type Answer, createHttpServer, DEFAULT_LIMITS, type HttpRequest } from "../service/httpServer";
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
    const answerProbe = async ({ path, query }: HttpRequest): Promise<Answer> => {
        const job = query.get("job") ?? "";
        const target = targets.get(job)?.find(({ host }) => host === query.get("host"));
        if (path !== "/probe" || target === undefined)
            return [404, "text/plain", "use /probe?job=JOB&host=HOST with a job and a host of the site\n"];
        let failure: string | undefined;
        const samples = await probeTarget(target, (line) => (failure = line), jobWatch);
        failures.update(job, target.host, failure);
        return [200, "text/plain; version=0.0.4; charset=utf-8", formatSamples(samples)];
    };
    // Prometheus may probe all targets at once.
    const targetCount = Object.values(jobs).flat().length;
    const limits = {
        connections: DEFAULT_LIMITS.connections + targetCount,
        connectionsPerClient: DEFAULT_LIMITS.connectionsPerClient + targetCount,
    };
    return createHttpServer(answerProbe, { limits });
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
