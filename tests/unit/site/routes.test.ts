import { routeOf } from "../../../clients/ssh/connection";
import { listWays } from "../../../clients/ssh/route";
import { planSite, type SitePlan } from "../../../site";
import { routeTo, routeToScheduler } from "../../../site/plan/routes";

function plan(ssh: object, marathon: object = { members: ["m1", "m2"] }) {
    const result = planSite({
        cluster: "test",
        ssh,
        distribution: { kind: "apt", package: "mesos" },
        hosts: { "m[1-3]": { kind: "bareMetal", address: "10.0.0.[1-3]", zone: ["a", "b", "c"] } },
        zookeeper: { members: { m1: 1, m2: 2, m3: 3 } },
        masters: { members: ["m[1-3]"] },
        frameworks: { marathon: { roles: ["services"] } },
        marathon,
    });
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result;
}

const existing = { existing: { urls: ["http://marathon.example.org:8080"] } };
const m1 = { host: "m1", address: "10.0.0.1", user: "root", port: 22 };

test("without a bastion, the SSH configuration decides, and a port that refuses is reached through a master", () => {
    const gateways = [1, 2, 3].map((n) => ({ ...m1, host: `m${n}`, address: `10.0.0.${n}`, privateKeyFile: "/k" }));
    const route = routeToScheduler(plan({ privateKeyFile: "/k" }), "marathon");
    expect(route).toEqual({ gateways });
    expect(routeToScheduler(plan({ privateKeyFile: "/k" }, existing), "marathon")).toEqual({ gateways });
    expect(listWays("10.0.0.2", 8080, route).at(-1)).toMatchObject({
        kind: "gateway",
        gateways: [{ name: "m2" }, { name: "m1" }, { name: "m3" }],
    });
});

test("the bastion leads to all members, also if it is the first of them", () => {
    const site = plan({ bastion: "m1" });
    expect(routeTo(site, site.plan.masters.members)).toEqual({ jump: m1 });
});

test("a server on the bastion alone is tried directly first", () => {
    expect(routeToScheduler(plan({ bastion: "m1" }, { members: ["m1"] }), "marathon")).toEqual({
        jump: m1,
        tryDirect: true,
    });
});

test("so is a server that the site does not run", () => {
    expect(routeToScheduler(plan({ bastion: "m1" }, existing), "marathon")).toEqual({ jump: m1, tryDirect: true });
    expect(routeToScheduler(plan({ proxyJump: "gate", privateKeyFile: "/k" }, existing), "marathon")).toEqual({
        proxyJump: "gate",
        privateKeyFile: "/k",
        tryDirect: true,
    });
});

describe("a bastion with a floating IP", () => {
    test("has its private address reached through SSH only", () => {
        const connection = { address: "192.0.2.7", isBastion: true, hostKeys: ["ssh-ed25519 AAAA"] };
        for (const route of [connection, routeOf(connection)]) {
            expect(listWays("10.0.0.1", 2181, route)).toMatchObject([{ kind: "bastion", host: "10.0.0.1" }]);
            expect(listWays("192.0.2.7", 2181, route)).toContainEqual({ kind: "direct" });
        }
    });

    test("is the only way to servers that run on it, but not to those of others", () => {
        const openstack = { instances: [{ host: "m1", floatingIpPool: "provider" }] };
        const findRoute = (marathon: object): object => {
            const site = plan({ bastion: "m1" }, marathon);
            return routeToScheduler({ ...site, plan: { ...site.plan, openstack } as unknown as SitePlan }, "marathon");
        };
        expect(findRoute({ members: ["m1"] })).toEqual({ jump: m1 });
        expect(findRoute(existing)).toEqual({ jump: m1, tryDirect: true });
    });
});
