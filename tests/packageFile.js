/** Stands in for common/packageFile.ts in Jest's own process: plans need no bundles there, and their digests stay the same. */
const { Buffer } = require("node:buffer");

module.exports.readPackageFile = (path) => Buffer.from(`contents of ${path}`);
