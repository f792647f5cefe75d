/** What the program sends to the real OpenStack plugin, and what earlier builds of that plugin have recorded. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RecordedResource } from "../../clients/pulumiState";
import { type Site, siteOf, Stack } from "./stack";

interface Preview {
    readonly steps: readonly { readonly op: string; readonly urn: string }[];
    readonly diagnostics?: readonly { readonly message: string }[];
}

const SERVER_GROUP = "openstack:compute/serverGroup:ServerGroup";

/** It has every type of OpenStack resource that the program creates. */
const inner = siteOf("tests/openstack/Pulumi.inner.yaml");
const site: Site = {
    ...inner,
    ssh: { bastion: "gate1" },
    openstack: {
        ...(inner["openstack"] as Site),
        projects: { inner: { authUrl: "http://127.0.0.1:1/v3" } },
        networks: {
            lan: { cidr: "10.55.0.0/24", router: { external: "7c1f0d9e-0b7a-4a53-9c53-0d4b3a5e7c11" } },
            storage: { cidr: "10.56.0.0/24" },
        },
        images: { debian: { id: "1f0d9c1e-0b7a-4a53-9c53-0d4b3a5e7c11" } },
        keyPairs: { inner: { publicKey: `ssh-ed25519 ${"A".repeat(68)}` } },
    },
};

/** Three machines in a server group. */
const small: Site = {
    cluster: "small",
    distribution: inner["distribution"],
    firewall: inner["firewall"],
    openstack: {
        ...(site["openstack"] as Site),
        networks: { lan: { id: "11111111-2222-4333-8444-555555555555", cidr: "10.55.0.0/24" } },
    },
    hosts: { "head[1-3]": { kind: "openstack", flavor: "m1.small", address: "10.55.0.[11-13]", zone: "az1" } },
    zookeeper: { members: { head1: 1, head2: 2, head3: 3 }, healthTimeoutSec: 15 },
    masters: { members: ["head[1-3]"], healthTimeoutSec: 15 },
};

let stack: Stack;
afterEach(() => stack.remove());

function preview(): Preview {
    const { ok, text } = stack.pulumi("preview", "-s", "test", "--json");
    expect([ok, ok ? "" : text.slice(-2000)]).toEqual([true, ""]);
    return JSON.parse(text.slice(0, text.lastIndexOf("}") + 1)) as Preview;
}

test("the plugin accepts the types of all inputs", () => {
    stack = new Stack(site);
    const types = preview().steps.flatMap(({ urn }) => /\$openstack:\w+\/\w+:(\w+)::/.exec(urn)?.[1] ?? []);
    expect([...new Set(types)].sort()).toEqual([
        ...["FloatingIp", "Instance", "InterfaceAttach", "Network", "Port", "Router", "RouterInterface"],
        ...["SecGroup", "SecGroupRule", "ServerGroup", "Subnet", "Volume", "VolumeAttach"],
    ]);
});

/** A server group as the plugin of the released versions recorded it. */
function withListedPolicy(group: RecordedResource): RecordedResource {
    const { name = "", policies: policy = "" } = group.inputs ?? {};
    const shapes = { members: { arr: {} }, policies: { arr: {} }, rules: { plu: { i: { obj: {} } } } };
    return {
        ...group,
        inputs: { __defaults: [], name, policies: [policy] },
        outputs: {
            __pulumi_raw_state_delta: { obj: { ps: shapes } },
            id: group.id ?? "",
            members: [],
            name,
            policies: [policy],
            region: "RegionOne",
            rules: { maxServerPerHost: 0 },
            valueSpecs: null,
        },
    };
}

test("server groups that were recorded with a list are unchanged, and a warning asks for a refresh", () => {
    stack = new Stack(small);
    const { ok, text } = stack.upInCloud();
    expect([ok, ok ? "" : text.slice(-2000)]).toEqual([true, ""]);
    expect(text).not.toContain("older form");

    const file = join(stack.dir, "export.json");
    stack.pulumi("stack", "export", "-s", "test", "--file", file);
    const state = JSON.parse(readFileSync(file, "utf8")) as { deployment: { resources: RecordedResource[] } };
    const { resources } = state.deployment;
    expect(resources.map(({ type }) => type)).toContain(SERVER_GROUP);
    state.deployment.resources = resources.map((one) => (one.type === SERVER_GROUP ? withListedPolicy(one) : one));
    writeFileSync(file, JSON.stringify(state));
    expect(stack.pulumi("stack", "import", "-s", "test", "--file", file)).toMatchObject({ ok: true });

    const { steps, diagnostics } = preview();
    expect(steps.filter(({ op }) => op !== "same")).toEqual([]);
    expect(JSON.stringify(diagnostics)).toMatch(/server groups in an older form.*pulumi-mesos refresh/);
});
