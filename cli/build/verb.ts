import { clusterOption, collect, type OptionsOf, stackVerb } from "../verb";

const declareBuild = () =>
    stackVerb("build", {
        summary: "run a declared release build now",
        description: `Runs a declared release build now, and follows it to the end. Ctrl-C stops the build. If Metronome asks for a password, set METRONOME_PASSWORD.

A build that differs from the declared one is called RELEASE.now.BUILDER. It publishes its packages, but is not the release's latest.`,
        // It only starts work, as the site's schedules do at any time.
        changesSite: false,
        exitStatuses: {
            0: "the build is published, or with --no-wait has started",
            1: "it is not published; the output says why",
            2: "wrong usage, or there is no such build",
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
        .option("--no-wait", "return as soon as the build has started");

export type BuildOptions = OptionsOf<typeof declareBuild>;

export const buildVerb = () =>
    declareBuild().action(async (release, options) => {
        const { buildNow } = await import("./cli");
        process.exitCode = await buildNow(release, options);
    });
