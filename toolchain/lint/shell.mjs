// `npm run lint:shell`: ShellCheck on all scripts, including the templates of those for hosts.
// @ts-check
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../places.mjs";
import { ensureVenv } from "../python.mjs";
import { main, run } from "../steps.mjs";

const requirements = join(projectDir, "toolchain", "lint", "shell.txt");

/** aliBuild's recipes start with YAML. */
const recipes = ["tests/*/recipes/*", "tests/*/alidist/*"];

/**
 * Keeps all branches, and the numbers of the lines.
 * @param {string} text
 */
const fillTemplate = (text) =>
    text.replace(/\{%.*?%\}/g, "").replace(/\{\{ "(.*?)" \}\}|\{\{.*?\}\}/g, (_, literal) => literal ?? "value");

await main(async () => {
    const pip = ["--only-binary", ":all:", "--require-hashes", "-r", requirements];
    const venv = await ensureVenv("shell-lint", pip, { what: "ShellCheck", inputs: [requirements] });
    const paths = ["*.sh", "*.j2", ...recipes.map((pattern) => `:!${pattern}`)];
    const list = ["ls-files", "--cached", "--others", "--exclude-standard", ...paths];
    const files = (await run("git", list, { cwd: projectDir })).stdout.trim().split("\n");
    let status = 0;
    for (const file of files.filter((name) => existsSync(join(projectDir, name)))) {
        const text = readFileSync(join(projectDir, file), "utf8");
        const [isTemplate, namesShell] = [file.endsWith(".j2"), text.startsWith("#!")];
        if (isTemplate && !namesShell) continue;
        const args = ["--severity=warning", "--format=gcc", "-"];
        const result = spawnSync(join(venv, "bin", "shellcheck"), namesShell ? args : ["--shell=bash", ...args], {
            input: isTemplate ? fillTemplate(text) : text,
            encoding: "utf8",
        });
        if (result.error) throw result.error;
        process.stdout.write(result.stdout.replace(/^-/gm, file) + result.stderr);
        if (result.status !== 0) status = 1;
    }
    return status;
});
