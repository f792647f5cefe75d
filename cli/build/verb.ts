import { Option } from "@commander-js/extra-typings";
import { clusterOption, collect, type OptionsOf, stackVerb } from "../verb";

const FOR_BUILDING = ["tag", "ref", "defaults", "package", "env", "wait"];

const declareBuild = () =>
    stackVerb("build", {
        summary: "run a release build now, or stop, list, accept or withdraw its runs",
        description: `Runs a declared release build now, and follows it to the end. Ctrl-C stops the build. If Metronome asks for a password, set METRONOME_PASSWORD.

A build that differs from the declared one is called RELEASE.now.BUILDER. It publishes its packages, but is not the release's latest.`,
        // It only starts work, as the site's schedules do at any time.
        changesSite: false,
        exitStatuses: {
            0: "the build is published, or with --no-wait has started; or the run is stopped, accepted or withdrawn",
            1: "it is not published, or the run cannot be accepted; the output says why",
            2: "wrong usage, or there is no such build or run",
            3: "the build could not be run",
        },
    })
        .argument("<RELEASE>", "the name of a release, or RELEASE.BUILDER")
        .addOption(clusterOption())
        .option("--tag <PACKAGE=TAG>", "build a package at this tag, branch or commit; can be repeated", collect)
        .option("--ref <REF>", "another branch, tag or commit of the recipes")
        .option("--defaults <NAME>", "other defaults of aliBuild")
        .option("--package <NAME>", "other packages than the declared ones; can be repeated", collect)
        .option(
            "--env <NAME=VALUE>",
            "a variable for build and QA, with which all packages are rebuilt; can be repeated",
            collect,
        )
        .option("--no-wait", "return as soon as the build has started")
        .addOption(new Option("--list", "list the published runs with their verdicts").conflicts(FOR_BUILDING))
        .addOption(
            new Option("--accept <RUN>", "release a run despite its verdict, and make it the new reference").conflicts([
                ...FOR_BUILDING,
                "list",
            ]),
        )
        .addOption(
            new Option("--withdraw <RUN>", "remove a run from latest and from all deliveries, for good").conflicts([
                ...FOR_BUILDING,
                "list",
                "accept",
            ]),
        )
        .addOption(
            new Option("--stop", "stop the runs that wait or are under way").conflicts([
                ...FOR_BUILDING,
                "list",
                "accept",
                "withdraw",
            ]),
        )
        .option(
            "--reason <TEXT>",
            "why the run is accepted or withdrawn; everybody who sees the store's page can read it",
        );

export type BuildOptions = OptionsOf<typeof declareBuild>;

export const buildVerb = () =>
    declareBuild().action(async (release, options) => {
        const { runBuildVerb } = await import("./cli");
        process.exitCode = await runBuildVerb(release, options);
    });
