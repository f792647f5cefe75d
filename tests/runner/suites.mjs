// The parts of a tier. Each part lists and runs suites of one kind.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join, relative } from "node:path";
import { projectDir } from "../../toolchain/places.mjs";
import { run as capture } from "../../toolchain/steps.mjs";
import { isLimitOver } from "./limit.js";
import { LEFT_OUT } from "./limitedRunner.js";

/**
 * The results of suites; all others have passed.
 * @typedef {object} Outcome
 * @property {string[]} failed
 * @property {string[]} leftOut not started before the time limit
 * @property {string[]} skipped single tests, each after its suite
 */

/**
 * Runs a program in the checkout, with the output of its tier unless it gets a log file of its own.
 * @typedef {(command: string, args: string[], options?: {isQuiet?: boolean, env?: NodeJS.ProcessEnv, logFile?: string}) => Promise<boolean>} Run
 */

/**
 * @typedef {object} Part
 * @property {(since?: string) => Promise<string[]>} list names of the suites, usually their paths; with a git revision, Jest lists only
 * those that import a file which has changed since then
 * @property {(run: Run, suites: string[] | undefined) => Promise<Outcome>} start undefined: all of them
 */

/** @param {Partial<Outcome>} [some] */
export const outcome = (some) => ({ failed: [], leftOut: [], skipped: [], ...some });

/** @param {Outcome[]} outcomes */
export const joinOutcomes = (outcomes) => ({
    failed: outcomes.flatMap(({ failed }) => failed),
    leftOut: outcomes.flatMap(({ leftOut }) => leftOut),
    skipped: outcomes.flatMap(({ skipped }) => skipped),
});

/**
 * @param {Run} run
 * @param {NodeJS.ProcessEnv} [variables] for all of its programs; undefined unsets one
 * @returns {Run}
 */
export const withVariables =
    (run, variables) =>
    (command, args, options = {}) =>
        run(command, args, { ...options, env: { ...(options.env ?? process.env), ...variables } });

const jest = join(projectDir, "node_modules", "jest", "bin", "jest.js");
const limitedRunner = join(projectDir, "tests", "runner", "limitedRunner.js");
const toName = (path) => relative(projectDir, path);
/** With --runTestsByPath, jest would run a file once for every project of the configuration. */
const toPattern = (name) => `${name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")}$`;

/** @returns {{failed: string[], leftOut: string[], skipped: string[], ran: boolean}} ran: false if jest did not get as far as the suites */
function readReport(file) {
    let results;
    try {
        results = JSON.parse(readFileSync(file, "utf8")).testResults;
    } catch {
        return { failed: [], leftOut: [], skipped: [], ran: false };
    }
    const namesOf = (isSuch) => results.filter(isSuch).map(({ name }) => toName(name));
    return {
        failed: namesOf(({ status }) => status === "failed"),
        leftOut: namesOf(
            ({ status, assertionResults }) => status === "skipped" && assertionResults[0]?.title === LEFT_OUT,
        ),
        skipped: results.flatMap(({ name, assertionResults }) =>
            assertionResults
                .filter(({ status, title }) => status === "pending" && title !== LEFT_OUT)
                .map(({ fullName }) => `${toName(name)}: ${fullName}`),
        ),
        ran: results.length > 0,
    };
}

/**
 * @param {object} options
 * @param {string} options.config of jest
 * @param {string[]} [options.args] more arguments for jest
 * @param {string} [options.only] the start of the paths of its suites
 * @returns {Part}
 */
export function jestSuites({ config, args = [], only = "" }) {
    const list = async (since) => {
        const related = since === undefined ? [] : [`--changedSince=${since}`];
        const { stdout } = await capture(
            process.execPath,
            [jest, "--config", config, ...args, "--listTests", "--json", ...related],
            {
                cwd: projectDir,
            },
        );
        return JSON.parse(stdout)
            .map(toName)
            .filter((name) => name.startsWith(only))
            .sort();
    };
    const start = async (run, suites) => {
        // The tier's set-up may have used up the time. Jest's own set-up is not worth starting then.
        if (isLimitOver()) return outcome({ leftOut: suites ?? (await list()) });
        const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-suites-"));
        try {
            const report = join(dir, "report.json");
            const all = [
                jest,
                "--config",
                config,
                ...args,
                "--runner",
                limitedRunner,
                "--json",
                "--outputFile",
                report,
            ];
            const ok = await run(process.execPath, [...all, ...(suites?.map(toPattern) ?? [only].filter(Boolean))]);
            const read = readReport(report);
            if (ok || read.failed.length > 0) return read;
            return {
                ...read,
                failed: [`${config} (${read.ran ? "jest failed, but no suite did" : "its set-up"})`],
            };
        } finally {
            rmSync(dir, { recursive: true, force: true });
        }
    };
    return { list, start };
}

/**
 * Suites for Node's own test runner.
 * @param {string} folder
 * @param {string} [mention] only the suites that contain this text
 * @returns {Part}
 */
export function nodeSuites(folder, mention = "") {
    const list = async () =>
        readdirSync(join(projectDir, folder))
            .filter((name) => name.endsWith(".test.mjs"))
            .map((name) => `${folder}/${name}`)
            .filter((name) => readFileSync(join(projectDir, name), "utf8").includes(mention));
    const start = async (run, suites) => {
        const waiting = [...(suites ?? (await list()))];
        const result = outcome();
        const runSuite = async (name) => {
            const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-suites-"));
            const report = join(dir, "report.tap");
            const reporters = [
                "--test-reporter=dot",
                "--test-reporter-destination=stdout",
                "--test-reporter=tap",
                `--test-reporter-destination=${report}`,
            ];
            if (!(await run(process.execPath, ["--test", ...reporters, name]))) result.failed.push(name);
            const lines = existsSync(report) ? readFileSync(report, "utf8") : "";
            result.skipped.push(
                ...Array.from(lines.matchAll(/^ *ok \d+ - (.*) # SKIP/gm), ([, title]) => `${name}: ${title}`),
            );
            rmSync(dir, { recursive: true });
        };
        const work = async () => {
            for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
                if (isLimitOver()) result.leftOut.push(name);
                else await runSuite(name);
            }
        };
        await Promise.all(Array.from({ length: Math.max(1, availableParallelism() - 1) }, work));
        return result;
    };
    return { list, start };
}

/**
 * A command that counts as one suite.
 * @param {string} name
 * @param {(run: Run) => Promise<boolean>} work
 * @returns {Part}
 */
export const commandSuite = (name, work) => ({
    list: async () => [name],
    start: async (run) => {
        if (isLimitOver()) return outcome({ leftOut: [name] });
        return outcome({ failed: (await work(run)) ? [] : [name] });
    },
});
