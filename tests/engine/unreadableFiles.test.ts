/** What the commands say about a stack file that the engine cannot read. */
import { spawnSync } from "node:child_process";
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { siteOf, Stack } from "./stack";

const root = join(__dirname, "..", "..");
const command = [process.execPath, join(root, "cli", "pulumi-mesos.mjs")];

describe("a file that the engine cannot read", () => {
    const stack = new Stack(siteOf("lab/Pulumi.lab.yaml"));
    afterAll(() => stack.remove());
    const file = join(stack.dir, "Pulumi.test.yaml");
    const text = readFileSync(file, "utf8");
    const preview = () =>
        spawnSync(process.execPath, [...command.slice(1), "preview", "-s", "test"], {
            cwd: stack.dir,
            env: stack.env(),
            encoding: "utf8",
        });

    test("gets the cause after the engine's message", () => {
        writeFileSync(file, text.replace("cluster: ", "cluster: @"));
        const { status, stderr } = preview();
        expect(status).not.toBe(0);
        expect(stderr).toMatch(/Pulumi.test.yaml:\d+\nerror YAML .*reserved character @\n.*quotation marks/);
    });

    test("is refused by its size before the engine starts", () => {
        truncateSync(file, 50 * 2 ** 20);
        expect(preview()).toMatchObject({ status: 1, stdout: "", stderr: expect.stringContaining("10 MiB") as string });
    });

    test("may be Pulumi.yaml", () => {
        writeFileSync(join(stack.dir, "Pulumi.yaml"), "name: grid\nruntime:\n\tname: nodejs\n");
        expect(preview().stderr.trim()).toMatch(
            /^error: .* line 3: tabs are not allowed as indentation\n.*not with tabs$/,
        );
    });
});
