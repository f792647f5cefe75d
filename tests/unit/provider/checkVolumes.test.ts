/** Finding the volumes that a run would lose, while masters and agents may be down. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Agent } from "../../../clients/mesos/client";
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { checkVolumes, type CheckVolumesResult } from "../../../provider/functions/checkVolumes";
import { isEmptyApp, allowsRemoval, setVerdict } from "../../../provider/gate/consent";
import { readVolumeAccess } from "../../../provider/volumes/access";
import type { VolumeSources } from "../../../provider/volumes/inventory";
import type { Properties } from "../../../provider/wire";
import { listExpectedVolumes, readVolumeUse } from "../../../site/change/volumes/volumeUse";
import type { VolumeScope } from "../../../site/change/volumes/risks";
import { checkDestroy } from "../../../stack/deploy/destroyCheck";
import { agentService, hostConfig, masterService } from "../../fakes/host";
import { appWithVolume, marathonVolumeId, resourcesWithVolume, volumeResource } from "../../fakes/volumes";
import { changed } from "../site/sites";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos volumes-"));
const VOLUME = "/shop/db: data, 10 MiB, on a1";
const held = resourcesWithVolume("/shop/db");

const record = (type: string, inputs: object) => ({
    urn: `urn:pulumi:s::p::pulumi-mesos:mesos:Part$mesos:index:${type}::name`,
    type: `mesos:index:${type}`,
    inputs: { ...inputs, cluster: "small", confirmed: true },
});

const state = [
    record("HostConfig", hostConfig("m1", masterService)),
    ...["a1", "a2"].map((hostname) =>
        record("HostConfig", hostConfig(hostname, { ...agentService, hostname, workDir: join(folder, hostname) })),
    ),
    record("MarathonApp", { definition: { ...appWithVolume("/shop/db"), role: "services", instances: 0 } }),
];

/** @param listed resources by agent; undefined while no master leads */
const sourcesOf = (listed: Record<string, JsonObject[]> | undefined, down: readonly string[] = []): VolumeSources => ({
    listAgents: () =>
        listed === undefined
            ? Promise.reject(new Error("no Mesos master leads"))
            : Promise.resolve(
                  Object.entries(listed).map(([hostname, resources]) => ({ hostname, resources }) as unknown as Agent),
              ),
    ssh: {
        runCommand: (host, _connection, command, { stdin: input }) =>
            down.includes(host)
                ? Promise.reject(new Error(`cannot reach ${host}`))
                : Promise.resolve(execFileSync(command, { input, encoding: "utf8" })),
    },
});

async function findVolumes(sources: VolumeSources, scope: VolumeScope, consents: string[] = []): Promise<string[]> {
    const expected = listExpectedVolumes(readVolumeUse(state));
    const args = { consents, risks: [{ cause: "", scope }], expected, access: readVolumeAccess(state) };
    const { losses = [] }: CheckVolumesResult = await checkVolumes(sources)(args as unknown as Properties);
    return losses.flatMap(({ volumes }) => volumes);
}

beforeAll(
    () =>
        void mkdirSync(join(folder, "a1/volumes/roles/services", marathonVolumeId("/shop/db"), "tables"), {
            recursive: true,
        }),
);
afterEach(() => setVerdict(undefined));
afterAll(() => rmSync(folder, { recursive: true }));

test("the masters report the volumes of suspended apps and of other frameworks", async () => {
    const sources = sourcesOf({ a1: [...held, volumeResource("kafka-0", "kafka", "logs")], a2: [] }, ["a1", "a2"]);
    expect(await findVolumes(sources, { hostname: "a1" })).toEqual([
        VOLUME,
        "volume kafka-0 of role logs: data, 10 MiB, on a1",
    ]);
    expect(await findVolumes(sources, { app: "/shop/db" })).toEqual([VOLUME]);
    expect(await findVolumes(sources, { hostname: "a2" })).toEqual([]);
});

test.each([
    ["the masters are down", undefined],
    ["the agents are not registered", {}],
])("the disks are read when %s", async (_, listed) => {
    expect(await findVolumes(sourcesOf(listed), { hostname: "a1" })).toEqual([VOLUME]);
    expect(await findVolumes(sourcesOf(listed), { principal: "marathon", isOfMarathon: true })).toEqual([VOLUME]);
    expect(await findVolumes(sourcesOf(listed), { hostname: "a2" })).toEqual([]);
});

test("a host that is down may have the declared volumes that are found nowhere else", async () => {
    expect(await findVolumes(sourcesOf({ a2: [] }, ["a1"]), { hostname: "a1" })).toEqual([
        "/shop/db: data, 10 MiB (declared; a1 could not be checked)",
    ]);
    expect(await findVolumes(sourcesOf({ a1: held }, ["a2"]), { hostname: "a2" })).toEqual([]);
});

test("an app is known to have no volumes only when all agents were checked", async () => {
    expect(await findVolumes(sourcesOf({ a2: [] }, ["a1"]), { app: "/shop/db" })).toHaveLength(1);
    expect(isEmptyApp("/shop/db", "small")).toBe(false);
    expect(await findVolumes(sourcesOf({ a1: [], a2: [] }), { app: "/shop/db" })).toEqual([]);
    expect(isEmptyApp("/shop/db", "small")).toBe(true);
});

