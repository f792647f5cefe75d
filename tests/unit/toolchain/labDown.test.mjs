// A copy of lab/lab.mjs among stubs of all that it imports from the project, so that no host can be touched.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";

/** Other functions do nothing. As in the toolchain, only `preparePulumi` returns a complete environment. */
const stubs = {
    runCommandLine: '(usage, types, work) => work(["down"], {})',
    findSiteDir: "() => process.cwd()",
    readSettings: "() => ({ dir: process.cwd() })",
    hasEngine: "() => true",
    ensureEngine: '() => ({ pulumi: "pulumi", env: {} })',
    preparePulumi: '() => ({ pulumi: "pulumi", env: process.env })',
    step: "(title, work) => work()",
    run: '(file, args, { env }) => { console.log(args.slice(0, 3).join(" "), env.PULUMI_BACKEND_URL); return { code: 0 }; }',
};

test("lab down removes the stack from the user's own backend", (context) => {
    const root = mkdtempSync(join(tmpdir(), "lab-down-"));
    context.after(() => rmSync(root, { recursive: true }));
    const source = readFileSync(new URL("../../../lab/lab.mjs", import.meta.url), "utf8");
    for (const [, list, file] of source.matchAll(/^import \{([^}]+)\} from "(\.[^"]+)"/gm)) {
        const names = list.split(",").map((item) => item.trim().split(" ")[0]);
        const path = join(root, "lab", file);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, names.map((name) => `export const ${name} = ${stubs[name] ?? "() => {}"};\n`).join(""));
    }
    writeFileSync(join(root, "lab", "lab.mjs"), source);
    const options = { cwd: root, env: { PULUMI_BACKEND_URL: "s3://own" }, encoding: "utf8" };
    const { stdout, stderr } = spawnSync(process.execPath, ["lab/lab.mjs"], options);
    assert.equal(stdout, "stack rm lab s3://own\n", stderr);
});
