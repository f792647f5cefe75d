/** Each rule of the gate alone. tests/graph/gate.test.ts runs them with the program and a cloud. */
import type { Agent } from "../../../clients/mesos/client";
import { HostError, HostUnreachableError } from "../../../common/errors";
import { updateRunContext } from "../../../common/runContext";
import { AgentBudget } from "../../../provider/gate/budget";
import { setVerdict } from "../../../provider/gate/consent";
import { Gate, type GateSources } from "../../../provider/gate/gate";
import { findOnlyCopy, replacementTerms } from "../../../provider/gate/machines";
import type { HostConfigInputs } from "../../../provider/host/config";
import { zookeeperPaths } from "../../../site/plan/paths";
import { agentService, hostConfig, masterService, zookeeperService } from "../../fakes/host";
import { resourcesWithVolume } from "../../fakes/volumes";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const agent = (host: string, more: object = {}) => hostConfig(host, { ...agentService, hostname: host }, more);
const member = (more: object = {}) => hostConfig("m1", zookeeperService, more);
const onlyMaster = (more: object = {}) =>
    hostConfig("m1", { ...masterService, workDir: "/data/mesos", members: masterService.members.slice(0, 1) }, more);
const listed = (host: string, more: Partial<Agent> = {}) => ({ hostname: host, active: true, ...more }) as Agent;
const withVolume = { resources: resourcesWithVolume("/db") };
const noQuorum = new HostError("m1", "removal", "refused: no quorum");
const dead = new HostUnreachableError("w1", "ssh", "timed out");

/** @param replaced the services on machines that the run replaces */
function openGate(...replaced: HostConfigInputs[]) {
    const readDisk = jest.fn().mockResolvedValue("");
    const listAgents = jest.fn().mockResolvedValue([]);
    const findQuorumRefusal = jest.fn().mockResolvedValue(undefined);
    const log = jest.fn();
    const gate = new Gate({ ssh: { runCommand: readDisk }, listAgents, findQuorumRefusal } as unknown as GateSources);
    for (const config of replaced) gate.noteReplaced(config.service.kind, config);
    const contextOf = ({ service, host }: HostConfigInputs) => ({ urn: service.kind, name: host, log });
    return {
        gate,
        readDisk,
        listAgents,
        findQuorumRefusal,
        log,
        remove: (config: HostConfigInputs) => gate.admitRemoval(config, contextOf(config)),
        preview: (config: HostConfigInputs) => gate.previewReplacement(config, contextOf(config)),
    };
}

beforeEach(() => {
    jest.replaceProperty(process, "env", { ...process.env, PULUMI_MESOS_RUN: "" });
    setVerdict({ emptyApps: [], machineData: [] });
});
afterEach(() => {
    jest.restoreAllMocks();
    setVerdict(undefined);
    replacementTerms.clear();
});

