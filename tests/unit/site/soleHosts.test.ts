import { join } from "node:path";
import { planSite } from "../../../site";
import { loadStack } from "../../../site/load";
import { describeSoleHost, listSoleHosts } from "../../../site/plan/soleHosts";
import "../../../workloads";
import { changed, type Tree } from "./sites";

function listForModel(changes: Tree): string[] {
    const { config } = loadStack(join(__dirname, "../../../Pulumi.prod.yaml"));
    const planned = planSite(changed(changes, structuredClone(config) as Tree));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    return listSoleHosts(planned.site, planned.plan).map(describeSoleHost);
}

test("the model site has two of whatever can have two, and backups of the rest", () => {
    expect(listForModel({}).sort()).toEqual([
        "alibuild03: workloads.builds.store; it can be restored on another host from its last snapshot",
        "alicvmfs01: workloads.builds.deliveries.public; it has only one host",
        "alimetal01: workloads.analysis.users.heavy-flavour; it can be restored on another host from its last snapshot",
        "alimetal02: workloads.analysis.users.jets; it can be restored on another host from its last snapshot",
        "alirelval01: workloads.validations.physics; it can be restored on another host from its last snapshot",
        "alirelval02: workloads.productions.minimum-bias; it can be restored on another host from its last snapshot",
    ]);
});

test.each<[Tree, string]>([
    [{ "backup exclude": ["builds"] }, "alibuild03: workloads.builds.store; its data is not backed up"],
    [{ "marathon members": ["alimesos01"] }, "alimesos01: marathon; give it a second host"],
    [{ "masters members": ["alimesos01"] }, "alimesos01: masters; give it three members"],
])("a changed model has the line: %j %s", (changes, line) => {
    expect(listForModel(changes)).toContain(line);
});
