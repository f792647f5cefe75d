import fc from "fast-check";
import { readPlainJson } from "../../../common/source/plainJson";
import { YamlReader } from "../../../common/source/yamlReader";
import { countRuns } from "../../support/searches";

const texts = ["ls", "a b", "$ ls", "```", "a &amp;&amp; b", "“a”", "a\u00A0b", "a\nb", "a\r\n", "# a", "<<", "", "1"];
const written = fc.oneof(
    fc.constantFrom(...texts).map((text) => JSON.stringify(text)),
    fc.constantFrom(
        '"\\u00a0"',
        '"\\u0020"',
        '"\\/"',
        "1",
        "1.10",
        "1e3",
        "-0",
        "12345678901234567890",
        "null",
        "true",
    ),
);
const name = fc.constantFrom('"cmd"', '"id"', '"i d"', '"args"', '"<<"', '"1"', '"0"', '"__proto__"', '"\\u0069d"');
const comma = fc.constantFrom(",", ", ", ",\n  ", ",\n\t");
const { map } = fc.letrec<{ value: string; map: string; list: string }>((tie) => ({
    value: fc.oneof({ maxDepth: 2 }, written, tie("map"), tie("list")),
    list: fc.tuple(fc.array(tie("value"), { maxLength: 2 }), comma).map(([items, gap]) => `[${items.join(gap)}]`),
    map: fc
        .tuple(fc.array(fc.tuple(name, tie("value")), { maxLength: 3 }), comma)
        .map(([entries, gap]) => `{${entries.map((entry) => entry.join(": ")).join(gap)}}`),
}));

test("whatever it reads, the YAML reader reads in the same way and without a remark", () => {
    fc.assert(
        fc.property(map, (text) => {
            const value = readPlainJson(text);
            fc.pre(value !== undefined);
            const reader = new YamlReader(text);
            expect(reader.parse().map((document) => reader.readDocument(document))).toEqual([value]);
            expect([...reader.faults, ...reader.slips]).toEqual([]);
        }),
        { numRuns: countRuns(500, 50_000), seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) },
    );
});

test("it reads an ordinary app", () => {
    const app = { id: "/web", cmd: 'exec serve "$PORT0" && echo done', cpus: 0.5, env: { A: "b" } };
    expect(readPlainJson(JSON.stringify(app, null, 2))).toEqual(app);
});