describe("persistent volumes", () => {
    test("keep only their own agent, until their loss is confirmed", async () => {
        const { listAgents, remove } = openGate();
        listAgents.mockResolvedValue([listed("w1", withVolume), listed("w2")]);
        await expect(remove(agent("w1"))).rejects.toThrow("the agent on w1 is removed");
        await remove(agent("w2"));
        giveConsents("test:volumes:w1");
        await remove(agent("w1"));
    });

    test("keep a machine, in the preview too", async () => {
        const { listAgents, log, preview, remove } = openGate(agent("w1"));
        listAgents.mockResolvedValue([listed("w1", withVolume), listed("w2", withVolume)]);
        for (const step of [preview, remove])
            await expect(step(agent("w1"))).rejects.toThrow("machine of w1 is replaced");
        expect(log.mock.calls).toMatchObject([
            ["debug", expect.any(String), { kind: "volumeLoss", isConfirmed: false, losses: [{}] }],
        ]);
        giveConsents("test:volumes:w1");
        await preview(agent("w1"));
        await preview(agent("w2"));
    });

    test("are unknown without the masters, which stops a run but no preview", async () => {
        const { listAgents, preview, remove } = openGate(agent("w1"));
        listAgents.mockRejectedValue(new Error("no leader"));
        await preview(agent("w1"));
        await expect(remove(agent("w1"))).rejects.toThrow(/persistent volumes: no leader\n.*PULUMI_MESOS_CONFIRM/);
    });

    test("that are unknown stop a pipeline's review of a replacement, as they would stop its run", async () => {
        const { gate, listAgents, log, preview } = openGate(agent("w1"));
        listAgents.mockRejectedValue(new Error("no leader"));
        updateRunContext({ purpose: "review" });
        await expect(preview(agent("w1"))).rejects.toThrow("test:volumes:w1");
        expect(await gate.previewVolumeLoss(agent("w2"), "", { urn: "", name: "", log })).toBeUndefined();
    });

    test("are given up with the consent for their host", async () => {
        const { listAgents, preview, remove } = openGate(agent("w1"));
        listAgents.mockResolvedValue([listed("w1", withVolume)]);
        await expect(remove(agent("w1"))).rejects.toThrow("test:volumes:w1");
        updateRunContext({ consents: ["test:volumes:w1"] });
        for (const step of [preview, remove]) await expect(step(agent("w1"))).resolves.toBeUndefined();
    });

    test("are not looked for on the disk of a running agent, nor for other services", async () => {
        const { listAgents, readDisk, remove } = openGate();
        listAgents.mockResolvedValue([listed("w1")]);
        await remove(agent("w1"));
        await remove(member());
        expect([readDisk.mock.calls.length, listAgents.mock.calls.length]).toEqual([0, 1]);
    });

    test.each([
        [true, {}, "refused"],
        [false, {}, "deleted"],
        [true, { purpose: "repair" }, "deleted"],
        [true, { consents: ["test:forget:w1"] }, "deleted"],
    ] as const)("may be on a machine that does not answer; intact: %p, %j: %s", async (isIntact, context, outcome) => {
        const config = agent("w1", { machine: { instance: "i1" } });
        const { readDisk, remove } = openGate(config);
        readDisk.mockRejectedValue(dead);
        replacementTerms.set("i1", { isIntact });
        updateRunContext(context);
        if (outcome === "refused") await expect(remove(config)).rejects.toThrow(/could not check.*timed out/);
        else await expect(remove(config)).resolves.toBeUndefined();
    });

    test("are found on a stopped agent's disk at the second attempt, unless it is declared offline", async () => {
        const { readDisk, remove } = openGate();
        readDisk.mockRejectedValueOnce(dead).mockResolvedValue("services/data\n");
        await expect(remove(agent("w1"))).rejects.toThrow("the agent on w1 is removed");
        await remove(agent("w1", { offline: true }));
    });

    test("do not keep a dead or reinstalled host, but one that refuses the login", async () => {
        const { readDisk, remove } = openGate();
        for (const error of [dead, new HostError("w1", "ssh", "another key", undefined, true)]) {
            readDisk.mockRejectedValue(error);
            await remove(agent("w1"));
        }
        readDisk.mockRejectedValue(new HostError("w1", "ssh", "denied"));
        await expect(remove(agent("w1"))).rejects.toThrow(/could not check.*denied/);
    });
});

describe("a quorum that cannot spare a machine", () => {
    test("keeps its other services too, and the preview warns", async () => {
        const { findQuorumRefusal, log, preview, remove } = openGate(member(), agent("m1"));
        await preview(member());
        findQuorumRefusal.mockImplementation(({ service }: HostConfigInputs) =>
            service.kind === "zookeeper" ? noQuorum : undefined,
        );
        await preview(member());
        expect(log.mock.calls).toEqual([["warning", expect.stringContaining("refused: no quorum")]]);
        await expect(remove(agent("m1"))).rejects.toBe(noQuorum);
    });

    test("does not stop a machine that is half dismantled", async () => {
        const { findQuorumRefusal, remove } = openGate(member(), agent("m1"));
        await remove(member());
        findQuorumRefusal.mockResolvedValue(noQuorum);
        await expect(remove(agent("m1"))).resolves.toBeUndefined();
    });
});

