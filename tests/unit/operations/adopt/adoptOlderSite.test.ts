/** A site that version 1.2 has deployed has no tokens on its hosts, and may have no certificates. */
import { join } from "node:path";
import { checkAdoption } from "../../../../operations/adopt/adopt";
import { readHostSecrets } from "../../../../operations/rescue/hostSecrets";
import type { RescueContext } from "../../../../operations/rescue/site";
import { loadStack } from "../../../../site/load";
import { changed, planOf, type Tree } from "../../site/sites";

jest.mock("../../../../operations/rescue/hostSecrets", () => ({
    ...jest.requireActual<object>("../../../../operations/rescue/hostSecrets"),
    readHostSecrets: jest.fn(),
}));

test.each(["builds", "workloads"])(
    "the site %s is adopted without them, unless a host does not answer",
    async (file) => {
        const plan = planOf(loadStack(join(__dirname, `../../../sites/Pulumi.${file}.yaml`)).config as Tree);
        const older = plan.secrets.filter(({ name }) => !/^(builds|campaign)-.*-token$/.test(name));
        const found = new Map(older.map(({ name }) => [name, [{ value: "v", host: "mesos1", service: "any" }]]));
        const progress = { log: jest.fn(), runStep: (_: string, step: () => unknown) => step() };
        const stack = { exportState: jest.fn(), readConfigSecret: jest.fn() };
        const adopt = (...errors: string[]): Promise<void> => {
            jest.mocked(readHostSecrets).mockResolvedValue({ found, errors });
            return checkAdoption(
                [{ site: { plan, site: {}, stack: "prod" }, stack, progress } as unknown as RescueContext],
                [],
            );
        };
        await adopt();
        expect(progress.log).toHaveBeenCalledWith(expect.stringContaining(`save ${older.length} secrets`));
        await expect(adopt("store1: no answer")).rejects.toThrow("-token: on no host");
    },
);

test("servers that run in plain text are adopted only once the stack file says so", async () => {
    const adopt = (changes: Tree, ...keys: string[]): Promise<void> => {
        const plan = planOf(changed(changes));
        const names = [...plan.secrets.map(({ name }) => name), ...keys];
        const found = new Map(names.map((name) => [name, [{ value: "v", host: "bm1", service: "mesos-master" }]]));
        jest.mocked(readHostSecrets).mockResolvedValue({ found, errors: [] });
        const progress = { log: jest.fn(), runStep: (_: string, step: () => unknown) => step() };
        const context = { site: { plan, site: {}, stack: "prod" }, stack: { exportState: jest.fn() }, progress };
        return checkAdoption([context as unknown as RescueContext], []);
    };
    await expect(adopt({})).rejects.toThrow(/certificate for zookeeper, masters\n.*`tls: false`/);
    await expect(adopt({}, "key-zookeeper-bm2")).rejects.toThrow("certificate for masters\n");
    await adopt({ "masters tls": false }, "key-zookeeper-bm2");
});
