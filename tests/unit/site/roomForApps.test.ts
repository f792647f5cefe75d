import { factsFromFlags, normalizeApp } from "../../../definitions/marathon";
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { planSite } from "../../../site";
import { AppRoom, chooseHostsForApps, listNewInstances, type Room } from "../../../site/deployed/roomForApps";
import type { WorkPlan } from "../../../site/plan/work";
import { elasticSite } from "./elasticSite";

const inPool = ["hostname", "LIKE", "vm.*"];
const web = {
    id: "/web",
    cmd: "serve",
    cpus: 0.5,
    mem: 32,
    instances: 1,
    constraints: [inPool],
    env: { KEY: "@@secret:key@@" },
};
const encrypted = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:x" };
const free = (cpus: number, refused: string[] = []): Room => ({
    free: { vm1: { cpus, memMiB: 1000, diskMiB: 1000, gpus: 0 } },
    refused,
});
const unique = { constraints: [inPool, ["hostname", "UNIQUE"]] };
const autoscaled = { labels: { PULUMI_MESOS_AUTOSCALED: "true" } };

test.each<[what: string, before: JsonObject | undefined, after: JsonObject, room: Room | undefined, added: string]>([
    ["a new app that fits", undefined, {}, free(0.5), ""],
    ["a new app on a full site", undefined, {}, free(0), "vm2"],
    ["a large app, without the autoscaler's answer", undefined, { instances: 5 }, undefined, "vm2"],
    ["more instances than max holds", undefined, { instances: 99 }, free(0), "vm2,vm3"],
    ["hosts that the cloud would refuse", undefined, { instances: 99 }, free(0, ["vm2", "vm4"]), "vm3"],
    ["an app for other agents", undefined, { constraints: [["rack", "IS", "none"]] }, free(0), ""],
    ["an unchanged app with a secret", {}, {}, free(0), ""],
    ["more instances that fit", {}, { instances: 3 }, free(1), ""],
    ["more instances that do not", {}, { instances: 4 }, free(1), "vm2"],
    ["fewer instances", { instances: 4 }, {}, free(0), ""],
    ["a number that is left to somebody else", autoscaled, { ...autoscaled, instances: 9 }, free(0), ""],
    ["one instance for each host", unique, { ...unique, instances: 2 }, free(1.5), "vm2"],
    ["an update that starts before it stops", {}, { cmd: "new" }, free(0), "vm2"],
    ["an update that stops first", {}, { cmd: "new", upgradeStrategy: { minimumHealthCapacity: 0 } }, free(0), ""],
    ["larger instances", { instances: 2 }, { instances: 2, cpus: 2 }, free(0), "vm2,vm3"],
])("a pool with one host, and %s", (_what, before, after, room, added) => {
    const planned = planSite(elasticSite());
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const items = [{ id: web.id, kind: "app", definition: { ...web, ...after } }];
    const work = { marathon: {}, items, workloads: {} } as unknown as WorkPlan;
    const definition = { ...normalizeApp({ ...web, ...before }, factsFromFlags({})), env: { KEY: encrypted } };
    const resource: RecordedResource = { urn: "web", type: "mesos:index:MarathonApp", inputs: { definition } };
    const apps = listNewInstances(work, before === undefined ? [] : [resource]);
    expect(chooseHostsForApps(planned, new Set(["vm1"]), apps, room).join()).toBe(added);
});

test.each<[what: string, app: JsonObject, members: string[], joining: string | undefined, displaced: string[]]>([
    ["the only agent", {}, ["vm1"], undefined, ["/web"]],
    ["the only agent, for another", {}, ["vm1"], "vm2", []],
    ["one of two", {}, ["vm1", "vm2"], undefined, []],
    ["one of two that are full", { instances: 8 }, ["vm1", "vm2"], undefined, ["/web"]],
    ["the host that an app names", { constraints: [["hostname", "IS", "vm1"]] }, ["vm1"], "vm2", ["/web"]],
])("a roll that takes away %s", (_what, app, members, joining, displaced) => {
    const planned = planSite(elasticSite());
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const items = [{ id: web.id, kind: "app", definition: { ...web, ...app } }];
    const room = new AppRoom(planned, { marathon: {}, items, workloads: {} } as unknown as WorkPlan);
    expect(room.listDisplaced(new Set(members), "vm1", joining)).toEqual(displaced);
});
