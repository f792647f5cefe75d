/** Which snapshot goes where. */
import fc from "fast-check";
import { factsFromFlags, normalizeApp } from "../../../../definitions/marathon";
import type { Resource } from "../../../../clients/scheduler";
import { matchDirectories, selectDataSets, selectSnapshots } from "../../../../operations/rescue/data/choose";
import type { Snapshot } from "../../../../operations/rescue/data/hostData";
import { planVolumes, type VolumeQuestion } from "../../../../operations/restore/data/planVolumes";
import type { LiveAgent } from "../../../../operations/restore/data/volumeKeeper";

const snapshot = (source: string, time: string, instance = ""): Snapshot => ({
    id: time.replace(/\D/g, ""),
    timeMs: Date.parse(time),
    host: "a0",
    source,
    tags: { instance },
});

test.each([
    [undefined, "2027-01-03"],
    ["2027-01-02", "2027-01-02"],
    ["2027-01-02T02:29", "2027-01-01"],
    ["2027-01-02T02:30:00Z", "2027-01-02"],
    ["20270101", "2027-01-01"],
])("--at %s takes the snapshot of %s", (at, day) => {
    const all = [3, 2, 1].map((n) => snapshot("a0", `2027-01-0${n}T02:30:00.5Z`));
    expect(selectSnapshots(all, at)).toEqual([snapshot("a0", `${day}T02:30:00.5Z`)]);
    for (const none of ["2026-12-31", "deadbeef"]) expect(() => selectSnapshots(all, none)).toThrow("no such snapshot");
});

test("an id chooses its own snapshot among those of one time, and must name only one", () => {
    const all = ["abcdef012", "abcdef013"].map((id) => ({ ...snapshot("a0", "2027-01-01"), id }));
    expect(selectSnapshots(all, "abcdef013")).toEqual([all[1]]);
    expect(() => selectSnapshots(all, "abcdef01")).toThrow("give one of abcdef012, abcdef013");
});

test.each(["2027-02-31", "2027-01-01T24:00"])("--at %s is no time", (at) => {
    const site = { backup: { data: { db: { path: "/db", hosts: ["a0"] } } }, pools: {} } as never;
    expect(() => selectDataSets({ site }, { name: "db", at })).toThrow("give a time in UTC");
});

test("a renamed host takes over a directory that no declared host has", () => {
    const latest = ["kept", "old10", "old9", "ancient"].map((host) => snapshot(host, "2027-01-01"));
    const matches = matchDirectories(["new2", "kept", "new1"], latest);
    expect([...matches].map(([host, found]) => `${host} ${found?.source}`)).toEqual([
        "new2 old10",
        "kept kept",
        "new1 old9",
    ]);
});

const NAMES = ["data", "wal"];
const scalar = (name: string, value: number): Resource => ({ name, type: "SCALAR", scalar: { value } });

function agent(host: string): LiveAgent {
    const free: Resource[] = [
        ...[scalar("cpus", 4), scalar("mem", 1024), scalar("disk", 100)],
        { ...scalar("disk", 500), disk: { source: { type: "MOUNT", mount: { root: "/mnt/wal" } } } },
        { name: "ports", type: "RANGES", ranges: { range: [{ begin: 31000, end: 31009 }] } },
    ];
    const description = { id: host, hostname: host, attributes: {} };
    const capacity = { ...description, pool: "p", role: "*", ports: [], cpus: 4, memMiB: 1024, diskMiB: 100, gpus: 0 };
    return { host, workDir: "/work", capacity, description, free, leftovers: [] };
}

const FATES = ["intact", "replaced", "lost", "silent"] as const;

/** Instance N had its volumes on the agent aN. */
function ask(fates: readonly (typeof FATES)[number][]): { question: VolumeQuestion; latest: Snapshot[] } {
    const volumes = NAMES.map((name) => ({
        containerPath: name,
        mode: "RW",
        persistent: { size: 10, type: name === "wal" ? "mount" : "root" },
    }));
    const app = {
        id: "/db",
        cmd: "x",
        role: "a/b",
        instances: fates.length,
        constraints: [["hostname", "UNIQUE"]],
        container: { type: "MESOS", volumes },
    };
    const all = fates.map((fate, n) => {
        const reservation = { id: `i${n}`, volumeIds: NAMES.map((name) => `db#${name}#${n}`) };
        const own = reservation.volumeIds.map((id) => ({ id, role: "a/b", sizeMiB: 10, labels: {} }));
        return {
            fate,
            id: reservation.id,
            role: "a/b",
            agent: agent(`a${n}`).description,
            tasks: [],
            reservation,
            volumes: own,
            version: "",
            goal: "Running" as const,
        };
    });
    const found = all.filter(({ fate }) => fate === "intact" || fate === "replaced");
    const agents = all.filter(({ fate }) => fate !== "silent").map((one) => agent(one.agent.hostname));
    const question = {
        definition: normalizeApp(app, factsFromFlags({})),
        request: { name: "db", replace: `db@a${fates.indexOf("replaced")}` },
        agents,
        found,
        givenUp: [],
        hosts: agents.map(({ host }) => host),
        waiting: all.filter(({ fate }) => fate === "silent"),
        used: all.map(({ reservation }) => reservation.volumeIds),
        places: found.flatMap((one) =>
            one.volumes.map(({ id }) => ({
                host: one.agent.hostname,
                source: id,
                path: id,
                hasData: true,
                isKnown: true,
            })),
        ),
    };
    const saved = all.flatMap((one) => one.volumes.map(({ id }) => snapshot(id, "2027-01-01", one.id)));
    return { question, latest: [snapshot("db#data#stopped", "2027-01-02", "stopped"), ...saved] };
}

test("each lost instance gets its own volumes back on a free agent, and only consent touches another", () => {
    const property = fc.property(fc.array(fc.constantFrom(...FATES), { minLength: 1, maxLength: 5 }), (fates) => {
        const { question, latest } = ask(fates);
        const { created, filled } = planVolumes(question, latest);
        const lost = fates.flatMap((fate, n) => (fate === "lost" ? n : []));
        expect(created.map(({ room }) => room.agent.host).sort()).toEqual(lost.map((n) => `a${n}`));
        expect(
            created.map(({ transfers }) => transfers.map((one) => [one.snapshot.source, one.path, one.existing])),
        ).toEqual(
            lost.map((n) => [
                [`db#data#${n}`, `/work/volumes/roles/a b/db#data#${n}`, "keep"],
                [`db#wal#${n}`, "/mnt/wal", "refuse"],
            ]),
        );
        const allowed = question.used[fates.indexOf("replaced")] ?? [];
        expect(filled.map((one) => [one.snapshot.source, one.path])).toEqual(allowed.map((id) => [id, id]));
    });
    fc.assert(property, { seed: 1 });
});

test("without room, the refusal has each agent's reason", () => {
    const { question, latest } = ask(["intact", "lost"]);
    const agents = question.agents.map((one) => ({ ...one, free: one.free.slice(1) }));
    expect(() => planVolumes({ ...question, agents }, latest)).toThrow(
        "a0 does not meet hostname UNIQUE; a1 lacks cpus",
    );
});
