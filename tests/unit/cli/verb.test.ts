import { homedir } from "node:os";
import { hasColors } from "../../../cli/commandLine";
import { stackOption, Verb } from "../../../cli/verb";
import { UsageError } from "../../../common/errors";
import { capture } from "./runCommandLine";

const usage = "Usage: test [options]\nRun test --help for more.\n";

function runWith(args: readonly string[], run: (stack: string | undefined) => number, errorStatus?: number) {
    const verb = new Verb("test", { summary: "try it", exitStatuses: { 0: "it works" }, errorStatus });
    verb.addOption(stackOption()).action(({ stack }) => void (process.exitCode = run(stack)));
    return capture(() => verb.run(args));
}

test("the exit status is the verb's", async () => {
    expect(await runWith(["-s", "a"], (stack) => (stack === "a" ? 1 : 0))).toEqual({
        status: 1,
        stdout: "",
        stderr: "",
    });
});

test("--help prints options and exit statuses, and runs nothing", async () => {
    const run = jest.fn();
    const { status, stdout } = await runWith(["--help"], run);
    expect(status).toBe(0);
    expect(stdout).toMatch(/-s, --stack <NAME>[^]*\nExit status:\n {2}0 {2}it works\n {2}2 {2}wrong usage\n$/);
    expect(run).not.toHaveBeenCalled();
});

test.each<[string, string[], RegExp]>([
    ["an unknown option", ["--stakc", "a"], /^unknown option '--stakc'\n\(Did you mean --stack\?\)/],
    ["an argument too many", ["a"], /^too many arguments/],
    ["an unknown value of --color", ["--color", "sometimes"], /'sometimes' is invalid.* always, never, auto/],
    [
        "an option in place of a value",
        ["-s", "--color"],
        /^-s needs a value; if that is "--color", write --stack=--color/,
    ],
])("%s is wrong usage", async (_, args, message) => {
    const { status, stderr } = await runWith(args, () => 0);
    expect(status).toBe(2);
    expect(stderr).toMatch(message);
    expect(stderr.endsWith(`\n\n${usage}`)).toBe(true);
});

test("a verb's code can report wrong usage too", async () => {
    const refuse = (): never => {
        throw new UsageError("say which stack");
    };
    expect(await runWith([], refuse)).toEqual({ status: 2, stdout: "", stderr: `say which stack\n\n${usage}` });
});

test("other errors have a status of their own, and no usage", async () => {
    const fail = (): never => {
        throw new Error(`cannot read ${homedir()}/key`);
    };
    expect(await runWith([], fail)).toEqual({ status: 3, stdout: "", stderr: "error: cannot read ~/key\n" });
    expect(await runWith([], fail, 1)).toMatchObject({ status: 1 });
});

test("--color decides before the terminal does", async () => {
    const { NO_COLOR: never, FORCE_COLOR: always } = process.env;
    const colors: boolean[] = [];
    for (const when of ["always", "never"]) await runWith(["--color", when], () => colors.push(hasColors()));
    expect(colors).toEqual([true, false]);
    Object.assign(process.env, { NO_COLOR: never ?? "", FORCE_COLOR: always ?? "" });
});
