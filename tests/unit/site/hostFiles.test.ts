import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import fc from "fast-check";
import { stringify } from "yaml";
import { showStackFile } from "../../../cli/site/command";
import type { Issue } from "../../../common/issue";
import { asObject } from "../../../common/json";
import { renderStackSchema } from "../../../site/generate/stackSchema";
import { HostSources } from "../../../site/hostFiles/sources";
import { loadStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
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
    expect(planLocation({ file, folder: dirname(file), recorded })).toEqual(result);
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
    ["work:\n  w1:", 2, "not allowed in a group"],
    ["work:\n  hosts:\n    w1:\n      rack: !vault |\n        $ANSIBLE_VAULT;1.1", 4, "encrypted"],
    ["#!/bin/sh\necho", undefined, "dynamic"],
    ["work:\n  hosts: w1\n  hosts: w2", 3, "already set"],
    ["work:\n  vars:\n    a: [hunter2,\n  hosts: w1", 4, "end with a ]"],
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
    [{ hostFiles: [{ ...inventory, playbookDir: "missing" }] }, "hostFiles[0].playbookDir"],
    [{ pools: { work: { ...poolOf("@work").work, overrides: { "@wrok": {} } } } }, 'pools.work.overrides["@wrok"]'],
    [{ pools: { work: { ...poolOf("m1").work, overrides: { "@work": {} } } } }, 'pools.work.overrides["@work"]'],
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

test("addresses that differ from Ansible's are named", () => {
    const text = "[work]\nw1 ansible_host=a1 ip=b1\nw2 ansible_host=a2\nw3 ansible_host=a3 ip=a3\nw4";
    const file = writeProject({ "inv/hosts": text }, { hostFiles: [{ ...inventory, variables: { address: "ip" } }] });
    expect(loadStack(file).warnings).toMatchObject([
        { line: 2, value: '"w1"' },
        { line: 3, value: '"w2"' },
    ]);
});

describe("another address for SSH", () => {
    const hostFiles = [{ ...inventory, variables: { address: "ip", sshAddress: "ansible_host" } }];
    const writeRange = (address: string): string =>
        writeProject(
            {},
            {
                hosts: { m1, "w[1-2]": { kind: "bareMetal", address: "b[1-2]", ssh: { address } } },
                pools: poolOf("w[1-2]"),
            },
        );
    function listAddresses(file: string): unknown {
        const { result } = planStackFile(file);
        if ("issues" in result) return result.issues;
        return listServices(result.plan)
            .filter(({ host, service }) => host !== "m1" && service.kind !== "firewall")
            .map(({ connection }) => [connection.address, connection.sshAddress]);
    }

    test("comes from the inventory, where one address serves as both", () => {
        const text = "[work]\nw1 ansible_host=a1 ip=b1\nw2 ansible_ssh_host=a2\nw3 ip=b3";
        const file = writeProject({ "inv/hosts": text }, { hostFiles });
        expect(loadStack(file).warnings).toEqual([]);
        expect(listAddresses(file)).toEqual([
            ["b1", "a1"],
            ["a2", undefined],
            ["b3", undefined],
        ]);
    });

    test("pairs with a range of hosts", () => {
        expect(listAddresses(writeRange("a[5-6]"))).toEqual([
            ["b1", "a5"],
            ["b2", "a6"],
        ]);
        expect(findIssues(writeRange("a5"))).toMatchObject([{ code: "RANGE_LENGTH", value: '"a5"' }]);
    });

    test.each([
        ["-oProxyCommand", "ADDRESS_UNUSABLE"],
        ["ops@a1", "ADDRESS_UNUSABLE"],
        ["a1:22", "ADDRESS_UNUSABLE"],
        ["192.0.2.300", "ADDRESS_UNUSABLE"],
        [m1.address, "ADDRESS_TWICE"],
    ])("cannot be %s", (address, code) => {
        const files = { "inv/hosts": "[work]\nw1 ip=b1", "inv/host_vars/w1": `ansible_host: "${address}"` };
        expect(findIssues(writeProject(files, { hostFiles }))).toMatchObject([
            { code, file: "inv/host_vars/w1", line: 1 },
        ]);
    });

    test("can be shared by hosts with forwarded ports", () => {
        const text = "[work]\nw1:2201 ip=b1\nw2:2202 ip=b2\n[work:vars]\nansible_host=127.0.0.1";
        expect(findIssues(writeProject({ "inv/hosts": text }, { hostFiles }))).toEqual([]);
    });
});

test("variables beside ansible.cfg are named, and read with the suggested setting", () => {
    const files = {
        "inv/hosts": "[work]\nw1",
        "inv/group_vars/work": "rack: inner\nansible_port: 1",
        "ansible.cfg": "[defaults]\nremote_user = ops ; not root\n[other]\nremote_user = x",
        "group_vars/all.yml": "rack: outer",
        "group_vars/work.yml": "ansible_port: 2222",
        "host_vars/w1.yml": "broken: true",
    };
    const { config, warnings } = loadStack(writeProject(files));
    expect(config).toHaveProperty("hosts.w1.ssh", { port: 1 });
    expect(warnings.map(({ file }) => file)).toEqual(Object.keys(files).slice(2));
    expect(warnings[0]?.fix).toContain('playbookDir: "."');
    expect(loadStack(writeProject(files, { hostFiles: [{ ...inventory, playbookDir: "." }] }))).toMatchObject({
        config: { hosts: { w1: { zone: "inner", offline: true, ssh: { user: "ops", port: 2222 } } } },
        warnings: [],
    });
    expect(findIssues(writeProject({ ...files, "group_vars/all.yml": "[" }))).toEqual([]);
});

test("any sequence of variables that Ansible reads has the same values", () => {
    const entry = fc.constantFrom<[string, unknown]>(
        ["[\n\"a]\", # it's ]\nit's\n]", ["a]", "it's"]],
        ["&x {\nb: [1,\n2]\n}", { b: [1, 2] }],
        ['"a\nb\\"["', 'a b"['],
        ["!unsafe 'it''s\nb'", "it's b"],
        ["|\n  b: [\n\n  'c", "b: [\n\n'c\n"],
        ["a\n  [b", "a [b"],
        ["\n- b: c\n  d: [\n1]\n- >\n  [", [{ b: "c", d: [1] }, "[\n"]],
        ["# it's\n  b:\n    [1,\n2]", { b: [1, 2] }],
    );
    const property = fc.property(fc.array(fc.tuple(fc.constantFrom("a", "b", "c"), entry)), (entries) => {
        const text = entries.map(([name, [written]]) => `${name}: ${written}\n`).join("");
        expect(new HostSources(".").parseYaml("all.yml", `---\n${text}`, "variables").map).toEqual(
            Object.fromEntries(entries.map(([name, [, value]]) => [name, value])),
        );
    });
    fc.assert(property, { seed: 1 });
});

test("groups are nested to any depth, and a line that is too long names its file", () => {
    const sections = Array.from({ length: 8000 }, (_, index) => `[g${index + 1}:children]\ng${index}`);
    for (const order of [sections, sections.toReversed()])
        expect(findIssues(writeProject({ "inv/hosts": `[work]\nw1\n[g0]\nw1\n${order.join("\n")}` }))).toEqual([]);
    const issues = findIssues(writeProject({ "inv/hosts": `[work]\nw1 a=${"b".repeat(9e6)}` }));
    expect(issues.filter(({ file }) => file !== "inv/hosts")).toEqual([]);
});

test("every list of hosts has a name under which groups are expanded", () => {
    const names = new Set<string>();
    JSON.parse(renderStackSchema(), (key, value: unknown) => {
        const { description } = asObject(value);
        if (typeof description === "string" && description.includes("Names, or ranges")) names.add(key);
        return value;
    });
    expect(names).toEqual(new Set(["hosts", "members"]));
});

test("a group in overrides works like the range of its hosts in the pool", () => {
    const plan = (wide: string, narrow: string): unknown => {
        const overrides = Object.fromEntries([wide, narrow, "w1"].map((key, at) => [key, { attributes: { at } }]));
        const { result } = planStackFile(
            writeProject(
                { "inv/hosts": "[work]\nw[1:4]\n[wide]\nw[1:3]\n[rack]\nw[1:2]\nother[1:5]" },
                { hostFiles: [inventory], pools: { work: { ...poolOf("@work").work, overrides } } },
            ),
        );
        expect(result).toHaveProperty("plan");
        return asObject(result)["plan"];
    };
    expect(plan("@wide", "@rack")).toEqual(plan("w[1-3]", "w[1-2]"));
});

describe("an inventory that is a folder", () => {
    const site = { hostFiles: [{ kind: "ansible", path: "inv", variables: { zone: "rack" } }] };
    const files = {
        "inv/10-hosts": "[work]\nn1 ansible_host=192.0.2.11\n[all:vars]\nansible_user=early",
        "inv/20-more/hosts.yml": "work: {hosts: {n2: {ansible_host: 192.0.2.12}}}",
        "inv/30-login.ini": "[all:vars]\nansible_user=deploy\n[work:vars]\nansible_port=2222",
        "inv/group_vars/work.yml": "rack: a",
        "inv/host_vars/n2": "rack: b",
        "inv/10-hosts.bak": "[work]\nformer",
        "inv/README.md": "# Our hosts\nAsk Ann first.",
        "inv/.gitkeep": "",
    };

    test("is read as Ansible reads it", () => {
        const ssh = { user: "deploy", port: 2222 };
        expect(asObject(loadStack(writeProject(files, site)).config)["hosts"]).toEqual({
            m1,
            n1: { kind: "bareMetal", address: "192.0.2.11", zone: "a", ssh },
            n2: { kind: "bareMetal", address: "192.0.2.12", zone: "b", ssh },
        });
    });

    test.each([
        ["", "the file is empty", "restore"],
        ["[work]\nn3 'open", "a quote is not closed", "close it"],
        ["plugin: openstack", "dynamic", "ansible-inventory -i inv --list"],
    ])("names its file with the text %j", (text, message, fix) => {
        const issues = findIssues(writeProject({ ...files, "inv/15-cloud": text }, site));
        expect(issues.map((issue) => `${issue.file ?? ""}: ${issue.message}; ${issue.fix ?? ""}`)).toEqual([
            expect.stringMatching(`inv/15-cloud: .*${message}.*${fix}`),
        ]);
    });

    test("is no file of hosts", () => {
        const issues = findIssues(writeProject(files, { hostFiles: [{ ...plain, path: "inv" }] }));
        expect(issues).toMatchObject([{ message: "this is a folder" }]);
    });
});
