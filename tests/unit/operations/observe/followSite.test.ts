/** When a status that is read again and again opens its site anew. */
import { type OpenSite, openSite } from "../../../../operations/observe/connect";
import { FollowedSite } from "../../../../operations/observe/status/followSite";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { readStatus } from "../../../../operations/observe/status/readStatus";
import { ExcerptStack } from "../../../../stack/excerptStack";

jest.mock("../../../../operations/observe/connect", () => ({
    openSite: jest.fn(),
    connectForQuestions: () => Promise.resolve({ access: {}, renew: () => ({}) }),
}));
jest.mock("../../../../operations/observe/status/readStatus", () => ({ readStatus: jest.fn() }));
jest.mock("../../../../operations/backup/status", () => ({ createBackupReader: () => undefined }));
jest.mock("../../../../stack/declaredWork", () => ({ planDeclaredWork: () => undefined }));
jest.useFakeTimers();

const [OLD, NEW] = ["2030-01-01T10:00:00Z", "2030-01-01T11:00:00Z"];

async function follow() {
    const world = { times: [OLD, NEW], isReadable: true, isValid: true, master: "leader", openings: 0 };
    const readState = () => ({ text: "", resources: world.times.map((modified) => ({ urn: "", type: "", modified })) });
    jest.spyOn(ExcerptStack.prototype, "exportState").mockImplementation(() =>
        world.isReadable ? Promise.resolve(readState()) : Promise.reject(new Error("no backend")),
    );
    jest.mocked(openSite).mockImplementation(() => {
        if (!world.isValid) return Promise.reject(new Error("the stack file has errors"));
        world.openings++;
        return Promise.resolve(readState() as unknown as OpenSite);
    });
    jest.mocked(readStatus).mockImplementation(() =>
        Promise.resolve({
            zones: [{ hosts: [{ services: [{ what: "master", state: world.master }] }] }],
        } as unknown as SiteStatus),
    );
    const site = await FollowedSite.start(readState() as unknown as OpenSite, { stack: "test" });
    const countOpenings = async (afterMs = 61_000): Promise<number> => {
        jest.advanceTimersByTime(afterMs);
        await site.read();
        return world.openings;
    };
    return { world, countOpenings };
}

test.each([
    ["a change", [NEW, NEW]],
    ["a change from a machine whose clock is slow", [OLD, OLD]],
    ["a deletion", [NEW]],
])("once, within a minute of %s", async (_, times) => {
    const { world, countOpenings } = await follow();
    expect(await countOpenings()).toBe(0);
    world.times = times;
    expect([await countOpenings(1000), await countOpenings(), await countOpenings()]).toEqual([0, 1, 1]);
});

test("at once when the credential is refused, but not while the state cannot be read", async () => {
    const { world, countOpenings } = await follow();
    world.master = "unknown";
    await countOpenings(0);
    world.master = "leader";
    expect(await countOpenings(0)).toBe(1);
    world.isReadable = false;
    expect(await countOpenings()).toBe(1);
});

test("as soon as the stack file is valid again", async () => {
    const { world, countOpenings } = await follow();
    Object.assign(world, { times: [NEW], isValid: false });
    expect(await countOpenings()).toBe(0);
    world.isValid = true;
    expect(await countOpenings(0)).toBe(1);
});
