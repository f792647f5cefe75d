/**
 * Makes Marathon's apps reachable. Runs on hosts of a site, as a systemd unit.
 *
 *   discovery.js balance FILE            keeps HAProxy up to date with Marathon's apps
 *   discovery.js balance FILE --ensure   writes a configuration for the last known apps, and ends
 *   discovery.js names FILE              serves DNS names of apps and of the leading master
 */
import { existsSync } from "node:fs";
import { ZooKeeperMasters } from "../../clients/scheduler/masters";
import { parseZooKeeperAddress } from "../../clients/zookeeper/address";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import { Balancer } from "./balancer";
import { followMarathon } from "./followMarathon";
import { buildNames } from "./names";
import { startNameServer } from "./nameServer";
import { Resolver } from "./resolver";
import type { Service } from "./services";
import { type LoadBalancerFile, type NamesFile, readEndpoint, readSettings } from "./settings";

/** Exists while a restore brings Marathon up to date (programs/backup/mesos_holds.py). Its tasks are wrong meanwhile. */
const HOLD = "/var/lib/pulumi-mesos-holds/pulumi-mesos-names.service";

const printLine = (line: string): void => void process.stdout.write(`${line}\n`);

async function balanceApps(file: string, isInitial: boolean): Promise<void> {
    const { balancer: settings, place, marathon, everyMs, gatherMs, agents } = readSettings(file) as LoadBalancerFile;
    const balancer = new Balancer(settings, place, printLine);
    if (isInitial) {
        balancer.writeInitialConfig();
        return;
    }
    await balancer.resume();
    followMarathon({
        endpoint: readEndpoint(marathon),
        everyMs,
        gatherMs,
        agents,
        log: printLine,
        onServices: (services) => balancer.updateConfig(services),
    });
}

async function serveNames(file: string): Promise<void> {
    const followed = readSettings(file) as NamesFile;
    const { marathon, masters, names: settings, listen, everyMs, gatherMs, agents } = followed;
    let services: readonly Service[] = [];
    let leader: string | undefined;
    let names = buildNames(services, leader, settings);
    const updateNames = (): void => void (names = buildNames(services, leader, settings));
    const { port } = await startNameServer(listen, settings, () => names);
    printLine(`serving ${settings.domain} at ${listen.address}:${port}`);
    const resolver = new Resolver();
    followMarathon({
        endpoint: readEndpoint(marathon),
        everyMs,
        gatherMs,
        agents,
        log: printLine,
        onServices: async (found) => {
            if (existsSync(HOLD)) return;
            services = await resolver.resolveServices(found);
            updateNames();
        },
    });
    await followLeader(masters, (address) => {
        leader = address;
        updateNames();
    });
}

async function followLeader(masters: string, onLeader: (address: string | undefined) => void): Promise<void> {
    const { servers, path } = parseZooKeeperAddress(masters);
    const session = await openSession(servers);
    new ZooKeeperMasters(session, path).onChange(onLeader);
    // A restart would lose the names of the apps, which Marathon cannot report while ZooKeeper is down.
    session.onExpired(() => void followLeader(masters, onLeader).catch(exitWithError));
}

/** Tries until ZooKeeper is available. Meanwhile there is no name for the leader, but apps have theirs. */
async function openSession(servers: readonly string[]): Promise<ZooKeeperSession> {
    for (;;)
        try {
            return await ZooKeeperSession.open({ servers });
        } catch (error) {
            printLine((error as Error).message);
        }
}

function exitWithError(error: unknown): never {
    process.stderr.write(`pulumi-mesos-discovery: ${(error as Error).message}\n`);
    process.exit(1);
}

if (require.main === module) {
    const [verb, file, option] = process.argv.slice(2);
    process.on("SIGTERM", () => process.exit(0));
    if (verb === "balance" && file !== undefined) balanceApps(file, option === "--ensure").catch(exitWithError);
    else if (verb === "names" && file !== undefined) serveNames(file).catch(exitWithError);
    else exitWithError(new Error("usage: discovery.js balance|names FILE"));
}
