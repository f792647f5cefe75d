const longSuites = Object.keys(require("./longSuites.js"));

/** One alone: `npx jest --config tests/e2e/long.config.js --runInBand rescue`. */
module.exports = {
    ...require("./jest.config.js"),
    displayName: "long",
    testMatch: longSuites.map((name) => `<rootDir>/tests/e2e/${name}.test.ts`),
    // Some tests roll through the whole site five times, and a real Marathon needs half a minute for each start.
    testTimeout: 1_800_000,
    testPathIgnorePatterns: ["/node_modules/"],
};
