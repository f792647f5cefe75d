import {
    backupName,
    findExpired,
    findFaults,
    findLatest,
    type Manifest,
    parseManifest,
    type Requirements,
} from "../../../../operations/rescue/manifest";

const now = new Date("2027-03-01T12:00:00Z");

const good: Manifest = {
    format: 1,
    cluster: "alpha",
    time: "2027-03-01T10:00:00.000Z",
    recipients: ["age1x"],
    parts: {
        zookeeper: {
            sha256: "a".repeat(64),
            bytes: 10,
            host: "m1",
            facts: { part: "zookeeper", cluster: "alpha", time: 1, zxid: "0x1", nodes: 5, top: ["marathon", "mesos"] },
        },
    },
};

const requirements: Requirements = {
    cluster: "alpha",
    maxAgeHours: 48,
    acceptOld: false,
    now,
};

const faults = (change: Partial<Manifest>, more: Partial<Requirements> = {}): string =>
    findFaults({ ...good, ...change }, ["zookeeper"], { ...requirements, ...more }).join("\n");

describe("a backup is refused", () => {
    test.each<[string, Partial<Manifest>, Partial<Requirements>, RegExp]>([
        ["of another cluster", { cluster: "beta" }, {}, /of the cluster beta, but the stack file declares alpha/],
        ["that is too old", { time: "2027-02-20T10:00:00.000Z" }, {}, /9 days old.*--accept-old/s],
        ["from the future", { time: "2027-03-02T10:00:00.000Z" }, {}, /future/],
        ["without the part", { parts: {} }, {}, /no zookeeper part/],
    ])("%s", (_, change, more, why) => expect(faults(change, more)).toMatch(why));

    test("with all its faults at once", () => {
        expect(faults({ cluster: "beta", time: "2027-02-20T10:00:00.000Z" }).split("\n")).toHaveLength(2);
    });
});

test("a valid backup is accepted, an old one with --accept-old", () => {
    expect(faults({})).toBe("");
    expect(faults({ time: "2027-02-20T10:00:00.000Z" }, { acceptOld: true })).toBe("");
});

test.each<[string, string, RegExp]>([
    ["half a file", '{"format": 1, "clus', /not valid JSON/],
    ["a later format", JSON.stringify({ ...good, format: 2 }), /format/],
    ["no checksum", JSON.stringify({ ...good, parts: { pulumi: { bytes: 1 } } }), /parts\.pulumi/],
])("%s is not a manifest", (_, text, why) => expect(() => parseManifest(text, "m.json")).toThrow(why));

test("a manifest can be written and read again", () => {
    expect(parseManifest(JSON.stringify(good), "m.json")).toEqual(good);
});

describe("rotation", () => {
    const at = (day: number): string => backupName("alpha", new Date(Date.UTC(2027, 0, day)));
    const names = [
        at(3),
        at(1),
        at(2),
        backupName("alpha-two", new Date(0)),
        ".alpha-20270101T000000Z.new",
        "notes.txt",
    ];

    test("removes the oldest backups of the cluster, and nothing else", () => {
        expect(findExpired(names, "alpha", 2)).toEqual([at(1)]);
        expect(findExpired(names, "alpha", 3)).toEqual([]);
        expect(findExpired(names, "two", 0)).toEqual([]);
    });

    test("the latest backup has the latest time", () => {
        expect(findLatest(names, "alpha", "pulumi")).toBe(at(3));
        expect(findLatest(names, "beta", "pulumi")).toBeUndefined();
    });

    test("backups by hosts have one part each, and only hosts remove them", () => {
        const all = [...names, `${at(4)}-registry`, `${at(2)}-zookeeper`, `${at(9)}-else`];
        expect(findLatest(all, "alpha", "registry")).toBe(`${at(4)}-registry`);
        expect(findLatest(all, "alpha", "zookeeper")).toBe(at(3));
        expect(findLatest(all, "alpha", "pulumi")).toBe(at(3));
        expect(findExpired(all, "alpha", 3)).toEqual([]);
    });
});
