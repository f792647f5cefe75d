/** Persistent volumes of apps: their data is lost only if that is confirmed. */
import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import { withDeletionCheck } from "../../../provider/resources/marathonVolumes";
import type { CheckResult, Context } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { FakeMarathon } from "../../fakes/marathon";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const facts = { role: "services", features: [], hasPrincipal: true };
const context: Context = {
    urn: "urn:pulumi:test::test::mesos:index:MarathonApp::db",
    name: "db",
    log: () => undefined,
};

const volume = (size: number): object => ({ containerPath: "data", mode: "RW", persistent: { size } });
const db = { id: "/shop/db", cmd: "serve", container: { type: "MESOS", volumes: [volume(100)] } };

let fake: FakeMarathon;
let url: string;
const app = marathonDefinitionType("app", new Connections());

beforeAll(async () => {
    fake = new FakeMarathon({ facts });
    url = await fake.start();
    const headers = { "Content-Type": "application/json" };
    await fetch(`${url}/v2/apps`, { method: "POST", headers, body: JSON.stringify(db) });
});
afterAll(() => fake.stop());

const inputs = (definition: object, more: object = {}): Properties =>
    ({ server: { urls: [url] }, definition, cluster: "prod", ...more }) as unknown as Properties;

async function check(wanted: Properties, previous?: Properties): Promise<CheckResult> {
    return (await app.check(wanted, previous, context)) as CheckResult;
}

const reasonsOf = ({ failures }: CheckResult): string => failures.map(({ reason }) => reason).join("\n");

describe("a change for which Marathon must delete the app", () => {
    const changes: [string, object][] = [
        ["another size", { ...db, container: { type: "MESOS", volumes: [volume(200)] } }],
        ["no volume", { id: db.id, cmd: db.cmd }],
        ["another id", { ...db, id: "/shop/database" }],
    ];

    test.each(changes)("is refused: %s", async (_, definition) => {
        const { inputs: before } = await check(inputs(db));
        expect(reasonsOf(await check(inputs(definition), before))).toMatch(
            /^\/shop\/db: the data on its persistent volumes would be lost, .*\n {2}fix: .*=prod:volumes:\/shop\/db$/,
        );
    });

    test.each(changes)("is refused if only the last run was confirmed: %s", async (_, definition) => {
        const { inputs: before } = await check(inputs(db, { confirmed: true }));
        expect(reasonsOf(await check(inputs(definition), before))).toContain("would be lost");
    });

    test.each(changes)("is allowed only by the consent: %s", async (_, definition) => {
        const { inputs: before } = await check(inputs(db));
        expect(reasonsOf(await check(inputs(definition, { confirmed: true }), before))).toContain("would be lost");
        giveConsents("prod:volumes:/shop/db");
        expect(reasonsOf(await check(inputs(definition), before))).toBe("");
    });

    test.each(changes)("is allowed by `confirmed` without a cluster: %s", async (_, definition) => {
        const { inputs: before } = await check(inputs(db, { cluster: undefined }));
        expect(reasonsOf(await check(inputs(definition, { cluster: undefined, confirmed: true }), before))).toBe("");
    });
});

test("any other change is allowed", async () => {
    const { inputs: before } = await check(inputs(db));
    expect(reasonsOf(await check(inputs({ ...db, cmd: "serve --v2" }), before))).toBe("");
});

describe("a new app that differs from one on the server only in its id", () => {
    const renamed = { ...db, id: "/shop/database" };

    test("is refused as a renamed one if the other is no longer declared", async () => {
        expect(reasonsOf(await check(inputs(renamed, { volumeApps: [renamed.id] })))).toBe(
            "/shop/database has the definition of /shop/db, which is no longer declared: Marathon cannot rename an app, and would delete its persistent volumes with their data\n" +
                "  fix: keep the id /shop/db; or declare both, copy the data, and then remove /shop/db; to lose the data, set `confirm: prod:volumes:/shop/db` or run with PULUMI_MESOS_CONFIRM=prod:volumes:/shop/db",
        );
    });

    test.each([
        ["both are declared", renamed, { volumeApps: [db.id, renamed.id] }],
        ["the loss is confirmed", renamed, { volumeApps: [renamed.id], cluster: undefined, confirmed: true }],
        ["it is another program", { ...renamed, cmd: "other" }, { volumeApps: [renamed.id] }],
    ])("is accepted if %s", async (_, definition, more) => {
        expect(reasonsOf(await check(inputs(definition, more)))).toBe("");
    });
});

describe("an app without `cluster`", () => {
    const bare = (more: object = {}): Properties => inputs(db, { cluster: undefined, ...more });
    const remove = jest.fn(() => Promise.resolve());
    const createType = () => withDeletionCheck({ ...app, delete: remove });
    afterEach(() => {
        remove.mockClear();
    });

    test("is deleted only with the consent that the refusal names", async () => {
        await expect(createType().delete(db.id, bare(), {}, context)).rejects.toThrow("=test:volumes:/shop/db");
        expect(remove).not.toHaveBeenCalled();
        process.env["PULUMI_MESOS_CONFIRM"] = "test:volumes:/shop/db";
        await createType().delete(db.id, bare(), {}, context);
        expect(remove).toHaveBeenCalledTimes(1);
    });

    test.each([
        ["shop", 0],
        ["shop:volumes:/shop/db", 1],
        ["shop:volumes:/db", 0],
        ["shop:data:/shop/db", 0],
    ])("with its site's consent %s is deleted %d times", async (consent, count) => {
        process.env["PULUMI_MESOS_CONFIRM"] = consent;
        await Promise.allSettled([createType().delete(db.id, bare(), {}, context)]);
        expect(remove).toHaveBeenCalledTimes(count);
    });

    test("is deleted if the last run or this one has `confirmed`, or if it has no volumes", async () => {
        await createType().delete(db.id, bare({ confirmed: true }), {}, context);
        await createType().delete(db.id, bare({ definition: { id: db.id } }), {}, context);
        const type = createType();
        await type.check(bare({ confirmed: true }), undefined, context);
        await type.delete(db.id, bare(), {}, context);
        expect(remove).toHaveBeenCalledTimes(3);
    });
});
