/**
 * marathon-stand-in: gives the recorded answers of Marathon 1.11 and runs apps on Mesos. For the lab only, where the real Marathon is not
 * available. It contains no code of Marathon.
 */
import { Scheduler, SubscriptionEnded } from "../../clients/scheduler";
import type { MarathonFacts } from "../../definitions/marathon";
import { MarathonApi } from "./api";
import { Events } from "./events";
import { checkMarathonFlags, type Flags, numberFlag, readFlags } from "./flags";
import { HealthChecker } from "./health";
import type { RequestHandler } from "./http";
import { Launcher } from "./launcher";
import { marathonLayout, StoredFrameworkId } from "./layout";
import { joinElection } from "./leadership";
import { readListenOptions, marathonListenFlags } from "./listen";
import { Marathon } from "./marathon";
import { exitWithError, credentialOf, mastersOf, openZooKeeper, sessionTimeout, tlsOf } from "./mesos";
import { ZooKeeperStore } from "./store";

export const VERSION = "1.11.0-stand-in";

function factsOf(flags: Flags): MarathonFacts {
    const network = flags.get("default_network_name");
    return {
        version: VERSION,
        role: flags.get("mesos_role") ?? "*",
        features: (flags.get("enable_features") ?? "").split(",").filter(Boolean),
        hasPrincipal: flags.has("mesos_authentication_principal"),
        ...(network !== undefined && { defaultNetworkName: network }),
    };
}

async function runMarathon(flags: Flags): Promise<void> {
    const printLine = (line: string): void => void process.stdout.write(`${line}\n`);
    checkMarathonFlags(flags);
    const facts = factsOf(flags);
    const { port, scheme, keystore } = readListenOptions(flags, marathonListenFlags);
    const address = `${flags.get("hostname") ?? "localhost"}:${port}`;
    const zk = flags.get("zk") ?? "zk://localhost:2181/marathon";
    const { session, path } = await openZooKeeper(zk, sessionTimeout(flags));
    session.onExpired(() => exitWithError(103, "Lost leadership; crashing"));
    const credential = credentialOf(flags);
    const tls = tlsOf(process.env);
    const credentials = flags.get("http_credentials");
    const bind = flags.get("http_address");

    const startLeading = async (): Promise<RequestHandler> => {
        printLine("Elected. Leader Ascension");
        const events = new Events();
        const store = new ZooKeeperStore(session, path, marathonLayout, (error) => exitWithError(103, `cannot write the state: ${String(error)}`));
        const ports = { first: numberFlag(flags, "local_port_min", 10_000), last: numberFlag(flags, "local_port_max", 20_000) };
        const marathon = new Marathon(facts, store, events, ports);
        await marathon.loadState();
        const launcher: Launcher = new Launcher(marathon, () => scheduler, flags.get("mesos_authentication_principal"));
        const framework = {
            name: flags.get("framework_name") ?? "marathon",
            user: flags.get("mesos_user") ?? "root",
            roles: [facts.role],
            failoverTimeoutSec: numberFlag(flags, "failover_timeout", 604_800),
            webuiUrl: flags.get("webui_url") ?? `${scheme}://${address}`,
            hostname: flags.get("hostname") ?? "localhost",
        };
        const scheduler = new Scheduler({
            masters: await mastersOf(flags.get("master") ?? "zk://localhost:2181/mesos", sessionTimeout(flags)),
            framework,
            ...(credential && { credential }),
            ...(tls && { tls }),
            store: new StoredFrameworkId(session, path),
            log: printLine,
            handler: {
                onSubscribed: () => {
                    events.emitEvent("scheduler_registered_event", { frameworkId: scheduler.frameworkId ?? "" });
                    launcher.onSubscribed();
                },
                onOffers: (offers) => launcher.onOffers(offers),
                onUpdate: (status) => launcher.onUpdate(status),
                // Like the real Marathon, this gives up its leadership with the master.
                onDisconnected: () => {
                    events.emitEvent("scheduler_disconnected_event");
                    void session.close().then(() => exitWithError(106, "The master has disconnected"));
                },
                listTasks: () => launcher.listTasks(),
            },
        });
        const exitOnError = (error: unknown): never =>
            exitWithError(106, error instanceof SubscriptionEnded ? error.message : `Mesos: ${String(error)}`);
        scheduler.start().then(() => marathon.start(launcher), exitOnError);
        scheduler.ended.catch(exitOnError);
        new HealthChecker(marathon);
        const api = new MarathonApi(marathon, {
            leader: () => address,
            // Like the real Marathon, this answers first and exits with status 103 soon after.
            abdicate: () => setTimeout(() => void session.close().then(() => exitWithError(103, "Lost leadership; crashing")), 500),
            info: () => ({
                name: framework.name,
                version: VERSION,
                buildref: "stand-in",
                elected: true,
                leader: address,
                frameworkId: scheduler.frameworkId ?? null,
                marathon_config: {
                    master: flags.get("master") ?? null,
                    failover_timeout: framework.failoverTimeoutSec,
                    framework_name: framework.name,
                    ha: true,
                    checkpoint: true,
                    local_port_min: ports.first,
                    local_port_max: ports.last,
                    hostname: framework.hostname,
                    webui_url: flags.get("webui_url") ?? null,
                    mesos_role: flags.get("mesos_role") ?? null,
                    mesos_user: framework.user,
                    mesos_authentication_principal: credential?.principal ?? flags.get("mesos_authentication_principal") ?? null,
                    default_network_name: facts.defaultNetworkName ?? null,
                    features: [...facts.features],
                    max_instances_per_offer: 5,
                    new_group_enforce_role: "Off",
                },
                zookeeper_config: { zk: zk.replace(/\/\/.*@/, "//xxxxxxxx:xxxxxxxx@"), zk_max_versions: 50, zk_session_timeout: sessionTimeout(flags) },
                http_config: scheme === "http" ? { http_port: port, https_port: 8443 } : { http_port: 8080, https_port: port },
            }),
        });
        return (request, incoming, response) => api.handleRequest(request, incoming, response);
    };
    await joinElection({
        session,
        path: `${path}/leader`,
        address,
        port,
        ...(bind !== undefined && { bind }),
        ...(credentials !== undefined && { credentials }),
        ...(keystore && { keystore }),
        onElected: startLeading,
        redirected: new Set(["/v2/events"]),
        header: "X-Marathon",
    });
    printLine(`marathon-stand-in ${VERSION} at ${address}`);
}

if (require.main === module) {
    process.on("SIGTERM", () => process.exit(143));
    void Promise.resolve()
        .then(() => runMarathon(readFlags("MARATHON_", process.argv.slice(2), process.env)))
        .catch((error: unknown) => exitWithError(1, `marathon-stand-in: ${(error as Error).message}`));
}
