/**
 * A site of the last release is upgraded while clients use its app, a production is half done, and people have accepted and withdrawn
 * releases. It then follows the refusals of `up` until it has the safe defaults. The tests of each site build on each other.
 */
import type { PublishedRun } from "../../clients/releases/types";
import { addBuilds, placeUpstream, STORE, UPSTREAM } from "../e2e/support/builds";
import { addressOf, AGENTS, on, QUORUM, tryOn } from "../e2e/support/hosts";
import { baseSite } from "../e2e/support/stack";
import { eventually, pause } from "../e2e/support/steps";
import { awaitHalfDone, expectNoJobRepeated, HELD_PRODUCTION, readResults } from "./support/heldProduction";
import { mesos } from "./support/installed";
import {
    describeOnHosts,
    expectSettled,
    expectUnnoticed,
    expectUpgradeUnnoticed,
    listProcesses,
    SERVED_APPS,
    SERVING,
    takeSafeStep,
    testLaterChanges,
    useSiteOf,
} from "./support/releasedSite";
import { expectSafeDefaults } from "./support/safeDefaults";

const LAST_RELEASE = "c46d03b7";
const PUBLISHER = QUORUM[1];
const WAIT = { timeoutSec: 300, everyMs: 2000 };

/** Follows the tags of `greeting`, and compares the output of each with that of the release before it. */
function describeSections(): object {
    const scratch = baseSite();
    addBuilds(scratch);
    const { builds } = scratch["workloads"] as { builds: { releases: { good: object } } };
    const follow = { source: "greeting", tags: "v*", everySec: 2 };
    const stages = [
        { name: "use", kind: "each", command: "test -s {input}; cat $TOP_ROOT/share/top.txt >{output}" },
        { name: "compare", kind: "each", command: "diff -s {reference} {input} >{output}", verdict: true },
    ];
    const resources = { memMiB: 80, diskMiB: 200 };
    const workloads = {
        ...HELD_PRODUCTION.workloads,
        builds: {
            ...builds,
            releases: { tagged: { ...builds.releases.good, qa: undefined, follow, waitFor: ["physics"] } },
            deliveries: {
                web: {
                    host: PUBLISHER,
                    releases: ["tagged"],
                    statusPort: 8733,
                    tarballs: true,
                    everySec: 1,
                    freeMiB: 10,
                },
            },
        },
        validations: {
            physics: {
                host: AGENTS[0],
                statusPort: 9181,
                port: 9124,
                release: "tagged",
                // A changed input would have the rejected tag validated again.
                inputs: ["/etc/debian_version"],
                resources,
                stages,
            },
        },
    };
    return { ...SERVING, ...HELD_PRODUCTION, taskUsers: "separate", workloads };
}

/** The version in the tarball that a user downloads. */
async function downloadLatest(): Promise<string | undefined> {
    const url = `http://${addressOf(PUBLISHER)}:8733/files/tarballs/tagged.here/latest.tar.gz`;
    const { stdout } = await tryOn(AGENTS[1], `curl -sfL ${url} | tar -tz`);
    return /\/Packages\/greeting\/(v[\d.]+)-\d+\//.exec(stdout)?.[1];
}

const awaitLatest = (tag: string): Promise<true> =>
    eventually(`users get ${tag}`, async () => (await downloadLatest()) === tag || undefined, WAIT);

const pushTag = (tag: string, greeting: string): Promise<string> =>
    on(
        STORE,
        "runuser -u mesos-store -- env HOME=/ sh -e",
        `cd ${UPSTREAM}/greeting; echo ${greeting} >greeting.txt
        git -c user.name=e2e -c user.email=e2e@localhost commit --allow-empty -qam ${tag}; git tag ${tag}`,
    );

/** Oldest first. */
async function listReleases() {
    const answer = await fetch(`http://${addressOf(STORE)}:8731/status.json`);
    const { releases } = (await answer.json()) as { releases: PublishedRun[] };
    return releases
        .toSorted((a, b) => a.run.localeCompare(b.run))
        .map(({ run, standing, isLatest, decision }) => ({ run, standing, isLatest, reason: decision?.reason }));
}

/** @returns the run */
const awaitRejection = (index: number): Promise<string> =>
    eventually(
        "the tag is rejected",
        async () => {
            const release = (await listReleases())[index];
            return release?.standing === "rejected" ? release.run : undefined;
        },
        WAIT,
    );

