import { changed, cloudSections, warningsOf } from "./sites";

const vm = { kind: "openstack", flavor: "f", zone: "a" };

const site = (changes: Record<string, unknown>) =>
    changed(
        changes,
        changed({
            ...cloudSections(),
            "openstack networks n": { cidr: "10.62.0.0/24", router: { external: "public" } },
            "hosts gate": { ...vm, address: "10.62.0.5", floatingIp: { pool: "public" } },
            "hosts work": { ...vm, address: "10.62.0.21", ssh: { bastion: "gate" } },
            "pools virtual": { hosts: ["gate", "work"], resources: { cpus: 1, memMiB: 512, diskMiB: 1024 } },
        }),
    );

const lastIsGateway = { "openstack networks n gateway": "10.62.0.254" };

test.each<[string, Record<string, unknown>, string[]]>([
    ["behind a bastion", {}, []],
    ["with a floating IP but no router", { "openstack networks n router": undefined }, ["FLOATING_IP_ROUTER"]],
    ["behind a proxy", { "hosts work ssh": { proxyJump: "other" } }, []],
    ["without a way in", { "hosts work ssh": undefined }, ["NETWORK_UNREACHABLE"]],
    ["in an existing network", { "hosts work ssh": undefined, "openstack networks n": { name: "lan" } }, []],
    ["at the gateway's address", { "hosts work address": "10.62.0.1" }, ["ADDRESS_RESERVED"]],
    ["at the DHCP port's address", { "hosts work address": "10.62.0.2" }, ["ADDRESS_RESERVED"]],
    ["at .1, with another gateway", { ...lastIsGateway, "hosts work address": "10.62.0.1" }, ["ADDRESS_RESERVED"]],
    ["at .2, with another gateway", { ...lastIsGateway, "hosts work address": "10.62.0.2" }, []],
])("the warnings of a host %s", (_, changes, codes) => {
    const warnings = warningsOf(site(changes)).filter(({ path }) => path.startsWith("hosts."));
    expect(warnings.map(({ code }) => code)).toEqual(codes);
});
