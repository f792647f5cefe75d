import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buildNames } from "../../../programs/discovery/names";
import { startNameServer } from "../../../programs/discovery/nameServer";
import type { DiscoveryReport } from "../../../clients/discoveryReport";
import { probeClient } from "../../../clients/probe";
import { updateRunContext } from "../../../common/runContext";
import { accessStrategy } from "../../../provider/rollout/access";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import type { AccessService } from "../../../site/plan/types";
import { hostConfig, observation } from "../../fakes/host";
import { DeadServer } from "../../fakes/httpFake";

const members = ["m1", "m2"].map((name, index) => ({ name, address: `10.0.0.${index + 1}`, zone: "a" }));
const service: AccessService = { kind: "loadBalancer", port: 8405, members };
const config = (name: string) => hostConfig(name, service);

const prepared = (name: string): PreparedHost => ({
    host: name,
    config: config(name),
    before: config(name),
    seen: observation(config(name)),
    drift: ["x"],
    role: "serving",
    isNew: false,
    restarts: true,
    info: () => undefined,
    warn: () => undefined,
});

let now = 0;
const clock = { now: () => now, sleep: (ms: number) => ((now += ms), Promise.resolve()) };

test("hosts that serve change one after the other", async () => {
    const strategy = accessStrategy({ isHealthy: () => Promise.resolve(true) });
    const waves = await strategy.planWaves([prepared("m1"), prepared("m2")]);
    expect(waves.map((wave) => wave.map(({ host }) => host))).toEqual([["m1"], ["m2"]]);
});

test("each host is checked at its own address, and the error names the one that does not answer in time", async () => {
    const strategy = accessStrategy({ isHealthy: (_, address) => Promise.resolve(address === "10.0.0.1") }, clock);
    expect([...(await strategy.readRoles([config("m1"), config("m2")]))]).toEqual([
        ["m1", "serving"],
        ["m2", "down"],
    ]);
    await expect(strategy.waitUntilHealthy(prepared("m1"))).resolves.toBeUndefined();
    await expect(strategy.waitUntilHealthy(prepared("m2"))).rejects.toThrow(
        /m2: health: the load balancer does not answer on port 8405 within \d+ s/,
    );
});

describe("a changed host that answers", () => {
    const STOPPED = { isOutdated: true };
    const LOADING = { isOutdated: false, hasLoadedSettings: false };

    /** @param reports one for each question; the last one stays */
    function waitWith(reports: (DiscoveryReport | undefined)[], host = prepared("m1")): Promise<void> {
        const readReport = () => Promise.resolve(reports.length > 1 ? reports.shift() : reports[0]);
        return accessStrategy({ isHealthy: () => Promise.resolve(true), readReport }, clock).waitUntilHealthy(host);
    }

    afterEach(() => updateRunContext({ purpose: undefined }));

    test("is healthy once HAProxy has loaded the new settings, even while Marathon is down", async () => {
        const loaded = { isOutdated: true, hasLoadedSettings: true };
        const reports = [STOPPED, undefined, LOADING, loaded, STOPPED];
        await waitWith(reports);
        expect(reports).toEqual([STOPPED]);
    });

    test.each([STOPPED, LOADING, undefined])("stops the rollout if its report stays %j", async (report) => {
        await expect(waitWith([report])).rejects.toThrow(
            /m1: health: the load balancer has not loaded its new settings within \d+ s/,
        );
    });

    test("needs no report during a restore, or if it is not a load balancer", async () => {
        const prometheus = hostConfig("m1", { ...service, kind: "monitoring" });
        await expect(waitWith([undefined], { ...prepared("m1"), config: prometheus })).resolves.toBeUndefined();
        updateRunContext({ purpose: "repair" });
        await expect(waitWith([STOPPED])).resolves.toBeUndefined();
    });
});

test("a load balancer serves when its health page returns 200", async () => {
    let status = 200;
    const server = createServer((request, response) =>
        response.writeHead(request.url === "/healthy" ? status : 404).end("x"),
    );
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const at = { ...service, port: (server.address() as AddressInfo).port };
    expect(await probeClient.isHealthy(at, "127.0.0.1", {})).toBe(true);
    status = 503;
    expect(await probeClient.isHealthy(at, "127.0.0.1", {})).toBe(false);
    await new Promise((resolve) => server.close(resolve));
    const dead = new DeadServer();
    const { port } = new URL(await dead.start());
    expect(await probeClient.isHealthy({ ...service, port: Number(port) }, "127.0.0.1", {})).toBe(false);
    await dead.stop();
});

test("a name server serves when it answers for its domain", async () => {
    const settings = { domain: "mesos", framework: "marathon", ttlSec: 5 };
    const names = buildNames([], undefined, settings);
    const server = await startNameServer({ address: "127.0.0.1", port: 0 }, settings, () => names);
    const at = { kind: "nameServer" as const, members, port: server.port };
    expect(await probeClient.isHealthy({ ...at, domain: "mesos" }, "127.0.0.1", {})).toBe(true);
    expect(await probeClient.isHealthy({ ...at, domain: "other" }, "127.0.0.1", {})).toBe(false);
    await server.close();
});
