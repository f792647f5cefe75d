import { findNearest } from "../../../common/nearest";

test.each([
    ["quorom", "quorum"],
    ["Members", "members"],
    ["bm12", "bm1"],
    ["completely-else", undefined],
    ["x", undefined],
])("the nearest name to %s is %s", (name, expected) => {
    expect(findNearest(name, ["members", "quorum", "bm1"])).toBe(expected);
});
