import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { showStackFile } from "../../../cli/site/cli";
import type { Issue } from "../../../common/issue";
import { asObject } from "../../../common/json";
import { loadStack } from "../../../site/load";
import { explainSyntax } from "../../../stack/engine/stackFileFaults";
import { planLocation, planStackFile, type RecordedSite } from "../../../stack/location";

jest.setTimeout(120_000);
const folders = mkdtempSync(join(tmpdir(), "host-files-"));
afterAll(() => rmSync(folders, { recursive: true }));

const m1 = { kind: "bareMetal", address: "192.0.2.1" };
const poolOf = (...hosts: string[]) => ({ work: { hosts, resources: { cpus: 4, memMiB: 8000, diskMiB: 80_000 } } });
const base = {
    cluster: "test",
    distribution: { kind: "installed" },
    hosts: { m1 },
    zookeeper: { members: { m1: 1 } },
    masters: { members: ["m1"] },
    pools: poolOf("@work"),
};
const inventory = { kind: "ansible", path: "inv/hosts", variables: { zone: "rack", offline: "broken" } };
const plain = { kind: "hosts", path: "racks.yaml", group: "work" };

/** @returns the stack file */
function writeProject(files: Record<string, string>, site: object = { hostFiles: [inventory] }): string {
    const folder = mkdtempSync(join(folders, "project-"));
    const stack = stringify({ config: { "pulumi-mesos:site": { ...base, ...site } } });
    for (const [path, text] of Object.entries({ ...files, "Pulumi.yaml": "name: x\n", "Pulumi.x.yaml": stack })) {
        mkdirSync(dirname(join(folder, path)), { recursive: true });
        writeFileSync(join(folder, path), text);
    }
    return join(folder, "Pulumi.x.yaml");
}

function findIssues(file: string): readonly Issue[] {
    const { result } = planStackFile(file);
    return "issues" in result ? result.issues : [];
}

test("a site is the same wherever its hosts are written, also if a program declares it", () => {
    const hosts = { "w[1-2]": { kind: "bareMetal", address: "192.0.2.[11-12]" } };
    const { result } = planStackFile(writeProject({}, { hosts: { m1, ...hosts }, pools: poolOf("w[1-2]") }));
    const file = writeProject({ "racks.yaml": stringify(hosts) }, { hostFiles: [plain] });
    const recorded = { config: { ...base, hostFiles: [plain] } } as RecordedSite;
    expect(result).toHaveProperty("plan");
    expect(planStackFile(file).result).toEqual(result);
    expect(planLocation({ stack: "x", file, folder: dirname(file), recorded })).toEqual(result);
});

const INI = `; The whole room
printer
[work:children]
old
new  # since May
[old]
w[08:10:2]:2222
m1 ansible_host=192.0.2.99
[new]
g-[a:b] note="two # words" broken=yes # a comment
w10 ansible_host='192.0.2.10'
[work:vars]
rack = outer
ansible_user=ops
[old:vars]
rack="cellar" # damp
[new:vars]
rack=7
ansible_group_priority=2
`;
const YAML = `all:
  hosts: printer
  children:
    work:
      vars: {rack: outer, ansible_user: ops}
      children:
        old:
          hosts:
            w[08:10:2]:2222:
            m1: {ansible_host: 192.0.2.99}
          vars: {rack: cellar}
        new:
new:
  hosts:
    g-[a:b]: {broken: yes}
    w10: {ansible_host: 192.0.2.10}
  vars: {rack: 7, ansible_group_priority: 2}
`;

// The expected values are those that ansible-inventory 2.19 lists.
test.each([
    ["INI", INI],
    ["YAML", YAML],
])("an inventory in %s has Ansible's ranges and precedence", (_, text) => {
    const files = {
        "inv/hosts": text.replaceAll("\n", "\r\n"),
        "inv/group_vars/all/main.yml": "---\nansible_user: admin\nother: '{{ unused }}'\n",
        "inv/host_vars/g-b.yaml": "broken: false\n",
    };
    const file = writeProject(files, {
        hostFiles: [{ ...inventory, groups: ["work"] }],
        pools: poolOf("@old", "@new"),
    });
    const { config, hostFiles, warnings } = loadStack(file);
    const [kind, user] = ["bareMetal", "admin"];
    expect(asObject(config)["hosts"]).toEqual({
        m1,
        w08: { kind, address: "w08", zone: "cellar", ssh: { user, port: 2222 } },
        w10: { kind, address: "192.0.2.10", zone: "7", ssh: { user, port: 2222 } },
        "g-a": { kind, address: "g-a", zone: "7", offline: true, ssh: { user } },
        "g-b": { kind, address: "g-b", zone: "7", offline: false, ssh: { user } },
    });
    expect(config).toMatchObject({ pools: poolOf("w08", "w10", "m1", "g-a", "g-b") });
    expect([[...hostFiles.keys()], warnings, findIssues(file)]).toEqual([Object.keys(files), [], []]);
});

