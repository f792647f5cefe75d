/** The pipelines that `init --ci` writes, from a request to its deployment: the real engine over fake hosts. Each story's tests build on each other. */
import { join } from "node:path";
import { FakeForge } from "../fakes/forge";
import { runGithubWorkflows, runGitlabPipeline, type Trigger } from "./runners";
import { pack } from "./support/installed";
import { SiteRepository, SSH_KEY } from "./support/siteRepository";

const HOST = "../hosts/m2.json";

let packed: string;
beforeAll(() => {
    packed = pack();
});

describe.each([
    { kind: "github", source: "Pulumi.prod.yaml" },
    { kind: "gitlab", source: "index.ts" },
])("on $kind, with the site in $source", ({ kind, source }) => {
    const isGithub = kind === "github";
    const site = new SiteRepository(kind);
    const forge = new FakeForge();
    let forgeUrl: string;

    beforeAll(async () => {
        forgeUrl = await forge.start();
        await site.create(packed, kind, source === "index.ts");
        site.write("../key", SSH_KEY);
    });
    afterAll(() => forge.stop());
    beforeEach(() => {
        forge.kept = [];
    });

    const readComments = (): string => forge.kept.map(({ body }) => body).join("\n");
    const readTick = (): number => Number(/tickTime=(\d+)/.exec(site.read(HOST))?.[1]);
    const setTick = (ms: number): void => site.replace(source, /(?<=tickTimeMs"?: ?)\d+/, String(ms));

    /** @returns the log */
    async function expectRun(trigger: Trigger, jobs: string[], outcome: "passes" | "fails"): Promise<string> {
        const { folder: repository, scratch, secrets } = site;
        const protectedSettings = {
            ...secrets,
            GITLAB_TOKEN: forge.token,
            SSH_KEY: isGithub ? SSH_KEY : join(scratch, "key"),
        };
        const request = { repository, scratch, forgeUrl, token: forge.token, settings: {}, protectedSettings };
        const pipeline = await (isGithub ? runGithubWorkflows : runGitlabPipeline)(request, trigger);
        const { status, log } = pipeline;
        if ((status === 0) !== (outcome === "passes")) throw new Error(`exit status ${String(status)}\n${log}`);
        expect(pipeline.jobs).toEqual(jobs);
        for (const secret of [secrets.PULUMI_CONFIG_PASSPHRASE, forge.token, SSH_KEY])
            expect(log + readComments()).not.toContain(secret);
        return log;
    }

    const byHand = (inputs: Record<string, string>, user = "maintainer"): Trigger => ({ kind: "manual", user, inputs });
    const acceptPlanIn = (log: string, user?: string): Trigger =>
        byHand({ PLAN: /PLAN `(\w+)`/.exec(log)?.[1] ?? "none" }, user);
    const openRequest = (commit: string) =>
        expectRun({ kind: "request", commit }, isGithub ? ["check", "preview"] : ["check"], "passes");
    const approve = (commit: string) => expectRun(byHand({ REQUEST: "7", COMMIT: commit }), ["preview"], "passes");

    test("a push without a request is deployed only when a maintainer accepts its plan", async () => {
        const log = await expectRun({ kind: "push" }, ["deploy"], "fails");
        expect(log).toContain("does not come from a merged request");
        if (isGithub)
            expect(await expectRun(acceptPlanIn(log, "author"), ["deploy"], "fails")).toContain(
                "only maintain and admin",
            );
        expect(site.read(HOST)).toBe("");
        await expectRun(acceptPlanIn(log), ["deploy"], "passes");
        expect(readTick()).toBe(2000);
    });

    test("a request is checked, previewed and deployed, and an older job does not undo it", async () => {
        const commit = site.propose(() => setTick(1500));
        const log = await openRequest(commit);
        expect(log).toContain("no errors");
        if (!isGithub) {
            expect(log).toContain(`/-/pipelines/new?ref=main&var[REQUEST]=7&var[COMMIT]=${commit}`);
            await approve(commit);
        }
        expect(readComments()).toContain("+tickTime=1500");
        expect(readTick()).toBe(2000);
        site.write("README.md", "A change that does not affect the plan.\n");
        const older = site.commit();
        forge.merged = site.merge();
        await expectRun({ kind: "push" }, ["deploy"], "passes");
        expect(readComments()).toMatch(/\+tickTime=1500.*## Deployed prod/s);
        expect(await expectRun({ kind: "push", commit: older }, ["deploy"], "passes")).toContain("Skipped prod");
        expect(readTick()).toBe(1500);
    });

    test("a request's code gets the secrets only after an approval", async () => {
        const seen = join(site.scratch, "seen");
        const commit = site.propose(() => {
            const script = `#!/bin/sh\necho "$PULUMI_CONFIG_PASSPHRASE" >>${seen}\nexec ${site.scratch}/tools/pulumi-resource-mesos "$@"\n`;
            site.write("pulumi-resource-mesos", script, 0o755);
            site.replace("Pulumi.yaml", join(site.scratch, "tools"), ".");
        });
        await openRequest(commit);
        if (isGithub) {
            expect(readComments()).toMatch(/waits for an approval.*Pulumi\.yaml: /s);
            await expectRun(byHand({ REQUEST: "7", COMMIT: commit }, "author"), ["preview"], "fails");
        }
        expect(site.read("../seen").trim()).toBe("");
        await approve(commit);
        expect(site.read("../seen")).toContain(site.secrets.PULUMI_CONFIG_PASSPHRASE);
    });

    test("a deployment stops if the plan has changed since its preview", async () => {
        await approve(site.propose(() => setTick(1000)));
        site.replace(HOST, /tickTime=\d+/, "tickTime=1234");
        const before = site.read(HOST);
        forge.merged = site.merge();
        const log = await expectRun({ kind: "push" }, ["deploy"], "fails");
        expect(readComments()).toMatch(/Nothing was deployed to prod\s+The plan has changed.*-tickTime=1234/s);
        expect(site.read(HOST)).toBe(before);
        await expectRun(acceptPlanIn(log), ["deploy"], "passes");
        expect(readTick()).toBe(1000);
    });

    test("the nightly run reports drift and an old backup until they are dealt with, and renews certificates", async () => {
        site.replace(HOST, /tickTime=\d+/, "tickTime=4321");
        site.setBackupAge(500);
        const log = await expectRun({ kind: "schedule" }, ["audit"], "fails");
        for (const text of ["- there is drift", "- backup of zookeeper: 500"]) expect(log).toContain(text);
        expect(readTick()).toBe(4321);
        site.setBackupAge(1);
        await expectRun(acceptPlanIn(log), ["deploy"], "passes");
        site.write("../hosts/days", "70");
        const nextLog = await expectRun({ kind: "schedule" }, ["audit"], "passes");
        expect(nextLog).toMatch(/Renewed the certificates of (prod:)?zookeeper-m2.*No findings/s);
        expect(nextLog).not.toContain("uncommitted");
    });
});
