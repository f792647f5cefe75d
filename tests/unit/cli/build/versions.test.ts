/** A release manager's commands, on a real store. Only the stack's state is left out. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { SitePlan } from "../../../../site";
import { SiteStack } from "../../../../stack/siteStack";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { makeRun, openHistory } from "../../../support/releaseHistory";
import { buildSite } from "../../workloads/builds/launcherSite";
import { pulumiMesos } from "../runCommandLine";

// A stack file may not give a host a loopback address, so the plan gets it here.
jest.mock("../../../../stack/connections", () => ({
    ...jest.requireActual<object>("../../../../stack/connections"),
    connectMachines: (plan: SitePlan): unknown =>
        JSON.parse(JSON.stringify(plan).replaceAll("store1.invalid", "127.0.0.1")),
}));

const folder = mkdtempSync(join(tmpdir(), "build-versions-"));
const runs = ["v1", "v2", "v1.1"].map((tag, index) => makeRun(index + 1, { tag }));
const build = (...args: string[]) => pulumiMesos("build", "daily", ...args, "-s", "test", "-C", folder);
let server: Server;

beforeAll(async () => {
    jest.spyOn(SiteStack.prototype, "readSecret").mockResolvedValue("token");
    writeFileSync(join(folder, "token"), "token");
    server = await startPageServer(0, openHistory(folder, runs));
    const site = buildSite({
        "hosts store1 address": "store1.invalid",
        "workloads builds store statusPort": (server.address() as AddressInfo).port,
        "pools services resources ports": ["20000-20010"],
    });
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(folder, "Pulumi.test.yaml"), stringify({ config: { "pulumi-mesos:site": site } }));
});
afterAll(() => {
    jest.restoreAllMocks();
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
});

test.each([
    [["--list"], 0, /latest\n.* released\n {4}not latest, because v2 is higher\n$/],
    [["--accept", "v2"], 1, /has no negative verdict to accept/],
    [["--withdraw", "v3"], 2, /daily has no published run or followed tag "v3"/],
    [["--promote", "v1.1", "--withdraw", "v2"], 2, /--promote.*--withdraw|--withdraw.*--promote/],
    [["--resume", "--reason", "why not"], 2, /--reason needs/],
    [["--resume"], 0, /Releases are not on hold/],
    [["--promote", "v1.1", "--reason", "v2 is slow"], 0, /is promoted\.\nIt is now the latest run/],
    [["--list"], 0, /latest\n {4}promoted by .*: v2 is slow\n$/],
    [["--withdraw", runs[2]?.run ?? ""], 0, /is withdrawn\.\nThe latest run is daily\.el9-20261202/],
    [["--withdraw", "v2"], 0, /^v2 of daily\.el9 is withdrawn\.\nThe latest run is daily\.el9-20261201/],
    [["--retry", "v2"], 1, /cannot be undone/],
])("in turn, %j exits with %i", async (args, expected, text) => {
    const { status, stdout, stderr } = await build(...args);
    expect([status, stdout + stderr]).toEqual([expected, expect.stringMatching(text)]);
});