describe("the only copy of data", () => {
    test("needs a confirmation", async () => {
        const { log, preview, remove } = openGate(onlyMaster());
        for (const step of [preview, remove])
            await expect(step(onlyMaster())).rejects.toThrow(/only copy of the masters' registry.*\n.*add members/);
        giveConsents("test:data:m1");
        await preview(onlyMaster());
        expect(log).toHaveBeenLastCalledWith("warning", expect.stringContaining("only copy"), { kind: "dataLoss" });
    });

    test("is given up with the consent that the refusal names", async () => {
        const { log, remove } = openGate(onlyMaster());
        await expect(remove(onlyMaster())).rejects.toThrow(/^m1: replacement: .*test:data:m1/s);
        expect(log).toHaveBeenLastCalledWith("debug", expect.stringContaining("only copy"), { kind: "dataLoss" });
        updateRunContext({ consents: ["test:data:m1"] });
        await remove(onlyMaster());
    });

    test("of a ZooKeeper whose folder is unknown counts as lost, and a larger quorum has no only copy", () => {
        const service = { ...zookeeperService, members: zookeeperService.members.slice(0, 1) };
        const volume = { mount: "/data" };
        for (const files of [{}, { [zookeeperPaths.config]: { content: "tickTime=1\n" } }])
            expect(findOnlyCopy(member({ service, files, volume }))).toBe("ZooKeeper's data");
        expect([member(), agent("w1")].map(findOnlyCopy)).toEqual([undefined, undefined]);
    });

    test.each([
        ["/data", true],
        ["/data/", true],
        ["/data/mesos", true],
        ["/dat", false],
        ["/data/mesos/log", false],
    ])("in /data/mesos survives with a volume at %s: %s", (mount, survives) => {
        const files = { [zookeeperPaths.config]: { content: "#dataDir=/old\ndataDir=/data/mesos\ntickTime=1\n" } };
        const service = { ...zookeeperService, members: zookeeperService.members.slice(0, 1) };
        const volume = { mount };
        expect([onlyMaster({ volume }), member({ service, files, volume })].map(findOnlyCopy)).toEqual(
            survives ? [undefined, undefined] : ["the masters' registry", "ZooKeeper's data"],
        );
    });
});

test("a machine stays if its successor cannot be created", async () => {
    const config = agent("w1", { machine: { instance: "i1" } });
    replacementTerms.set("i1", { obstacle: { reason: "no flavor", fix: "name another" } });
    await expect(openGate(config).remove(config)).rejects.toThrow("not deleted: no flavor");
});

describe("a pool's budget", () => {
    test("counts only other agents of the same pool and cluster, until they are back", () => {
        const budget = new AgentBudget();
        const rollout = { ...agent("w1").rollout, tier: "pool/other" };
        for (const config of [agent("w1"), agent("w1"), agent("w2", { cluster: "other" }), agent("w3", { rollout })])
            budget.take(config);
        expect(() => budget.take(agent("w4"))).toThrow("has taken w1 out of service");
        budget.release(agent("w1"));
        budget.take(agent("w4"));
        replacementTerms.set("i5", { maxUnavailable: 2 });
        budget.take(agent("w0", { machine: { instance: "i5" } }));
        expect(() => budget.take(agent("w6"))).toThrow(/^w6: rollout: .* has taken w0, w4 out of service/);
    });

    test("is not spent on other services", async () => {
        const { listAgents, remove } = openGate(member(), member({ host: "m2" }));
        listAgents.mockRejectedValue(new Error("no leader"));
        await remove(member());
        await expect(remove(member({ host: "m2" }))).resolves.toBeUndefined();
    });

    test("is spent on agents that serve or may serve, not on those that are down", async () => {
        giveConsents("test:volumes:w3");
        const { listAgents, remove } = openGate(...["w1", "w2", "w3"].map((host) => agent(host)));
        listAgents.mockResolvedValue([listed("w1", { active: false }), listed("w2")]);
        await remove(agent("w1"));
        await remove(agent("w2"));
        listAgents.mockRejectedValue(new Error("no leader"));
        await expect(remove(agent("w3"))).rejects.toThrow("has taken w2 out of service");
    });
});
