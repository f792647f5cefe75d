import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatIssues } from "../../../site";
import { parseStack } from "../../../site/load";
import { planStackFile } from "../../../stack/location";
import { readSamples, refusedSamples, sampleStack } from "../../support/yamlSamples";

const folder = mkdtempSync(join(tmpdir(), "stack-reader-"));
afterAll(() => rmSync(folder, { recursive: true }));

const text = `config:
  pulumi-mesos:site:
    cluster: small
    distribution: {kind: apt, repository: "deb [arch=amd64] http://r ./"}
    hosts:
      "m[1-3]": {kind: bareMetal, address: "10.0.0.[1-3]", zone: [a, b, c], ssh: &admin {port: 22}}
      "w[01-20]": {kind: bareMetal, address: "10.0.1.[1-20]", zone: a, ssh: *admin}
    zookeeper: {members: {m1: 1, m2: 2, m3: 3}}
    masters: {members: ["m[1-3]"]}
    pools:
      work:
        hosts: ["w[01-20]"]
        resources: {cpus: 4, memMiB: 4096, diskMiB: 10000}
        attributes: {rack: r1}
    maintenance:
      disks: {hosts: [w01], start: 2027-01-31T22:00:00Z, durationSec: 60}
    authentication: {executors: true}
    monitoring: {hosts: [m1]}
`;

function plan(content: string | Buffer) {
    const file = join(folder, "Pulumi.a.yaml");
    writeFileSync(file, content);
    return planStackFile(file).result;
}

function issuesOf(content: string | Buffer) {
    const result = plan(content);
    return "issues" in result ? result.issues : [];
}

test.each(readSamples)("reads sample %# as the engine does", (written, value) => {
    expect(parseStack(sampleStack([written]))).toMatchObject({ config: [value], issues: [] });
});

test.each(refusedSamples)("refuses %j as the engine does", (written) => {
    expect(parseStack(sampleStack([written])).issues).toMatchObject([{ line: 2 + written.split("\n").length }]);
});

test.each([
    ['"deb [arch=amd64] http://r ./"', "deb [arch=amd64] http://r ./", 4, "quotation marks"],
    ['["m[1-3]"]', "[m[1-3]]", 9, "quotation marks"],
    ["small", '"small', 3, 'missing closing "quote'],
    ["r1}", "r1", 15, "end with a }"],
    ["cluster: small", "cluster small", 3, "NAME: VALUE"],
    ["cluster: small", "cluster: a: b", 3, "quotation marks"],
    ["    distribution", "     distribution", 3, "indentation"],
    ["    zookeeper", "\u00A0   zookeeper", 8, "non-breaking"],
    ["    distribution", "  distribution", 5, "indentation"],
    ["    cluster", "      cluster", 4, "indentation"],
    ["config:", "```yaml\nconfig:", 1, "Markdown"],
    ["r1}", "r1}}", 14, "brackets"],
    ["        hosts", "         hosts", 13, "indentation"],
    ["        attributes", "\tattributes", 14, "tab"],
    ["    masters", "<<<<<<< HEAD\n    masters", 9, "merge conflict"],
    ["cpus: 4,", "cpus: 4", 13, "comma"],
    ["cpus: 4", "cpus:4", 13, "space after the colon"],
    ["zone: a", "zone: a,b,c", 7, "[a, b, c]"],
    ["*admin", "*admn", 7, 'did you mean "admin"'],
    ["    pools", "    cluster: b\n    pools", 10, "already set in line 3"],
    ["config:\n", "config:\n  site: {}\n", 2, "at random"],
    ["mesos:site", "mesos:sit", 2, "rename"],
    ["maintenance", "maintenence", 15, '"maintenance"'],
    ["memMiB", "mem", 13, '"memMiB"'],
    ["port: 22", "port: 0", 6, "out of range"],
    ["4096", "120GB", 13, "114441 (MiB), or 122880 if you mean 120GiB"],
    ["4096", '"4096"', 13, "without quotation marks"],
    ["Sec: 60", "Sec: 1500ms", 16, "whole number"],
    ["true", "no", 17, "fix:     false"],
    ["[1-20]", "[1-20]/24", 7, "without /24"],
    ["[1-20]", "[1-20]:22", 7, "ssh.port"],
    ["[1-20]", "{1..20}", 7, '"10.0.1.[1-20]"'],
    ['"w[01-20]":', '"w[01:20]":', 7, '"w[01-20]"'],
    ['["m[1-3]"]', '["m{1..3}"]', 9, '"m[1-3]"'],
    ['["m[1-3]"]', '["m1,m2,m3"]', 9, "[m1, m2, m3]"],
    ['["m[1-3]"]', '"m1 m2 m3"', 9, "[m1, m2, m3]"],
    ['["m[1-3]"]', '["m[1-3].example.org"]', 9, 'mean "m[1-3]"'],
    ['["w[01-20]"]', '["10.0.1.[1-20]"]', 12, 'mean "w[01-20]"'],
    ['["w[01-20]"]', '["w[01-25]"]', 12, "w21 and 4 more"],
    ["attributes: {rack: r1}", 'overrides: {"w[1-9]": {}}', 14, 'mean "w[01-09]"'],
])("%j typed as %j gives one message, in line %i", (right, typed, line, expected) => {
    const issues = issuesOf(text.replace(right, typed));
    expect(issues).toMatchObject([{ line }]);
    expect(formatIssues(issues)).toContain(expected);
});

