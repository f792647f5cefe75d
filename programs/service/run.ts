/** Runs a framework: of several instances, one leads, and all use the same framework id. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import {
    type Credential,
    type LeaderDetector,
    MastersList,
    readCredential,
    readSecretFile,
    type Scheduler,
    SubscriptionEnded,
    ZooKeeperIdStore,
    ZooKeeperMasters,
} from "../../clients/scheduler";
import { type Digest, parseZooKeeperAddress } from "../../clients/zookeeper/address";
import { LeaderWatch, standForElection } from "../../clients/zookeeper/election";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import type { FrameworkParts } from "./framework";
import { type FrameworkStatus, standbyStatus } from "./frameworkStatus";
import { type KeyValueStore, ZooKeeperStore } from "./keyValueStore";
import { exitWith, logLine, messageOf, VERSION } from "./process";
import { BadConfiguration, type FrameworkConfig } from "./settings";

/** After an instance was killed, another one leads when this time has passed. */
const SESSION_MS = 6000;

const EXIT_STATUS = { badConfiguration: 2, sessionExpired: 103, subscriptionEnded: 106 } as const;

export interface Framework<S extends FrameworkStatus> {
    readonly scheduler: Pick<Scheduler, "ended">;
    start(): Promise<void>;
    stop(): Promise<void>;
    status(): S;
}

export interface LeaderParts extends Omit<FrameworkParts, "config"> {
    /** Creates a store for other data that must survive a restart. */
    readonly createStore: (name: string) => KeyValueStore;
}

export interface Program<S extends FrameworkStatus, F extends Framework<S>> {
    readonly name: string;
    readonly config: FrameworkConfig;
    /** What log lines call the tasks: "workers". */
    readonly tasksName: string;
    /** @param framework undefined until this instance leads */
    readonly startServer: (status: () => S | FrameworkStatus, framework: () => F | undefined) => Promise<unknown>;
    readonly createFramework: (parts: LeaderParts) => F;
}

function readPrincipal({ principal, secretFile, secretEnv = "" }: FrameworkConfig): Credential | undefined {
    if (principal === undefined) {
        return undefined;
    }
    return readCredential(secretFile === undefined ? { principal, secretEnv } : { principal, secretFile });
}

async function connectMasters(masters: FrameworkConfig["masters"]): Promise<LeaderDetector> {
    if (typeof masters !== "string") {
        return new MastersList(masters);
    }
    const { servers, path } = parseZooKeeperAddress(masters);
    return new ZooKeeperMasters(await ZooKeeperSession.open({ servers, timeoutMs: SESSION_MS }), path);
}

const PREFIX = "member_";

interface Election {
    /** `host:port` of the leading instance; undefined while there is none. */
    readonly leaderAddress: () => string | undefined;
    /** Resolves when this instance becomes the leader, which it remains until its session ends. */
    readonly elected: Promise<void>;
}

/**
 * Elects one of a framework's instances as leader; the others stand by.
 * @param path node below which the instances register
 * @param address `host:port` of this instance
 */
async function joinElection(session: ZooKeeperSession, path: string, address: string): Promise<Election> {
    // The node of a killed instance with the same address may still exist.
    const member = JSON.stringify({ address, instance: randomUUID() });
    await standForElection(session, path, PREFIX, member);
    let leader: string | undefined;
    const elected = new Promise<void>((resolve) => {
        new LeaderWatch(session, path, PREFIX, (data) => {
            leader = data === undefined ? undefined : (JSON.parse(data) as { address?: string }).address;
            if (data === member) {
                resolve();
            }
        });
    });
    return { leaderAddress: () => leader, elected };
}

/**
 * Reads `user:password` for ZooKeeper.
 * @throws {Error} when other users may read the file, or it has another form
 */
