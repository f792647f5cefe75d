import type { OpenStack } from "../../../../clients/openstack/client";
import { makeAnswer } from "../../../../operations/diagnose/answer";
import { addMachineStates } from "../../../../operations/diagnose/machines";
import { readMachineStates } from "../../../../operations/observe/machines";
import { elasticSite } from "../../site/elasticSite";
import { planOf } from "../../site/sites";

const plan = planOf(elasticSite());
const INSTANCE = "openstack:compute/instance:Instance";
const state = [
    ...["vm1", "vm2"].map((host) => ({ urn: `p$${INSTANCE}::${host}-instance`, type: INSTANCE, id: `id-${host}` })),
    { urn: "p", type: "mesos:index:CloudProject", outputs: { project: "p", projectId: "ours", region: "" } },
];
const servers = [
    { id: "id-vm1", name: "vm1", status: "SHUTOFF", metadata: {} },
    { id: "a namesake", name: "vm2", status: "ACTIVE", metadata: {} },
];

const read = (
    id: string,
    listServers = () => Promise.resolve(servers),
    getServer: OpenStack["getServer"] = () => Promise.resolve(undefined),
) =>
    readMachineStates(plan, new Set(["vm1", "vm2", "bm1"]), state, () => ({
        getProject: () => Promise.resolve({ id, name: "" }),
        listServers,
        getServer,
    }));

test("machines are found by their recorded ids", async () => {
    expect(Object.fromEntries(await read("ours"))).toEqual({ vm1: { status: "SHUTOFF" }, vm2: { status: "DELETED" } });
});

test("neither another project nor a cloud that fails makes them seem deleted", async () => {
    expect((await read("other", () => Promise.resolve([]))).size).toBe(0);
    expect((await read("ours", () => Promise.reject(new Error("503")))).size).toBe(0);
});

test("nor does a list that leaves them out", async () => {
    const states = await read(
        "ours",
        () => Promise.resolve([]),
        (id) => (id === "id-vm1" ? Promise.resolve(servers[0]) : Promise.reject(new Error("500"))),
    );
    expect(Object.fromEntries(states)).toEqual({ vm1: { status: "SHUTOFF" } });
});

test("the advice for a deleted machine that Nova still keeps has its id, because its name finds nothing", async () => {
    const getServer = (id: string) => Promise.resolve({ id, name: "", status: "SOFT_DELETED", metadata: {} });
    const answer = makeAnswer({ kind: "agent", name: "vm2", summary: "", reasons: [] });
    const { reasons } = addMachineStates(answer, await read("ours", undefined, getServer));
    expect(reasons.at(-1)?.fix).toMatch(/server restore id-vm2.*server delete --force id-vm2/);
});

test("why gives the command for a stopped machine instead of advice about its network", () => {
    const answer = makeAnswer({
        kind: "agent",
        name: "vm1",
        summary: "",
        reasons: [{ code: "host", text: "No SSH." }],
    });
    expect(addMachineStates(answer, new Map([["vm1", { status: "SHUTOFF" }]])).reasons).toEqual([
        { code: "machine", text: "Nova reports vm1 as SHUTOFF.", fix: "run `openstack server start vm1`" },
    ]);
    expect(addMachineStates(answer, new Map([["vm1", { status: "ACTIVE" }]]))).toEqual({
        ...answer,
        notes: ["Nova reports vm1 as ACTIVE."],
    });
});
