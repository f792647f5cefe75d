import type { JsonObject } from "../../../../common/json";
import { stepVariables } from "../../../../clients/setup/step";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { listPendingHosts } from "../../../../operations/observe/status/pending";
import { problemsOf } from "../../../../operations/observe/status/problems";
import { createStateReader } from "../../../../operations/observe/status/stateReader";
import "../../../../workloads";

test("pending services and setup steps of this site name their hosts", async () => {
    const service = (host: string, cluster: string, outputs: JsonObject) => ({
        urn: "",
        type: "",
        inputs: { host, cluster },
        outputs,
    });
    const environment = { [stepVariables.host]: "a2", [stepVariables.cluster]: "lab" };
    const resources = [
        service("a10", "lab", { __pending: { reason: "down" } }),
        service("a3", "lab", {}),
        service("b1", "other", { __pending: { reason: "down" } }),
        { urn: "", type: "", inputs: { environment }, outputs: { stderr: "pending: down" } },
    ];
    const exportState = jest.fn();
    const read = createStateReader({ exportState }, resources);
    expect(listPendingHosts((await read()) ?? [], "lab")).toEqual(["a2", "a10"]);
    expect(exportState).not.toHaveBeenCalled();
});

test("an offline agent is no problem, and neither are its pending changes", () => {
    const agent = (name: string, state: string, offline?: true) => ({
        name,
        offline,
        services: [{ what: "agent", state }],
    });
    const hosts = [agent("a1", "active"), agent("a2", "down"), agent("a3", "down", true)];
    const status = { zones: [{ hosts }], pending: ["a1", "a3"], expiries: [], backups: [] } as unknown as SiteStatus;
    expect(problemsOf(status)).toEqual([
        "agent on a2 is down",
        "changes are pending on a1; the next up that reaches a host applies them",
    ]);
});
