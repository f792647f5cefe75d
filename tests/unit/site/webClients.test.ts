/** What the networks of `firewall` reach in the model site. */
import { join } from "node:path";
import { loadStack } from "../../../site/load";
import { isWithin } from "../../../site/plan/addresses";
import { changed, faultsOf, planOf, type Tree, warningsOf } from "./sites";

const { config } = loadStack(join(__dirname, "../../../Pulumi.prod.yaml"));
const model = (changes: Tree = {}): Tree => changed(changes, structuredClone(config) as Tree);
const [ADMINS, GATEWAYS, PHYSICISTS] = ["203.0.113.0/26", "203.0.113.64/26", "203.0.113.128/25"];

function listReachedPorts(site: Tree, network: string): number[] {
    const { securityGroups = [], addressGroups = [] } = planOf(site).openstack ?? {};
    const resolve = (group: string) => addressGroups.find(({ name }) => name === group)?.networks ?? [];
    const ports = securityGroups
        .flatMap(({ rules }) => rules)
        .filter(({ remote }) => isWithin(network, "cidr" in remote ? [remote.cidr] : resolve(remote.group)))
        .flatMap((rule) => rule.ports);
    return [...new Set(ports)].sort((a, b) => a - b);
}

describe.each([{}, { "firewall hostNetworks": undefined }, { "openstack security addressGroups": true }])(
    "with %p",
    (form) => {
        const pages = [80, 443, 4051, 8405, 8731, 8732, 9096, 9099, 9180];

        test("web clients reach the pages and nothing else; clients reach them too", () => {
            expect(listReachedPorts(model({ ...form, "pages login": undefined }), PHYSICISTS)).toEqual(pages);
            expect(listReachedPorts(model(form), GATEWAYS)).toEqual(expect.arrayContaining([80, 2181, 5050, 9180]));
        });

        test("with logins, web clients reach only the load balancers, the deliveries and the front page's refusal", () => {
            expect(listReachedPorts(model(form), PHYSICISTS)).toEqual([80, 443, 4051, 8405, 8732]);
        });

        test.each([
            [undefined, false],
            [[], false],
            [[GATEWAYS], true],
        ])("Metronome with the networks %j admits clients: %j", (networks, isAdmitted) => {
            const site = model({ ...form, "metronome access networks": networks });
            expect(listReachedPorts(site, GATEWAYS).includes(9000)).toBe(isAdmitted);
            expect(listReachedPorts(site, ADMINS)).toContain(9000);
        });
    },
);

test("the machines with security groups have rules of their own only for Metronome, which admit no client", () => {
    const plan = planOf(model());
    const machines = plan.firewalls?.filter(({ host }) => plan.instances.some((instance) => instance.host === host));
    const rules = JSON.stringify(machines);
    expect(machines?.map(({ host }) => host)).toEqual(["alimesos01", "alimesos02"]);
    expect([ADMINS, GATEWAYS, PHYSICISTS].filter((network) => rules.includes(network))).toEqual([ADMINS]);
});

test.each<[Tree, number[]]>([
    [{}, []],
    [{ "firewall publicApps": true }, [80, 443]],
    [{ "firewall webClients": undefined }, [80, 443]],
    [{ "firewall webClients": [], "openstack security addressGroups": true }, [80, 443]],
    [{ "firewall webClients": [], "firewall publicApps": false }, []],
])("with %j, strangers reach %j", (changes, ports) => {
    expect(listReachedPorts(model(changes), "192.0.2.0/24")).toEqual(ports);
});

test("the page of DDS is open to web clients if its port takes no submissions", () => {
    expect(
        listReachedPorts(model({ "workloads dds submissions": undefined, "pages login": undefined }), PHYSICISTS),
    ).toContain(9095);
});

test.each([[undefined], [[]]])("webClients: %j adds no address group to a deployed site", (webClients) => {
    const site = model({ "openstack security addressGroups": true, "firewall webClients": webClients });
    expect(JSON.stringify(planOf(site).openstack)).not.toContain("web-addresses");
});

test.each<[Tree, string[]]>([
    [{}, []],
    [{ "metronome access restricted": false }, ["CLIENTS_RUN_JOBS clients"]],
    [
        {
            metronome: { members: ["alimetal01"], access: { restricted: false } },
            "firewall clients": [],
            "firewall bareMetal": "open",
        },
        ["CLIENTS_RUN_JOBS webClients"],
    ],
    [{ "firewall webClients": undefined }, ["CLIENTS_BEYOND_WEB clients"]],
    [{ "firewall webClients": [] }, []],
    [{ "firewall webClients": ["0.0.0.0/0"] }, ["OPEN_TO_ALL webClients[0]"]],
    [{ "firewall clients": [PHYSICISTS] }, ["CLIENTS_BEYOND_WEB webClients[0]"]],
    [{ "openstack security manage": false, "firewall bareMetal": "open" }, ["GROUPS_UNMANAGED webClients"]],
])("%p gives the warnings %j", (changes, expected) => {
    const warnings = warningsOf(model(changes)).filter(({ path }) => /clients/i.test(path));
    expect(warnings.map(({ code, path }) => `${code} ${path.replace("firewall.", "")}`)).toEqual(expected);
});

test.each(["campus", "10.0.0.1/8"])("the web client %s is refused", (network) => {
    expect(faultsOf(model({ "firewall webClients": [network] }))).toMatchObject([{ path: "firewall.webClients[0]" }]);
});
