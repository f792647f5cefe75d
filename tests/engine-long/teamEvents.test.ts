/**
 * Plays sequences of a team's events on a simulated site, each where the last one ended. Afterwards, requests and pipeline runs alone must
 * bring the site to the default branch. `PULUMI_MESOS_RUNS` is the number of random sequences, and `PULUMI_MESOS_SEED` chooses others.
 */
import { setTimeout as sleep } from "node:timers/promises";
import fc from "fast-check";
import { cancelWhen, findConsent, listUnsavedSecrets, Team } from "../support/team";
import { countRuns } from "../support/searches";
import type { Outcome } from "../engine/command";
import { AGENTS, type Declaration, TeamSite } from "../engine/teamSite";

const site = new TeamSite();
const team = new Team({ folder: site.stack.dir, stack: "test", env: site.stack.env() });

const CROWD = 15;
let serial = 0;
const listDead = ({ agents }: Declaration): string[] => agents.filter((host) => site.dead.has(host));

const EDITS = {
    app: ({ apps }) => ({ apps: { ...apps, web: `v${++serial}` } }),
    renamedApp: ({ apps }) => ({ apps: { web: apps["web"] ?? "", [`app${++serial}`]: "v0" } }),
    pool: () => ({ rack: `r${++serial}` }),
    principal: ({ principals }) => ({ principals: [...principals, `p${++serial}`] }),
    newHost: ({ agents }) => ({ agents: [...agents, ...AGENTS.filter((host) => !agents.includes(host)).slice(0, 1)] }),
    lessHosts: (now) => ({
        agents: now.agents.filter((host) => now.agents.length === 1 || host !== (listDead(now)[0] ?? now.agents[0])),
    }),
    offline: (now) => ({ offline: listDead(now) }),
    confirm: () => ({ confirm: `team:forget:${AGENTS[0]}` }),
    fleet: () => ({ fleetFlag: (100 + ++serial) / 1000 }),
    /** Changes and creates apps, and deletes some. */
    crowd: ({ apps }) => {
        serial++;
        const ids = Array.from({ length: CROWD }, (_, index) => `many${(index + 5 * serial) % (2 * CROWD)}`);
        const others = Object.entries(apps).filter(([id]) => !id.startsWith("many"));
        return { apps: Object.fromEntries([...others, ...ids.map((id) => [id, `v${serial}`] as const)]) };
    },
    sickApp: ({ apps }) => ({ apps: { ...apps, web: "sick" } }),
    newSickApp: ({ apps }) => ({ apps: { ...apps, extra: "sick" } }),
} satisfies Record<string, (now: Declaration) => Partial<Declaration>>;
type Edit = keyof typeof EDITS;

type TeamEvent =
    | readonly ["merge" | "push" | "laptop", Edit]
    /** A job or a laptop's `up` is killed after so many writes of the state, or when it waits for an app in vain, has just set up a host or created one of many apps, or is half-way through the large pool. */
    | readonly ["cancel" | "killLaptop", Edit, number]
    | readonly ["dies" | "returns", string]
    | readonly ["revert" | "renameHost"];

const FIRST: Declaration = { apps: { web: "v0" }, agents: AGENTS.slice(0, 3), offline: [], rack: "r0", principals: [] };
let [main, previous] = [FIRST, FIRST];
/** Hosts that were dead or offline when they left, and may keep their agent. */
const abandoned = new Set<string>();
let faults: string[] = [];

const noteFault = (rule: string, { text }: Outcome): void => void faults.push(`${rule}\n${text.slice(-2500)}`);
const applyEdit = (edit: Edit): Declaration => ({ ...main, confirm: undefined, ...EDITS[edit](main) });
const isSick = (apps: object): boolean => Object.values(apps).includes("sick");

async function checkBackup(): Promise<void> {
    const unsaved = await listUnsavedSecrets(team, site.store, site.keyFile);
    if (unsaved.length > 0) faults.push(`the newest backup lacks ${unsaved.join(", ")}`);
}