test("deletions follow this run's consents, not the last one's", async () => {
    await findVolumes(sourcesOf({}), { hostname: "a2" }, ["small:volumes:a2"]);
    expect(allowsRemoval({ cluster: "small" }, "volumes", "a2")).toBe(true);
    await findVolumes(sourcesOf({}), { hostname: "a2" });
    expect(allowsRemoval({ cluster: "small" }, "volumes", "a2")).toBe(false);
});

describe("destroy", () => {
    beforeEach(() => jest.spyOn(process.stderr, "write").mockReturnValue(true));
    afterEach(() => jest.restoreAllMocks());

    /** @param confirm null if a program declares the site */
    function destroy(
        resources: JsonObject[],
        confirm?: string | null,
        recorded: readonly RecordedResource[] = state,
        fields = {},
    ) {
        const file = join(folder, "Pulumi.s.yaml");
        const engine = { revealResources: () => Promise.resolve(recorded) };
        const config = confirm === null ? {} : { "pulumi-mesos:site": changed({ confirm, ...fields }) };
        writeFileSync(file, JSON.stringify({ config }));
        return checkDestroy(engine, { stack: "s", folder, file }, sourcesOf({ a1: resources, a2: [] }));
    }

    test("is refused when the state cannot be read", async () => {
        const engine = { revealResources: () => Promise.reject(new Error("timed out")) };
        await expect(checkDestroy(engine, { stack: "s", folder, file: "" })).rejects.toThrow(
            /cannot be read.*timed out/s,
        );
    });

    test.each(["passphrase must be set with", "no stack named s"])(
        "leaves it to the engine to say %j",
        async (message) => {
            const engine = { revealResources: () => Promise.reject(new Error(message)) };
            await expect(checkDestroy(engine, { stack: "s", folder, file: "" })).resolves.toBeUndefined();
        },
    );

    test("is refused when only the last run was confirmed", async () => {
        await expect(destroy(held)).rejects.toThrow(
            `because the stack is destroyed:\n    - ${VOLUME}\n  nothing was changed\n  fix: `,
        );
    });

    const ALL = "small:volumes:a1, small:volumes:a2, small:volumes:/shop/db";

    test("needs the consents of all owners, and names what is lost", async () => {
        const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
        await expect(destroy(held, "small:volumes:a1")).rejects.toThrow("small:volumes:/shop/db");
        await destroy(held, ALL);
        expect(write).toHaveBeenCalledWith(expect.stringContaining(VOLUME));
    });

    test("of a program's site takes the consents from the variable", async () => {
        const foreign = { urn: "other", type: "other:index:Thing", inputs: { cluster: "other" } };
        const bare = { urn: "app", type: "mesos:index:MarathonApp", inputs: {} };
        await expect(destroy(held, null)).rejects.toThrow(VOLUME);
        giveConsents(ALL);
        await expect(destroy(held, null, [foreign, bare, ...state])).resolves.toBeUndefined();
    });

    describe("of a rehearsal", () => {
        const mark = { urn: "urn:pulumi:s::p::Secret::rehearsal", type: "mesos:index:GeneratedSecret", inputs: {} };
        const rehearsal = { rehearsal: { apps: [] } };

        test.each([undefined, null])("brings its own consents (%#)", async (confirm) => {
            const consents = await destroy(held, confirm, [mark, ...state], rehearsal);
            expect(consents).toEqual(expect.arrayContaining(["small:volumes:a1", "small:volumes:/shop/db"]));
            await expect(destroy(held, consents?.join())).resolves.toBeUndefined();
        });

        test("is refused if only the state or only the stack file says that it is one", async () => {
            await expect(destroy(held, undefined, [mark, ...state])).rejects.toThrow(VOLUME);
            await expect(destroy(held, undefined, state, rehearsal)).rejects.toThrow(VOLUME);
        });
    });

    test("says if the engine would refuse it too", async () => {
        const guarded = state.map((one) => ({ ...one, protect: true }));
        await expect(destroy(held, undefined, guarded)).rejects.toThrow("the state still protects");
    });

    test("needs no consent without volumes", async () => {
        await expect(destroy([], undefined, state.slice(0, -1))).resolves.toBeUndefined();
        await expect(destroy([], undefined, state.slice(0, 1))).resolves.toBeUndefined();
    });

    test("asks for a declared volume that was not found, because the app's own step would", async () => {
        await expect(destroy([])).rejects.toThrow("/shop/db: data, 10 MiB (declared");
    });
});

test("a confirmation for one site of a program does not hold for another", () => {
    setVerdict({ consents: ["test:volumes:a1"], emptyApps: ["/db"] }, "test");
    setVerdict({ emptyApps: [] }, "production");
    expect(allowsRemoval({ cluster: "test" }, "volumes", "a1")).toBe(true);
    expect(allowsRemoval({ cluster: "production" }, "volumes", "a1")).toBe(false);
    expect([isEmptyApp("/db", "test"), isEmptyApp("/db", "production")]).toEqual([true, false]);
});
