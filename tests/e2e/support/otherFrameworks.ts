/** The recipes of docs/frameworks.md, read from the page itself, and what they need on the lab. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { quoteForShell } from "../../../common/formats/shell";
import type { Json } from "../../../common/json";
import { merge } from "../../support/recipes";
import { PREFIX } from "./hosts";
import { copyDir, LAB, ROOT } from "./places";
import { must, Running } from "./processes";
import type { Site } from "./stack";

export const AVMESOS = "avmesos==0.4.2";

/** The page's blocks of code in one language. */
export function listBlocks(language: string): string[] {
    const page = readFileSync(join(ROOT, "docs", "frameworks.md"), "utf8").replace(/\bbm(?=\d)/g, PREFIX);
    return Array.from(page.matchAll(new RegExp(`\`\`\`${language}\n([^]*?)\`\`\``, "g")), ([, text = ""]) => text);
}

export function addRecipes(site: Site): void {
    for (const block of listBlocks("yaml")) Object.assign(site, merge(site as unknown as Json, parse(block) as Json));
    writeFileSync(join(copyDir(), "spark.sh"), listBlocks("sh").join(""));
}

/** The hosts have no index. PySpark is published only as source, so its wheel is built here; pip caches it. */
export async function offerPackages(): Promise<void> {
    const program = `
        import { execFileSync } from "node:child_process";
        import { readSettings } from "./lab/settings.mjs";
        import { ensureVenv } from "./toolchain/python.mjs";
        const pip = (await ensureVenv("pip", ["--no-index", "pip"])) + "/bin/pip";
        const wheels = readSettings().repository + "/wheels";
        const [pyspark, avmesos] = process.argv.slice(1);
        execFileSync(pip, ["wheel", "-q", "--use-pep517", "--wheel-dir", wheels, pyspark, avmesos]);`;
    const pyspark = /pyspark==\S+/.exec(listBlocks("sh").join(""))?.[0] ?? "";
    await must(process.execPath, ["--input-type=module", "-e", program, pyspark, AVMESOS], {
        cwd: ROOT,
        timeoutSec: 590,
    });
}

export const readProgram = (name: string): string => readFileSync(join(__dirname, "otherFrameworks", name), "utf8");

/** Starts a command in a user's login shell. */
export function startAs(host: string, user: string, command: string, input?: string): Running {
    const login = `runuser -l ${user} -c ${quoteForShell(`timeout 400 ${command}`)}`;
    return new Running(command, "ssh", ["-F", join(LAB, "ssh_config"), host, login], { timeoutSec: 420, input });
}