test("10,000 hosts without their leading zeros give one message", () => {
    const large = text.replace("w[01-20]", "w[00001-10000]").replace("10.0.1.[1-20]", "n[1-10000].example.org");
    expect(issuesOf(large.replace("w[01-20]", "w[1-10000]"))).toMatchObject([
        { fix: 'did you mean "w[00001-10000]"?' },
    ]);
});

test("accepts units and times whose meaning is certain", () => {
    const typed = text.replace("4096", "1.5 GiB").replace("Sec: 60", "Sec: 2h30m").replace("00Z", "00+01:00");
    expect(plan(typed.replace("rack: r1", "lifeSec: 2h"))).toMatchObject({
        site: {
            pools: { work: { resources: { memMiB: 1536 }, attributes: { lifeSec: "2h" } } },
            maintenance: { disks: { start: "2027-01-31T22:00:00+01:00", durationSec: 9000 } },
        },
    });
});

test.each([
    ["r1", "012", 'quotation marks: "012"'],
    ["r1", "9.10", "reads 9.10 as 9.1"],
    ["r1", "2027-01-31", "00:00:00 +0000 UTC"],
    ["4096", "0120000", "as 40960"],
    ["T22:00:00Z", " 22:00:00", "with its zone"],
    ["    monitoring", "---\n    monitoring", "first document"],
])("warns about %j typed as %j", (right, typed, expected) => {
    expect(formatIssues(parseStack(text.replace(right, typed)).warnings)).toContain(expected);
});

test("warns about a zone with commas", () => {
    expect(JSON.stringify(plan(text.replace("zone: a", 'zone: "a,b"')))).toContain("ZONE_LIST");
});

test("does not warn about other spellings of the same number", () => {
    expect(parseStack(text.replace("4096", "4_096").replace("cpus: 4", "cpus: 0.50")).warnings).toEqual([]);
});

test("reads the encodings that the engine reads, and no others", () => {
    const accented = text.replace("small", "small # Genève");
    expect(issuesOf(Buffer.from(accented, "latin1"))).toMatchObject([{ code: "ENCODING", line: 3 }]);
    expect(issuesOf(Buffer.from(`\uFEFF${accented.replaceAll("\n", "\r\n")}`, "utf16le"))).toEqual([]);
});

test("refuses aliases that would exhaust the memory", () => {
    const levels = Array.from({ length: 40 }, (_, level) => `&a${level + 1} [*a${level}, *a${level}]`);
    expect(parseStack(sampleStack(["&a0 x", ...levels])).issues).toMatchObject([{ fix: "nest fewer aliases" }]);
});

test("the stack's values are the texts that the engine passes on", () => {
    const { values } = parseStack("config: {flag: True, list: [1], day: 2027-01-31, key: {secure: x}}");
    expect(["flag", "list", "key"].map((name) => values.config(name))).toEqual(["true", "[1]", undefined]);
    expect(values.numberText?.("day")).toBe("2027-01-31");
});

test("an anchor in Pulumi.yaml can be used any number of times too", () => {
    writeFileSync(join(folder, "Pulumi.yaml"), `name: a\nconfig: {list: [&a x${", *a".repeat(200)}]}\n`);
    expect(issuesOf(text)).toEqual([]);
});
