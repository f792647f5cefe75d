/**
 * Pulumi.prod.yaml itself, from a tag to a validated release, while a production fills the site and without a further `up`. Then people
 * use its pages, and an administrator leaves. Each test builds on those before it.
 */
import type { DdsStatus } from "../../workloads/dds/program/report";
import type { WorkQueueStatus } from "../../workloads/workQueue/program/report";
import type { Capture } from "../e2e/support/capture";
import { addressOf } from "../e2e/support/hosts";
import { Model } from "../e2e/support/model/model";
import {
    fetchCampaign,
    fetchJson,
    fetchPage,
    fetchText,
    findRun,
    mesos,
    readOutputs,
    readProduction,
    runCell,
    runJob,
    tryMesos,
    until,
    urlOf,
} from "../e2e/support/model/modelStack";
import { DOMAIN, MODEL_HOSTS, OUTSIDE, OWN_KERNEL, PAGES_DOMAIN } from "../e2e/support/model/overlay";
import { awaitLatest, listRpms, loadLatest } from "../e2e/support/model/releases";
import { hasOwnKernel, onHost, pushToO2 } from "../e2e/support/model/surroundings";
import { NO_SITE, startFrom } from "../e2e/support/startingPoints";
import { declareLeaver, testLeaver } from "./modelSite/leaver";
import { expectRefusalAfterRemoval, expectWithdrawn, testPeople } from "./modelSite/people";
import { expectNoSecretsOnWire, startCapture } from "./modelSite/wire";

const { alimesos: MASTER, alifrontend: FRONTEND, alirelval: CAMPAIGNS, alicvmfs: STRATUM0 } = MODEL_HOSTS;
/** The agents' 54 CPUs, less the 24 that are guaranteed to services. */
const FULL_SITE_JOBS = 30;

const model = new Model();
let capture: Capture;
let removal: Promise<unknown>;
let proxySerial: string;

startFrom(NO_SITE);

beforeAll(async () => {
    await model.declare();
    await declareLeaver();
    capture = await startCapture(model);
    await model.deploy();
});
afterAll(() => model.remove());

/** @param line of each result that the production has uploaded */
const readResults = (line: number): Promise<string> =>
    onHost(OUTSIDE, `sed -sn ${line}p /alice/sim/minimum-bias/*/*.root | sort -u`);

/** Builds that follow each other as closely as here get their room kept. */
const awaitFullSite = (): Promise<void> =>
    until("the production fills the site", async () => {
        const { keptRooms = [] } = await fetchJson<WorkQueueStatus>(MASTER, 9099);
        const kept = keptRooms.reduce((sum, { cpus }) => sum + Math.ceil(cpus), 0);
        expect((await readProduction()).tasks.running + kept).toBeGreaterThanOrEqual(FULL_SITE_JOBS - 1);
    });

test("the existing tag is released, and the production then fills the site", async () => {
    await awaitLatest("v1");
    await awaitFullSite();
});

test("so far, the only secrets on the wire were ZooKeeper's passwords", () => expectNoSecretsOnWire(model, capture));

test("root renews the production's proxy", async () => {
    const script = `systemctl start grid-proxy; cd /etc/grid-security
        stat -c %U:%a proxy.pem; openssl x509 -in proxy.pem -noout -serial`;
    const [access, serial = ""] = (await onHost(CAMPAIGNS, script)).split("\n");
    expect([access, serial]).toEqual(["root:600", expect.stringMatching(/^serial=\w+$/)]);
    proxySerial = serial;
});

test("a pushed tag is built, delivered and validated, and becomes the latest release", async () => {
    // A later test reports its failure.
    removal = expectRefusalAfterRemoval(model).then(() => "refused", String);
    await pushToO2("refs/tags/v2", "s/left/remaining/g");
    const { verdicts } = await awaitLatest("v2");
    expect(verdicts["physics"]?.reference).toBe((await findRun("v1")).run);
});

test("a bad tag gets a negative verdict with its report, and is never released", async () => {
    await awaitFullSite();
    await pushToO2("refs/tags/v3", "s/CALIBRATION 100/CALIBRATION 110/");
    const latest = new Set<string>();
    const { run, verdicts } = await until("v3 is rejected", async () => {
        latest.add(await loadLatest(STRATUM0));
        const found = await findRun("v3");
        expect(found).toMatchObject({ standing: "rejected", isLatest: false });
        return found;
    });
    expect([...latest]).toEqual(["v2"]);
    expect(await listRpms()).not.toContain(run);
    expect(verdicts["physics"]).toMatchObject({ state: "differs", reference: (await findRun("v2")).run });
    const page = verdicts["physics"]?.url ?? "";
    const token = (await readOutputs()).workloads.campaignTokens["validation/physics"] ?? "";
    const [, report = ""] = /href="([^"]*compare[^"]*\.txt)"/.exec(await fetchPage(page, token)) ?? [];
    expect(await fetchPage(new URL(report, page).href, token)).toBe("highest energy: 990, reference: 900\n");
    const { code, text } = await tryMesos("why tagged");
    expect([code, text]).toEqual([1, expect.stringContaining("The validation physics found a difference")]);
});

