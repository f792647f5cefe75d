/** When a tier starts its rollout, and a preview announces it, with an engine whose calls come seconds apart. */
import type { Ssh } from "../../../clients/ssh/ssh";
import { EmptyQuorumGate } from "../../../provider/gate/emptyQuorum";
import type { HostConfigInputs } from "../../../provider/host/config";
import { Gate } from "../../../provider/gate/gate";
import { hostConfigType } from "../../../provider/resources/hostConfig";
import type { Context } from "../../../provider/resources/resource";
import { OrderPreview } from "../../../provider/rollout/orderPreview";
import { RollCall } from "../../../provider/rollout/rollCall";
import type { Strategy } from "../../../provider/rollout/strategy";
import { Tier } from "../../../provider/rollout/tier";
import type { Properties } from "../../../provider/wire";
import type { Service } from "../../../site/plan/types";
import { agentService, hostConfig, observation, zookeeperService } from "../../fakes/host";

const marathonService = { kind: "marathon", members: zookeeperService.members } as unknown as Service;
const asProperties = (config: HostConfigInputs): Properties => config as unknown as Properties;

/** The plugin's side of one tier, whose leader is m1. */
function startPlugin(service: Service) {
    const batches: string[] = [];
    const lines: string[] = [];
    const before = (host: string): HostConfigInputs => hostConfig(host, service);
    const after = (host: string): HostConfigInputs => {
        const { files } = before(host);
        const edited = { content: "a=2\n", mode: "0644", owner: "root", group: "root" };
        return hostConfig(host, service, { files: { ...files, "/etc/thing.conf": edited } });
    };
    const ssh: Ssh = {
        fetchHostKeys: () => Promise.resolve([]),
        runCommand: (host) => Promise.resolve(JSON.stringify(observation(after(host)))),
    };
    const strategy: Strategy = {
        isQuorum: service.kind === "zookeeper",
        readRoles: () =>
            Promise.resolve(
                new Map([
                    ["m1", "leader"],
                    ["m2", "follower"],
                    ["m3", "follower"],
                ]),
            ),
        planWaves: (batch) => {
            batches.push(batch.map(({ host }) => host).join(" "));
            return Promise.resolve([[...batch]]);
        },
        waitUntilHealthy: () => Promise.resolve(),
    };
    const rollCall = new RollCall();
    const tier = new Tier(strategy, { ssh, changer: { runJobs: () => Promise.resolve([]) } }, rollCall);
    const order = new OrderPreview(strategy, ssh, rollCall);
    const type = hostConfigType({
        ssh,
        gate: new Gate({ ssh, listAgents: jest.fn(), findQuorumRefusal: jest.fn() }),
        tier: () => tier,
        strategy: () => strategy,
        startGate: () => new EmptyQuorumGate({} as never),
        previewOrder: (config, previous) => order.findTurn(config, previous),
    });
    const context: Context = { urn: "urn", name: "name", log: (_severity, line) => lines.push(line) };
    const compare = (host: string, isIncomplete = false) =>
        type.diff(asProperties(before(host)), asProperties(before(host)), { ...context, isIncomplete });
    const declare = (host: string) => type.check(asProperties(before(host)), undefined, context);
    return {
        batches,
        lines,
        compare,
        async keep(host: string, isIncomplete = false): Promise<void> {
            await declare(host);
            compare(host, isIncomplete);
        },
        async update(host: string, isPreview = false): Promise<void> {
            await declare(host);
            void type.update(host, asProperties(before(host)), asProperties(after(host)), isPreview, context);
        },
        async previewCreation(host: string): Promise<void> {
            await declare(host);
            await type.create(asProperties(after(host)), true, context);
        },
    };
}

const pass = (seconds: number): Promise<void> => jest.advanceTimersByTimeAsync(seconds * 1000);

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

describe.each([zookeeperService, marathonService])("the rollout of $kind", (service) => {
    test("does not start with the leader while the other calls are late", async () => {
        const plugin = startPlugin(service);
        for (const host of ["m1", "m2", "m3"]) {
            await pass(8);
            await plugin.update(host);
        }
        await pass(0);
        expect(plugin.batches).toEqual(["m1 m2 m3"]);
    });

    test("starts at once when the other servers are unchanged", async () => {
        const plugin = startPlugin(service);
        await plugin.keep("m1");
        await plugin.update("m2");
        await plugin.keep("m3");
        await pass(0);
        expect(plugin.batches).toEqual(["m2"]);
    });

    test("waits for an unchanged server whose last change is incomplete", async () => {
        const plugin = startPlugin(service);
        await plugin.update("m1");
        await plugin.keep("m2", true);
        await plugin.keep("m3");
        await pass(5);
        await plugin.update("m2");
        await pass(0);
        expect(plugin.batches).toEqual(["m1 m2"]);
    });

    test("waits for servers that only a refresh has found unchanged, but not for ever", async () => {
        const plugin = startPlugin(service);
        for (const host of ["m2", "m3"]) plugin.compare(host);
        await plugin.update("m1");
        await pass(9);
        expect(plugin.batches).toEqual([]);
        await pass(1);
        expect(plugin.batches).toEqual(["m1"]);
    });
});

test("a pool starts after a short pause, and changes a late agent next", async () => {
    const plugin = startPlugin(agentService);
    for (const host of ["a1", "a2"]) await plugin.update(host);
    await pass(1);
    await plugin.update("a3");
    await pass(1);
    expect(plugin.batches).toEqual(["a1 a2", "a3"]);
});

test("a preview counts the turns of late servers, and does not wait for a new one", async () => {
    const plugin = startPlugin(zookeeperService);
    await plugin.update("m1", true);
    await pass(8);
    await plugin.update("m2", true);
    await plugin.previewCreation("m3");
    await pass(0);
    expect([...plugin.lines].sort()).toEqual([
        expect.stringMatching(/^m1: .*turn 2 of 2/),
        expect.stringMatching(/^m2: .*turn 1 of 2/),
    ]);
});

test("node exporters change together, although each lists only itself", async () => {
    const plugin = startPlugin({ kind: "nodeExporter", port: 9100, members: zookeeperService.members.slice(0, 1) });
    for (const host of ["m1", "m2"]) {
        await plugin.update(host);
        await pass(0.5);
    }
    await pass(1);
    expect(plugin.batches).toEqual(["m1 m2"]);
});
