import { changesStack } from "../siteChange";
import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareReboot = () =>
    stackVerb("reboot", {
        summary: "reboot hosts in turn, for example after an upgrade of their system",
        description:
            "Drains a host, runs a command on it, reboots it and waits until its services are healthy, then goes on to the next one. Servers go first, one at a time and leaders last; then agents, maxUnavailable of a pool at a time. Stops at the first failure; the same command resumes there within 24 hours.",
        changesSite: changesStack({ unless: "dryRun" }),
        exitStatuses: {
            0: "all hosts are done",
            1: "a host has failed, or could not be reached",
            2: "wrong usage, or a name is unknown",
            3: "the stack's state could not be read",
        },
    })
        .argument(
            "[NAME...]",
            "pools, hosts, ranges of hosts such as alibuild[01-05], or groups of hostFiles such as @rack1",
        )
        .option("--all", "every host of the site")
        .option("--run <COMMAND>", "a shell command to run as root on each drained host, before its reboot")
        .option(
            "--if-needed",
            "reboot only hosts whose operating system requires a reboot, or whose services have new packages",
        )
        .option("--timeout <SECONDS>", "time limit for the command, and for a boot", "1800")
        .option("--afresh", "also reboot the hosts that were already done in an unfinished run of the same command")
        .option("--dry-run", "print the order of the hosts, and change nothing")
        .addOption(clusterOption())
        .option("--json", "print the results as JSON, and the progress to standard error");

export type RebootOptions = OptionsOf<typeof declareReboot>;

export const rebootVerb = () =>
    declareReboot().action(async (names, options) => {
        const { runReboot } = await import("./command");
        process.exitCode = await runReboot(names, options);
    });
