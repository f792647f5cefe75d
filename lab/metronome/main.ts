/**
 * metronome-stand-in: gives the recorded answers of Metronome 0.6 and runs jobs on Mesos. For the lab only, where the real Metronome is not
 * available. It contains no code of Metronome.
 */
import { metronomeVariables } from "../../clients/metronome/settings";
import { Scheduler, SubscriptionEnded } from "../../clients/scheduler";
import { readFlags } from "../marathon/flags";
import type { ApiResponse, RequestHandler } from "../marathon/http";
import { StoredFrameworkId } from "../marathon/layout";
import { joinElection } from "../marathon/leadership";
import { readListenOptions, metronomeListenFlags } from "../marathon/listen";
import { exitWithError, credentialOf, mastersOf, openZooKeeper, sessionTimeout, tlsOf } from "../marathon/mesos";
import { ZooKeeperStore } from "../marathon/store";
import { MetronomeApi } from "./api";
import { JobLauncher } from "./launcher";
import { metronomeLayout } from "./layout";
import { Metronome } from "./metronome";
import { LAST_SOURCE, OLDEST_RELEASE } from "./releases";

/** As LeaderProxyFilter.scala and ErrorHandler.scala of the real Metronome: an error of the proxy is one of the server, in JSON. */
export const answerWithoutLeader = (path: string, leader: string | undefined): ApiResponse =>
    leader === undefined
        ? { status: 503, body: "No consistent leadership", type: "text/plain" }
        : { status: 500, body: { requestPath: path.split("?")[0] ?? path } };

/** @param env has the settings with their real names: METRONOME_ZK_URL, METRONOME_MESOS_MASTER_URL, … */
async function runMetronome(env: NodeJS.ProcessEnv): Promise<void> {
    const printLine = (line: string): void => void process.stdout.write(`${line}\n`);
    const flags = readFlags("METRONOME_", [], env);
    for (const [name, value] of flags) {
        const type = metronomeVariables.get(name);
        if (type?.accepts(value) === false) throw new Error(`${name} takes ${type.allowed}`);
    }
    const version = `${env["JAVA_OPTS"]?.includes("-DoldestRelease") ? OLDEST_RELEASE : LAST_SOURCE}-stand-in`;
    const { port, scheme, keystore } = readListenOptions(flags, metronomeListenFlags);
    const hostname = flags.get("hostname") ?? flags.get("leader_election_hostname") ?? "localhost";
    const address = `${hostname}:${port}`;
    const { session, path } = await openZooKeeper(flags.get("zk_url") ?? "zk://localhost:2181/metronome", sessionTimeout(flags));
    session.onExpired(() => exitWithError(103, "Lost leadership; crashing"));
    const credential = credentialOf(flags);
    const tls = tlsOf(env);
    const startLeading = async (): Promise<RequestHandler> => {
        printLine("Elected");
        const store = new ZooKeeperStore(session, path, metronomeLayout, (error) => exitWithError(103, `cannot write the state: ${String(error)}`));
        const metronome = new Metronome(store);
        await metronome.loadState();
        const launcher: JobLauncher = new JobLauncher(metronome, () => scheduler);
        const scheduler = new Scheduler({
            masters: await mastersOf(flags.get("mesos_master_url") ?? "zk://localhost:2181/mesos", sessionTimeout(flags)),
            framework: {
                name: flags.get("framework_name") ?? "metronome",
                user: flags.get("mesos_user") ?? "root",
                roles: [flags.get("mesos_role") ?? "*"],
                webuiUrl: flags.get("web_ui_url") ?? `${scheme}://${address}`,
                hostname,
            },
            ...(credential && { credential }),
            ...(tls && { tls }),
            store: new StoredFrameworkId(session, path),
            log: printLine,
            handler: {
                onSubscribed: () => launcher.onSubscribed(),
                onOffers: (offers) => launcher.onOffers(offers),
                onUpdate: (status) => launcher.onUpdate(status),
                listTasks: () => launcher.listTasks(),
            },
        });
        const exitOnError = (error: unknown): never =>
            exitWithError(106, error instanceof SubscriptionEnded ? error.message : `Mesos: ${String(error)}`);
        scheduler.start().then(() => metronome.start(launcher), exitOnError);
        scheduler.ended.catch(exitOnError);
        return new MetronomeApi(metronome, { leader: () => address, version }).handleRequest;
    };
    const credentials = flags.get("http_credentials");
    await joinElection({
        session,
        path: `${path}/leader`,
        address,
        port,
        ...(credentials !== undefined && { credentials }),
        ...(keystore && { keystore }),
        onElected: startLeading,
        redirected: new Set(),
        header: "X",
        standbyNamesLeader: true,
        answerWithoutLeader,
    });
    printLine(`metronome-stand-in ${version} at ${address}`);
}

if (require.main === module) {
    process.on("SIGTERM", () => process.exit(143));
    void runMetronome(process.env).catch((error: unknown) => exitWithError(1, `metronome-stand-in: ${(error as Error).message}`));
}
