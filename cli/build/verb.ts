import { Option } from "@commander-js/extra-typings";
import { clusterOption, collect, type OptionsOf, stackVerb } from "../verb";

const FOR_BUILDING = ["tag", "ref", "defaults", "package", "env", "wait"];
const MODES = ["list", "accept", "withdraw", "promote", "retry", "resume", "stop"];

/** Each of these options does something else than building. */
const modeOption = <Flags extends string>(flags: Flags, description: string) =>
    new Option(flags, description).conflicts([
        ...FOR_BUILDING,
        ...MODES.filter((mode) => !flags.startsWith(`--${mode}`)),
    ]);

const declareBuild = () =>
    stackVerb("build", {
        summary: "run a release build now, or list and manage its versions",
        description: `Runs a declared release build now, and follows it to the end. Ctrl-C stops the build.

A build that differs from the declared one is called RELEASE.now.BUILDER. It publishes its packages, but is not the release's latest.

A VERSION is a tag that the release follows, or the full name of a run.`,
        // It only starts work, as the site's schedules do at any time.
        changesSite: false,
        exitStatuses: {
            0: "the build was published (with --no-wait: started), or the requested action was carried out",
            1: "the build was not published, or the action does not apply to this version; the output says why",
            2: "wrong usage, or there is no such build or version",
            3: "the build could not be run",
        },
    })
        .argument("<RELEASE>", "the name of a release, or RELEASE.BUILDER")
        .addOption(clusterOption())
        .option("--tag <PACKAGE=TAG>", "build a package at this tag, branch or commit; can be repeated", collect)
        .option("--ref <REF>", "use this branch, tag or commit of the recipes")
        .option("--defaults <NAME>", "use these aliBuild defaults instead of the declared ones")
        .option("--package <NAME>", "build this package instead of the declared ones; can be repeated", collect)
        .option(
            "--env <NAME=VALUE>",
            "set a variable for the build and QA, and rebuild all packages with it; can be repeated",
            collect,
        )
        .option("--no-wait", "return as soon as the build has started")
        .addOption(modeOption("--list", "list the published runs with their verdicts, and the tags that have failed"))
        .addOption(
            modeOption("--accept <VERSION>", "release this version despite its verdict, and make it the new reference"),
        )
        .addOption(
            modeOption("--withdraw <VERSION>", "permanently remove this version from latest and from all deliveries"),
        )
        .addOption(
            modeOption(
                "--promote <VERSION>",
                "make this version the latest, even if it is a lower version or a prerelease",
            ),
        )
        .addOption(
            modeOption("--retry <VERSION>", "validate this version again, or build it if the store does not have it"),
        )
        .addOption(
            modeOption("--resume", "resume releases that the store has put on hold after a data loss or a restore"),
        )
        .addOption(modeOption("--stop", "stop all waiting and active runs of the build"))
        .option("--reason <TEXT>", "the reason for a decision; everybody who sees the store's page can read it");

export type BuildOptions = OptionsOf<typeof declareBuild>;

export const buildVerb = () =>
    declareBuild().action(async (release, options) => {
        const { runBuildVerb } = await import("./command");
        process.exitCode = await runBuildVerb(release, options);
    });
