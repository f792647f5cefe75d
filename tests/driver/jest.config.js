const { tier } = require("../tier.js");

module.exports = {
    ...tier("driver"),
    rootDir: "../..",
    globalSetup: "<rootDir>/tests/driver/globalSetup.ts",
    testTimeout: 120_000,
    // Each suite has its own Mesos, and mostly waits for it.
    maxWorkers: 3,
};
