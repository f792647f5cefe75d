import { allowsAgent } from "../../../definitions/placement/agents";
import { agentCapacities } from "../../../site/plan/capacities";
import { siteSchema } from "../../../site/workloads/siteSchema";
import { changed, planOf } from "./sites";

test("constraints are compared with attributes as Mesos reads them", () => {
    const declared = changed({ "pools work attributes": { room: "007", os: "alma 9" } });
    const [agent] = agentCapacities(siteSchema().parse(declared), planOf(declared));
    if (agent === undefined) throw new Error("the site has agents");
    const allows = (field: string, operator: "CLUSTER" | "IS", value: string): boolean =>
        allowsAgent({ field, operator, value }, agent);
    expect(allows("room", "CLUSTER", "007")).toBe(false);
    expect(allows("room", "CLUSTER", "7")).toBe(true);
    // Marathon reads a number after IS in the same way (Constraints.scala).
    expect(allows("room", "IS", "007")).toBe(true);
    expect(allows("os", "CLUSTER", "alma 9")).toBe(false);
    expect(allows("os", "CLUSTER", "alma9")).toBe(true);
});
