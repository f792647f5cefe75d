/** Text that is pasted or left unquoted gets its line and a fix, in every kind of file. */
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { currentEnvironment, readCloudsFile } from "../../../clients/openstack/cloudFiles";
import { findPulumiProject } from "../../../clients/pulumiProject";
import { checkApp } from "../../../definitions/marathon/checkApp";
import { formatIssues, type Issue, planSiteWork } from "../../../site";
import { planStackFile } from "../../../stack/location";

let root: string;
beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "pasted-"));
});
afterEach(() => rmSync(root, { recursive: true }));

const STACK = "Pulumi.a.yaml";
const APP = "work/web.yaml";
const JOB = "work/tidy.yaml";
const JSON_APP = "work/db.json";
const SCRIPT = "prepare.sh";

const samples: Readonly<Record<string, string>> = {
    [STACK]: `config:
  pulumi-mesos:site:
    cluster: small
    distribution: {kind: apt, version: "1.10"}
    ssh:
      user: admin
    hosts:
      "m[1-3]": {kind: bareMetal, address: "10.0.0.[1-3]", zone: [a, b, c]}
    zookeeper: {members: {m1: 1, m2: 2, m3: 3}}
    masters: {members: ["m[1-3]"], recoveryAgentRemovalLimitPercent: 100}
    pools:
      work:
        hosts:
          - m[1-3]
        resources: {cpus: 4, memMiB: 4096, diskMiB: 10000}
        setup:
          - {name: a, scriptFile: prepare.sh}
          - name: b
            script: echo done
    frameworks: {own: {roles: ["*"]}}
    marathon: {existing: {urls: ["http://10.0.0.1:8080"]}}
    metronome: {existing: {urls: ["http://10.0.0.1:9000"]}}
    apps: [work]
`,
    [APP]: `id: /web
cmd: serve --quiet
cpus: 0.10
env:
  NAME: value
labels: {tier: front}
`,
    [JOB]: `id: tidy
run:
  cpus: 0.1
  mem: 32
  disk: 0
  cmd: |
    cd /tmp
    tidy --all
schedules:
  - id: nightly
    cron: 0 2 * * *
`,
    [JSON_APP]: '{\n  "id": "/db",\n  "cmd": "serve",\n  "mem": 64\n}\n',
    [SCRIPT]: '# It’s “prose” – here.\necho "ready"\n',
};

