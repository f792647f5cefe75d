/** The verbs for pipelines. */
import { Option } from "@commander-js/extra-typings";
import { dangerKinds } from "../../operations/report/dangers/danger";
import { defaultMaxBytes } from "../../operations/report/pageSize";
import { policyWords } from "../../operations/report/policy";
import { collect, type OptionsOf, stackVerb, Verb } from "../verb";

const declareReport = () =>
    stackVerb("report", {
        summary: "write a page for reviewers: what the next up would do",
        changesSite: false,
        exitStatuses: {
            0: "the report found nothing that --fail-on names",
            1: "it did, or something differs from --reviewed",
            2: "wrong usage, or --comment lacks a variable of the pipeline",
            3: "the preview did not start, for example because of a wrong passphrase, or a file or the comment could not be written",
        },
    })
        .addOption(
            new Option(
                "--look <WHAT>",
                "yes: read hosts and APIs first, for drift; no: compare with the state only; try: read them, and go on without what cannot be reached",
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
            new Option("--max-bytes <N>", "the longest page").default(String(defaultMaxBytes), String(defaultMaxBytes)),
        )
        .option(
            "--fail-on <LIST>",
            `exit status 1 for any of: ${policyWords.join(", ")}; or for single dangers: ${dangerKinds.join(", ")}`,
            "refused",
        )
        .option("--events <FILE>", "report on a recorded event log instead of a preview")
        .option("--policy-pack <DIR>", "run a policy pack with the preview; can be repeated", collect)
        .option("--policy-pack-config <FILE>", "the settings of a policy pack; one for each --policy-pack", collect)
        .option("--save-plan <FILE>", "keep what was previewed, for pulumi-mesos up --plan FILE")
        .option("--save-events <FILE>", "keep the event log")
        .option(
            "--reviewed <FILE>",
            "an event log kept before: fail, and list the differences, if something else would be done now",
        );

export type ReportOptions = OptionsOf<typeof declareReport>;

export const reportVerb = () =>
    declareReport().action(async (options) => {
        const { writeReport } = await import("./cli");
        process.exitCode = await writeReport(options);
    });

/** `npm run comment` */
export const commentVerb = () =>
    new Verb("comment", {
        summary: "put a page into the pull or merge request of this pipeline",
        description: `Puts a page into the pull or merge request of this pipeline. Each stack has one comment, which is edited in place.

On GitHub it needs GITHUB_TOKEN (pull-requests: write), GITHUB_REPOSITORY and the event that the workflow runs for. On GitLab it needs GITLAB_TOKEN (a project's token with the scope api), CI_API_V4_URL, CI_PROJECT_ID and CI_MERGE_REQUEST_IID.`,
        exitStatuses: {
            0: "success",
            2: "wrong usage, or a variable is missing",
            3: "the page cannot be read, or the server refused the comment or did not answer",
        },
    })
        .requiredOption("-s, --stack <NAME>", "the stack that the page is about")
        .requiredOption("--markdown <FILE>", "the page; - is standard input")
        .option("--pull <NUMBER>", "the pull or merge request; default: that of the pipeline")
        .action(async ({ stack, markdown, pull }) => {
            const { commentWithFile } = await import("./comment");
            await commentWithFile(stack, markdown, pull);
        });
