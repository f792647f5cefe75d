/** Checks of pull requests and release candidates on real Mesos, with the real aliBuild and a forge on this machine. */
import { PullForge } from "../../fakes/pullForge";
import { buildNow, published, STORE, storeStatus } from "../../e2e/support/builds";
import { addressOf, on } from "../../e2e/support/hosts";
import { siteFetch } from "../../e2e/support/siteFetch";
import { declare, preview, pulumi, up } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { restrictAccess } from "./access";

const forge = new PullForge();
const THIS_MACHINE = addressOf(STORE).replace(/\d+$/, "1");

/** Commits a greeting on top of main, and points a ref to it. @returns the commit */
async function push(ref: string, greeting: string): Promise<string> {
    const script = `set -e; cd /srv/e2e-upstream/greeting; git checkout -q --detach main; echo '${greeting}' >greeting.txt
git -c user.name=e2e -c user.email=e2e@localhost commit -qam change; git update-ref ${ref} HEAD; git rev-parse HEAD; git checkout -q main`;
    return (await on(STORE, "cd / && runuser -u mesos-store sh", script)).trim();
}

const waitForStatus = (commit: string, description: RegExp) =>
    eventually(
        `the status ${description}`,
        () =>
            Promise.resolve(
                description.test(forge.statusOf(commit)?.["description"] ?? "") ? forge.statusOf(commit) : undefined,
            ),
        { timeoutSec: 180 },
        () => JSON.stringify(forge.statuses.filter((status) => status["commit"] === commit)),
    );

const QA = `set -e
for path in /etc/mesos-builds/password /var/lib/mesos-builds; do if test -r $path; then exit 9; fi; done
if grep slow "$INSTALLED/top/latest/share/top.txt"; then sleep 600; fi
grep good "$INSTALLED/top/latest/share/top.txt"`;

export function testPullChecks(): void {
    afterAll(() => forge.stop());

    test("each open pull request gets its status with a link to its logs, and nothing is published", async () => {
        const before = await published();
        const api = await forge.start(THIS_MACHINE);
        declare((site) => {
            restrictAccess(site);
            const greeting = {
                ...{
                    source: "greeting",
                    forge: "github",
                    api,
                    repository: "site/app",
                    tokenSecret: "forge-token",
                    everySec: 2,
                },
                ...{
                    builders: ["here"],
                    size: "small",
                    recipes: { source: "alidist" },
                    packages: ["top"],
                    qa: { command: QA },
                },
            };
            // The private source has made the store's logs private.
            const readers = [`${THIS_MACHINE}/32`];
            Object.assign((site["workloads"] as { builds: object }).builds, { checks: { greeting }, readers });
        });
        await pulumi(["config", "set", "--secret", "forge-token", forge.token]);
        expect(await up("--diff")).not.toContain(forge.token);
        const [good, bad] = [await push("refs/pull/1/head", "good day"), await push("refs/pull/2/head", "go away")];
        forge.pulls = [good, bad].map((commit, index) => ({ number: index + 1, commit, author: "member" }));
        const status = await waitForStatus(good, /^Passed/);
        expect(status).toMatchObject({ state: "success", context: "build/greeting/here" });
        expect(await (await siteFetch(`${status["target_url"]}log/qa.log`)).text()).toBe("good day, twice\n");
        expect(await waitForStatus(bad, /^QA has failed \(1\)/)).toMatchObject({ state: "failure" });
        expect(await published()).toEqual(before);
        expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
    });

    test("a push stops the running check", async () => {
        const pull = { number: 3, commit: await push("refs/pull/3/head", "slow"), author: "member" };
        forge.pulls = [pull];
        const { run } = await eventually(
            "the check is in QA",
            async () => (await storeStatus())?.runs.find(({ state, stage }) => state === "running" && stage === "qa"),
            { timeoutSec: 180 },
        );
        pull.commit = await push("refs/pull/3/head", "good and fast");
        await waitForStatus(pull.commit, /^Passed/);
        const status = await storeStatus();
        expect([status?.runs.find((record) => record.run === run)?.state, status?.troubles]).toEqual(["cancelled", []]);
    });

    test("a release candidate is built from a tag that the recipes do not name", async () => {
        await push("refs/tags/v1.2", "again: hello from the mirror");
        const { code, stdout } = await buildNow("good", "--tag", "greeting=v1.2");
        expect([code, stdout]).toEqual([0, expect.stringMatching(/^published, .*2 packages built/)]);
        expect((await published()).packages).toContain("greeting-v1.2-1.slc9_x86-64.tar.gz");
    });
}
