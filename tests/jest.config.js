/** The tiers that need more than Node.js. Each is a folder of its name. tests/run.mjs installs and starts what they need. */
const { tier } = require("./tier.js");

const onEngine = {
    testTimeout: 900_000,
    globalSetup: "<rootDir>/tests/engine/setup.ts",
    globalTeardown: "<rootDir>/tests/engine/teardown.ts",
};
const onHosts = {
    globalSetup: "<rootDir>/tests/e2e/support/globalSetup.ts",
    globalTeardown: "<rootDir>/tests/e2e/support/globalTeardown.ts",
};
const besideOthers = { setupFiles: ["<rootDir>/tests/e2e/support/priority.ts"] };
const onSavedLab = {
    ...besideOthers,
    globalSetup: "<rootDir>/tests/e2e/support/longSetup.ts",
    globalTeardown: "<rootDir>/tests/e2e/support/longTeardown.ts",
    setupFilesAfterEnv: ["<rootDir>/tests/e2e/support/eachLongSuite.ts"],
};
const onCloud = {
    ...onHosts,
    ...besideOthers,
    testTimeout: 1_200_000,
    globalSetup: "<rootDir>/tests/openstack/support/globalSetup.ts",
};

module.exports = {
    rootDir: "..",
    // Suites on hosts share them. The runner gives other tiers more workers.
    maxWorkers: 1,
    // A test that fails may leave a framework subscribed, which would keep Jest running forever.
    forceExit: true,
    projects: [
        tier("processes", { globalSetup: "<rootDir>/tests/processes/globalSetup.ts" }),
        tier("python36"),
        tier("pythons"),
        tier("driver", { testTimeout: 120_000, globalSetup: "<rootDir>/tests/driver/globalSetup.ts" }),
        tier("engine", onEngine),
        tier("engine-long", onEngine),
        tier("e2e", { ...onHosts, testTimeout: 600_000 }),
        // Some tests roll through the whole site five times, and a real Marathon needs half a minute for each start.
        tier("long", { ...onSavedLab, testTimeout: 1_800_000 }),
        tier("openstack", onCloud),
        tier("openstack-long", onCloud),
        tier("package", { ...besideOthers, testTimeout: 1_800_000 }),
    ],
};
