/** The autoscaler brings its checkout to the version that `up` has copied. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

const folder = mkdtempSync(join(tmpdir(), "checkout-"));
const installed = join(folder, "node_modules", "pulumi-mesos", "bin", "host", "autoscaler.js");
const [bundle, file] = [join(folder, "copy.js"), join(folder, "Pulumi.test.yaml")];

jest.doMock("../../../../common/project", () => ({ PROJECT_DIR: join(folder, "node_modules", "pulumi-mesos") }));
jest.doMock("../../../../common/process", () => {
    const real = jest.requireActual<typeof import("../../../../common/process")>("../../../../common/process");
    // This `npm ci` installs the version in the file `locked`.
    const runProcess: typeof real.runProcess = (program, args, options) =>
        real.runProcess(
            program,
            args.map((argument) => argument.replace(/^npm ci.*/, `touch ran; cp locked ${installed}`)),
            options,
        );
    return { ...real, runProcess };
});

afterAll(() => rmSync(folder, { recursive: true }));

async function update(present: string, pushed: string) {
    mkdirSync(dirname(installed), { recursive: true });
    rmSync(join(folder, "ran"), { force: true });
    writeFileSync(installed, present);
    writeFileSync(bundle, "new");
    writeFileSync(
        file,
        JSON.stringify({ config: { "pulumi-mesos:site": { autoscaler: { update: `printf ${pushed} >locked` } } } }),
    );
    const lines: string[] = [];
    const { updateCheckout } = await import("../../../../operations/autoscale/checkout");
    await updateCheckout({ stack: "test", folder, file }, (line) => lines.push(line), bundle);
    return { lines, hasInstalled: existsSync(join(folder, "ran")), version: readFileSync(installed, "utf8") };
}

test("packages are installed after the update, and only for another version", async () => {
    expect(await update("old", "new")).toEqual({ lines: [], hasInstalled: true, version: "new" });
    expect(await update("new", "new")).toEqual({ lines: [], hasInstalled: false, version: "new" });
});

test("a version that was never pushed is named in the log", async () => {
    expect((await update("old", "old")).lines).toEqual([expect.stringContaining("fix: push the package-lock.json")]);
});
