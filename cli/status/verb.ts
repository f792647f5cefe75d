import { Option } from "@commander-js/extra-typings";
import { exitWithReader } from "../closedPipes";
import { type HeadStart, withHeadStart } from "../headStart";
import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareStatus = () =>
    stackVerb("status", {
        summary: "show hosts, services, work and problems",
        changesSite: false,
        exitStatuses: {
            0: "the site is healthy, --serve was stopped, or --usage was printed",
            1: "there are problems",
            3: "the status is not available",
        },
    })
        .addOption(clusterOption())
        .option("--json", "print JSON")
        .option("--html <FILE>", "also write the status as a page")
        .addOption(new Option("--watch [SEC]", "repeat every SEC seconds, until Ctrl-C").preset("10"))
        .option(
            "--serve",
            "serve a live status page to browsers on this machine, until Ctrl-C; it includes tasks, their output and the answers of `why`; --watch sets the interval",
        )
        .option("--port <N>", "the port of --serve; 0 is any free port; default: 4050")
        .option(
            "--usage <PERIOD>",
            "instead, print used and lost core-hours by role and project, for a period such as 7d or 2027-03-01..2027-03-08",
        )
        .option("--drift", "also look for drift, with a preview that refreshes the state");

export type StatusOptions = OptionsOf<typeof declareStatus> & HeadStart;

export const statusVerb = () =>
    declareStatus().action(async (options) => {
        if (options.watch !== undefined) exitWithReader();
        const started = await withHeadStart(options);
        const { showStatus } = await import("./command");
        process.exitCode = await showStatus(started);
    });
