/** Mesos knows nothing about a host that is no agent, so SSH tells whether its work has stopped with it. */
import { HostUnreachableError } from "../../../../common/errors";
import type { SiteServers } from "../../../../operations/observe/servers";
import { type Servers, Snapshot } from "../../../../operations/observe/snapshot";
import { readOtherWork } from "../../../../operations/observe/work/otherWork";
import { planSite } from "../../../../site";
import { releaseSite } from "../../../support/releaseSite";

jest.mock("../../../../clients/http/group", () => ({
    HttpGroup: class {
        public requestJson = () => Promise.reject(new Error("no answer"));
    },
}));

const answer = () => Promise.resolve({ slaves: [] });
const silence = () => Promise.reject(new HostUnreachableError("bm1", "preflight", "No route to host"));

test.each([
    ["is down", silence, answer, { state: "failing", text: "stopped; its host bm1 is down" }],
    ["answers", answer, answer, { state: "unknown" }],
    ["is as silent as the masters", silence, silence, { state: "unknown" }],
])("a silent delivery on a host that %s", async (_, runCommand, readPath, expected) => {
    const servers = {
        access: { ...planSite(releaseSite()), passwords: new Map(), ssh: { runCommand } },
        agents: new Map(),
        snapshot: new Snapshot({ masters: { readPath } } as unknown as Servers),
        failures: new Map(),
        tryRead: () => Promise.resolve(undefined),
    };
    const work = await readOtherWork(servers as unknown as SiteServers, false);
    expect(work.find(({ kind }) => kind === "delivery")).toMatchObject(expected);
});
