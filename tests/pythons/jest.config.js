/** The tier `pythons` runs these once for each version. */
const python36 = require("../python36.config.js");

module.exports = {
    ...python36,
    rootDir: "../..",
    displayName: "pythons",
    // The suite of S3 brings its own Python.
    testMatch: [
        "<rootDir>/tests/pythons/*.test.ts",
        ...python36.testMatch.filter((path) => !path.includes("/engine/")),
    ],
};
