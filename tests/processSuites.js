/**
 * Suites that start other programs (a browser, GitLab's runner, an S3 store, Python, OpenSSL, keytool, a compiler) or what stands in
 * for them: the tier `processes`. The fast tier leaves them out, so that it stays fast.
 */
module.exports = [
    "engine/s3",
    "unit/programs/builds/build",
    "unit/programs/builds/delivery/delivery",
    "unit/programs/builds/gitOutput",
    "unit/programs/builds/mirror",
    "unit/programs/builds/retry",
    "unit/programs/campaign/run",
    "unit/programs/dds/framework",
    "unit/programs/dds/standIn",
    "unit/programs/discovery/balancer",
    "unit/programs/workqueue/settings",
    "unit/provider/certificates",
    "unit/provider/schema/packageReader",
    "unit/site/launchers",
    "unit/clients/ansible",
    "unit/clients/formats/readers",
    "unit/clients/http/https",
    "unit/clients/knownHosts",
    "unit/clients/sshKeys",
    "unit/cli/report/workflows",
    "unit/programs/backup/hostBackup",
    "unit/cli/rescue/pieces",
    "unit/cli/rescue/pulumiStack",
    "unit/cli/site",
    "unit/cli/status/browser",
    "unit/cli/status/servedPage",
];
