/** The redundant site with its clients. Each event prints its figures for the table in docs/availability.md. */
import { Clients } from "../../e2e/support/clients";
import { addressOf, AGENTS, on } from "../../e2e/support/hosts";
import {
    declareRedundantSite,
    findAddressOwners,
    HURRY,
    JOBS,
    NAME_SERVERS,
    NEW_AGENT,
    SHARED_ADDRESS,
    writeApp,
} from "../../e2e/support/redundantSite";
import { type Site, upWith } from "../../e2e/support/stack";
import { eventually, pause, tell } from "../../e2e/support/steps";
import { tryVerb } from "../../e2e/support/verbs";
import { marathonPassword } from "../../e2e/support/work";
import { everyResultOnce, finished, placeSources } from "../../e2e/support/workqueue";

export const ALL_AGENTS = [...AGENTS, NEW_AGENT];
const changes: ((site: Site) => unknown)[] = [];
let lastVersion = 0;

/** Declares a new version of the app `web`. */
export const writeNextVersion = (fields?: object, warmSec?: number): void =>
    writeApp("web", `${++lastVersion}`, fields, warmSec);

export const rewriteVersion = (fields?: object, warmSec?: number): void =>
    writeApp("web", `${lastVersion}`, fields, warmSec);

export const waitUntil = (what: string, timeoutSec: number, isReached: () => Promise<boolean>) =>
    eventually(what, async () => (await isReached()) || undefined, { timeoutSec, everyMs: 2000 });
export const readProblems = async () =>
    (JSON.parse((await tryVerb("status", "--json")).stdout) as { problems: string[] }).problems.join("\n");

export const declareOnce = (change: (site: Site) => unknown): void => declareRedundantSite([...changes, change]);

/** The change stays for all later ones. */
export function changeSite(change: (site: Site) => unknown): Promise<string> {
    changes.push(change);
    declareRedundantSite(changes);
    return upWith({ timeoutSec: 1200 });
}

export async function underClients(work: (clients: Clients) => Promise<unknown>): Promise<Clients> {
    const clients = new Clients(SHARED_ADDRESS, NAME_SERVERS.map(addressOf));
    try {
        await pause(2000);
        await work(clients);
    } finally {
        await clients.stop();
        const { attempts, failures, endedStreams } = clients;
        tell(`${failures.length} of ${attempts} failed, ${endedStreams.length} streams ended`);
        for (const { at, reason } of failures.toSorted((a, b) => a.at - b.at).slice(-3))
            tell(`  ${new Date(at).toTimeString().slice(0, 8)} ${reason}`);
    }
    return clients;
}

export async function expectUnnoticed(work: (clients: Clients) => Promise<unknown>): Promise<void> {
    const { failures, endedStreams } = await underClients(work);
    expect({ failures, endedStreams }).toEqual({ failures: [], endedStreams: [] });
}

export const waitForVersion = (clients: Clients, timeoutSec = 30) =>
    waitUntil(`version ${lastVersion} is served`, timeoutSec, async () => {
        const tasks = await clients.listServing("web");
        return tasks.length === 3 && tasks.every((task) => task.startsWith(`${lastVersion} `));
    });

export function addNewAgent(site: Site): void {
    site.hosts[NEW_AGENT] = { kind: "bareMetal", address: addressOf(NEW_AGENT), zone: "zone-a" };
    site.pools["build"]?.hosts.push(NEW_AGENT);
}

export async function startServing(change: (site: Site) => unknown = () => undefined): Promise<void> {
    await placeSources();
    writeNextVersion();
    writeApp("steady", "1", { constraints: [["hostname", "UNIQUE"]] });
    await changeSite(change);
    await marathonPassword();
    await waitUntil("one balancer has the address", 30, async () => (await findAddressOwners()).length === 1);
    await expectUnnoticed(waitForVersion);
}

export async function expectEveryResultOnce(): Promise<void> {
    await Promise.all(ALL_AGENTS.map((host) => on(host, `touch ${HURRY}`)));
    await finished("production", 600);
    await everyResultOnce(JOBS);
}
