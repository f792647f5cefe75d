/** Amounts are printed in thousandths, as Mesos counts them. */
import { demandOfPod } from "../../../definitions/marathon/demand";
import { agentStatus } from "../../../operations/observe/status/serviceStatus";
import type { HostSpec } from "../../../site";
import { liveAgents } from "../../fakes/completeAnswers";

test("the load of an agent", () => {
    const spec = { host: "w1", service: { kind: "mesosAgent", pool: "work", hostname: "w1", port: 5051 } };
    const agent = {
        hostname: "w1",
        pid: "slave(1)@192.0.2.1:5051",
        active: true,
        resources: { cpus: 1 + 0.118 },
        used_resources: { cpus: 0.1 + 0.2 },
    };
    const { load } = agentStatus(spec as HostSpec, { agents: new Map([[agent.hostname, liveAgents(agent)]]) });
    expect(load?.cpus).toEqual({ used: 0.3, total: 1.118 });
});

test("the demand of a pod", () => {
    const pod = { id: "/a", executorResources: { cpus: 0.1 }, containers: [{ resources: { cpus: 0.2 } }] };
    expect(demandOfPod(pod).cpus).toBe(0.3);
});