test.each([
    ["[work]\nw1\nw2 ansible_host=192.0.2.300", 3, "not an IPv4 address"],
    ["[work]\nw[1:9]\n[work:vars]\nansible_port=ssh", 4, "number"],
    ["[work]\nw[1:9]\n[work:vars]\nrack={{ hunter2 }}", 4, "template"],
    ["[work]\nw1 ansible_password='hunter2", 2, "quote"],
    ["[work]\nw1 ansible_password=my hunter2", 2, "NAME=VALUE"],
    ["[work]\nansible_password=hunter2", 2, "neither a host"],
    ["[work]\nw[1-9]", 2, "neither a host"],
    ["[work]\nw[9:1]", 2, "neither a host"],
    ["[work]\nw[1:9:0]", 2, "neither a host"],
    ["[work]\nw[1:999][1:999]", 2, "neither a host"],
    ["[work]\nw[20260101120000001:20260101120000006]", 2, "neither a host"],
    ["[work]\nw1\n[work:var]\na=hunter2", 3, "not a section"],
    ["[work]\nw1\n[wrok:vars]", 3, "no such group"],
    ["[work:children]\na\n[a:children]\nwork", 4, "contains itself"],
    ["work:\n  hosts:\n    - w1", 2, "must be a map"],
    ["work:\n  w1:", 2, "no such part"],
    ["work:\n  hosts:\n    w1:\n      rack: !vault |\n        $ANSIBLE_VAULT;1.1", 4, "encrypted"],
    ["#!/bin/sh\necho", undefined, "dynamic"],
    ["plugin: openstack", undefined, "dynamic"],
])("the fault in %j is reported once, with its line and without secrets", (text, line, message) => {
    const issues = findIssues(writeProject({ "inv/hosts": text }));
    expect(issues).toMatchObject([{ file: "inv/hosts", line, message: expect.stringContaining(message) as string }]);
    expect(JSON.stringify(issues)).not.toContain("hunter2");
});

test.each([
    ["w1:\n  kind: bareMetal\n  address: 192.0.2.11\n  zome: a", 4, "KEY_UNKNOWN"],
    ["\nm1: {kind: bareMetal, address: 192.0.2.11}", 2, "HOST_FILE"],
    ["w1: {}\nw1: {}", 2, "YAML"],
    ["- w1", undefined, "HOST_FILE"],
])("the fault in the file of hosts %j has its line", (text, line, code) => {
    expect(findIssues(writeProject({ "racks.yaml": text }, { hostFiles: [plain] }))).toMatchObject([
        { file: "racks.yaml", line, code },
    ]);
});

test.each([
    [{ hostFiles: [{ ...plain, path: "missing" }] }, "hostFiles[0].path"],
    [{ hostFiles: [inventory, plain] }, "hostFiles[1].path"],
    [{ hostFiles: ["inv/hosts"] }, "hostFiles[0]"],
    [{ hostFiles: [{ ...inventory, group: "work" }] }, "hostFiles[0].group"],
    [{ hostFiles: [{ ...inventory, groups: ["wrok"] }] }, "hostFiles[0].groups[0]"],
    [{ pools: poolOf("@wrok") }, "pools.work.hosts[0]"],
    [{ pools: poolOf("@work", "nobody") }, "pools.work.hosts[1]"],
])("the fault in %j is in the stack file", (site, path) => {
    const file = writeProject({ "inv/hosts": "[work]\nw[1:5]", "racks.yaml": "" }, { hostFiles: [inventory], ...site });
    expect(findIssues(file)).toMatchObject([{ file, path, line: expect.any(Number) as number }]);
});

test("what is not used is named", () => {
    const { warnings } = loadStack(
        writeProject({
            "inv/hosts": "[work]\nw[1:5] rak=a ansible_ssh_common_args='-J gate'",
            "inv/group_vars/work": "$ANSIBLE_VAULT;1.1;AES256\n00",
        }),
    );
    expect(warnings).toMatchObject([
        { file: "inv/group_vars/work" },
        { line: 2, message: "ansible_ssh_common_args is not used" },
        { path: "hostFiles[0].variables.zone" },
    ]);
});

test("the autoscaler still finds the command that updates a checkout with a faulty file", () => {
    const site = { hostFiles: [plain], autoscaler: { update: "git pull" } };
    expect(loadStack(writeProject({}, site))).toMatchObject({ config: site, issues: [{ code: "HOST_FILE" }] });
});

test("a configuration that Pulumi cannot pass on is named, and its hosts fit into a file", async () => {
    const names = Array.from({ length: 450 }, (_, index) => `w${index}`);
    const hosts = Object.fromEntries(
        names.map((name) => [name, { kind: "bareMetal", address: name, zone: "z".repeat(250) }]),
    );
    const file = writeProject({}, { hosts: { m1, ...hosts }, pools: {} });
    const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
    const status = await showStackFile("check", { cwd: dirname(file), stack: "x" });
    const output = write.mock.calls.join("");
    write.mockRestore();
    const isLimited = process.platform === "linux" && process.arch === "x64";
    expect(status).toBe(Number(isLimited));
    expect(explainSyntax(file).includes("128 KiB")).toBe(isLimited);
    expect(output).toMatch(/128 KiB.*\n.*hostFiles/);
    expect(loadStack(writeProject({ "racks.yaml": stringify(hosts) }, { hostFiles: [plain] }))).toMatchObject({
        issues: [],
        warnings: [],
    });
});
