import { homedir } from "node:os";
import { hasColors, runCommand, UsageError } from "../../../cli/commandLine";

const usage = "usage: test -s NAME\n";
const options = { stack: { type: "string", short: "s" } } as const;

/** Runs a command with these arguments. */
async function runWith(args: readonly string[], run: (stack: string | undefined) => number, errorStatus?: number) {
    const output = { stdout: "", stderr: "" };
    const [argv, exitCode] = [process.argv, process.exitCode];
    for (const name of ["stdout", "stderr"] as const)
        jest.spyOn(process[name], "write").mockImplementation((text) => Boolean((output[name] += String(text))));
    process.argv = ["node", "test.js", ...args];
    await runCommand({ usage, options, run: ({ stack }) => run(stack), errorStatus });
    const status = process.exitCode;
    [process.argv, process.exitCode] = [argv, exitCode];
    jest.restoreAllMocks();
    return { status, ...output };
}

test("the exit status is the command's", async () => {
    expect(await runWith(["-s", "a"], (stack) => (stack === "a" ? 1 : 0))).toEqual({
        status: 1,
        stdout: "",
        stderr: "",
    });
});

test("--help prints the usage and runs nothing", async () => {
    const run = jest.fn();
    expect(await runWith(["--help"], run)).toMatchObject({ stdout: usage, stderr: "" });
    expect(run).not.toHaveBeenCalled();
});

test.each<[string, string[], RegExp]>([
    ["an unknown option", ["--stakc", "a"], /^Unknown option '--stakc'/],
    ["an argument too many", ["a"], /^Unexpected argument 'a'/],
    ["an unknown value of --color", ["--color", "sometimes"], /^--color is "sometimes": always, never or auto/],
])("%s is wrong usage", async (_, args, message) => {
    const { status, stderr } = await runWith(args, () => 0);
    expect(status).toBe(2);
    expect(stderr).toMatch(message);
    expect(stderr.endsWith(`\n\n${usage}`)).toBe(true);
});

test("other errors have a status of their own, and no usage", async () => {
    const fail = (): never => {
        throw new Error(`cannot read ${homedir()}/key`);
    };
    expect(await runWith([], fail)).toEqual({ status: 3, stdout: "", stderr: "error: cannot read ~/key\n" });
    expect(await runWith([], fail, 1)).toMatchObject({ status: 1 });
    expect(new UsageError("x")).toBeInstanceOf(Error);
});

test("--color decides before the terminal does", async () => {
    const { NO_COLOR: never, FORCE_COLOR: always } = process.env;
    const colors: boolean[] = [];
    for (const when of ["always", "never"]) await runWith(["--color", when], () => colors.push(hasColors()));
    expect(colors).toEqual([true, false]);
    Object.assign(process.env, { NO_COLOR: never ?? "", FORCE_COLOR: always ?? "" });
});
