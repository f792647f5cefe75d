import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { withPending } from "../../../../provider/pending";
import { LARGE_STATE_BYTES } from "../../../../stack/engine/checkpoints";
import { findExcerpt } from "../../../../stack/engine/stateExcerpt";
import { ExcerptStack } from "../../../../stack/excerptStack";
import { serviceInputs } from "../../../support/serviceInputs";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-excerpt-"));
const place = join(".pulumi", "stacks", "site", "big.json");
const [file, cache] = [join(folder, place), join(folder, "cache")];
beforeAll(() => mkdirSync(dirname(file), { recursive: true }));
afterAll(() => rmSync(folder, { recursive: true }));

const service = (urn: string, kind: string, tier: string, outputs = {}): object => ({
    urn,
    type: "mesos:index:HostConfig",
    inputs: serviceInputs({ service: { kind }, rollout: { tier } }),
    outputs,
});
const format = (resources: readonly object[]): string => JSON.stringify({ checkpoint: { latest: { resources } } });
const writeState = (text: string): void => writeFileSync(file, text.padEnd(LARGE_STATE_BYTES));
const locateExcerpt = (): string => join(fileURLToPath(findExcerpt(file, cache) ?? ""), place);

test("an excerpt lacks only agents that add nothing, and follows the state", () => {
    const kept = [
        service("m1", "mesosMaster", "masters"),
        service("m2", "mesosMaster", "masters"),
        service("a1", "mesosAgent", "pool/a"),
        service("a2", "mesosAgent", "pool/a", withPending({}, { reason: "down" })),
        service("b1", "mesosAgent", "pool/b"),
    ];
    const app = { urn: "app", dependencies: ["a3"], propertyDependencies: { server: ["m1", "a3"] } };
    writeState(format([...kept, service("a3", "mesosAgent", "pool/a"), app]));
    expect(readFileSync(locateExcerpt(), "utf8")).toBe(
        format([...kept, { urn: "app", propertyDependencies: { server: ["m1"] } }]),
    );
    const { ino, mode } = statSync(locateExcerpt());
    expect([statSync(locateExcerpt()).ino, mode & 0o077]).toEqual([ino, 0]);
    writeState(format([]));
    expect(readFileSync(locateExcerpt(), "utf8")).toBe(format([]));
});

test("an excerpt has one firewall that filters all ports, and one that does not", () => {
    const firewalls = [false, true, false, true].map((filtersAll, index) => ({
        ...service(`h${index}`, "firewall", "firewall"),
        inputs: serviceInputs({ service: { kind: "firewall", filtersAll }, rollout: { tier: "firewall" } }),
    }));
    writeState(format(firewalls));
    expect(readFileSync(locateExcerpt(), "utf8")).toBe(format(firewalls.slice(0, 2)));
});

test("a query asks for the excerpt, and keeps the environment that names its backend", async () => {
    const start = jest.fn().mockResolvedValue({ code: 0, stdout: Buffer.alloc(0), stderr: "" });
    await new ExcerptStack({ folder, stack: "big" }, {}, start).runCommand(["stack", "export"]);
    expect(start.mock.lastCall).toMatchObject([
        expect.anything(),
        { isExcerpt: true, env: { PATH: process.env["PATH"] } },
    ]);
});

test("a small or a damaged state is left to the engine", () => {
    writeFileSync(file, format([]));
    expect(findExcerpt(file, cache)).toBeUndefined();
    writeState("{");
    expect(findExcerpt(file, cache)).toBeUndefined();
});
