import { expandRange } from "../../../site/hostRanges";

const texts = (range: string) => expandRange(range).items.map(({ text }) => text);

test.each([
    ["bm1", ["bm1"]],
    ["bm[1-3]", ["bm1", "bm2", "bm3"]],
    ["alibuild[08-11]", ["alibuild08", "alibuild09", "alibuild10", "alibuild11"]],
    ["10.1.2.[101-103]", ["10.1.2.101", "10.1.2.102", "10.1.2.103"]],
    ["a[1,3-4]z", ["a1z", "a3z", "a4z"]],
    ["n[7]", ["n7"]],
])("%s stands for %j", (range, expected) => {
    expect(texts(range)).toEqual(expected);
});

test("offsets include gaps, so that hosts and addresses match", () => {
    const { items, span } = expandRange("a[02,06-07]");
    expect(items.map(({ offset }) => offset)).toEqual([0, 4, 5]);
    expect(span).toBe(6);
});

test.each([
    ["bm[1-3", "brackets must be closed and may be used once"],
    ["bm[1][2]", "brackets must be closed and may be used once"],
    ["bm[]", '"" must be a number, or two numbers joined by a dash'],
    ["bm[a-c]", '"a-c" must be a number, or two numbers joined by a dash'],
    ["bm[3-1]", "numbers must ascend"],
    ["bm[1-3,2]", "numbers must ascend"],
    ["bm[1-999999]", "a range may have at most 100000 hosts"],
])("refuses %s", (range, fault) => {
    expect(expandRange(range)).toEqual({ items: [], span: 0, fault });
});

test.each([
    ["w[20260101120000001-20260101120000006]", "too long"],
    ["w[9007199254740992]", "too long"],
    [`w[${"9".repeat(400)}]`, "too long"],
    ["w[1-60000,60001-120000]", "at most 100000 hosts"],
])("a range that cannot be counted is refused: %#", (text, fault) => {
    expect(expandRange(text).fault).toContain(fault);
});
