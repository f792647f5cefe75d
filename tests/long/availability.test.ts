/** What clients see of planned changes. The tests build on each other. */
import { lab, on, QUORUM } from "../e2e/support/hosts";
import { BALANCERS, NEW_AGENT, writeApp } from "../e2e/support/redundantSite";
import { failingUp, outputs, type Site, startUp, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import { appNow, SERVERS } from "../e2e/support/work";
import {
    addNewAgent,
    changeSite,
    declareOnce,
    expectEveryResultOnce,
    expectUnnoticed,
    rewriteVersion,
    startServing,
    underClients,
    waitForVersion,
    writeNextVersion,
} from "./availability/site";

startFrom(asProgram());

const setFields = (site: Site, section: string, fields: object) => Object.assign(site[section] as object, fields);

test("the site serves at its shared address", () => startServing());

describe("clients do not notice", () => {
    test("a new agent", () =>
        expectUnnoticed(async () => {
            await lab("add", NEW_AGENT);
            await changeSite(addNewAgent);
        }));

    test("an update whose tasks are healthy long before they are ready", () =>
        expectUnnoticed(async (clients) => {
            writeNextVersion({}, 20);
            expect(await up()).toContain("not passed the readiness check");
            await waitForVersion(clients);
        }));

    test("scaling, and restart", () =>
        expectUnnoticed(async () => {
            for (const instances of [5, 3]) {
                rewriteVersion({ instances }, 20);
                await up();
            }
            await mustVerb("restart", "/web");
        }));

    test("a crashing version and its rollback", () =>
        expectUnnoticed(async (clients) => {
            writeApp("web", "crash");
            const { text, code } = await startUp().ended;
            expect(code).not.toBe(0);
            expect(text).toMatch(/keep exiting after 60 s.*status 1[^]*rolled back to the previous version/);
            await waitForVersion(clients);
        }));

    test("a canary that answers 500, which keeps the masters from rebooting until it is replaced", () =>
        expectUnnoticed(async (clients) => {
            writeApp("web", "wrong", { upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0.34 } });
            declareOnce((site) => setFields(site, "marathon", { timeoutSec: 30, onFailure: "keep" }));
            expect(await failingUp()).toContain("1 has not passed the readiness check");
            expect(await appNow("web")).toMatchObject({ tasksRunning: 4 });
            const { code, text } = await tryVerb("reboot", QUORUM[0]);
            expect([code, text]).toEqual([1, expect.stringMatching(/updates are unfinished:\s+\/web: /)]);
            writeNextVersion();
            await changeSite((site) => setFields(site, "marathon", { onFailure: "rollBack" }));
            await waitForVersion(clients);
        }));

    test("a change of each service", () =>
        expectUnnoticed(() =>
            changeSite((site) => {
                // None of these affects a failover.
                setFields(site, "zookeeper", { maxClientConnections: 61 });
                setFields(site, "masters", { maxCompletedFrameworks: 49 });
                for (const pool of Object.values(site.pools)) pool["gcDelayHours"] = 47;
                for (const section of ["marathon", "metronome"]) setFields(site, section, { heapMiB: 400 });
                setFields(site, "loadBalancer", { maxConnections: 7999 });
                setFields(site, "discovery", { ttlSec: 4 });
                Object.assign((site["workloads"] as { workQueue: object }).workQueue, { idleSec: 299 });
            }),
        ));

    test("reboot --all", async () => {
        const { failures, endedStreams } = await underClients(() => mustVerb("reboot", "--all"));
        expect(failures).toEqual([]);
        // Each task ends once. Any further end is that of a balancer's host.
        expect(endedStreams.length - new Set(endedStreams).size).toBeLessThanOrEqual(BALANCERS.length);
    });
});

test("the production ends with every result once", expectEveryResultOnce);

test("Marathon's journal has none of the apps' secrets", async () => {
    const secret = (await outputs()).frameworks["tester"]?.secret ?? "";
    for (const host of SERVERS)
        expect((await on(host, "journalctl -u marathon -o cat --all")).includes(secret)).toBe(false);
});
