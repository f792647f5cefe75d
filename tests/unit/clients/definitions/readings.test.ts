/** References without a format are read as in the deployed definition. */
import fc from "fast-check";
import { readDefinitions } from "../../../../clients/definitions/files";
import { plainMarathon } from "../../../../clients/marathon/definitions";
import { asString, type JsonObject } from "../../../../common/json";
import { fillSecrets, secretMark } from "../../../../site/plan/secrets";

function read(document: JsonObject, stack: Record<string, string>, definitions: Record<string, JsonObject>) {
    const config = (name: string): string | undefined => stack[name];
    const deployed = { definition: (id: string) => definitions[id], secret: config };
    const file = { path: "a.json", text: JSON.stringify(document) };
    return readDefinitions([file], { config, hasSecret: () => true, secretMark, deployed }, plainMarathon);
}

function fillCommand(cmd: string, stack: Record<string, string>, deployed?: string): string {
    const { definitions } = read({ id: "a", cmd }, stack, deployed === undefined ? {} : { "/a": { cmd: deployed } });
    return fillSecrets(asString(definitions[0]?.definition["cmd"]), stack);
}

test("a command that was deployed raw or escaped stays as it is", () => {
    const value = fc.string({
        unit: fc.constantFrom("a", "-x", " ", "'", '"', "$", "\\", ";", "@", "*", "/"),
        maxLength: 5,
    });
    const place = fc.constantFrom(" %", "%", ' "%"', " '%'", " --a=%", " db://u:%@h", " $(b %)", " \\%");
    const slot = fc.record({ value, place, kind: fc.constantFrom("config", "secret") });
    const property = fc.property(
        fc.array(slot, { minLength: 1, maxLength: 4 }),
        fc.constantFrom(":raw", ":escaped"),
        (slots, format) => {
            const stack = Object.fromEntries(slots.map((one, index) => [`v${index}`, one.value]));
            const write = (suffix: string): string =>
                `run${slots.map((one, index) => one.place.replace("%", `\${${one.kind}:v${index}${suffix}}`)).join("")}`;
            const deployed = fillCommand(write(format), stack);
            expect(fillCommand(write(""), stack, deployed)).toBe(deployed);
        },
    );
    fc.assert(property, { seed: 1, numRuns: 1000 });
});

test.each([
    ["a new app", "java ${config:v} a.jar", "-a -b", undefined, "java -a -b a.jar"],
    ["a new app", "java ${config:v} a.jar", "", undefined, "java  a.jar"],
    ["a new app", "java ${config:v} a.jar", "a; b", undefined, "java 'a; b' a.jar"],
    ["a new value", "java ${config:v} a.jar", "-c -d", "java -a -b a.jar", "java -c -d a.jar"],
    ["a new value", "say ${config:v}", "b c", "say 'a b c d'", "say 'b c'"],
    ["a new value", 'say "${config:v}"', "$PORT1", 'say "$PORT0"', 'say "$PORT1"'],
    ["a new value", "say ${config:v}", "a; b", "say a b", "say 'a; b'"],
    ["a new secret", "say ${secret:v}", "c d", "say a b", "say 'c d'"],
    ["an edited command", "say ${config:v} twice", "a b", "say 'a b' once", "say 'a b' twice"],
    ["an edited command", "say ${config:v} twice", "a|b", "say a|b once", "say a|b twice"],
    ["a new value and command", "say ${config:v} twice", "c d", "say 'a b' once", "say 'c d' twice"],
    ["new quotation marks", 'say "${config:v}"', "$a b", "say $a b", 'say "\\$a b"'],
    ["a format", "say ${config:v:escaped}", "a b", "say a b", "say 'a b'"],
    ["a format", "say ${config:v:raw}", "a b", "say 'a b'", "say a b"],
])("%s: %s with %j, deployed as %j", (_what, cmd, v, deployed, expected) => {
    expect(fillCommand(cmd, { v }, deployed)).toBe(expected);
});

test.each<[string, JsonObject, JsonObject]>([
    [
        "/g/test",
        { id: "g", apps: [{ id: "${config:id}", uris: ["x://u:${secret:v}@h"] }] },
        { fetch: [{ uri: "x://u:p@w@h" }] },
    ],
    ["j", { id: "j", run: { env: { A: "x://u:${secret:v}@h" } } }, { run: { env: { A: "x://u:p@w@h" } } }],
])("the warning about %s names the explicit spelling, but not the secret", (id, document, deployed) => {
    const { findings } = read(document, { id: "test", v: "p@w" }, { [id]: deployed });
    expect(findings).toMatchObject([{ code: "FILE_VALUE_RAW", severity: "warning" }]);
    expect(findings[0]?.fix).toContain("${secret:v:raw}");
    expect(JSON.stringify(findings)).not.toContain("p@w");
});
