/** The suites that run the hosts' Python. The tier `python36` runs them once more, with the oldest version that hosts may have. */
const processes = require("./processes.config.js");

const suites = [
    "engine/s3",
    "unit/operations/rescue/owners",
    "unit/operations/rescue/pieces",
    "unit/operations/rescue/programs",
    "unit/clients/pythonSession",
    "unit/programs/backup/*",
    "unit/programs/cleaner",
    "unit/workloads/builds/releases",
    "unit/workloads/builds/retry",
    "unit/workloads/campaigns/handOver",
    "unit/provider/hostDamage",
    "unit/provider/hostImage",
    "unit/provider/hostLibrary",
    "unit/provider/hostPackages",
    "unit/provider/schedulerDriver",
    "unit/provider/siteLock",
];

module.exports = {
    ...processes,
    displayName: "python36",
    testMatch: suites.map((name) => `<rootDir>/tests/${name}.test.ts`),
};
