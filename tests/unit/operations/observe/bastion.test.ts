import { connect } from "node:net";
import { dialPort } from "../../../../clients/ssh/dial";
import { SiteServers, type SiteAccess } from "../../../../operations/observe/servers";
import { AnsweringServer } from "../../../fakes/answers";
import { app } from "../diagnose/answers";

jest.mock("../../../../clients/ssh/dial", () => ({
    ...jest.requireActual<object>("../../../../clients/ssh/dial"),
    dialPort: jest.fn(),
}));

test("Marathon behind a bastion of the site is read through it", async () => {
    const marathon = new AnsweringServer({ "/v2/apps": { apps: [app()] } });
    const port = Number(new URL(await marathon.start()).port);
    jest.mocked(dialPort).mockImplementation(() => connect(port, "127.0.0.1"));
    const jump = { host: "gate", address: "10.0.0.1" };
    const members = [{ connection: { address: "10.0.0.2", jump } }];
    const plan = {
        masters: { members, endpoints: [] },
        pools: [],
        services: { loadBalancer: [] },
        schedulers: [{ kind: "marathon", members }],
    };
    const access = { plan, site: {}, passwords: new Map() } as unknown as SiteAccess;
    const servers = new SiteServers(access, { marathon: { urls: ["http://10.0.0.2:8080"] }, metronome: undefined });
    expect(await servers.listIds("app")).toEqual(["/shop/web"]);
    expect(dialPort).toHaveBeenCalledWith("10.0.0.2", 8080, expect.objectContaining({ jump }));
    await marathon.stop();
});
