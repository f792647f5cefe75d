/** What a run learns from OpenStack before it changes anything, with Pulumi's mocks. */
import * as pulumi from "@pulumi/pulumi";
import { checkClouds } from "../../../../components/openstack/clouds";
import { type Participant, sortByTurn } from "../../../../components/shared/turns";
import type { CheckCloudArgs, CheckCloudResult } from "../../../../provider/sdk";
import type { InstancePlan, OpenStackPlan } from "../../../../site/plan/types";

const instance = (host: string, more: Partial<InstancePlan> = {}): InstancePlan => ({
    host,
    project: "p",
    address: "10.0.0.1",
    failureDomain: { name: "a", zone: "nova", network: "n" },
    flavor: "f",
    image: "i",
    keyPair: "k",
    extraNetworks: [],
    tier: "quorum",
    securityGroups: [],
    protect: false,
    connection: { address: "10.0.0.1" },
    maxUnavailable: 1,
    shape: "new",
    ...more,
});

const plan: OpenStackPlan = {
    cluster: "site",
    projects: [{ name: "p", cloud: "c" }, { name: "q" }],
    networks: [
        { name: "own", project: "p", cidr: "10.0.0.0/24", dns: [], routerTo: { name: "public" } },
        { name: "isolated", project: "p", cidr: "10.1.0.0/24", dns: [] },
        { name: "existing", project: "p", existing: { name: "x" }, dns: [] },
    ],
    images: [],
    keyPairs: [],
    serverGroups: [],
    securityGroups: [],
    extraGroups: [],
    instances: [instance("m1", { bootVolume: { sizeGiB: 20 }, extraNetworks: [{ network: "existing" }] })],
};

const noResult: CheckCloudResult = { problems: [], servers: [] };

/** Runs the check with the given results of the plugin, by project. */
async function check(results: Readonly<Record<string, CheckCloudResult>>) {
    const calls: CheckCloudArgs[] = [];
    await pulumi.runtime.setMocks({
        newResource: ({ name }) => ({ id: name, state: {} }),
        call({ inputs }) {
            const args = inputs as CheckCloudArgs;
            calls.push(args);
            return results[args.project] ?? noResult;
        },
    });
    return {
        calls,
        state: checkClouds(plan, {
            machines: new Map(),
            imageIds: new Map(),
            budgets: new Map(),
            publicKeys: new Map(),
            recorded: new Map(),
            programPorts: new Set(),
            isProgram: false,

            parent: undefined,
        }),
    };
}

test("a project is asked for its machines and for the networks that the site creates", async () => {
    const { calls, state } = await check({});
    await state;
    expect(calls.sort((a, b) => a.project.localeCompare(b.project))).toMatchObject([
        {
            project: "p",
            cloud: { cloud: "c" },
            machines: [{ name: "m1", flavor: "f", bootVolumeGiB: 20, ports: ["m1", "m1-existing"], floatingIp: false }],
            surroundings: {
                networks: ["site-own", "site-isolated"],
                subnets: ["site-own", "site-isolated"],
                routers: ["site-own"],
                securityGroups: [],
            },
        },
        {
            project: "q",
            cloud: {},
            machines: [],
            surroundings: { networks: [], subnets: [], routers: [], securityGroups: [] },
        },
    ]);
});

test("the problems of all projects are reported in one error", async () => {
    const { state } = await check({
        p: { problems: ["p: too few cores"], servers: [] },
        q: { problems: ["q: no flavor f"], servers: [] },
    });
    await expect(state).rejects.toThrow(/nothing was changed\np: too few cores\nq: no flavor f/);
});

test("a cloud that does not answer is skipped", async () => {
    const { state } = await check({ q: { ...noResult, unreached: "timeout" } });
    expect([...(await state).unreachable]).toEqual(["q"]);
});

test("bastions take their turn first, then the quorum, then pools", () => {
    const machine = (host: string, tier: string, condition: Participant["condition"]): Participant => ({
        host,
        tier,
        condition,
        id: host,
        maxUnavailable: 1,
        isBastion: host === "gate",
    });
    const machines = [
        machine("a1", "build", "current"),
        machine("m1", "quorum", "outdated"),
        machine("m2", "quorum", "current"),
        machine("gate", "quorum", "outdated"),
    ];
    expect(sortByTurn(machines).map(({ host }) => host)).toEqual(["gate", "m2", "m1", "a1"]);
});
