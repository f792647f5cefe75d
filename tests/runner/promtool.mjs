// promtool as Debian's hosts have it. The package is only unpacked: installing it would start a Prometheus.
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { which } from "../../toolchain/debian.mjs";
import { run } from "../../toolchain/steps.mjs";
import { ensureInstalled } from "./conda.mjs";

/** Adds it to the PATH of this process. */
export async function ensurePromtool() {
    if (which("promtool")) return;
    const bin = await ensureInstalled("promtool", { texts: ["debian"] }, async (dir) => {
        mkdirSync(dir, { recursive: true });
        const download = (name) => run("apt-get", ["download", name], { cwd: dir });
        // Debian 12 has no separate package for it.
        await download("promtool").catch(() => download("prometheus"));
        await run("dpkg-deb", ["--extract", join(dir, readdirSync(dir)[0]), dir]);
        symlinkSync(join("usr", "bin"), join(dir, "bin"));
    });
    process.env.PATH = `${process.env.PATH}${delimiter}${bin}`;
}
