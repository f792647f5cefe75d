// `npm test`: selects tiers and suites, runs them, and reports the results.
import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { cacheDir, projectDir } from "../../toolchain/places.mjs";
import { Failure, run as capture, say, tail } from "../../toolchain/steps.mjs";
import { chooseTiers, describeUsage, readCommandLine } from "./commandLine.mjs";
import { isLimitOver, minutesFor, setLimit } from "./limit.js";
import { RECORD_VARIABLE } from "./limitedRunner.js";
import { identifyCode, readPassed, recordOf, takeShare } from "./parts.mjs";
import { countResults, countSuites, describeGaps, describeResults, describeTier, largerCommand } from "./report.mjs";
import { joinOutcomes, outcome, withVariables } from "./suites.mjs";
import { removeTestLabs } from "./testLab.mjs";
import { tiers as allTiers } from "./tiers.mjs";

/**
 * @typedef {import("./tiers.mjs").Tier} Tier
 * @typedef {import("./report.mjs").Result} Result
 */

/**
 * Which suites run; by default, all.
 * @typedef {object} Choice
 * @property {string} [since] a git revision
 * @property {import("./parts.mjs").Share} [share]
 * @property {boolean} [resume]
 * @property {string} [code] its digest; without it, passed suites are not recorded
 */

/**
 * @typedef {{file: string, handle: number}} Log
 * @param {Log} [log] for the output; without it, this terminal
 * @param {string} [record] the file for the suites that pass
 * @param {number} [niceness] of the programs
 * @returns {import("./suites.mjs").Run}
 */
const runWith =
    (log, record, niceness) =>
    (command, args, { isQuiet = false, env = process.env, logFile } = {}) =>
        new Promise((resolve) => {
            const own = logFile === undefined ? undefined : openSync(logFile, "w");
            const out = isQuiet ? "ignore" : (own ?? log?.handle ?? "inherit");
            const [program, ...all] = [...(niceness ? ["nice", "-n", String(niceness)] : []), command, ...args];
            const child = spawn(program, all, {
                cwd: projectDir,
                env: { ...env, [RECORD_VARIABLE]: record },
                stdio: [out === "inherit" ? "inherit" : "ignore", out, out],
            });
            if (own !== undefined) closeSync(own);
            child.on("error", ({ message }) => {
                say(`${command} cannot be started: ${message}`);
                resolve(false);
            });
            child.on("close", (code) => resolve(code === 0));
        });

/**
 * Lists the suites of a tier that should run, one list for each part.
 * @param {string} name
 * @param {Tier} tier
 * @param {Choice} [choice]
 */
async function listWanted(name, { parts }, { since, share, resume, code } = {}) {
    const lists = await Promise.all(parts.map((part) => part.list(since)));
    const shared = share === undefined ? lists.flat() : takeShare(lists.flat(), share);
    const passed = resume && code !== undefined ? readPassed(recordOf(code, name)) : [];
    const isWanted = (suite) => shared.includes(suite) && !passed.includes(suite);
    return lists.map((suites) => suites.filter(isWanted));
}

/** @param {Tier} tier @param {string[][] | undefined} wanted one list for each part; undefined: all suites */
function startParts({ parts, around = (_run, work) => work() }, wanted, run) {
    const starts = parts
        .map((part, index) => ({ part, suites: wanted?.[index] }))
        .filter(({ suites }) => suites?.length !== 0)
        .map(
            ({ part, suites }) =>
                (env) =>
                    part.start(withVariables(run, env), suites),
        );
    return around(run, async (env) => {
        const outcomes = [];
        for (const start of starts) outcomes.push(await start(env));
        return joinOutcomes(outcomes);
    });
}

/**
 * @param {string} name
 * @param {Tier} tier
 * @param {Choice} choice
 * @param {Log} [log]
 * @returns {Promise<Result>}
 */
async function runTier(name, tier, choice, log) {
    const skip = (reason, ended = outcome()) => {
        say(`tier ${name} (${tier.what}): skipped: ${reason}`);
        return { name, state: "skipped", outcome: ended };
    };
    const { since, share, resume, code } = choice;
    const wanted = since || share || resume ? await listWanted(name, tier, choice) : undefined;
    if (wanted?.every((suites) => suites.length === 0))
        return skip(`nothing to do, ${share || resume ? "no suite is left" : "the changes do not affect it"}`);
    const obstacle = tier.skip?.();
    if (obstacle !== undefined) return { ...skip(obstacle), obstacle };
    const listAll = async () => (wanted ?? (await listWanted(name, tier))).flat();
    if (isLimitOver()) {
        const leftOut = await listAll();
        return skip(`${countSuites(leftOut)} left out, the time limit has passed`, outcome({ leftOut }));
    }
    say(`tier ${name} (${tier.what}) …${log === undefined ? "" : ` beside ${tier.beside}; its log: ${log.file}`}`);
    const began = Date.now();
    const run = runWith(log, code && recordOf(code, name), tier.niceness);
    const ended = await startParts(tier, wanted, run).catch((error) => {
        say(`tier ${name}: ${error instanceof Failure ? error.message : error.stack}`);
        return outcome({ failed: ["its set-up"] });
    });
    const isNothingRun = ended.leftOut.length > 0 && ended.leftOut.length === (await listAll()).length;
    const state = ended.failed.length > 0 ? "failed" : isNothingRun ? "skipped" : "passed";
    const result = { name, state, outcome: ended };
    say(describeTier(result, Math.round((Date.now() - began) / 1000)));
    return result;
}

