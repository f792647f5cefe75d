/** What a preview says about the jobs that a change costs. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { UNKNOWN } from "../../../../common/json";
import type { HostConfigInputs } from "../../../../provider/host/config";
import { describeLostJobs, describeLostWork, readServiceStatus } from "../../../../provider/host/lostWork";
import { managedFile } from "../../../../site/plan/files";
import type { Tree } from "../../site/sites";
import { campaignWith, pass1, pilot, settingsOf } from "./sites";

const idle = { tasks: { running: 0 }, running: [] };
const preview = async (before: HostConfigInputs, after: HostConfigInputs, status: unknown = idle): Promise<string> =>
    (await describeLostWork(before, after, () => Promise.resolve(status))).join("\n");
const change = (changes: Tree, status?: unknown) =>
    preview(campaignWith("pilot"), campaignWith("pilot", changes), status);

test.each([
    [{ tasks: { running: 1 }, running: [{}] }, /^store1: the restart of production pilot loses 1 running job$/],
    [{ tasks: { running: 975 } }, /loses its running jobs; their number is unknown/],
    ["<html>", /their number is unknown/],
    [idle, /^$/],
])("a restart with the status %j", async (status, expected) => {
    expect(await change({ [`${pilot} port`]: 9200 }, status)).toMatch(expected);
    expect(await change({ [`${pilot} jobs`]: 20_000 }, status)).toBe("");
});

test.each([
    ["seed", 2, "present results stay"],
    ["dir", "/data/mc", "unless you move"],
    ["files", ["/other/sim.sh"], "if its new files"],
])("another %s can start a new run", async (field, value, expected) => {
    expect(await change({ [`${pilot} ${field}`]: value })).toContain(expected);
});

test.each([
    ["container", { image: "sim@sha256:2" }, "the image sim@sha256:2: a finished, paused or cancelled run stays"],
    ["environment", { TUNE: "2C" }, "another environment"],
])("another %s of the workers is announced", async (field, value, expected) => {
    expect(await change({ [`workloads workQueue ${field}`]: value })).toContain(expected);
});

test("an image for another project, or another chunk, changes nothing", async () => {
    const projectWorkers = [{ projects: "other", container: { image: "sim:2" } }];
    expect(
        await change({ "workloads workQueue projectWorkers": projectWorkers, [`${pilot} chunk`]: 7 }, "<html>"),
    ).toBe("");
});

test("inputs that move to a list continue the run, and other inputs do not", async () => {
    const before = campaignWith("pass1", { [`${pass1} inputs`]: ["/a", "/b"] });
    const withList = (list: string) =>
        campaignWith("pass1", { [`${pass1} inputs`]: undefined, [`${pass1} inputList`]: "list" }, { list });
    expect(await preview(before, withList("# raw\n/a\n/b"))).toBe("");
    expect(await preview(before, withList("/a\n/c"))).toContain("present results stay");
});

const withOnlySettings = (config: HostConfigInputs, text: string): HostConfigInputs => ({
    ...config,
    files: { "/etc/mesos-campaign/production-pilot.json": managedFile(text) },
});

test.each([
    ["root 'sim.C({seed})' {output}", /new run.*do not trust/],
    ["sim {seed} {output}", /^$/],
])("the upgrade from 1.2 of %s", async (command, expected) => {
    const config = campaignWith("pilot", { [`${pilot} command`]: command });
    const old = withOnlySettings(config, JSON.stringify({ ...settingsOf(config), tokenFile: undefined }));
    expect(await preview(old, config)).toMatch(expected);
    expect(await preview(withOnlySettings(config, JSON.stringify(settingsOf(config))), config)).toBe("");
});

test.each([UNKNOWN, "{}"])("the settings %s leave it open", async (text) => {
    const config = campaignWith("pilot");
    expect(await preview(withOnlySettings(config, text), config)).toContain("may start a new run");
});

test("the number comes from the campaign's page", async () => {
    const server = createServer((request, response) => {
        response.writeHead(request.url === "/status.json" ? 200 : 404, {
            "content-type": "application/json",
            connection: "close",
        });
        response.end(JSON.stringify({ tasks: { running: 3 }, running: [{}, {}, {}] }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    const config = campaignWith("pilot");
    const local = {
        ...config,
        connection: { ...config.connection, address: "127.0.0.1" },
        service: { kind: "campaign", port, members: [] },
    } as const;
    const lines = await describeLostJobs(local, "removal", readServiceStatus).finally(() => server.close());
    expect(lines).toEqual(["store1: the removal of production pilot loses 3 running jobs"]);
});
