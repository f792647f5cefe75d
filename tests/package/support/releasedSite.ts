/** A site that a released version has built, and that gets its first `up` from today's package. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Document, parseDocument, stringify } from "yaml";
import { schedulerSource } from "../../../lab/schedulers";
import { Clients } from "../../e2e/support/clients";
import { addressOf, AGENTS, HOSTS, lab, on, QUORUM } from "../../e2e/support/hosts";
import { LAB } from "../../e2e/support/places";
import { BALANCERS, defineApp, NAME_SERVERS } from "../../e2e/support/redundantSite";
import { baseSite, type Site } from "../../e2e/support/stack";
import { eventually, tell } from "../../e2e/support/steps";
import { addLines, readChoices } from "../../support/keepingLines";
import { canMakeHosts, makeFolder, mesos, pack, root, run, startMesos } from "./installed";

export const UP = ["up", "--yes", "--skip-preview", "--non-interactive"];

export const listProcesses = (): Promise<string[]> =>
    Promise.all(AGENTS.map((host) => on(host, "pgrep -f '^python3 (-m http.server|-c .*ThreadingHTTPServer)'")));

export const describeOnHosts = canMakeHosts ? describe : describe.skip;
const marathon = { members: [QUORUM[0], QUORUM[1]], ...schedulerSource("marathon") };
// The releases need /leader.
const metronome = {
    members: [QUORUM[2]],
    ...schedulerSource("metronome"),
    javaOptions: [],
    principal: "marathon",
};

const SITE = ["config", "pulumi-mesos:site"];
const fileOf = (site: string): string => join(site, "Pulumi.live.yaml");

/** By folder, the stack files before they got a line for a changed default. */
const undecided = new Map<string, string>();

function declareLabSite(site: string, sections: object): void {
    mesos(site, "init", "live");
    const quotas = { services: { limits: { cpus: 2 } } };
    const all: Site = { ...baseSite(), marathon, metronome, apps: ["work"], quotas, ...sections };
    // The default of `users` differs between the releases.
    const frameworks = Object.entries(all["frameworks"] as Record<string, object>).map(
        ([principal, framework]) => [principal, { users: ["nobody"], ...framework }] as const,
    );
    // The lab's values of these two are new in 2.0.
    const declaration = { ...all, frameworks: Object.fromEntries(frameworks), firewall: undefined, backup: undefined };
    const file = fileOf(site);
    const [salt = ""] = /^encryptionsalt: .*\n/m.exec(readFileSync(file, "utf8")) ?? [];
    writeFileSync(file, salt + stringify({ config: { "pulumi-mesos:site": declaration } }));
}

/** The file that the release's `init` writes, with the lab's sources and the sections, whose hosts and pools get its names. */
function declareInitSite(site: string, sections: object): void {
    mesos(
        site,
        ...["init", "live", "--masters", QUORUM.map(addressOf).join(), "--agents", AGENTS.map(addressOf).join()],
        ...["--key", join(LAB, "id_ed25519"), "--host-keys", join(LAB, "known_hosts")],
    );
    const base = baseSite();
    const { pools, frameworks, ...others }: Site = { ...base, ...sections };
    const own = Object.entries(others).filter(([name]) => name in sections);
    const { resources, packages, systemdSupport } = Object.values(pools)[0] as Record<string, unknown>;
    const fields: Record<string, unknown> = {
        ...Object.fromEntries(own),
        distribution: base["distribution"],
        marathon: { ...marathon, tls: { issuer: "site" } },
        apps: ["work"],
        "zookeeper.heapMiB": base.zookeeper["heapMiB"],
        "pools.work": { hosts: AGENTS, resources, packages, systemdSupport },
        ...Object.fromEntries(Object.entries(frameworks as object).map(([name, one]) => [`frameworks.${name}`, one])),
    };
    const names = new Map<string, string>([
        ...QUORUM.map((host, index) => [host, `mesos${index + 1}`] as const),
        ...AGENTS.map((host, index) => [host, `worker${index + 1}`] as const),
    ]);
    const rename = (key: string, value: unknown): unknown =>
        typeof value === "string" ? (key === "pool" ? "work" : (names.get(value) ?? value)) : value;
    const document: Document = parseDocument(readFileSync(fileOf(site), "utf8"));
    for (const [name, value] of Object.entries(JSON.parse(JSON.stringify(fields, rename)) as object))
        document.setIn([...SITE, ...name.split(".")], document.createNode(value));
    writeFileSync(fileOf(site), document.toString({ lineWidth: 0 }));
}

const declarers = { lab: declareLabSite, init: declareInitSite };

/** Those that a preview asks for. */
async function addKeepingLines(site: string): Promise<void> {
    const text = await startMesos(site, "preview", "--color", "never").catch(String);
    const written = readFileSync(fileOf(site), "utf8");
    undecided.set(site, written);
    writeFileSync(fileOf(site), addLines(written, readChoices(text)));
}

