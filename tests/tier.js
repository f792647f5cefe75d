/** A folder of suites as a project of Jest. */
const { join } = require("node:path");

/** Libraries that come only as ES modules, which Jest cannot load as they are. */
const ES_MODULES = "jsonc-parser|p-limit|unbash|yocto-queue";

const transform = {
    "\\.(j2|py|sh)$": "<rootDir>/tests/j2-transform.js",
    "^.+\\.ts$": [
        "@swc/jest",
        { jsc: { target: "es2022", parser: { syntax: "typescript" } }, module: { type: "commonjs" } },
    ],
    [`/node_modules/(${ES_MODULES})/.+\\.js$`]: [
        "@swc/jest",
        { jsc: { target: "es2022" }, module: { type: "commonjs" } },
    ],
};

/** The default time limit is longer than Jest's five seconds, because a machine that others share may stall. */
module.exports.tier = (name, { testTimeout = 60_000, setupFiles = [], ...settings } = {}) => ({
    displayName: name,
    rootDir: join(__dirname, ".."),
    testEnvironment: "node",
    runtime: "<rootDir>/tests/runtime.js",
    transform,
    transformIgnorePatterns: [`/node_modules/(?!(${ES_MODULES})/)`],
    moduleNameMapper: { "/packageFile$": "<rootDir>/tests/packageFile.js" },
    setupFiles: ["<rootDir>/tests/workloads.js", "<rootDir>/tests/timeLimit.js", ...setupFiles],
    testMatch: [`<rootDir>/tests/${name}/**/*.test.ts`],
    globals: { testTimeoutMs: testTimeout },
    ...settings,
});
