// Reads the arguments of `npm test --`.
import { parseArgs } from "node:util";

/**
 * @typedef {object} Wish
 * @property {string[]} tiers empty: the default tiers
 * @property {boolean} [all] `npm run test:all`
 * @property {boolean} [release] `npm run test:release`
 * @property {string[]} [except] tiers
 * @property {string} [since] a git revision
 * @property {import("./parts.mjs").Share} [share]
 * @property {boolean} [resume]
 * @property {boolean} [clean]
 * @property {boolean} [list]
 * @property {boolean} [help]
 * @property {number} [limit] minutes
 */

/** @param {Record<string, {what: string, asked?: boolean}>} tiers */
export function describeUsage(tiers) {
    const width = Math.max(...Object.keys(tiers).map((name) => name.length));
    const lines = Object.entries(tiers).map(
        ([name, { what, asked }]) => `  ${name.padEnd(width)}  ${what}${asked ? "; before a release" : ""}`,
    );
    return `usage: npm test -- [TIER …] [OPTION …]               quick: the tier fast, which needs only Node.js
       npm run test:all -- [TIER …] [OPTION …]       before a merge: the tiers from check to e2e
       npm run test:release -- [TIER …] [OPTION …]   before a release: every tier

With names of tiers, each runs only those. The last two fail if a suite is left out.

${lines.join("\n")}

  --except TIER    not this tier; can be repeated
  --since REV      of jest's suites, only those that import a file changed since this git revision
  --share N/COUNT  only this share of each tier's suites, for example 2/5
  --resume         leave out the suites that have passed on this machine, with the same code
  --list           print the suites that would run, one per line, and exit
  --clean          remove the lab that an interrupted run has left, and exit
  --limit MINUTES  leave out suites that have not started by then (default: 70 under CI, otherwise none)`;
}

/**
 * @param {string[]} args
 * @param {string[]} known names of the tiers
 * @returns {Wish | {error: string}}
 */
export function readCommandLine(args, known) {
    let read;
    try {
        read = parseArgs({
            args,
            allowPositionals: true,
            options: {
                all: { type: "boolean" },
                release: { type: "boolean" },
                except: { type: "string", multiple: true },
                since: { type: "string" },
                share: { type: "string" },
                resume: { type: "boolean" },
                clean: { type: "boolean" },
                list: { type: "boolean" },
                help: { type: "boolean", short: "h" },
                limit: { type: "string" },
            },
        });
    } catch (error) {
        // Node's message goes on about positional arguments that start with a dash.
        return { error: `${error.message.split(/\.\s/)[0]}; npm test -- --help lists the options` };
    }
    const { values, positionals: tiers } = read;
    const unknown = [...tiers, ...(values.except ?? [])].filter((name) => !known.includes(name));
    if (unknown.length > 0) return { error: `no such tier: ${unknown.join(", ")}; there are ${known.join(", ")}` };
    const limit = values.limit === undefined ? undefined : Number(values.limit);
    if (limit !== undefined && !(values.limit.trim() !== "" && limit >= 0 && limit < Infinity)) {
        return { error: `--limit ${values.limit}: give minutes, for example --limit 75` };
    }
    if (values.since === "") return { error: "--since: give a git revision, for example --since main" };
    const [number, count] =
        /^([1-9]\d*)\/([1-9]\d*)$/
            .exec(values.share ?? "")
            ?.slice(1)
            .map(Number) ?? [];
    if (values.share !== undefined && !(number <= count)) {
        return { error: `--share ${values.share}: give its number and the number of shares, for example --share 2/5` };
    }
    return { ...values, limit, tiers, share: number && { number, count } };
}

/**
 * @param {Wish} wish
 * @param {Record<string, {asked?: boolean}>} known
 * @returns {string[]} the names of the tiers to run, in the order of the table
 */
export function chooseTiers({ tiers, all, release, except = [] }, known) {
    const isDefault = (name) => release || (all ? !known[name].asked : name === "fast");
    const isWanted = (name) => (tiers.length > 0 ? tiers.includes(name) : isDefault(name));
    return Object.keys(known).filter((name) => isWanted(name) && !except.includes(name));
}