/** Adds the consent that a refusal names. */
async function request(next: Declaration): ReturnType<Team["request"]> {
    const outcome = await team.request(() => site.write(next));
    const confirm = findConsent(outcome.text);
    if (outcome.isMerged) [previous, main] = [isSick(main.apps) ? previous : main, next];
    else if (confirm !== undefined && next.confirm === undefined) return request({ ...next, confirm });
    return outcome;
}

/** @param isRequired the request must not be refused */
async function merge(next: Declaration, isRequired = false): Promise<void> {
    const preview = await request(next);
    if (!preview.isMerged)
        return isRequired || preview.status !== 1 ? noteFault("no request can free the pipeline", preview) : undefined;
    const outcome = await team.startJob(["deploy"]).ended;
    if (outcome.status !== 0 || outcome.text.includes("## Skipped"))
        noteFault("a promised deployment did not follow", outcome);
    else await checkBackup();
}

function afterWrites(count: number): () => boolean {
    const times = new Set<number | undefined>();
    const hasAgent = (host: string): boolean => site.readRack(host) !== undefined;
    const bare = AGENTS.filter((host) => !hasAgent(host));
    const listCrowd = (): string[] => Object.keys(site.readApps()).filter((id) => id.startsWith("many"));
    const crowd = listCrowd();
    return () =>
        listCrowd().some((id) => !crowd.includes(id)) ||
        times.add(site.readStateTime()).size > count ||
        bare.some(hasAgent) ||
        (main.fleetFlag !== undefined && site.readFleetFlags().length > 1) ||
        isSick(site.readApps());
}

const repair = (declaration: Declaration): Declaration => ({
    ...declaration,
    offline: listDead(declaration),
    confirm: undefined,
});

async function play(event: TeamEvent): Promise<void> {
    // Only a run with a preview updates in bulk.
    const up = () => team.onLaptop("up", main.fleetFlag === undefined ? "--skip-preview" : "--yes");
    switch (event[0]) {
        case "merge":
            return merge(applyEdit(event[1]));
        case "revert":
            return merge(previous);
        case "dies":
        case "returns":
            abandoned.add(event[1]);
            return site.setDead(event[1], event[0] === "dies");
        case "renameHost": {
            const agents = main.agents.map((host) => host.replace("w", "x"));
            const preview = await team.onBranch(
                () => site.write({ ...main, agents }),
                () => team.onLaptop("preview").ended,
            );
            return preview.text.includes("HOST_RENAMED")
                ? undefined
                : noteFault("a renamed host would lose its agent", preview);
        }
        case "cancel":
            if (!(await request(applyEdit(event[1]))).isMerged) return;
            await cancelWhen(team.startJob(["deploy"]), afterWrites(event[2]));
            site.moveLocks();
            return isSick(main.apps) ? merge(repair(previous), true) : undefined;
        case "killLaptop":
            return team.onBranch(
                () => site.write(applyEdit(event[1])),
                () => cancelWhen(up(), afterWrites(event[2])),
            );
        case "laptop": {
            const { status } = await team.onBranch(
                () => site.write(applyEdit(event[1])),
                () => up().ended,
            );
            if (status === 0) await checkBackup();
            return runUnreviewed();
        }
        case "push":
            [previous, main] = [main, applyEdit(event[1])];
            site.write(main);
            team.commit();
            return runUnreviewed(site.describe());
    }
}

/** Runs the job of the default branch without a new request. @param before the site, if the job must leave it alone */
async function runUnreviewed(before?: string): Promise<void> {
    const outcome = await team.startJob(["deploy"]).ended;
    if (before !== undefined && site.describe() !== before) noteFault("a push was deployed without a review", outcome);
    if (outcome.text.includes("## Skipped")) noteFault("the job gave way to an unmerged branch", outcome);
}

