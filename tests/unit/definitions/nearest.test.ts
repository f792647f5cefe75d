import { editDistance, findNearest } from "../../../common/nearest";

test.each([
    ["", "abc", 3],
    ["kitten", "sitting", 3],
    ["quorum", "quorum", 0],
])("the distance between %j and %j is %i", (a, b, distance) => {
    expect(editDistance(a, b)).toBe(distance);
});

test.each([
    ["quorom", "quorum"],
    ["Members", "members"],
    ["bm12", "bm1"],
    ["completely-else", undefined],
    ["x", undefined],
])("the nearest name to %s is %s", (name, expected) => {
    expect(findNearest(name, ["members", "quorum", "bm1"])).toBe(expected);
});