/** Leaves v2 accepted against its verdict and the latest release, v3 withdrawn, and v4 rejected. */
async function decide(site: string): Promise<void> {
    await awaitLatest("v1.0");
    await pushTag("v2", "hello");
    mesos(site, "build", "tagged", "--accept", await awaitRejection(1), "--reason", "intended");
    await awaitLatest("v2");
    await pushTag("v3", "hello");
    await awaitLatest("v3");
    mesos(site, "build", "tagged", "--withdraw", (await listReleases())[2]?.run ?? "", "--reason", "leak");
    await awaitLatest("v2");
    await pushTag("v4", "wrong");
    await awaitRejection(3);
}

async function expectOnlyDownloadsOf(tag: string, work: () => Promise<unknown>): Promise<void> {
    const downloaded = new Set<string | undefined>();
    const stop = new AbortController();
    const download = async (): Promise<void> => {
        for (; !stop.signal.aborted; await pause(1000)) downloaded.add(await downloadLatest());
    };
    await Promise.all([download(), work().finally(() => stop.abort())]);
    // The delivery's server restarts.
    expect([...downloaded].filter(Boolean)).toEqual([tag]);
}

/** With the fields that `up` refuses in the first step to the defaults, and in each later one. */
const origins = [
    {
        origin: "lab",
        first: ["firewall.bareMetal", "marathon.tls", "masters.tls", "metronome.tls", "pages.tls", "zookeeper.tls"],
        later: [["masters.tls", "zookeeper.tls"], []],
    },
    { origin: "init", first: ["firewall.bareMetal", "masters.tls"], later: [[]] },
] as const;

describeOnHosts.each([...origins])(
    `a site of ${LAST_RELEASE}, from the file of $origin`,
    ({ origin, first, later }) => {
        const steps = { prepare: placeUpstream, use: decide };
        const site = useSiteOf(LAST_RELEASE, describeSections(), SERVED_APPS, steps, origin);
        let results: string[];
        let releases: Awaited<ReturnType<typeof listReleases>>;

        test("the upgrade fails no request, restarts no task of an app, and hands out no other release", async () => {
            [results, releases] = [await awaitHalfDone(), await listReleases()];
            await expectOnlyDownloadsOf("v2", () => expectUpgradeUnnoticed(site));
        });

        test("every decision stands, and the next tag is compared with the accepted one", async () => {
            expect(releases.map(({ isLatest, reason }) => [isLatest, reason])).toEqual([
                [false, undefined],
                [true, "intended"],
                [false, "leak"],
                [false, undefined],
            ]);
            expect(await listReleases()).toEqual(releases);
            await pushTag("v5", "hello");
            await awaitLatest("v5");
            const earlier = releases.map((release) => ({ ...release, isLatest: false }));
            expect((await listReleases()).slice(0, -1)).toEqual(earlier);
        });

        // This run also takes the user of builds from a Metronome that has launched them before the upgrade.
        test("the first step to the safe defaults fails no request, and restarts no task of an app", async () => {
            releases = await listReleases();
            const before = await listProcesses();
            const step = async (): Promise<void> => expect(await takeSafeStep(site)).toEqual(first);
            await expectOnlyDownloadsOf("v5", () => expectUnnoticed("1", step));
            expect(await listProcesses()).toEqual(before);
        });

        test("the production goes on, and repeats no finished job", async () => {
            await expectNoJobRepeated(site, results);
            expectSettled(site);
        });

        testLaterChanges(site);

        test("the other steps fail no request, and end with the safe defaults", async () => {
            results = await readResults();
            // Agents are drained if they have executors from before TLS.
            const options = { drains: origin === "lab" };
            for (const refused of later) {
                const step = async (): Promise<void> => expect(await takeSafeStep(site)).toEqual(refused);
                await expectOnlyDownloadsOf("v5", () => expectUnnoticed("2", step, options));
            }
            const authorities = mesos(site, "stack", "output", "authorities");
            await expectSafeDefaults({ servers: QUORUM, agents: AGENTS, authorities });
        });

        test("all results and decisions are still there, and a new tag is released", async () => {
            expect(await readResults()).toEqual(results);
            expect(await eventually("the store answers", () => listReleases().catch(() => undefined), WAIT)).toEqual(
                releases,
            );
            await pushTag("v6", "hello");
            await awaitLatest("v6");
            expectSettled(site);
        });
    },
);
