/**
 * Under CI, suites that have not started this long after the run did are left out, so that a slow machine still delivers results before
 * the CI system ends the job, after 90 minutes. That fails `npm run test:all`, so the limit is more than twice its usual time. Suites that
 * have started run to their end. This is a CommonJS module because jest's runner needs it.
 */
const CI_MINUTES = 70;

/** Tells child processes the limit, in milliseconds since 1970. */
const VARIABLE = "PULUMI_MESOS_TESTS_BEGIN_UNTIL";

/** @param env common CI systems set CI; some tools set it to "false" elsewhere */
const isUnderCi = (env) => !["", "false"].includes(env.CI ?? "");

const minutesFor = (env) => (isUnderCi(env) ? CI_MINUTES : undefined);

/**
 * Sets the limit for this process and those that it starts.
 * @param {number | undefined} minutes after `began`; undefined: no limit
 */
function setLimit(minutes, began, env = process.env) {
    if (minutes === undefined) delete env[VARIABLE];
    else env[VARIABLE] = String(Math.round(began + minutes * 60_000));
}

const isLimitOver = (env = process.env) => env[VARIABLE] !== undefined && Date.now() >= Number(env[VARIABLE]);

module.exports = { isLimitOver, isUnderCi, minutesFor, setLimit };