export function readZooKeeperDigest(file: string): Digest {
    const text = readSecretFile(file, "ZooKeeper's user and password").replace(/\r?\n$/, "");
    const colon = text.indexOf(":");
    if (colon < 1 || colon === text.length - 1) {
        throw new Error(`${file}: must contain user:password for ZooKeeper`);
    }
    return { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** Waits until this instance leads, then runs the framework until the process is told to end. */
export async function runFramework<S extends FrameworkStatus, F extends Framework<S>>(
    program: Program<S, F>,
): Promise<void> {
    const { config } = program;
    // Unusable secrets end the program before it connects to anything.
    const credential = readPrincipal(config);
    const tls = config.tls && { mode: config.tls.mode, ca: readFileSync(config.tls.authoritiesFile, "utf8") };
    const digest =
        config.zookeeperDigestFile === undefined ? undefined : readZooKeeperDigest(config.zookeeperDigestFile);
    const { servers, path } = parseZooKeeperAddress(config.zookeeper);
    const session = await ZooKeeperSession.open({ servers, timeoutMs: SESSION_MS, digest });
    session.onExpired(() =>
        exitWith(EXIT_STATUS.sessionExpired, "the ZooKeeper session has expired: another instance may lead"),
    );

    const address = config.advertise ?? `${hostname()}:${config.http.port}`;
    let framework: F | undefined = undefined;
    let leaderAddress = (): string | undefined => undefined;
    await program.startServer(
        () => framework?.status() ?? standbyStatus(config.name, VERSION, leaderAddress()),
        () => framework,
    );
    logLine(`${program.name} ${VERSION}, ${config.name}: http://${address}/`);
    const election = await joinElection(session, `${path}/leader`, address);
    leaderAddress = election.leaderAddress;
    await election.elected;
    logLine("leads");

    const store = new ZooKeeperIdStore(session, `${path}/framework-id`);
    const masters = await connectMasters(config.masters);
    const parts = { version: VERSION, address, masters, store, credential, tls, log: logLine };
    framework = program.createFramework({
        ...parts,
        createStore: (name) => new ZooKeeperStore(session, `${path}/${name}`),
    });
    const exitAfter = (error: unknown): Promise<never> => exitAfterEnd(error, store);
    framework.scheduler.ended.catch(exitAfter);
    stopOnSignal(framework, session, program.tasksName);
    await framework.start().catch(exitAfter);
}

async function exitAfterEnd(error: unknown, store: ZooKeeperIdStore): Promise<never> {
    if (error instanceof SubscriptionEnded && error.kind === "removed") {
        // Mesos has ended the framework's tasks, so the id is of no more use.
        await store.clearId();
        exitWith(
            EXIT_STATUS.subscriptionEnded,
            `${error.message}\nThe id has been removed; the next start registers a new framework.`,
        );
    }
    return exitWith(EXIT_STATUS.subscriptionEnded, messageOf(error));
}

function stopOnSignal(
    framework: Pick<Framework<FrameworkStatus>, "stop">,
    session: ZooKeeperSession,
    tasksName: string,
): void {
    const stopFramework = (signal: string): void => {
        logLine(`${signal}: stopping; the ${tasksName} keep running`);
        void framework
            .stop()
            .then(() => session.close())
            .finally(() => process.exit(0));
    };
    process.on("SIGTERM", stopFramework).on("SIGINT", stopFramework);
}

/**
 * Reads the configuration that the command line names. `--check` only checks it.
 * @param variable environment variable that may contain the configuration instead of a file
 * @returns undefined after a check without faults
 */
export function loadConfig<C>(
    argv: readonly string[],
    program: string,
    variable: string,
    readConfig: (text: string) => C,
): C | undefined {
    const isCheck = argv[0] === "--check";
    const [file, ...rest] = isCheck ? argv.slice(1) : argv;
    const inline = process.env[variable];
    if (rest.length > 0 || file?.startsWith("-") === true || (file === undefined) === (inline === undefined)) {
        exitWith(
            EXIT_STATUS.badConfiguration,
            `usage: ${program} [--check] FILE, or the configuration itself in ${variable}`,
        );
    }
    const config = readConfig(inline ?? readFileSync(file ?? "", "utf8"));
    if (!isCheck) {
        return config;
    }
    logLine("the configuration has no faults");
    return undefined;
}

export const exitWithError = (error: unknown): never =>
    exitWith(error instanceof BadConfiguration ? EXIT_STATUS.badConfiguration : 1, messageOf(error));
