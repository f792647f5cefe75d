/** From a build on Mesos to its users. The hosts have no CVMFS: the stratum 0 is a stand-in, and a client catches up by a copy. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { addBuilds, awaitMirror, built, placeUpstream, STORE, storeStatus, UPSTREAM } from "../e2e/support/builds";
import { addressOf, AGENTS, lab, on, powerOn, QUORUM } from "../e2e/support/hosts";
import { setUpStore } from "../e2e/support/shop";
import { declare, preview, type Site, up, upAtOnce } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import { addWork, campaign, leader, MANAGERS, workersOf } from "../e2e/support/workqueue";

startFrom(asProgram());

const PUBLISHER = QUORUM[1];
const USER_HOST = AGENTS[0];
const REPOSITORY = "sw.example.org";
const SPOOL = `/var/spool/cvmfs/${REPOSITORY}`;
const LATEST = "el9-x86_64/Releases/good.here/latest";
const RELEASE = `/cvmfs/${REPOSITORY}/${LATEST}`;
const FILES = `http://${addressOf(PUBLISHER)}:8733/files`;
const GREETING = "hello from the mirror, twice\n";
const WAIT = { timeoutSec: 120, everyMs: 500 };

const useRelease = (folder: string): string => `. ${folder}/env.sh && cat $TOP_ROOT/share/top.txt`;
const asOwner = (verb: string): Promise<string> =>
    on(PUBLISHER, `cd / && runuser -u daemon -- cvmfs_server ${verb} ${REPOSITORY}`);

async function place(): Promise<void> {
    await placeUpstream();
    const config = `/etc/cvmfs/repositories.d/${REPOSITORY}`;
    await on(
        PUBLISHER,
        `cat >/usr/local/bin/cvmfs_server && chmod 755 /usr/local/bin/cvmfs_server &&
        install -d -o daemon ${config} ${SPOOL} ${SPOOL}/rdonly /cvmfs/${REPOSITORY} &&
        printf '%s\\n' CVMFS_UNION_DIR=/cvmfs/${REPOSITORY} CVMFS_SPOOL_DIR=${SPOOL} >${config}/server.conf`,
        readFileSync(join(__dirname, "../fakes/cvmfs/cvmfs_server"), "utf8"),
    );
}

function addDeliveries(site: Site): void {
    addWork(site, 1);
    const { workQueue } = site["workloads"] as { workQueue: object };
    addBuilds(site);
    const { builds } = site["workloads"] as { builds: object };
    const common = { host: PUBLISHER, releases: ["good"], everySec: 1, freeMiB: 10 };
    const deliveries = {
        grid: { ...common, user: "daemon", cvmfs: { repository: REPOSITORY } },
        web: { ...common, statusPort: 8733, tarballs: true, packages: { formats: ["deb"], name: "e2e-sw" } },
    };
    // So builders, deliveries and campaigns must prove who they are.
    const readers = [`${addressOf(USER_HOST)}/32`];
    const validation = {
        host: MANAGERS,
        statusPort: 9181,
        inputs: ["/etc/passwd", "/etc/group", "/etc/hosts", "/etc/debian_version"],
        retries: 0,
        resources: { memMiB: 80, diskMiB: 200 },
        requires: { onWorkers: { paths: [RELEASE] } },
        stages: [{ name: "use", kind: "each", command: `test -s {input}; ${useRelease(RELEASE)} >{output}` }],
    };
    site["workloads"] = { workQueue, builds: { ...builds, deliveries, readers }, validations: { e2e: validation } };
}

beforeAll(place);

test("a release waits for somebody else's transaction, which the store reports, and is then published", async () => {
    declare(addDeliveries);
    await up();
    await asOwner("transaction");
    await awaitMirror();
    expect(await built("good")).toMatchObject({ state: "published" });
    await eventually(
        "the store reports it",
        async () => (await storeStatus())?.troubles.find((text) => /^delivery grid: .*another transaction/.test(text)),
        WAIT,
    );
    await asOwner("abort -f");
    await eventually("no trouble is left", async () => (await storeStatus())?.troubles.length === 0 || undefined, WAIT);
    expect(await on(PUBLISHER, useRelease(RELEASE))).toBe(GREETING);
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("another host uses the tarball and the Debian packages", async () => {
    const apt =
        "apt-get -y -o Dir::Etc::sourcelist=$PWD/sw.list -o Dir::Etc::sourceparts=- -o Dir::State::Lists=$PWD/lists";
    await on(
        USER_HOST,
        `mkdir -p /tmp/delivered/lists && cd /tmp/delivered &&
        /usr/lib/apt/apt-helper download-file ${FILES}/tarballs/good.here/latest.tar.gz latest.tar.gz && tar -xf latest.tar.gz &&
        /usr/lib/apt/apt-helper download-file ${FILES}/key.asc /tmp/delivered/key.asc && chmod 644 key.asc &&
        echo 'deb [signed-by=/tmp/delivered/key.asc] ${FILES}/deb/el9-x86_64 ./' >sw.list && ${apt} update && ${apt} install e2e-sw-good.here`,
    );
    for (const folder of ["/tmp/delivered/good.here-*", `/opt/e2e-sw/${LATEST}`])
        expect(await on(USER_HOST, "bash", useRelease(folder))).toBe(GREETING);
    await expect(
        on(AGENTS[1], `/usr/lib/apt/apt-helper download-file ${FILES}/tarballs/good.here/latest.tar.gz /tmp/refused`),
    ).rejects.toThrow("403");
});

test("a validation waits until its workers see the release, without a failed task", async () => {
    await eventually("the probe has a worker", async () => workersOf((await leader())?.report) || undefined, WAIT);
    expect(await campaign("validation")).toMatchObject({
        state: "checking",
        troubles: [`waiting up to 3600 s for a worker to see ${RELEASE}`],
    });
    const content = await on(PUBLISHER, `tar -C ${SPOOL}/rdonly -cz . | base64`);
    for (const host of AGENTS)
        await on(
            host,
            `mkdir -p /cvmfs/new && base64 -d | tar -C /cvmfs/new -xz && mv /cvmfs/new /cvmfs/${REPOSITORY}`,
            content,
        );
    const summary = await eventually(
        "the validation has ended",
        async () => (await campaign("validation"))?.summary,
        WAIT,
    );
    expect(summary).toMatchObject({ passed: true, tasks: { done: 4, failed: 0, retried: 0 } });
});

/** Follows the tags of `greeting`, and validates each from its tarball. */
function addChain(site: Site, host: string, backup: object): void {
    addDeliveries(site);
    type Builds = { store: object; releases: { good: object }; deliveries: { grid: object; web: object } };
    const { workQueue, builds } = site["workloads"] as { workQueue: object; builds: Builds };
    const { store, releases, deliveries } = builds;
    const tagged = {
        ...releases.good,
        qa: undefined,
        follow: { source: "greeting", tags: "v*", everySec: 2 },
        waitFor: ["physics"],
    };
    const common = { host: AGENTS[0], release: "tagged", resources: { memMiB: 80, diskMiB: 200 } };
    const stages = [
        { name: "use", kind: "each", command: "test -s {input}; cat $TOP_ROOT/share/top.txt >{output}" },
        { name: "compare", kind: "each", command: "diff -s {reference} {input} >{output}", verdict: true },
    ];
    site["backup"] = backup;
    site["workloads"] = {
        workQueue,
        builds: {
            ...builds,
            store: { ...store, host },
            releases: { ...releases, tagged },
            deliveries: { ...deliveries, web: { ...deliveries.web, releases: ["good", "tagged"] } },
        },
        validations: { physics: { ...common, inputs: ["/etc/passwd"], stages } },
        productions: { pilot: { ...common, jobs: 1, eventsPerJob: 1, seed: 1, command: "echo {seed} >{output}" } },
    };
}