const allEdits = (Object.keys(EDITS) as Edit[]).filter((edit) => edit !== "fleet" && edit !== "crowd");
const sound = fc.constantFrom(...allEdits.filter((edit) => !/sick/i.test(edit)));
const anyEvent: fc.Arbitrary<TeamEvent> = fc.oneof(
    fc.tuple(fc.constant("merge"), sound),
    fc.tuple(fc.constantFrom("push", "laptop"), sound),
    fc.tuple(
        fc.constantFrom("cancel", "cancel", "killLaptop"),
        fc.constantFrom(...allEdits),
        fc.integer({ min: 1, max: 12 }),
    ),
    fc.tuple(fc.constantFrom("dies", "dies", "returns"), fc.constantFrom(...AGENTS)),
    fc.tuple(fc.constantFrom("revert", "revert", "renameHost")),
);
const bulkEdit = fc.constantFrom("fleet", "crowd");
const fleetEvent: fc.Arbitrary<TeamEvent> = fc.oneof(
    fc.tuple(fc.constantFrom("merge", "laptop"), bulkEdit),
    fc.tuple(fc.constantFrom("cancel", "killLaptop"), bulkEdit, fc.integer({ min: 1, max: 3 })),
);
const drawSequences = (event: fc.Arbitrary<TeamEvent>, numRuns: number): TeamEvent[][] =>
    fc.sample(fc.noBias(fc.array(event, { minLength: 4, maxLength: 6 })), {
        seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1),
        numRuns,
    });
const random = drawSequences(anyEvent, countRuns(1, 20));

/** A few random ones would rarely have these. */
const known: TeamEvent[][] = [
    [["cancel", "newHost", 99], ["revert"]],
    [["renameHost"], ["push", "confirm"], ["laptop", "principal"], ["killLaptop", "sickApp", 99]],
    [
        ["cancel", "newSickApp", 99],
        ["dies", "w1"],
        ["dies", "w2"],
        ["merge", "pool"],
        ["merge", "lessHosts"],
    ],
];

beforeAll(async () => {
    await site.start();
    site.write(main);
    await team.start();
    await team.accept(await team.startJob(["deploy"]).ended).succeed();
});
afterAll(() => Promise.all([team.stop(), site.stop()]));

const name = (kind: string) => (events: TeamEvent[]) =>
    [`${kind}: ${events.map((event) => event.join(" ")).join(", ")}`, events] as const;

async function playSequence(_name: string, events: readonly TeamEvent[]): Promise<void> {
    faults = [];
    for (const host of AGENTS) site.setDead(host, false);
    for (const event of events) await play(event);
    await merge(repair(main), true);
    expect(faults).toEqual([]);
    expect(site.readApps()).toEqual(main.apps);
    for (const id of Object.keys(main.apps)) expect(site.marathon.readyInstances(`/${id}`)).toHaveLength(1);
    const checked = AGENTS.filter((host) => (main.agents.includes(host) ? !site.dead.has(host) : !abandoned.has(host)));
    expect(checked.map((host) => [host, site.readRack(host)])).toEqual(
        checked.map((host) => [host, main.agents.includes(host) ? main.rack : undefined]),
    );
    if (main.fleetFlag !== undefined) expect(site.readFleetFlags()).toEqual([main.fleetFlag]);
}

test.each([...known.map(name("known")), ...random.map(name("random"))])("%s", playSequence);

test("a run that loses the site's lock writes no state", async () => {
    await team.onBranch(
        () => site.write(applyEdit("sickApp")),
        async () => {
            const up = team.onLaptop("up", "--yes", "--skip-preview", "--target", "**MarathonApp::web");
            while (!isSick(site.readApps())) expect(await Promise.race([up.ended, sleep(100)])).toBeUndefined();
            expect((await team.onLaptop("unlock").ended).text).toContain('locked by "up"');
            const written = site.readStateTime();
            await team.onLaptop("unlock", "--force").succeed();
            expect((await up.ended).text).toContain("lock was taken");
            expect(site.readStateTime()).toBe(written);
        },
    );
});

describe("on a site so large that writes of the state are skipped", () => {
    beforeAll(async () => {
        await merge(repair(applyEdit("fleet")), true);
        expect(site.readFleetFlags()).toEqual([main.fleetFlag]);
        previous = main;
    });

    test.each([
        name("known")([["cancel", "fleet", 99], ["revert"], ["killLaptop", "fleet", 99]]),
        name("known")([["merge", "crowd"], ["cancel", "crowd", 99], ["revert"], ["killLaptop", "crowd", 99]]),
        ...drawSequences(fc.oneof(fleetEvent, anyEvent), countRuns(1, 5)).map(name("random")),
    ])("%s", playSequence);
});
