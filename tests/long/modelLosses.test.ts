/**
 * While the production of the model site runs, hosts that hold work are lost in turn. `PULUMI_MESOS_RUNS` is their number. Each test builds
 * on those before it.
 */
import { powerOn } from "../e2e/support/hosts";
import { awaitMoreJobs, checkUploads, cutPower, followAdvice } from "../e2e/support/model/losses";
import { Model } from "../e2e/support/model/model";
import {
    fetchCampaign,
    findRun,
    mesos,
    readProduction,
    runCell,
    tryMesos,
    until,
} from "../e2e/support/model/modelStack";
import { DOMAIN, MODEL_HOSTS, SPARE_HOSTS } from "../e2e/support/model/overlay";
import { awaitLatest, listRpms, loadLatest } from "../e2e/support/model/releases";
import { followSecondStratum0, onHost, pushToO2 } from "../e2e/support/model/surroundings";
import { NO_SITE, startFrom } from "../e2e/support/startingPoints";
import { countRuns } from "../support/searches";

const NOTEBOOKS = ["heavy-flavour", "jets"];
/** One for each host that has returned. */
const checksOfFiles: (() => Promise<void>)[] = [];

const model = new Model();

startFrom(NO_SITE);
afterAll(() => model.remove());

beforeAll(async () => {
    await model.declare();
    await model.deploy();
    await awaitLatest("v1");
    await awaitMoreJobs();
    for (const user of NOTEBOOKS) await runCell(user, `with open('note', 'w') as file: file.write('${user}')`);
    // As the hosts do every night.
    await mesos("backup");
    // These will run again, and overwrite their uploads.
    await awaitMoreJobs();
});

const losses = [
    {
        kind: "alirelval",
        stopped: ["production minimum-bias", "validation physics"],
        folder: "/build/productions /build/validations",
        // With the verdict that its former host has given.
        expectWork: async () => {
            expect(await fetchCampaign("validation/physics", "verdicts.json")).toContain((await findRun("v1")).run);
        },
    },
    {
        kind: "alibuild",
        stopped: ["store builds"],
        folder: "/build/store",
        expectWork: async () => expect(await findRun("v1")).toMatchObject({ isLatest: true }),
    },
    {
        kind: "alimetal",
        stopped: NOTEBOOKS.map((user) => `app /notebooks/${user}`),
        folder: "/srv/analysis",
        expectWork: async () => {
            for (const user of NOTEBOOKS)
                expect(await runCell(user, "print(open('note').read())")).toMatchObject({ stdout: `${user}\n` });
        },
    },
    {
        kind: "alicvmfs",
        stopped: ["delivery public"],
        folder: `/var/spool/cvmfs/sw.${DOMAIN}/rdonly`,
        expectWork: async () => {
            expect(await loadLatest(SPARE_HOSTS.alicvmfs)).toBe("v1");
            expect(await listRpms()).toContain((await findRun("v1")).run);
        },
    },
] as const;

// The usual sample is the last two: `movingWork` and `delivery` also lose a production and a store.
test.each(losses.slice(-countRuns(2)))("$kind is lost, and changes nothing when it returns", async (loss) => {
    const host = MODEL_HOSTS[loss.kind];
    const listFiles = (): Promise<string> => onHost(host, `find ${loss.folder} -type f -printf '%p %T@\\n' | sort`);
    const { run } = await readProduction();
    await cutPower(host, loss.stopped);
    await followAdvice(host, SPARE_HOSTS[loss.kind]);
    await until("the work goes on", loss.expectWork);
    await awaitMoreJobs();
    const uploads = await checkUploads();

    await powerOn(host);
    const files = await listFiles();
    checksOfFiles.push(async () => expect(await listFiles()).toBe(files));
    await until("status names the host", async () =>
        expect((await tryMesos("status")).text).toContain(`${host} is back and still has`),
    );
    await awaitMoreJobs();
    for (const check of checksOfFiles) await check();
    expect(await checkUploads()).toEqual(expect.arrayContaining(uploads));
    expect(await readProduction()).toMatchObject({ run, tasks: { failed: 0 } });
    await loss.expectWork();
});

test("a new tag passes through all the new hosts, and nothing is left to change", async () => {
    await mesos("up --yes --suppress-outputs");
    await followSecondStratum0();
    await pushToO2("refs/tags/v2", "s/count/argc/g");
    await awaitLatest("v2");
    await checkUploads();
    for (const check of checksOfFiles) await check();
    expect((await tryMesos("status")).text).not.toMatch(/is back|pending/);
    await mesos("preview --expect-no-changes --suppress-outputs");
});