const pushTag = (host: string, tag: string): Promise<string> =>
    on(host, `cd ${UPSTREAM}/greeting && runuser -u mesos-store -- env HOME=/ git tag ${tag}`);

/** The version of `greeting` in the tarball that a user downloads. */
const readLatest = async (): Promise<string> =>
    (
        await on(
            USER_HOST,
            `rm -f /tmp/latest.tgz; /usr/lib/apt/apt-helper -qq download-file ${FILES}/tarballs/tagged.here/latest.tar.gz /tmp/latest.tgz >&2 &&
            tar -tf /tmp/latest.tgz | sed -n 's|.*/Packages/greeting/\\([^/]*\\)-[0-9]*/$|\\1|p' || true`,
        )
    ).trim();

const awaitLatest = (tag: string): Promise<true> =>
    eventually(`users get ${tag}`, async () => (await readLatest()) === tag || undefined, {
        timeoutSec: 300,
        everyMs: 2000,
    });

test("the store's host is lost just after a withdrawal that no backup has, and the withdrawn tag stays away", async () => {
    const backup = await setUpStore();
    const deployOn = async (host: string): Promise<string> => {
        declare((site) => {
            addChain(site, host, backup);
            // The successor reads the ledger with a new password.
            if (host !== STORE) site["secrets"] = { generations: { "builds-zookeeper": 2 } };
        });
        return upAtOnce();
    };
    await deployOn(STORE);
    await awaitLatest("v1.0");
    await mustVerb("backup");
    await pushTag(STORE, "v2.0");
    await awaitLatest("v2.0");
    expect(await mustVerb("build", "tagged", "--withdraw", "v2.0", "--reason", "leak")).toContain(
        "v2.0 of tagged.here is withdrawn",
    );

    const successor = AGENTS[1];
    await lab("power-cut", STORE);
    try {
        await placeUpstream(successor);
        await pushTag(successor, "v2.0");
        await deployOn(successor);
        const list = await eventually(
            "the store has recovered",
            async () => {
                const { text } = await tryVerb("build", "tagged", "--list");
                return text.includes("used by pilot") && !text.includes("may be outdated") ? text : undefined;
            },
            WAIT,
        );
        expect(list).toMatch(/ latest +physics: passed[^]* withdrawn +physics: passed[^]*: leak/);
        await awaitLatest("v1.0");
        // The queue builds in order, so a new run of v2.0 would come first.
        await pushTag(successor, "v2.1");
        await awaitLatest("v2.1");
        expect((await mustVerb("build", "tagged", "--list")).match(/^tagged\.here-/gm)).toHaveLength(3);
        await eventually(
            "status agrees",
            async () => /build +tagged\.here +ok/.test((await tryVerb("status")).text) || undefined,
            WAIT,
        );
    } finally {
        await powerOn(STORE);
    }
}, 1_500_000);
