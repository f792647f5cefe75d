/** The suites of the hosts' backups. The tier `backup-versions` runs them once more, with the programs of other systems. */
const processes = require("./processes.config.js");

const suites = ["engine/s3", "unit/operations/rescue/dataLife", "unit/programs/backup/*"];

module.exports = {
    ...processes,
    displayName: "backup-versions",
    testMatch: suites.map((name) => `<rootDir>/tests/${name}.test.ts`),
};