/** `setUp` resolves when the suites start, or when the tier ends without them. @param {Tier} tier */
function startTier(name, tier, choice) {
    let markStarted;
    const started = new Promise((resolve) => (markStarted = resolve));
    const parts = tier.parts.map((part) => ({
        ...part,
        start: (run, suites) => {
            markStarted();
            return part.start(run, suites);
        },
    }));
    const result = runTier(name, { ...tier, parts }, choice);
    return { setUp: Promise.race([started, result]), result };
}

/** Two tiers cannot share the terminal: this one writes to a log file, and the end of it is shown if the tier fails. */
async function runBeside(name, tier, choice) {
    const file = join(cacheDir(), "logs", `tests-${name}.log`);
    mkdirSync(join(cacheDir(), "logs"), { recursive: true });
    const log = { file, handle: openSync(file, "w") };
    try {
        const result = await runTier(name, tier, choice, log);
        if (result.state === "failed") say(`the end of ${file}:\n${tail(file, 60)}`);
        return result;
    } finally {
        closeSync(log.handle);
    }
}

/** @param {string[]} names @param {Record<string, Tier>} tiers @param {Choice} choice */
async function runQueues(names, tiers, choice) {
    const runQueue = async (queue) => {
        const results = [];
        for (const name of names.filter((one) => tiers[one].queue === queue))
            results.push(await runBeside(name, tiers[name], choice));
        return results;
    };
    const queues = new Set(names.map((name) => tiers[name].queue));
    return (await Promise.all([...queues].map(runQueue))).flat();
}

/**
 * Runs tiers one after the other. Those beside another one run while it does. The rest run even if a tier fails.
 * @param {Record<string, Tier>} tiers
 * @param {Choice} choice
 */
export async function runTiers(tiers, choice = {}) {
    const results = [];
    const names = Object.keys(tiers);
    for (const name of names.filter((one) => !names.includes(tiers[one].beside))) {
        const beside = names.filter((one) => tiers[one].beside === name);
        const { setUp, result } = startTier(name, tiers[name], choice);
        // A lab's set-up needs every core, and `nice` does not yield to hosts, which have their own cgroup.
        await setUp;
        const others = await runQueues(beside, tiers, choice);
        results.push(await result, ...others);
    }
    return results;
}

/** @param {Record<string, Tier>} tiers @param {Choice} choice */
async function printSuites(tiers, choice) {
    for (const [name, tier] of Object.entries(tiers)) {
        const reason = tier.skip?.();
        if (reason !== undefined) say(`tier ${name} would be skipped: ${reason}`);
        for (const suite of (await listWanted(name, tier, choice)).flat()) console.log(`${name}  ${suite}`);
    }
}

/** @param {string} revision @throws {Failure} unless Jest can find the changes since then */
export async function checkRevision(revision) {
    const args = ["merge-base", "--end-of-options", revision, "HEAD"];
    if ((await capture("git", args, { cwd: projectDir, allowFailure: true })).code === 0) return;
    throw new Failure(
        `--since ${revision}: git knows no such revision that shares a commit with HEAD. Give a branch, a tag or a commit ` +
            '(git branch --all lists branches; in a shallow clone, run "git fetch --unshallow" first)',
    );
}

/** @param {string[]} args @returns {Promise<number>} the exit status */
export async function runTests(args) {
    const wish = readCommandLine(args, Object.keys(allTiers));
    if (wish.error !== undefined) {
        console.error(wish.error);
        return 2;
    }
    if (wish.help) {
        console.log(describeUsage(allTiers));
        return 0;
    }
    if (wish.clean) return (await removeTestLabs(runWith())) ? 0 : 1;
    const tiers = Object.fromEntries(chooseTiers(wish, allTiers).map((name) => [name, allTiers[name]]));
    const limit = wish.limit ?? minutesFor(process.env);
    setLimit(limit, performance.timeOrigin);
    if (wish.since !== undefined) await checkRevision(wish.since);
    const choice = { since: wish.since, share: wish.share, resume: wish.resume, code: await identifyCode() };
    if (wish.resume && choice.code === undefined)
        throw new Failure("--resume needs a Git checkout, to know that the code is the same");
    if (wish.list) {
        await printSuites(tiers, choice);
        return 0;
    }
    const results = await runTiers(tiers, choice);
    for (const line of describeResults(results, limit)) say(line);
    const gaps = wish.all || wish.release ? describeGaps(results) : [];
    for (const line of gaps) say(line);
    if (!wish.all && !wish.release && wish.tiers.length === 0) console.log(largerCommand);
    console.log(countResults(results));
    return gaps.length > 0 || results.some(({ state }) => state === "failed") ? 1 : 0;
}
