/** `pulumi-mesos report` */
import { Option } from "@commander-js/extra-typings";
import { dangerKinds } from "../../operations/report/dangers/danger";
import { defaultMaxBytes } from "../../operations/report/pageSize";
import { policyWords } from "../../operations/report/policy";
import { collect, type OptionsOf, stackVerb } from "../verb";

const declareReport = () =>
    stackVerb("report", {
        summary: "write a page for reviewers: what the next up would do",
        changesSite: false,
        exitStatuses: {
            0: "no condition of --fail-on is met",
            1: "a condition of --fail-on is met, or the preview differs from --reviewed",
            2: "wrong usage, or a pipeline variable that --comment needs is missing",
            3: "the preview did not start, for example because of a wrong passphrase, or a file or the comment could not be written",
        },
    })
        .addOption(
            new Option(
                "--look <WHAT>",
                "yes: read hosts and APIs first, for drift; no: compare with the state only; try: read them, but skip those that are unreachable",
            )
                .choices(["yes", "no", "try"] as const)
                .default("try" as const),
        )
        .addOption(new Option("--json [FILE]", "write the report as JSON; - is standard output").preset("-"))
        .option(
            "--markdown <FILE>",
            "write the page to this file; default: standard output, as plain text in a terminal",
        )
        .option("--comment", "put the page into the pull or merge request of this pipeline")
        .addOption(
            new Option("--max-bytes <N>", "the maximum size of the page").default(
                String(defaultMaxBytes),
                String(defaultMaxBytes),
            ),
        )
        .option(
            "--fail-on <LIST>",
            `exit status 1 for any of: ${policyWords.join(", ")}; or for single dangers: ${dangerKinds.join(", ")}`,
            "refused",
        )
        .option("--events <FILE>", "report on a recorded event log instead of a preview")
        .option("--policy-pack <DIR>", "run a policy pack with the preview; can be repeated", collect)
        .option("--policy-pack-config <FILE>", "the settings of a policy pack; one for each --policy-pack", collect)
        .option("--save-plan <FILE>", "save the previewed plan, for pulumi-mesos up --plan FILE")
        .option("--save-events <FILE>", "save the event log")
        .option(
            "--reviewed <FILE>",
            "compare with this saved event log; if the planned changes differ, list the differences and fail",
        );

export type ReportOptions = OptionsOf<typeof declareReport>;

export const reportVerb = () =>
    declareReport().action(async (options) => {
        const { writeReport } = await import("./command");
        process.exitCode = await writeReport(options);
    });
