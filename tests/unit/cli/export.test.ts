import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { checkFolder, writeExport } from "../../../cli/export/folder";
import { readServices } from "../../../cli/export/services";
import { parseExport } from "../../../clients/pulumiState";
import { listTree } from "../../../common/listTree";
import { agentService, hostConfig, masterService, zookeeperService } from "../../fakes/host";

const SECRET = "correct-horse";
const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA";
const rollout = { tier: "pool/build", maxUnavailable: 4, healthTimeoutSec: 5 };
const jump = { host: "gate", address: "192.0.2.1", hostKeys: [KEY] };
const configs = [
    hostConfig("no", agentService, { zone: "rack-a", rollout, connection: { address: "10.0.0.7", user: "ops", jump } }),
    ...["m1", "m2", "m3"].flatMap((host) => [hostConfig(host, masterService), hostConfig(host, zookeeperService)]),
];

function formatState(secret: object): string {
    const content = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ...secret };
    const resources = configs.map((config, index) => ({
        urn: `urn:${index}`,
        type: "mesos:index:HostConfig",
        inputs: {
            ...config,
            operator: { principal: "operator", secret: content },
            files: { ...config.files, "/etc/secret": { content, mode: "0600", owner: "root", group: "root" } },
        },
    }));
    return JSON.stringify({ deployment: { resources } });
}

const state = formatState({ ciphertext: "v1:abc" });
const revealed = parseExport(formatState({ plaintext: JSON.stringify(SECRET) }));

let folder: string;
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-export-"))));
afterEach(() => rmSync(folder, { recursive: true }));

const read = (path: string): string => readFileSync(join(folder, path), "utf8");
const readAll = (): string =>
    listTree(folder)
        .filter((path) => statSync(join(folder, path)).isFile())
        .map(read)
        .join("\n");

test("the inventory has groups by service, pool and zone, and reaches hosts as the plugin does", () => {
    writeExport(folder, readServices(state, []), undefined);
    const quorum = { hosts: { m1: null, m2: null, m3: null } };
    const agents = { hosts: { no: null } };
    expect(parse(read("inventory.yml"), { version: "1.1" })).toMatchObject({
        all: {
            hosts: { no: { ansible_host: "10.0.0.7", ansible_user: "ops", ansible_become: true } },
            children: {
                service_zookeeper: quorum,
                service_master: quorum,
                service_agent: agents,
                pool_build: agents,
                zone_rack_a: agents,
            },
        },
    });
    expect(read("inventory.yml")).toMatch(new RegExp(`ProxyCommand=.*${folder}/known_hosts.*192\\.0\\.2\\.1`));
    expect(read("known_hosts")).toBe(`192.0.2.1 ${KEY}\n`);
});

test("the playbook follows the order of the tiers, and restarts one member of a quorum at a time", () => {
    writeExport(folder, readServices(state, []), undefined);
    const plays = parse(read("site.yml")) as { hosts: string; serial?: number }[];
    expect(plays.map(({ hosts, serial }) => [hosts, serial])).toEqual([
        ["service_zookeeper", undefined],
        ["service_zookeeper", 1],
        ["service_master", undefined],
        ["service_master", 1],
        ["service_agent", undefined],
        ["service_agent", 4],
    ]);
    expect(JSON.parse(read("hosts/m2/zookeeper.json"))).toMatchObject({
        otherMembers: ["m1", "m3"],
        othersNeeded: 2,
        health: { address: "10.0.0.2", port: 2181 },
    });
});

test("secrets are written only with a password, and never in plain text", () => {
    writeExport(folder, readServices(state, revealed), "password");
    expect(read("hosts/m1/files/etc/secret")).toMatch(/^\$ANSIBLE_VAULT;1\.1;AES256\n([0-9a-f]{1,80}\n)+$/);
    expect(read("hosts/m1/files/etc/thing.conf")).toBe("a=1\n");
    expect(readAll()).not.toContain(SECRET);

    writeExport(folder, readServices(state, []), undefined);
    expect(existsSync(join(folder, "hosts/m1/files/etc/secret"))).toBe(false);
    expect(JSON.parse(read("hosts/m1/master.json"))).toMatchObject({
        files: { "/etc/secret": { mode: "0600" } },
        exported: ["/etc/thing.conf", "/etc/notes"],
    });
    expect(readAll()).not.toContain("v1:abc");
});

test("an export replaces an earlier one, and nobody else's files", () => {
    writeFileSync(join(folder, "site.yml"), "mine");
    expect(() => checkFolder(folder)).toThrow("is not an earlier export, and has site.yml");
    expect(() => checkFolder(join(folder, "site.yml"))).toThrow("is a file");
    rmSync(join(folder, "site.yml"));
    writeFileSync(join(folder, "patch.yml"), "mine");
    for (let run = 0; run < 2; run++) {
        checkFolder(folder);
        writeExport(folder, readServices(state, []), undefined);
    }
    expect(read("patch.yml")).toBe("mine");
});