test("meanwhile, a member was removed from their groups, and was refused within the stated time", async () => {
    expect(await removal).toBe("refused");
});

test("a pull request is checked", async () => {
    await awaitFullSite();
    const commit = await pushToO2("refs/merge-requests/1/head", "s/words/arguments/g");
    model.forge.pulls = [{ number: 1, commit, author: "member" }];
    await until("the check has passed", () => expect(model.forge.statusOf(commit)).toMatchObject({ state: "success" }));
});

test("Alertmanager has the alert about the bad tag, with a link to its page", async () => {
    type Alert = Record<"labels" | "annotations", Record<string, string>>;
    await until("the alert has arrived", async () => {
        const alerts = await fetchJson<Alert[]>(OUTSIDE, 9093, "/api/v2/alerts");
        const alert = alerts.find(({ labels }) => labels["alertname"] === "NegativeVerdict");
        const { run } = await findRun("v3");
        expect(alert?.annotations["page"]).toBe(`https://validation-physics.${PAGES_DOMAIN}/runs/${run}/`);
        expect(await fetchCampaign("validation/physics", `runs/${run}/`)).toContain(run);
    });
});

test("a notebook gets Dask workers", async () => {
    await awaitFullSite();
    const code = `from distributed import Client
from pulumi_mesos_dask import MesosCluster
with MesosCluster() as cluster, Client(cluster) as client:
    cluster.scale(2)
    client.wait_for_workers(2, timeout=600)
    print(sum(client.gather(client.map(lambda number: number * number, range(10)))))`;
    expect(await runCell("heavy-flavour", code)).toMatchObject({ stdout: "285\n", error: "" });
});

test("a DDS session gets agents", async () => {
    await awaitFullSite();
    const asPhysicist = (script: string): Promise<string> =>
        onHost(MASTER, "runuser -l physicist -c 'sh -e'", `. /opt/dds/DDS_env.sh; ${script}`);
    await onHost(MASTER, "useradd --create-home physicist");
    const [, id] = /DDS session ID: (\S+)/.exec(await asPhysicist("dds-session start")) ?? [];
    await asPhysicist(`printf '%s\\n' - 1 '' - 1 1024 ${addressOf(MASTER)}:9095 >submit.cfg
        DDS_SESSION_ID=${id} dds-submit -r mesos --path /usr/lib/mesos-dds/plugins -n 3 -c $PWD/submit.cfg`);
    await until("the agents have joined", async () => {
        expect((await fetchJson<DdsStatus>(MASTER, 9095)).sessions).toMatchObject([{ agents: { joined: 3 } }]);
    });
    await asPhysicist(`dds-session stop ${id}`);
});

if (hasOwnKernel)
    test("the agent with its own kernel runs the production's jobs within limits of cgroup v2", async () => {
        const script = "cd /sys/fs/cgroup$(cut -d: -f3 /proc/$(pgrep -o o2-mc)/cgroup); cat memory.max ../memory.max";
        const limits = await until("a job runs there", () => onHost(OWN_KERNEL, script));
        // The job's 2,000 MiB, and a little for the worker and its executor.
        expect(limits.split("\n").map((bytes) => Math.floor(Number(bytes) / 2 ** 20 / 200) * 200)).toContain(2000);
        await until("a job has finished there", async () => expect(await readResults(3)).toContain(OWN_KERNEL));
    });

test("the front page has the work, and a row for each release", async () => {
    await model.as("rita", async (person) => {
        await person.open("");
        await person.sees("O2 v2-1", "O2 v3-1", "differs", "minimum-bias", "montecarlo");
    });
});

test("the production has stayed with its release, and has taken up the new proxy", async () => {
    await until("a job has used the new proxy", async () => expect(await readResults(2)).toContain(proxySerial));
    expect(await readResults(1)).toBe("v1\n");
    expect((await readProduction()).tasks.failed).toBe(0);
});

test("the model's own app and jobs work, and nothing is left to change", async () => {
    expect(await fetchText(urlOf(FRONTEND, 80), { headers: { Host: `www.alice.${DOMAIN}` } })).toContain("el9-x86_64");
    for (const job of ["cvmfs.probe", "eos.certificate"]) await runJob(job);
    await mesos("preview --expect-no-changes --suppress-outputs");
});

describe("people", () => testPeople(model));
describe("an administrator leaves", () => testLeaver(model));

// By now, the delivery has made several rounds since its restart, and the store has searched for tags again.
test("the withdrawn run has stayed withdrawn", expectWithdrawn);
