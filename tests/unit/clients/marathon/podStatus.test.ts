import { MarathonClient } from "../../../../clients/marathon/client";
import { AnsweringServer } from "../../../fakes/answers";

const [OLD, NEW] = ["2026-01-01T00:00:00.141Z", "2026-01-02T00:00:00.865Z"];

test.each([
    ["nobody", 2],
    ["root", 1],
])("a scaled pod whose first instance runs as %s has %i current instances", async (user, count) => {
    const spec = {
        id: "/pair",
        version: NEW,
        user: "nobody",
        containers: [],
        scaling: { instances: 2 },
        scheduling: {},
    };
    // As Marathon 1.11 answers: only the versions have the empty `placement`.
    const version = { ...spec, scheduling: { placement: {} } };
    const instances = [OLD, NEW].map((name) => ({
        status: "STABLE",
        specReference: `/v2/pods/pair::versions/${name}`,
    }));
    const server = new AnsweringServer({
        "/v2/deployments": [],
        "/v2/pods/pair::status": { id: "/pair", spec, instances },
        "/v2/pods/pair::versions": [OLD, NEW],
        [`/v2/pods/pair::versions/${OLD}`]: { ...version, version: OLD, user, scaling: { instances: 1 } },
        [`/v2/pods/pair::versions/${NEW}`]: version,
    });
    const client = new MarathonClient({ urls: [await server.start()] });
    const status = await client.getDetailedStatus("pod", "/pair").finally(() => server.stop());
    expect(status?.healthy).toBe(count);
});
