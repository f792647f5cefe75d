/** Help and completion. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { pulumiMesos } from "./runCommandLine";

async function complete(line: string): Promise<string[]> {
    const { stdout } = await pulumiMesos("completion", "words", ...line.split(" ").filter(Boolean));
    return stdout.split("\n").filter(Boolean);
}

test("without arguments, the verbs are listed in groups", async () => {
    const { status, stdout } = await pulumiMesos();
    expect(status).toBe(0);
    expect(stdout).toMatch(/^Write and review a site:\n {2}init +create the files of a new site$/m);
    expect(stdout).not.toMatch(/^ {2}whoami /m);
});

test("a misspelled verb gets a suggestion", async () => {
    expect((await pulumiMesos("stauts")).stderr).toMatch(
        /^"stauts" is not a verb of pulumi-mesos; did you mean "status"/,
    );
});

test("completion offers Pulumi's other commands", async () => {
    const words = await complete("");
    expect(words).toEqual(expect.arrayContaining(["init", "up", "whoami", "lab"]));
});

test.each([
    ["backup", "list inspect --stack --cwd --to --cluster --check --color --help"],
    ["backup -s prod list", "--stack --cwd --from --cluster --color --help"],
    ["lab host --hybrid add bm7", "--cwd --hybrid --disk --os --own-kernel --data-disk --help"],
    ["up", "--color --stack --cwd --help"],
    ["completion", "bash zsh --help"],
    ["report --look", "yes no try"],
    ["init --ci =", "github gitlab"],
    ["status --color", "always never auto"],
    ["restore -i", ""],
])("completion after %s", async (line, expected) => {
    expect((await complete(line)).join(" ")).toBe(expected);
});

test.each(["check -s", "up --stack"])("completion after %s offers the stacks", async (line) => {
    expect(await complete(line)).toContain("prod");
});

test("bash completes with the script", async () => {
    const { stdout: script } = await pulumiMesos("completion", "bash");
    const program = `pulumi-mesos() { [ "$# $2 $3 $5" = "5 words backup prod" ] && printf 'list\\ninspect\\n'; }
        ${script}
        COMP_WORDS=(pulumi-mesos backup -s prod li) COMP_CWORD=4
        _pulumi_mesos; echo "\${COMPREPLY[*]}"`;
    expect(execFileSync("bash", ["-c", program], { encoding: "utf8" })).toBe("list\n");
});

test("the tree starts without the code of any verb", () => {
    const program = `
        import { build } from "esbuild";
        import { bundles } from "./build.mjs";
        const { entry, ...options } = bundles["bin/pulumi-mesos.js"];
        const { outputFiles } = await build({ ...options, entryPoints: [entry], bundle: true, platform: "node", write: false });
        console.log(outputFiles[0].contents.length);`;
    const options = { cwd: join(__dirname, "../../.."), encoding: "utf8" } as const;
    // The YAML parser alone, which nearly every verb needs, has 160 kB.
    expect(Number(execFileSync(process.execPath, ["--input-type=module", "-e", program], options))).toBeLessThan(
        150_000,
    );
});
