import { HostUnreachableError } from "../../../common/errors";
import { UNKNOWN } from "../../../common/json";
import { generatedSecretType, generateSecret } from "../../../provider/resources/generatedSecret";

const secretType = generatedSecretType({
    fetchHostKeys: () => Promise.resolve([]),
    runCommand: (host, _connection, _command, { step }) =>
        host === "dead" ? Promise.reject(new HostUnreachableError(host, step, "timed out")) : Promise.resolve(""),
});

describe("a generated secret", () => {
    const context = { urn: "u", name: "s", log: () => undefined };

    test("is letters and digits of the asked length, another each time", () => {
        expect(generateSecret(32)).toMatch(/^[A-Za-z0-9]{32}$/);
        expect(generateSecret(32)).not.toBe(generateSecret(32));
    });

    test("is not known before it is made", async () => {
        expect((await secretType.create({ length: 32 }, true, context)).outputs["value"]).toBe(UNKNOWN);
    });

    test("stays what it is when it is read", async () => {
        const made = await secretType.create({ length: 32 }, false, context);
        const read = await secretType.read("s", { length: 32 }, made.outputs, context);
        expect(read?.outputs).toEqual(made.outputs);
        expect(read?.secretOutputs).toContainEqual(["value"]);
    });

    test.each<[string, object, object, boolean]>([
        ["another number", { generation: 1 }, { generation: 2 }, true],
        ["a first number above 1", {}, { generation: 2 }, true],
        ["its own number beside that of all", { generation: 2 }, { generation: 2, ownGeneration: 2 }, true],
        ["a first 1", {}, { generation: 1, ownGeneration: 1 }, false],
        ["a number that is taken out", { generation: 2, ownGeneration: 3 }, { generation: 2 }, false],
        ["the same number", { generation: 2 }, { generation: 2 }, false],
    ])("%s: is regenerated, or stays", async (_, before, after, isNew) => {
        const { changes, replaces } = secretType.diff({ length: 32, ...before }, { length: 32, ...after }, context);
        expect(changes.length > 0).toBe(isNew);
        expect(replaces).toEqual([]);
        const told: string[] = [];
        const log = (_severity: string, line: string): void => void told.push(line);
        const update = (preview: boolean) =>
            secretType.update("s", {}, { length: 32, ...after }, preview, { ...context, log });
        expect((await update(true)).outputs["value"]).toBe(UNKNOWN);
        const { outputs, secretOutputs } = await update(false);
        expect(outputs["value"]).toMatch(/^[A-Za-z0-9]{32}$/);
        expect(secretOutputs).toContainEqual(["value"]);
        expect(told).toEqual(
            Array(2).fill("s: regenerated; everything that uses the secret gets the new value in this run"),
        );
        expect(told.join()).not.toContain(outputs["value"]);
    });

    test("of another length is another one", () => {
        expect(secretType.diff({ length: 32 }, { length: 40 }, context).replaces).toEqual([["length"]]);
    });

    test.each([0, 1.5, "2"])("fails with generation %j", async (generation) => {
        expect(await secretType.check({ length: 32, generation }, undefined, context)).toEqual([
            { property: "generation", reason: "must be a whole number of at least 1" },
        ]);
    });

    test.each([8, 24.5, "32", undefined])("fails with length %j", async (length) => {
        const failures = await secretType.check(length === undefined ? {} : { length }, undefined, context);
        expect(failures).toEqual([{ property: "length", reason: "must be a whole number of at least 24 characters" }]);
    });
});
