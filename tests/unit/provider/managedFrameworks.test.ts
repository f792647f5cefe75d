/** The masters know the site's schedulers by the names in the plan. */
import type { MesosClient } from "../../../clients/mesos/client";
import type { ZooKeeperClient } from "../../../clients/zookeeper/client";
import type { HostConfigInputs } from "../../../provider/host/config";
import { MasterQuorum } from "../../../provider/rollout/masters";
import { masterPaths } from "../../../site/plan/paths";
import { changed, planOf, textOf } from "../site/sites";
import { hostConfig } from "../../fakes/host";

const frameworks = { shop: { roles: ["shop"], users: ["nobody"] } };
const marathon = { members: ["bm1"], principal: "shop", frameworkName: "shop-apps" };

function masterOf(changes: Record<string, unknown>): HostConfigInputs {
    const { members } = planOf(changed(changes)).masters;
    const [master] = members;
    if (master === undefined) throw new Error("the site has no master");
    const acls = { content: textOf(members, masterPaths.acls), mode: "0644", owner: "root", group: "root" };
    return hostConfig("m1", master.service, { files: { [masterPaths.acls]: acls } });
}

/** Masters with one framework, which has tasks and the principal `shop`. */
function quorumWith(name: string): MasterQuorum {
    const listFrameworks = () => Promise.resolve([{ id: "F-7", name, principal: "shop", tasks: 9 }]);
    return new MasterQuorum(() => ({ listFrameworks }) as unknown as MesosClient, {} as ZooKeeperClient);
}

test("a Marathon with a name of its own can be removed with its tasks, also after a run that failed half-way", async () => {
    const [before, after] = [masterOf({ frameworks, marathon }), masterOf({})];
    const quorum = quorumWith("shop-apps");
    expect(await quorum.findObjections(after, before)).toEqual([]);
    const { config } = await quorum.postponeChanges(after, before);
    expect(await quorum.findObjections(after, { ...config, files: before.files })).toEqual([]);
});

test("a foreign framework named marathon keeps its principal in use", async () => {
    const found = await quorumWith("marathon").findObjections(masterOf({}), masterOf({ frameworks }));
    expect(found).toMatchObject([{ code: "PRINCIPAL_IN_USE", path: "frameworks.shop" }]);
});
