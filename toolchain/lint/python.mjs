// `npm run lint:python`: linter, formatter and type checker for all Python files that pyproject.toml does not exempt. With --write, it formats them.
import { join } from "node:path";
import { cacheDir, projectDir } from "../places.mjs";
import { ensureVenv } from "../python.mjs";
import { main, run } from "../steps.mjs";

const requirements = join(projectDir, "toolchain", "lint", "requirements.txt");
const commands = [
  ["ruff", "format", "--quiet", "--no-cache", ...(process.argv.includes("--write") ? [] : ["--diff"])],
  ["ruff", "check", "--quiet", "--no-cache"],
  ["mypy", "--no-error-summary", "--cache-dir", join(cacheDir(), "mypy")],
];

await main(async () => {
  const pip = ["--only-binary", ":all:", "--require-hashes", "-r", requirements];
  const venv = await ensureVenv("python-lint", pip, { what: "ruff and mypy", inputs: [requirements] });
  const listed = await run(join(venv, "bin", "ruff"), ["check", "--no-cache", "--show-files"], { cwd: projectDir });
  const files = listed.stdout.trim().split("\n");
  let status = 0;
  for (const [program, ...args] of commands) {
    const { code, stdout, stderr } = await run(join(venv, "bin", program), [...args, ...files], { cwd: projectDir, allowFailure: true });
    process.stdout.write(stdout);
    process.stderr.write(stderr);
    if (code !== 0) status = 1;
  }
  return status;
});
