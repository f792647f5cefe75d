/**
 * A site of the last release is upgraded while clients use its app, a production is half done, and people have accepted and withdrawn
 * releases. The tests build on each other.
 */
import type { PublishedRun } from "../../clients/releases/types";
import { addBuilds, placeUpstream, STORE, UPSTREAM } from "../e2e/support/builds";
import { addressOf, AGENTS, on, QUORUM, tryOn } from "../e2e/support/hosts";
import { baseSite } from "../e2e/support/stack";
import { eventually, pause } from "../e2e/support/steps";
import { awaitHalfDone, expectNoJobRepeated, HELD_PRODUCTION } from "./support/heldProduction";
import { mesos } from "./support/installed";
import {
    describeOnHosts,
    expectSettled,
    expectUpgradeUnnoticed,
    SERVED_APPS,
    SERVING,
    testLaterChanges,
    UP,
    useSiteOf,
} from "./support/releasedSite";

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
    const resources = { memMiB: 20, diskMiB: 20 };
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
                inputs: ["/etc/passwd"],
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

describeOnHosts(`a site of ${LAST_RELEASE}`, () => {
    const site = useSiteOf(LAST_RELEASE, describeSections(), SERVED_APPS, { prepare: placeUpstream, use: decide });
    let results: string[];
    let releases: Awaited<ReturnType<typeof listReleases>>;

    test("the upgrade fails no request, restarts no task of an app, and hands out no other release", async () => {
        [results, releases] = [await awaitHalfDone(), await listReleases()];
        const downloaded = new Set<string | undefined>();
        const stop = new AbortController();
        const download = async (): Promise<void> => {
            for (; !stop.signal.aborted; await pause(1000)) downloaded.add(await downloadLatest());
        };
        await Promise.all([download(), expectUpgradeUnnoticed(site).finally(() => stop.abort())]);
        // The delivery's server restarts once.
        expect([...downloaded].filter(Boolean)).toEqual(["v2"]);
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

    test("the production goes on, and repeats no finished job", async () => {
        await expectNoJobRepeated(site, results);
        // It takes the user of builds from Metronome, which has launched them before the upgrade.
        mesos(site, ...UP);
        expectSettled(site);
    });

    testLaterChanges(site);
});
