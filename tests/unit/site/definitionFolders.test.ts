import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { formatIssues, type Issue, planSite, planSiteWork } from "../../../site";
import { changed, type Tree } from "./sites";

let root: string;
beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "definitions-"));
    mkdirSync(join(root, "apps"));
});
afterEach(() => rmSync(root, { recursive: true }));

const summarize = (issues: readonly Issue[]): string[] =>
    issues.map(({ code, file, line }) => [code, file, line].join(" ").trim());

function plan(files: Readonly<Record<string, string | Buffer>>, changes: Tree = {}, deployed: readonly string[] = []) {
    for (const [name, content] of Object.entries(files)) {
        mkdirSync(dirname(join(root, "apps", name)), { recursive: true });
        writeFileSync(join(root, "apps", name), content);
    }
    const server = { existing: { urls: ["http://10.0.0.1:8080"] } };
    const site = planSite(
        changed({
            apps: ["apps"],
            marathon: server,
            metronome: server,
            "pools work containerizers": ["docker", "mesos"],
            ...changes,
        }),
    );
    if ("issues" in site) throw new Error(formatIssues(site.issues));
    const type = "mesos:index:MarathonApp";
    const resources = () =>
        deployed.map((id) => ({
            urn: `pulumi-mesos:marathon:MarathonWork$${type}`,
            type,
            inputs: { definition: { id } },
        }));
    const state = { resources };
    const result = planSiteWork(site.site, site.plan, root, { config: () => undefined, hasSecret: () => true }, state);
    if ("issues" in result) return { errors: summarize(result.issues), text: formatIssues(result.issues) };
    const { items, warnings } = result.work;
    return { ids: items.map(({ id }) => id), warnings: summarize(warnings), text: formatIssues(warnings) };
}

const app = (id: string, more: Tree = {}): string => JSON.stringify({ id, cmd: "ls", ...more }, undefined, 1);
const docker = (image: string): string => app("/a", { container: { type: "DOCKER", docker: { image } } });
const job = (more: Tree): string => JSON.stringify({ id: "j", run: { cmd: "ls", cpus: 1, mem: 64, disk: 0, ...more } });
const pod = (more: Tree): string =>
    JSON.stringify({ id: "/p", containers: [{ name: "c", resources: { cpus: 1, mem: 64 }, ...more }] });

test.each([
    ["a.yaml", ""],
    ["a.yaml", "---\n# id: /a\n"],
    ["a.json", "\n"],
    ["a.json", "null"],
    ["a.json", '{"apps": []}'],
])("%s with %j needs a confirmation only if an app would be removed", (name, content) => {
    const accepted = { ids: ["/b"], warnings: [`FILE_EMPTY apps/${name}`] };
    expect(plan({ [name]: content, "b.json": app("b") }, {}, ["/b"])).toMatchObject(accepted);
    const { errors, text } = plan({}, {}, ["/a", "/b"]);
    expect(errors).toEqual([`FILE_EMPTY apps/${name}`]);
    expect(text).toContain("and /a would be removed");
});

test("a file in Latin-1 is refused", () => {
    const latin1 = Buffer.from("id: /a\ncmd: ls # Genève\n", "latin1");
    expect(plan({ "a.yaml": latin1 }).text).toContain("apps/a.yaml:2\nerror FILE_ENCODING");
});

test("reads extensions in any case, and reports the files that it skips", () => {
    symlinkSync(".", join(root, "apps/loop"));
    const files = { "A.JSON": app("/a"), "b.YML": app("/b"), "c.json/c.json": app("/c"), "d.json.txt": app("/d") };
    expect(plan({ ...files, ".e.yaml": app("/e"), "README.md": "", ".gitkeep": "" })).toMatchObject({
        ids: ["/a", "/b", "/c"],
        warnings: ["FILE_SKIPPED apps/.e.yaml", "FILE_SKIPPED apps/d.json.txt"],
    });
});

test("files that cannot be read do not hide other errors", () => {
    symlinkSync("gone", join(root, "apps/a.json"));
    const damaged = app("/b").replace("ls", "\0\0");
    expect(plan({ "b.json": damaged, "c.json": app("/c", { cpus: "x" }) }).errors).toEqual([
        "FILE_UNREADABLE apps/a.json",
        "FILE_ENCODING apps/b.json 3",
        "APP_TYPE apps/c.json 4",
    ]);
});

test("a setup script must be UTF-8 too", () => {
    const script = Buffer.from("#!/bin/sh\necho Genève\n", "latin1");
    const { text } = plan({ "../a.sh": script }, { "pools work setup": [{ name: "a", scriptFile: "a.sh" }] });
    expect(text).toContain("a.sh:2\nerror SETUP_FILE");
});

