// `npm run generated:check`. Other tests may be running the bundles, so they are rebuilt only if a source has changed.
import { join } from "node:path";
import { projectDir } from "./places.mjs";
import { ensureBundle } from "./project.mjs";
import { main, run } from "./steps.mjs";

await main(async () => {
    await ensureBundle();
    let status = 0;
    for (const name of ["generate.js", "schema.js"]) {
        const args = [join(projectDir, "bin", name), "--check"];
        const { code, stderr } = await run(process.execPath, args, { allowFailure: true });
        process.stderr.write(stderr);
        if (code !== 0) status = 1;
    }
    return status;
});
