/** The normal form of cron expressions keeps their times. Neither side of the comparison uses the product's parser. */
import fc from "fast-check";
import { checkSchedule, isSameCron, scheduleToSend, parseCron } from "../../../../definitions/metronome";

interface Field {
    readonly min: number;
    /** Of what can be written: Sunday is 0 and 7. */
    readonly max: number;
    readonly size: number;
    readonly names?: readonly string[];
}

interface Written {
    readonly text: string;
    readonly values: readonly number[];
}

const week: Field = { min: 0, max: 7, size: 7, names: "sun MON Tue WED thu FRI SAT".split(" ") };
const fields: readonly Field[] = [
    { min: 0, max: 59, size: 60 },
    { min: 0, max: 23, size: 24 },
    { min: 1, max: 31, size: 31 },
    { min: 1, max: 12, size: 12, names: "JAN feb MAR Apr MAY JUN JUL AUG sep OCT NOV DEC".split(" ") },
    week,
];
const seed = 1;

const normalize = (cron: string): string => scheduleToSend({ id: "nightly", cron }).cron;
const sorted = (values: Iterable<number>): number[] => [...new Set(values)].sort((a, b) => a - b);

/** Goes round the field like the hand of a clock. */
function walk({ min, size }: Field, from: number, to: number, step = 1): number[] {
    const length = to - from + 1 + (to < from ? size : 0);
    const all = Array.from({ length }, (_, index) => min + ((from - min + index) % size));
    return all.filter((_, index) => index % step === 0);
}

/** A text together with the values that it was made from. */
function arbitraryField(field: Field): fc.Arbitrary<Written> {
    const { min, max, size, names } = field;
    const end = min + size - 1;
    const value = fc
        .integer({ min, max })
        .chain((n) => fc.constantFrom(`${n}`, `0${n}`, names?.[n - min] ?? `${n}`).map((text) => ({ n, text })));
    const part = fc
        .tuple(value, value, fc.integer({ min: 1, max: size }))
        .chain(([a, b, step]) =>
            fc.constantFrom<Written>(
                { text: "*", values: walk(field, min, end) },
                { text: `*/${step}`, values: walk(field, min, end, step) },
                { text: a.text, values: walk(field, a.n, a.n) },
                { text: `${a.text}/${step}`, values: walk(field, a.n, end, step) },
                { text: `${a.text}-${b.text}`, values: walk(field, a.n, b.n) },
                { text: `${a.text}-${b.text}/${step}`, values: walk(field, a.n, b.n, step) },
            ),
        );
    return fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => ({
        text: parts.map(({ text }) => text).join(","),
        values: sorted(parts.flatMap(({ values }) => values)),
    }));
}

/** Reads a part of a field, and throws for the spellings that cron-utils 9.0.0 misreads or refuses. */
function readLikeServer(part: string, field: Field, isInList: boolean): number[] {
    const [base = "", stepText] = part.split("/");
    const [from = NaN, to] = base === "*" ? [field.min, field.max] : base.split("-").map(Number);
    const step = Number(stepText ?? 1);
    const isOpen = to === undefined && stepText !== undefined;
    const wraps = to !== undefined && to < from && (field !== week || stepText !== undefined);
    const startsLate = isOpen && (field === week ? from > 0 : from - step >= field.min);
    const losesFirst = isInList && stepText !== undefined && from > field.min;
    if (wraps || losesFirst || startsLate || step >= field.size) throw new Error(`the server gets ${part} wrong`);
    return walk(field, from, to ?? (isOpen ? field.max : from), step);
}

test("the server runs the normal form at the declared times", () => {
    const property = fc.property(fc.tuple(...fields.map(arbitraryField)), (written) => {
        const cron = written.map(({ text }) => text).join(" ");
        const declared = written.map(({ values }) => values);
        const normal = normalize(cron);
        const sent = normal.split(" ").map((text) => text.split(","));
        const times = fields.map(
            (field, index) => sent[index]?.flatMap((part, _, all) => readLikeServer(part, field, all.length > 1)) ?? [],
        );
        expect(times.map(sorted)).toEqual(declared);
        expect(parseCron(cron).fields.map(({ values }) => sorted(values))).toEqual(declared);
        expect(normalize(normal)).toBe(normal);
    });
    fc.assert(property, { seed, numRuns: 1000 });
});

test("any text is either refused or keeps its times", () => {
    const pieces = [
        "*",
        "/",
        "-",
        ",",
        "#",
        "L",
        "W",
        "?",
        " ",
        "0",
        "00",
        "1",
        "7",
        "31",
        "SUN",
        "*/",
        "9".repeat(400),
    ];
    const word = fc.oneof(fc.string({ unit: fc.constantFrom(...pieces), maxLength: 4 }), fc.string({ unit: "binary" }));
    const property = fc.property(word, fc.nat(5), (text, position) => {
        const cron = ["0", "3", "*", "*", "*", ""].map((usual, index) => (index === position ? text : usual)).join(" ");
        const findings = checkSchedule({ id: "nightly", cron }, Date.UTC(2027, 0, 1));
        return findings.some(({ severity }) => severity === "refused") || isSameCron(cron, normalize(cron));
    });
    fc.assert(property, { seed, numRuns: 1000 });
});

test.each([
    ["0 3 * * 0-7", "0 3 * * 0-7"],
    ["0 3 * * 7-7", "0 3 * * 0-0"],
    ["0 3 * * 5-7/2", "0 3 * * 5-7/2"],
    ["0 3 * * FRI-SUN/2", "0 3 * * 5,0"],
    ["0 3 * * MON/2", "0 3 * * 1,3,5"],
    ["0 3 * * friL", "0 3 * * 5L,5#5"],
    ["0 3 * * 7#1", "0 3 * * 0#1"],
    ["0 22-2 * NOV-FEB *", "0 22-23,0-2 * 11-12,1-2 *"],
    ["1,5/20 * * * *", "1,5,25,45 * * * *"],
    ["*/60 20/6 * * *", "0 20 * * *"],
    ["5/15 */2 15w * *", "5/15 */2 15W * *"],
])("%j is sent as %j", (cron, normal) => {
    expect(normalize(cron)).toBe(normal);
    expect(isSameCron(cron, normal)).toBe(true);
});
