/** The whole command. Only the stack's state is left out. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { SitePlan } from "../../../../site";
import { SiteStack } from "../../../../stack/siteStack";
import { AnsweringServer } from "../../../fakes/answers";
import { buildSite } from "../../workloads/builds/launcherSite";
import { pulumiMesos } from "../runCommandLine";

// A stack file may not give a host a loopback address, so the plan gets it here.
jest.mock("../../../../stack/connections", () => ({
    connectMachines: (plan: SitePlan): unknown =>
        JSON.parse(JSON.stringify(plan).replaceAll("store1.invalid", "127.0.0.1")),
}));

const [DECLARED, CANDIDATE] = ["builds.o2-tag.el9", "builds.o2-tag.now.el9"];
const store = new AnsweringServer({
    "/status.json": { runs: [] },
    "/launcher/status.json": {
        runs: [
            { job: CANDIDATE, id: "r1" },
            { job: "builds.daily.el9", id: "r2" },
        ],
    },
    [`/launcher/jobs/${DECLARED}/runs`]: { id: "r3" },
    [`/launcher/jobs/${CANDIDATE}/runs/r1/stop`]: {},
});
const folder = mkdtempSync(join(tmpdir(), "build-command-"));
const readSecret = jest.spyOn(SiteStack.prototype, "readSecret").mockResolvedValue("token");
const build = (...args: string[]) => pulumiMesos("build", ...args, "-s", "test", "-C", folder);

beforeAll(async () => {
    const site = buildSite({
        "hosts store1 address": "store1.invalid",
        "workloads builds store statusPort": Number(new URL(await store.start()).port),
        "pools services resources ports": ["20000-20010"],
        // The fake store speaks only HTTP.
        pages: { tls: false },
    });
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(folder, "Pulumi.test.yaml"), stringify({ config: { "pulumi-mesos:site": site } }));
});
afterAll(async () => {
    await store.stop();
    rmSync(folder, { recursive: true });
});

test("a run is started in the store, with the stack's token", async () => {
    expect(await build("o2-tag", "--no-wait")).toMatchObject({ status: 0, stderr: `${DECLARED}: run r3 started\n` });
    expect(readSecret).toHaveBeenCalledWith("builds-launch-token");
});

test("--stop also stops candidates, and no other release", async () => {
    expect(await build("o2-tag", "--stop")).toMatchObject({ status: 0, stdout: `${CANDIDATE}: run r1 stopped\n` });
    expect(store.requests.filter((path) => path.endsWith("/stop"))).toHaveLength(1);
});

test("a store that has not been updated yet starts nothing", async () => {
    readSecret.mockResolvedValueOnce(undefined);
    const { status, stderr } = await build("o2-tag");
    expect([status, stderr]).toEqual([3, expect.stringMatching(/does not launch builds yet\n {2}fix: run .* up/)]);
});