test.each([
    ["a.json", '{\n"id": "/a",\n"cmd": "ls",\n}', "FILE_JSON", 4],
    ["a.json", '{\n"id": "/a",\n"cmd": hunter2\n}', "FILE_JSON", 3],
    ["a.json", '{\n\t"id": "/a",\n\t"cmd": "ls",\n\t"id": "/b"\n}', "FILE_KEY_TWICE", 4],
    ["a.json", docker("web:${config:none}"), "FILE_VALUE_MISSING", 7],
    ["a.yaml", "id: /a\ncmd: 'hunter2\ncpus: 1\n", "FILE_YAML", 2],
    ["a.yaml", "id: /a\ncmd: ls\nenv: *none\n", "FILE_YAML", 3],
    ["a.yaml", "id: /a\ncmd: ls\n---\nid: /b\ncmd: ls\ncpu: 1\n", "APP_KEY_UNKNOWN", 6],
    ["a.yaml", "id: /g\napps:\n- &a\n  id: a\n  cmd: ls\n  mem: x\n- {<<: *a, id: b}\n", "APP_TYPE", 6],
])("one error with its line for %s: %j", (name, content, code, line) => {
    const { errors, text } = plan({ [name]: content });
    expect(errors).toEqual([`${code} apps/${name} ${line}`]);
    expect(text).not.toContain("hunter2");
});

test.each([
    ["mem", "2GiB", "2048"],
    ["backoffSeconds", "2m", "120"],
])("names the number for %s: %s", (field, value, fix) => {
    expect(plan({ "a.json": app("/a", { [field]: value }) }).text).toContain(`fix:     ${fix}`);
});

test("an anchor can be used any number of times", () => {
    const copies = Array.from({ length: 150 }, (_, index) => `- {<<: *a, id: /a${index}}\n`);
    expect(plan({ "a.yaml": `- &a {id: /a, cmd: ls, instances: 0}\n${copies.join("")}` }).ids).toHaveLength(151);
});

test.each([
    "web:$TAG",
    "web:<VERSION>",
    "web:%VERSION%",
    "web:@V@",
    "$REG/web",
    "r/Web",
    "https://r/web",
    "web:",
    "a b",
])("refuses the image %s", (image) => {
    const files = {
        "a.json": docker(image),
        "j.json": job({ docker: { image } }),
        "p.json": pod({ image: { kind: "DOCKER", id: image } }),
    };
    expect(plan(files).errors).toEqual([
        "APP_IMAGE apps/a.json 7",
        "POD_IMAGE apps/p.json 1",
        "JOB_IMAGE apps/j.json 1",
    ]);
});

test.each([
    "Reg.example.org:5000/a__b/c--d:V_1.0",
    "[fd00::1]:5000/a",
    `a:1@sha256:${"0".repeat(64)}`,
    "a:${secret:tag}",
])("accepts the image %s", (image) => {
    expect(plan({ "a.json": docker(image) }).ids).toEqual(["/a"]);
});

test.each(["$TAG", "v<VERSION>", "%VERSION%", "${TAG}", "{{ tag }}"])("warns about %s in a variable", (value) => {
    const env = { A: value, B: "caf%C3%A9 <b>5$</b> ${secret:DB}" };
    const { warnings, text } = plan({
        "a.json": app("/a", { env }),
        "j.json": job({ env }),
        "p.json": pod({ environment: env }),
    });
    expect(warnings).toEqual(["a.json 5", "j.json 1", "p.json 1"].map((place) => `FILE_PLACEHOLDER apps/${place}`));
    expect(text).not.toContain(value);
});

test("reading variables does not search the earlier ones", () => {
    const env = Object.fromEntries(Array.from({ length: 2000 }, (_, index) => [`V${index}`, "x"]));
    const searches = jest.spyOn(Array.prototype, "some");
    const { ids } = plan({ "a.json": app("/a", { env }) });
    const lists = [...(searches.mock.contexts as unknown[][])];
    searches.mockRestore();
    expect(ids).toEqual(["/a"]);
    expect(lists.filter(({ length }) => length > 1000).length).toBeLessThan(10);
});

test.each([
    ["maintenance", { start: "2027-01-31T22:00:00Z" }],
    ["reservations", { role: "r", resources: { cpus: 1 } }],
])("a misspelt range under %s gives one message", (section, settings) => {
    const { errors, text } = plan(
        {},
        { "frameworks f roles": ["r"], [section]: { a: { ...settings, hosts: ["bm[04-06]"] } } },
    );
    expect(errors).toHaveLength(1);
    expect(text).toContain('did you mean "bm[4-6]"?');
});
