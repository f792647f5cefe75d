import { readDefinitions } from "../../../definitions/files";
import { plainMarathon } from "../../../definitions/marathon";
import type { JsonObject } from "../../../common/json";
import { fillSecrets, secretMark } from "../../../site/plan/secrets";
import { awkwardTexts } from "../../support/awkwardTexts";

function read(fields: JsonObject, value: string): { definition: JsonObject; codes: string[] } {
    const file = { path: "a.json", text: JSON.stringify({ id: "/a", cpus: 1, ...fields }) };
    const values = { config: () => value, hasSecret: () => true, secretMark };
    const { definitions, findings } = readDefinitions([file], values, plainMarathon);
    return { definition: definitions[0]?.definition ?? {}, codes: findings.map(({ code }) => code) };
}

function fillVariable(text: string, value: string): string {
    const { A } = read({ env: { A: text } }, value).definition["env"] as { A: string };
    return fillSecrets(A, { v: value });
}

test("passwords arrive through URLs and JSON", () => {
    for (const text of awkwardTexts(100, /%[\da-f]{2}/)) {
        const json = fillVariable(
            '{"plain": "${secret:v}", "url": "postgres://web:${secret:v}@db/shop?a=1&key=${config:v}"}',
            text,
        );
        const { plain, url } = JSON.parse(json) as { plain: string; url: string };
        const { password, host, searchParams } = new URL(url);
        expect([plain, decodeURIComponent(password), searchParams.get("key"), host]).toEqual([text, text, text, "db"]);
    }
});

test.each([
    ["${secret:v}", 'p"w\\d7', 'p"w\\d7'],
    ["x://u:${secret:v}@h", "p%40w", "x://u:p%40w@h"],
    ["x://u:${secret:v:url}@h", "p%40w", "x://u:p%2540w@h"],
    ["x://${secret:v}@h", "u:p@w", "x://u:p%40w@h"],
    ["zk://u:${secret:v}@h/a", "p#w", "zk://u:p#w@h/a"],
    ["http://${config:v}/a@b", "h:80/x", "http://h:80/x/a@b"],
    ['{"a": ${config:v}}', '["b"]', '{"a": ["b"]}'],
    ['a: "${config:v:json}"', '"', 'a: "\\""'],
])("the variable %s with %s", (text, value, expected) => {
    expect(fillVariable(text, value)).toBe(expected);
});

test("values are quoted in the fields that a shell runs, and only there", () => {
    const fields = (command: string, text: string): JsonObject => ({
        cmd: command,
        run: { cmd: command, args: ["grep", "-c", text] },
        args: ["/bin/bash", "-ec", command, text],
        healthChecks: [{ command: { value: command } }],
        containers: [{ exec: { command: { shell: command, argv: [text] } } }],
        env: { cmd: text },
    });
    expect(read(fields("a ${config:v}", "a ${config:v}"), "b;c").definition).toMatchObject(fields("a 'b;c'", "a b;c"));
});

test.each([
    ["a ${config:v}", "a -b -c", ["FILE_VALUE_WORD"]],
    ["a ${config:v:escaped}", "a '-b -c'", []],
    ['a "${config:v}"', 'a "-b -c"', []],
    ["a ${config:v:raw}", "a -b -c", []],
    ["${config:v}", "-b -c", []],
    ["a ${config:v:rwa}", "a -b -c", ["FILE_VALUE_FORMAT"]],
])("several words in the command %s", (cmd, expected, codes) => {
    expect(read({ cmd }, "-b -c")).toMatchObject({ definition: { cmd: expected }, codes });
});

test.each([
    ["", "a "],
    ["b; c", "a 'b; c'"],
    ["$(b) c", "a '$(b) c'"],
])("the value %j is split only if that cannot start a command", (value, cmd) => {
    expect(read({ cmd: "a ${config:v}" }, value)).toMatchObject({ definition: { cmd }, codes: ["FILE_VALUE_WORD"] });
});

test.each(["a '${secret:v}", `a \${config:v} ${"$(".repeat(3000)}b${")".repeat(3000)}`])(
    "a command whose quoting cannot be followed is refused: %#",
    (cmd) => expect(read({ cmd }, "b").codes).toEqual(["FILE_VALUE_SHELL"]),
);

test("a value must not end a here-document", () => {
    expect(read({ cmd: "cat <<END\n${config:v}\nEND" }, "a\nEND\nb").codes).toEqual(["FILE_VALUE_END"]);
});
