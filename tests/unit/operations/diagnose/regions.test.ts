import { demandOfApp } from "../../../../definitions/marathon/demand";
import { judgeAgents } from "../../../../operations/diagnose/reasons/obstacles";
import { cluster, now, slave } from "./answers";

test.each([
    ["cern", [], undefined],
    [undefined, [], undefined],
    ["gsi", [], "region"],
    ["gsi", [["hostname", "UNIQUE"]], "region"],
    ["gsi", [["@region", "IS", "cern"]], undefined],
])("with masters in %s and the constraints %j, an agent in cern is excluded by: %s", (region, constraints, kind) => {
    const waiting = {
        demand: demandOfApp({ id: "/web", cpus: 1, mem: 32, role: "services", constraints }),
        count: 1,
        placedOn: [],
    };
    const [judgement] = judgeAgents(waiting, { ...cluster({ slaves: [slave("w1")] }), region }, now);
    expect(judgement?.exclusion?.kind).toBe(kind);
});
