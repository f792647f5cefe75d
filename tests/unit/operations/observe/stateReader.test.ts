import { followState } from "../../../../operations/observe/status/stateReader";

describe("what a watching status derives from the state", () => {
    const [OLD, NEW] = ["2030-01-01T10:00:00Z", "2030-01-01T11:00:00Z"];

    async function follow() {
        const world: { times: string[] | undefined; isBroken: boolean } = { times: [OLD, NEW], isBroken: false };
        const readState = () => Promise.resolve(world.times?.map((modified) => ({ urn: "", type: "", modified })));
        let count = 0;
        const renew = await followState({ readState, count }, () =>
            world.isBroken
                ? Promise.reject(new Error("the stack file has errors"))
                : Promise.resolve({ readState, count: ++count }),
        );
        return { world, countOpenings: async (isOutdated = false) => (await renew(isOutdated)).count };
    }

    test.each([
        ["a change", [NEW, NEW]],
        ["a change from a machine whose clock is slow", [OLD, OLD]],
        ["a deletion", [NEW]],
    ])("is renewed once after %s", async (_, times) => {
        const { world, countOpenings } = await follow();
        expect(await countOpenings()).toBe(0);
        world.times = times;
        expect([await countOpenings(), await countOpenings()]).toEqual([1, 1]);
    });

    test("is renewed on request, and kept while the state cannot be read", async () => {
        const { world, countOpenings } = await follow();
        expect(await countOpenings(true)).toBe(1);
        world.times = undefined;
        expect(await countOpenings()).toBe(1);
    });

    test("is kept until the stack file is valid again", async () => {
        const { world, countOpenings } = await follow();
        Object.assign(world, { times: [NEW], isBroken: true });
        expect(await countOpenings()).toBe(0);
        world.isBroken = false;
        expect(await countOpenings()).toBe(1);
    });
});
