import { join } from "node:path";
import { startEngine } from "../../../stack/engine/start";
import { ExcerptStack } from "../../../stack/excerptStack";
import { startExport } from "../../../stack/headStart";
import { locateStack } from "../../../stack/stackFiles";

const mockHasEngine = jest.fn();
jest.mock("../../../stack/engine/start");
jest.mock("../../../common/importModule", () => ({ importModule: () => ({ hasEngine: mockHasEngine }) }));

const engine = jest.mocked(startEngine);
const options = { stack: "prod", cwd: join(__dirname, "../../..") };
const resources = [{ urn: "urn", type: "type" }];
const exported = { code: 0, stdout: Buffer.from(JSON.stringify({ deployment: { resources } })), stderr: "" };

beforeEach(() => {
    engine.mockReset();
    mockHasEngine.mockResolvedValue(true);
});

test("the query goes on while the engine runs, and all its reads share that run", async () => {
    const ends: (() => void)[] = [];
    engine.mockImplementation((_, { onStart }) => {
        onStart?.(undefined as never);
        return new Promise((resolve) => ends.push(() => resolve(exported)));
    });
    const state = new ExcerptStack(locateStack(options), await startExport(options));
    ends.forEach((end) => end());
    expect([await state.revealResources(), (await state.exportState())?.resources]).toEqual([resources, resources]);
    expect(engine).toHaveBeenCalledTimes(1);
});

test("without the key, the query still reads the encrypted state", async () => {
    engine.mockResolvedValueOnce({ ...exported, code: 1 }).mockResolvedValue(exported);
    const state = new ExcerptStack(locateStack(options), await startExport(options));
    expect((await state.exportState())?.resources).toEqual(resources);
    expect(engine.mock.calls.map(([args]) => args.includes("--show-secrets"))).toEqual([true, false]);
});

test.each([
    ["for a mistyped stack", "prud", true],
    ["if the engine would have to be fetched", "prod", false],
])("nothing starts %s", async (_, stack, hasEngine) => {
    mockHasEngine.mockResolvedValue(hasEngine);
    expect(await (await startExport({ ...options, stack })).exported).toBeUndefined();
    expect(engine).not.toHaveBeenCalled();
});
