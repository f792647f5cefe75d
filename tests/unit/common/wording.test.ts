import { formatCount, formatNames, summarizeNames, toGiB } from "../../../common/wording";

test.each([
    [["w3", "w1", "w2"], "w[1-3]"],
    [["w2", "w1"], "w1, w2"],
    [["bm1", "bm4"], "bm1, bm4"],
    [["alientest07", "alientest02", "alientest06", "alissandra01"], "alientest[02,06-07], alissandra01"],
    [["w8", "w9", "w10"], "w[8-10]"],
    [["w08", "w09", "w10"], "w[08-10]"],
    [["w9", "w09", "w10"], "w9, w09, w10"],
    [["n1-data", "n2-data", "n3-data", "n3-port"], "n[1-3]-data, n3-port"],
    [["keystone", "keystone"], "keystone"],
    [["10.0.0.1", "10.0.0.2", "10.0.0.3"], "10.0.0.[1-3]"],
    [[], ""],
])("%j is %s", (names, text) => {
    expect(formatNames(names)).toBe(text);
});

test("long lists of names have a count", () => {
    expect(summarizeNames(["w2", "w1"])).toBe("w1, w2");
    expect(summarizeNames(["w1", "w2", "w3", "w4"])).toBe("4 hosts: w[1-4]");
});

test("counts and sizes", () => {
    expect([formatCount(1, "agent"), formatCount(2, "agent")]).toEqual(["1 agent", "2 agents"]);
    expect(toGiB(1536)).toBe(1.5);
});
