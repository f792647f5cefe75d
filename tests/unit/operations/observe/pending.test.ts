import type { JsonObject } from "../../../../common/json";
import { stepVariables } from "../../../../clients/setup/step";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { listPendingHosts, listUnfinished } from "../../../../operations/observe/status/pending";
import { addProblems } from "../../../../operations/observe/status/problems";
import "../../../../workloads";

test("pending services and setup steps of this site name their hosts", () => {
    const service = (host: string, cluster: string, outputs: JsonObject) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: { host, cluster, service: { kind: "mesosAgent" }, rollout: { tier: "agents" } },
        outputs,
    });
    const environment = { [stepVariables.host]: "a2", [stepVariables.cluster]: "lab" };
    const resources = [
        service("a10", "lab", { __pending: { reason: "down" } }),
        service("a3", "lab", {}),
        service("b1", "other", { __pending: { reason: "down" } }),
        { urn: "", type: "command:local:Command", inputs: { environment }, outputs: { stderr: "pending: down" } },
    ];
    expect(listPendingHosts(resources, "lab")).toEqual(["a2", "a10"]);
});

test("an offline agent is no problem, and neither are its pending changes", () => {
    const agent = (name: string, state: string, offline?: true) => ({
        name,
        offline,
        services: [{ what: "agent", state }],
    });
    const hosts = [agent("a1", "active"), agent("a2", "down"), agent("a3", "down", true)];
    const status = { zones: [{ hosts }], pending: ["a1", "a3"], expiries: [], backups: [] } as unknown as SiteStatus;
    expect(addProblems(status).problems).toEqual([
        "agent on a2 is down",
        "changes are pending on a1; the next up that reaches a host applies them",
    ]);
});

test("an unfinished up is the first problem, but the autoscaler's runs are none", () => {
    const begin = (type: "creating" | "updating" | "deleting", name: string) => ({
        type,
        resource: { urn: `urn:pulumi:s::p::t::${name}`, type: "t" },
    });
    expect(listUnfinished([begin("creating", "agent-e1"), begin("deleting", "agent-e2")], false)).toBeUndefined();
    const unfinished = listUnfinished([begin("updating", "agent-a2")], true);
    const hosts = [{ name: "a2", services: [{ what: "agent", state: "down" }] }];
    const { problems } = addProblems({
        zones: [{ hosts }],
        unfinished,
        expiries: [],
        backups: [],
    } as unknown as SiteStatus);
    expect(problems).toEqual([
        expect.stringMatching(/^an up has not finished.*agent-a2.*run `up` now$/),
        "agent on a2 is down",
    ]);
    expect(problems[0]).toContain("secrets");
});
