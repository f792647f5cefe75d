/** Values of a stack file that YAML 1.2 and the engine read differently. `tests/engine/stackReader.test.ts` asks the engine itself. */

export const readSamples: readonly (readonly [written: string, value: unknown])[] = [
    ["[012, 0120000, -012, 089, 0_8, -0]", [10, 40960, -10, 89, 8, 0]],
    ["[1_000, 0X1f, -0x1f, 0b11, 0o17, 1e3, 1., .5_0, +1]", [1000, 31, -31, 3, 15, 1000, 1, 0.5, 1]],
    ["[1:30, yes, off, 1e999, ._5, 0b2, '012']", ["1:30", "yes", "off", "1e999", "._5", "0b2", "012"]],
    ["[True, ~]", [true, null]],
    ["[2027-01-31, 2027-1-3T2:0:0Z]", ["2027-01-31 00:00:00 +0000 UTC", "2027-01-03 02:00:00 +0000 UTC"]],
    ["2027-01-31T22:00:00.50+01:15", "2027-01-31 22:00:00.5 +0115 +0115"],
    ["[2027-02-30, 2027-01-31T22:00:00]", ["2027-02-30", "2027-01-31T22:00:00"]],
    ["{013: a, 1.10: b}", { 11: "a", 1.1: "b" }],
    ['[!!str 012, !!int "012", !other 12, !!binary aGk=]', ["012", 10, "12", "hi"]],
    ["{y: 3, <<: [{x: 1, y: 1}, {x: 2, z: 2}]}", { x: 1, y: 3, z: 2 }],
    ['{"<<": {x: 1}}', { x: 1 }],
    ['"x"#comment', "x"],
    ["|\n      a\n      \tb", "a\n\tb\n"],
    ["[a,\n      \tb]", ["a", "b"]],
    [`[&a {b: 1}${", *a".repeat(200)}]`, Array(201).fill({ b: 1 })],
];

export const refusedSamples: readonly string[] = [
    ".inf",
    "[http://x/y?z=1]",
    "[::1]",
    "&a.b 1",
    "&a [*a]",
    '"\\/"',
    '{1: a, "1": b}',
    "{<<: {a: 1}, <<: {b: 1}}",
    "{{ name }}",
    "x # \u001b",
    "x\n\t# comment",
];

/** A stack file whose site is the list of these values. The first one is in line 3. */
export const sampleStack = (values: readonly string[]): string =>
    `config:\n  pulumi-mesos:site:\n${values.map((value) => `    - ${value}\n`).join("")}`;
