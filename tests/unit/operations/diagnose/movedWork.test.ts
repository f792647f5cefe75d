/** What `why` says about a host that work must leave, and about one that it has left. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { Ssh } from "../../../../clients/ssh/ssh";
import { makeAnswer } from "../../../../operations/diagnose/answer";
import { addFieldPlaces } from "../../../../operations/diagnose/fieldPlaces";
import { addFormerServices } from "../../../../operations/diagnose/formerServices";
import { addStoppedWork } from "../../../../operations/diagnose/stoppedWork";
import type { OpenSite } from "../../../../operations/observe/connect";
import type { SiteServers } from "../../../../operations/observe/servers";
import { visitFormer } from "../../../../provider/host/formerServices";
import { readFormerServices } from "../../../../site/deployed/formerServices";
import { locateStack, requirePlan } from "../../../../stack/location";
import { siteWith } from "../../workloads/campaigns/sites";

jest.mock("../../../../provider/host/formerServices");
jest.mock("../../../../site/deployed/formerServices");

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-moved-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("stopped work is named with the file and line that declare its host", async () => {
    const site = siteWith({ "workloads campaigns": ["mc"] });
    const jets = { kind: "production", host: "store1", jobs: 2, eventsPerJob: 1, seed: 800_000_000 };
    const lines = stringify({ config: { "pulumi-mesos:site": site } }).split("\n");
    mkdirSync(join(folder, "mc"));
    writeFileSync(join(folder, "mc", "jets.yaml"), stringify({ ...jets, command: "sim {seed} {output}" }));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(folder, "Pulumi.x.yaml"), lines.join("\n"));
    const location = locateStack({ stack: "x", cwd: folder });
    const servers = { access: requirePlan(location), agents: new Map() } as unknown as SiteServers;
    const down = makeAnswer({ kind: "host", name: "store1", summary: "", reasons: [{ code: "host", text: "" }] });
    const { reasons } = addFieldPlaces(await addStoppedWork(servers, down), location);
    const findPlace = (name: string) => reasons.find(({ text }) => text.includes(name))?.evidence?.join() ?? "";
    expect(findPlace("productions.jets")).toBe("declared in mc/jets.yaml:2");
    const line = Number(/Pulumi\.x\.yaml:(\d+)$/.exec(findPlace("productions.pilot"))?.[1]);
    expect(lines[line - 1]?.trim()).toBe("host: store1");
});

test.each([
    ["bm5", "stopped", "wrong"],
    ["bm5", "gone", "asDeclared"],
    ["bm4", "running", "asDeclared"],
] as const)("asked about %s while a moved campaign is %s on bm5, the answer is %s", async (name, found, state) => {
    const former = { host: "bm5", connection: { address: "10.0.0.5" }, name: "production-pilot" };
    jest.mocked(readFormerServices).mockReturnValue([former] as unknown as ReturnType<typeof readFormerServices>);
    jest.mocked(visitFormer).mockResolvedValue(found);
    const site = { resources: [] };
    const healthy = makeAnswer({ kind: "agent", name, summary: "It runs as declared." });
    const answer = await addFormerServices(healthy, site as unknown as OpenSite, {} as Ssh);
    expect(answer.state).toBe(state);
    expect(JSON.stringify(answer).includes("bm5 is back and still has production-pilot")).toBe(state === "wrong");
});