/**
 * Removes the lines for changed defaults, and runs `up`. If that refuses, adds each line "to change it", and runs it again.
 * @returns the fields that it has refused, sorted
 */
export async function takeSafeStep(site: string): Promise<string[]> {
    const document: Document = parseDocument(undecided.get(site) ?? "");
    // The `init` of 1.4 wrote the mode `offered`.
    document.deleteIn([...SITE, "masters", "tls"]);
    // The refusal of `firewall.bareMetal` says that it would lock out this machine's clients.
    document.setIn([...SITE, "firewall"], document.createNode(baseSite()["firewall"]));
    const bare = document.toString({ lineWidth: 0 });
    writeFileSync(fileOf(site), bare);
    const up = (): Promise<string> => startMesos(site, "up", "--yes", "--color", "never");
    const refusal = await up().then(() => undefined, String);
    if (refusal === undefined) return [];
    const choices = readChoices(refusal);
    if (choices.length === 0) throw new Error(refusal);
    writeFileSync(fileOf(site), addLines(bare, choices, "safe"));
    await up();
    return [...new Set(choices.map(({ path }) => path.join(".")))].sort();
}

const writeApp = (site: string, name: string, app: object): void =>
    writeFileSync(join(site, "work", `${name}.json`), JSON.stringify(app));

/**
 * Before the tests, the release deploys the site, today's package is installed, and the stack file gets its keeping lines.
 * @param steps `prepare` runs on the empty hosts, and `use` on the deployed site, before the upgrade
 * @param origin of the stack file
 * @returns the site's folder
 */
export function useSiteOf(
    release: string,
    sections: object,
    apps: Readonly<Record<string, object>>,
    steps: { prepare?: () => Promise<unknown>; use?: (site: string) => Promise<unknown> } = {},
    origin: keyof typeof declarers = "lab",
): string {
    const site = makeFolder(`upgraded-${origin}-${release}-${Object.keys(apps).join("-")}`);
    beforeAll(async () => {
        await lab("up", String(HOSTS.length));
        await steps.prepare?.();
        run(site, "npm", "install", `git+file://${root}#${release}`);
        declarers[origin](site, sections);
        run(site, "mkdir", "work");
        for (const [name, app] of Object.entries(apps)) writeApp(site, name, app);
        mesos(site, "stack", "select", "--create", "live");
        mesos(site, ...UP);
        await steps.use?.(site);
        run(site, "npm", "install", pack());
        await addKeepingLines(site);
    });
    afterAll(() => {
        mesos(site, "stack", "rm", "live", "--force", "--yes");
        run(root, process.execPath, "cli/pulumi-mesos.mjs", "lab", "host", "down", "--purge");
    });
    return site;
}

export function expectSettled(site: string): void {
    mesos(site, "preview", "--refresh", "--expect-no-changes");
    expect(mesos(site, "status")).toMatch(/^app +\/web +ok /m);
}

/**
 * Older releases have no shared address, so each load balancer gets clients of its own.
 * @param options `drains`: tasks move, so their endless streams may end
 */
export async function expectUnnoticed(
    servedVersion: string,
    work: () => Promise<unknown>,
    { drains = false } = {},
): Promise<void> {
    const all = BALANCERS.map((host) => new Clients(addressOf(host), NAME_SERVERS.map(addressOf)));
    try {
        await work();
        for (const clients of all)
            await eventually(`version ${servedVersion} is served`, async () => {
                const tasks = await clients.listServing("web");
                return (tasks.length === 3 && tasks.every((task) => task.startsWith(`${servedVersion} `))) || undefined;
            });
    } finally {
        await Promise.all(all.map((clients) => clients.stop()));
    }
    for (const { attempts, failures, endedStreams } of all) {
        tell(`${failures.length} of ${attempts} failed, ${endedStreams.length} streams ended`);
        expect(failures).toEqual([]);
        if (!drains) expect(endedStreams).toEqual([]);
    }
}

export async function expectUpgradeUnnoticed(site: string): Promise<void> {
    const before = await listProcesses();
    await expectUnnoticed("1", () => startMesos(site, "up", "--yes", "--refresh"));
    expect(await listProcesses()).toEqual(before);
}

export const SERVING = { loadBalancer: { hosts: BALANCERS }, discovery: { hosts: NAME_SERVERS } };
export const SERVED_APPS = { web: defineApp("web", "1"), steady: defineApp("steady", "1") };

/** What follows the upgrade of a site with {@link SERVING}. */
export function testLaterChanges(site: string): void {
    test("the first update of an app that the release has started", async () => {
        writeApp(site, "web", defineApp("web", "2"));
        await expectUnnoticed("2", () => startMesos(site, ...UP));
        expectSettled(site);
    });
}