function write(name: string, content: string | Buffer): string {
    const path = join(root, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    return path;
}

function check(): { readonly errors: readonly Issue[]; readonly warnings: readonly Issue[] } {
    const { stack, result } = planStackFile(join(root, STACK));
    if ("issues" in result) return { errors: result.issues, warnings: [] };
    const planned = planSiteWork(result.site, result.plan, root, stack.values);
    if ("issues" in planned) return { errors: stack.locate(planned.issues, STACK), warnings: [] };
    return { errors: [], warnings: stack.locate([...stack.warnings, ...planned.work.warnings], STACK) };
}

function checkWith(changed: Readonly<Record<string, string | Buffer>>) {
    for (const [name, content] of Object.entries({ ...samples, ...changed })) write(name, content);
    return check();
}

type Case = readonly [file: string, right: string, typed: string, line: number, cause: string];

const checkCase = ([file, right, typed]: Case) =>
    checkWith({ [file]: samples[file]?.replace(right, () => typed) ?? "" });

function expectCause(issues: readonly Issue[], [file, , , line, cause]: Case): void {
    const inLine = issues.filter((issue) => issue.file?.endsWith(file) === true && issue.line === line);
    expect(formatIssues(inLine.length > 0 ? inLine : issues)).toContain(cause);
    expect(inLine).not.toEqual([]);
    expect(formatIssues(issues)).not.toContain("hidden");
}

test("the samples are right, also as Windows saves them", () => {
    expect(checkWith({})).toEqual({ errors: [], warnings: [] });
    for (const encoding of ["utf8", "utf16le"] as const) {
        const saved = [STACK, APP, JOB, JSON_APP].map(
            (name) => [name, Buffer.from(`\uFEFF${samples[name] ?? ""}`.replaceAll("\n", "\r\n"), encoding)] as const,
        );
        expect(checkWith(Object.fromEntries(saved))).toEqual({ errors: [], warnings: [] });
    }
});

describe("errors", () => {
    test.each<Case>([
        [STACK, "small", "“small”", 3, "typographic quotation marks"],
        [STACK, '["m[1-3]"]', "[“m[1-3]”]", 10, "typographic quotation marks"],
        [STACK, '"m[1-3]":', "“m[1-3]”:", 8, "typographic quotation marks"],
        [STACK, '"1.10"', '"1.10”', 4, "typographic quotation marks"],
        [STACK, "small", "small\u200B", 3, "zero-width space"],
        [STACK, "small", "small\u00A0", 3, "non-breaking space"],
        [STACK, "4, memMiB", "4,\u00A0memMiB", 15, "non-breaking space"],
        [STACK, "- name: b", "– name: b", 18, "typographic dash"],
        [STACK, "      user", "\tuser", 6, "tab"],
        [STACK, '["*"]', "[*]", 20, "put the text in quotation marks"],
        [STACK, "admin", "@admin", 6, "put the text in quotation marks"],
        [STACK, "admin", "{{ user }}", 6, "template"],
        [STACK, "kind: apt", "kind: ${KIND}", 4, "put the text in quotation marks"],
        [STACK, '"10.0.0.[1-3]"', "10.0.0.[1-3]", 8, "put the text in quotation marks"],
        [STACK, '"1.10"', "1.10", 4, 'quotation marks: "1.10"'],
        [STACK, "echo done", "echo state: done", 19, "quotation marks"],
        [STACK, "echo done", "[ -d /a ]", 19, "if it begins with ["],
        [STACK, "    ssh:", "=======\n    ssh:", 5, "merge conflict"],
        [STACK, "small", "\u001B[32msmall", 3, "color codes"],
        [STACK, "admin", "[".repeat(20_000), 6, "nested more than 100 deep"],
        [APP, "value", "0123", 5, "put it in quotation marks"],
        [APP, "front", "1.10", 6, 'quotation marks: "1.10"'],
        [APP, "front", "0644", 6, 'quotation marks: "0644"'],
        [APP, "value", "*hidden", 5, "quotation marks"],
        [APP, "value", "*.example.org", 5, "put the text in quotation marks"],
        [APP, "value", "%hidden", 5, "put the text in quotation marks"],
        [APP, "value", "{{ name }}", 5, "template"],
        [APP, "value", "{{ name }}-web", 5, "quotation marks"],
        [APP, "front", "${config:tier}", 6, "put the text in quotation marks"],
        [APP, "cmd: serve --quiet", "args:\n  - echo a: b", 3, 'contains ": "'],
        [APP, "serve --quiet", '"$HOME/serve" --quiet', 2, "quotation mark"],
        [APP, "0.10", "“0.10”", 3, "typographic quotation marks"],
        [APP, "  NAME", "\u00A0\u00A0NAME", 5, "non-breaking"],
        [APP, "id:", "```yaml\nid:", 1, "Markdown"],
        [JOB, "0 2 * * *", "*/5 * * * *", 11, "put the text in quotation marks"],
        [JOB, "0 2 * * *", "* * * * *", 11, "put the text in quotation marks"],
        [JOB, "0 2 * * *", "@daily", 11, "put the text in quotation marks"],
        [JOB, "0 2 * * *", "0 2 * * * /usr/bin/tidy --all", 11, "line of a crontab"],
        [JOB, "0 2 * * *", "0 2 * * * tidy", 11, "line of a crontab"],
        [JSON_APP, '"serve"', "“serve”", 3, "typographic quotation marks"],
        [JSON_APP, '"serve"', "'serve'", 3, "double quotation marks"],
        [JSON_APP, '  "cmd"', '\u00A0 "cmd"', 3, "non-breaking"],
        [JSON_APP, "64", "${number:mem}", 4, "double quotation marks"],
        [JSON_APP, "64", "64,", 5, "remove the comma"],
        [JSON_APP, "64", `${"[".repeat(101)}${"]".repeat(101)}`, 4, "nested more than 100 deep"],
        [JSON_APP, "64", "[".repeat(100_000), 1, "nested more than 100 deep"],
        [JSON_APP, '  "mem"', '<<<<<<< HEAD\n  "mem"', 4, "merge conflict"],
    ])("%s: %j typed as %#", (...typed) => expectCause(checkCase(typed).errors, typed));
});

describe("warnings about what is read, but not as it was meant", () => {
    test.each<Case>([
        [STACK, "echo done", "echo “done”", 19, "typographic quotation marks"],
        [STACK, "echo done", "$ echo done", 19, "prompt"],
        [STACK, "echo done", 'echo "step #2"', 19, "# begins a comment"],
        [APP, "--quiet", "–quiet", 2, "typographic dash"],
        [APP, "--quiet", "--channel #builds", 2, "# begins a comment"],
        [APP, "serve --quiet", "serve\u00A0--quiet", 2, "non-breaking space"],
        [APP, "serve --quiet", "cd /a &amp;&amp; serve", 2, "HTML"],
        [APP, "serve --quiet", "! serve", 2, "begins with !"],
        [APP, "value", "‘hidden’", 5, "typographic quotation marks"],
        [APP, "value", "!hidden", 5, "begins with !"],
        [JOB, "tidy --all", "tidy —all", 8, "typographic dash"],
        [JSON_APP, '"serve"', '"serve ‘a b’"', 3, "typographic quotation marks"],
        [SCRIPT, "\n", "\r\n", 1, "CRLF"],
        [SCRIPT, "echo", "```sh\necho", 2, "Markdown"],
        [SCRIPT, "echo", "[root@m1 ~]# echo", 2, "prompt"],
        [SCRIPT, "echo", "<<<<<<< HEAD\necho", 2, "merge conflict"],
    ])("%s: %j typed as %j", (...typed) => {
        const { errors, warnings } = checkCase(typed);
        expect(errors).toEqual([]);
        expectCause(warnings, typed);
    });
});

test.each([
    [APP, "value", "#hidden"],
    [APP, "value", "&hidden"],
])("%s: %j typed as %j is not lost silently", (file, right, typed) => {
    const { errors, warnings } = checkCase([file, right, typed, 5, ""]);
    expectCause([...errors, ...warnings], [file, right, typed, 5, `${typed.charAt(0)} `]);
});

test.each([
    [APP, "--quiet", "--quiet # it's loud otherwise"],
    [APP, "--quiet", `--name "it's" # a comment`],
    [APP, "value", "value #comment"],
    [APP, "value", '"a\\u00A0b"'],
    [APP, "value", "l’été – “Genève”"],
    [JOB, "id: tidy", "id: tidy\ndescription: “Tidy”\u00A0up"],
    [JOB, "cd /tmp", "# “prose”\n    cat <<EOF\n    EOF"],
])("%s: %j typed as %j is meant", (file, right, typed) => {
    expect(checkCase([file, right, typed, 0, ""])).toEqual({ errors: [], warnings: [] });
});

describe("limits", () => {
    test.each([STACK, APP, JSON_APP, SCRIPT])("%s is refused by its size alone", (name) => {
        checkWith({});
        truncateSync(join(root, name), 50 * 2 ** 20);
        expect(check().errors).toMatchObject([{ message: "the file has 50 MiB, and the limit is 10 MiB" }]);
    });

    test("a text that Linux could not pass to a process is refused", () => {
        const { errors } = checkCase([APP, "value", "x".repeat(131_001), 5, ""]);
        expect(errors).toMatchObject([{ line: 5, message: expect.stringContaining("the limit is 131000") as string }]);
    });

    const ranges = (count: number): string[] => Array.from({ length: count }, (_, index) => `"r${index}-[1-99999]"`);
    test.each([
        ['"m[1-3]": {', `${ranges(200).join(": {}\n      ")}: {}\n      "m[1-3]": {`, "19999803 hosts"],
        ["- m[1-3]", `- ${ranges(200).join("\n          - ")}`, "the limit is 1000000"],
    ])("ranges are counted before they are expanded: %j", (right, typed, expected) => {
        expect(formatIssues(checkCase([STACK, right, typed, 0, ""]).errors)).toContain(expected);
    });

    const constrained = (operator: string, pattern: string) => {
        return checkWith({
            [STACK]: samples[STACK]?.replace("kind: bareMetal,", `$& hostname: "${"a".repeat(40)}[1-3]",`) ?? "",
            [APP]: `${samples[APP]}constraints: [[hostname, ${operator}, "${pattern}"]]\n`,
        });
    };

    test("a constraint's pattern cannot take exponential time", () => {
        const { errors, warnings } = constrained("LIKE", "([a-z0-9]+.?)+[.]test");
        expect(formatIssues([...errors, ...warnings])).toMatch(/web.yaml.*no (declared )?agent/s);
    });

    test.each(["LIKE", "UNLIKE"])("%s with a pattern that only Java reads is left to the server", (operator) => {
        expect(constrained(operator, "(?!b).*").errors).toEqual([]);
        const app = { id: "/a", cmd: "serve", constraints: [["hostname", operator, "(?!b).*"]] };
        expect(checkApp(app, { role: "*", features: [] }).map(({ code }) => code)).toContain("CONSTRAINT_UNCHECKED");
    });

    test("aliases cannot repeat a long text without end", () => {
        const text = `a: &a ${"x".repeat(100_000)}\nb: &b [${"*a, ".repeat(100)}]\nc: [${"*b, ".repeat(100)}]\n`;
        expect(checkWith({ [APP]: text }).errors).toMatchObject([{ line: 3, fix: "nest fewer aliases" }]);
    });
});

describe.each([
    ["Pulumi.yaml", "name: grid\n", () => findPulumiProject(root)?.name],
    [
        "clouds.yaml",
        "clouds: {grid: {}}\n",
        () => Object.keys(readCloudsFile({ ...currentEnvironment(), env: {}, cwd: root }).clouds)[0],
    ],
])("%s", (name, text, read) => {
    test("is read as Windows saves it, and is refused in Latin-1", () => {
        write(name, Buffer.from(`\uFEFF${text.replace("\n", "\r\n")}`, "utf16le"));
        expect(read()).toBe("grid");
        write(name, Buffer.from(`# Genève\n${text}`, "latin1"));
        expect(read).toThrow("line 1: the file is not UTF-8");
    });

    const levels = Array.from({ length: 40 }, (_, level) => `&a${level + 1} [*a${level}, *a${level}]`);
    test.each([
        ["password: @hidden", "line 2: plain value cannot start with reserved character @"],
        ["password: *hidden", "line 2: YAML reads a value that begins with * as an alias"],
        ["auth:\n\tpassword: hidden", "line 3: tabs are not allowed as indentation"],
        [`many: [&a0 x, ${levels.join(", ")}]`, "line 2: aliases repeat"],
    ])("names the cause of fault %#", (typed, cause) => {
        const path = write(name, `${text}${typed}\n`);
        expect(read).toThrow(`${path} is not valid YAML: ${cause}`);
        expect(read).not.toThrow("hidden");
    });

    test("is refused by its size alone", () => {
        truncateSync(write(name, text), 11 * 2 ** 20);
        expect(read).toThrow("the limit is 10 MiB");
    });
});
