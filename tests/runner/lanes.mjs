// Runs the suites of a tier in several labs at once. A suite on hosts mostly waits, so one lab leaves the processors idle.
import { mkdirSync } from "node:fs";
import { cpus } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cacheDir } from "../../toolchain/places.mjs";
import { say, tail } from "../../toolchain/steps.mjs";
import { joinOutcomes, outcome, withVariables } from "./suites.mjs";

/**
 * @typedef {import("./suites.mjs").Outcome} Outcome
 * @typedef {import("./suites.mjs").Part} Part
 * @typedef {import("./suites.mjs").Run} Run
 * @typedef {object} Lanes
 * @property {number} count
 * @property {(run: Run, work: (variables: NodeJS.ProcessEnv) => Promise<Outcome>, lane: number) => Promise<Outcome>} around sets up and
 * removes the lab of a lane; lanes are numbered from 0
 * @property {(busy: number) => Promise<boolean>} [hasRoom] each lane but the first starts a suite only when this is true. It gets the
 * number of busy lanes in all tiers.
 * @property {string[]} [slow] names of the suites that go first, so that the lanes end at about the same time
 * @property {string[]} [large] names of the suites that need so much room that only one can run at a time; they go before all others
 */

/** About this many suites keep two processors busy. */
const MIN_BUSY_LANES = 3;
/** Long enough to even out the bursts of an `up`. */
const SAMPLE_MS = 60_000;
const MIN_IDLE_SHARE = 0.25;

/** The lanes of all tiers that run a suite or set up their lab. */
const busyLanes = new Set();

/**
 * More suites than the processors can serve would miss their time limits. The whole run would also take longer, because a lab's
 * services and clients use processor time for as long as its suite lasts.
 * @param {number} busy the number of busy lanes
 */
export async function hasRoomForSuite(busy) {
    if (busy < MIN_BUSY_LANES) return true;
    const countIdleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
    const before = countIdleMs();
    await sleep(SAMPLE_MS);
    return (countIdleMs() - before) / SAMPLE_MS >= MIN_IDLE_SHARE;
}

const nameOf = (suite) => basename(suite).replace(/\.test\.\w+$/, "");

/** @param {Part} part @param {Run} run @param {string} suite */
async function runLogged(part, run, suite) {
    const logFile = join(cacheDir(), "logs", `${suite.replaceAll("/", "-")}.log`);
    mkdirSync(dirname(logFile), { recursive: true });
    const began = Date.now();
    say(`${suite} … its log: ${logFile}`);
    const ended = await part.start((command, args, options) => run(command, args, { ...options, logFile }), [suite]);
    const seconds = Math.round((Date.now() - began) / 1000);
    if (ended.failed.length > 0) say(`${suite}: FAILED in ${seconds} s. The end of its log:\n${tail(logFile, 60)}`);
    else if (ended.leftOut.length === 0) say(`${suite}: passed in ${seconds} s`);
    return ended;
}

/**
 * Each lane takes the next suite as soon as it is free.
 * @param {Part} part
 * @param {Lanes} lanes
 * @returns {Part}
 */
export function inLanes(part, { count, around, hasRoom, slow = [], large = [] }) {
    const first = [...large, ...slow];
    const rank = (suite) => (first.includes(nameOf(suite)) ? first.indexOf(nameOf(suite)) : first.length);
    const start = async (run, suites) => {
        const waiting = (suites ?? (await part.list())).toSorted((a, b) => rank(a) - rank(b));
        const findNext = (lane) => waiting.findIndex((suite) => lane === 0 || !large.includes(nameOf(suite)));
        const ids = Array.from({ length: count }, () => Symbol());
        const awaitRoom = async (lane) => {
            while (lane > 0 && hasRoom && findNext(lane) >= 0) if (await hasRoom(busyLanes.size)) break;
            if (findNext(lane) >= 0) busyLanes.add(ids[lane]);
        };
        // One lane asks at a time, or all would start in the same lull.
        let asking = Promise.resolve();
        /** @returns whether a suite is left by then */
        const awaitTurn = async (lane) => {
            busyLanes.delete(ids[lane]);
            await (lane === 0 ? awaitRoom(lane) : (asking = asking.then(() => awaitRoom(lane))));
            return findNext(lane) >= 0;
        };
        const work = async (lane, variables) => {
            const outcomes = [];
            while (findNext(lane) >= 0) {
                const [suite] = waiting.splice(findNext(lane), 1);
                outcomes.push(await runLogged(part, withVariables(run, variables), suite));
                await awaitTurn(lane);
            }
            return joinOutcomes(outcomes);
        };
        const lanes = [];
        // One set-up at a time: each needs every core, and the first one builds what the labs share.
        for (let lane = 0; lane < count && (await awaitTurn(lane)); lane++) {
            await new Promise((markSetUp) => {
                const startWork = (variables) => {
                    markSetUp();
                    return work(lane, variables);
                };
                const ended = around(run, startWork, lane).catch((error) => {
                    say(`lane ${lane + 1}: ${error.message}`);
                    return outcome({ failed: [`the lab of lane ${lane + 1}`] });
                });
                lanes.push(ended.finally(() => busyLanes.delete(ids[lane])).finally(markSetUp));
            });
        }
        return joinOutcomes(await Promise.all(lanes));
    };
    return { list: part.list, start };
}
