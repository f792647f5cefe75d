/** The steps of the pipelines that `init --ci` writes. */
import { Option } from "@commander-js/extra-typings";
import { changesStack } from "../siteChange";
import { collect, cwdOption, stackVerb, Verb } from "../verb";

const requestOption = () => new Option("--request <NUMBER>", "the pull or merge request").makeOptionMandatory();
const commitOption = () => new Option("--commit <ID>", "the full id of its last commit").makeOptionMandatory();

const failures = { 2: "wrong usage, or a variable of the pipeline is missing", 3: "the step could not run" };

const previewingVerb = (...args: Parameters<typeof stackVerb>) =>
    stackVerb(...args)
        .option("--policy-pack <DIR>", "run a policy pack with the preview; can be repeated", collect)
        .option("--policy-pack-config <FILE>", "the settings of a policy pack; one for each --policy-pack", collect);

const admitVerb = () =>
    new Verb("admit", {
        summary: "merge a pull request into the checkout, if it is approved or needs no approval",
        exitStatuses: { 0: "the request is in the checkout, or a comment says that it awaits approval", ...failures },
    })
        .argument("<STACK...>", "the stacks that will be previewed")
        .addOption(requestOption())
        .addOption(commitOption())
        .addOption(cwdOption())
        .action(async (stacks, options) => {
            const { runAdmit } = await import("./command");
            await runAdmit(stacks, options);
        });

const previewVerb = () =>
    previewingVerb("preview", {
        summary: "post the preview's report and plan id on a pull request",
        changesSite: false,
        exitStatuses: { 0: "the plan can be deployed", 1: "it is refused, or violates a policy", ...failures },
    })
        .addOption(requestOption())
        .addOption(commitOption())
        .action(async (options) => {
            const { previewRequest, showResult } = await import("./command");
            process.exitCode = showResult(await previewRequest(options));
        });

const deployVerb = () =>
    previewingVerb("deploy", {
        summary: "deploy the checkout, if its plan matches the one posted on the merged request",
        changesSite: changesStack({}),
        exitStatuses: {
            0: "this commit or a later one is deployed",
            1: "the plan is refused or was not reviewed, the site is locked, or up failed",
            ...failures,
        },
    })
        .option(
            "--accept <IDS>",
            "the ids of other plans that may be deployed, separated by spaces; only in a run that a maintainer has started",
        )
        .action(async (options) => {
            const { deployCheckout, showResult } = await import("./command");
            process.exitCode = showResult(await deployCheckout(options));
        });

const auditVerb = () =>
    previewingVerb("audit", {
        summary: "report drift, undeployed changes, old backups and expiring certificates",
        changesSite: false,
        exitStatuses: {
            0: "no problems were found",
            1: "problems were found, or something could not be read",
            3: failures[3],
        },
    })
        .option(
            "--renew",
            "before the audit, renew the certificates that are due, and deploy nothing else; only this step locks the site",
        )
        .action(async (options) => {
            const { auditStack, showResult } = await import("./command");
            process.exitCode = showResult(await auditStack(options));
        });

export const ciVerb = () =>
    new Verb("ci", { summary: "run a step of a pipeline on GitHub or GitLab", exitStatuses: { 0: "success" } })
        .addCommand(admitVerb())
        .addCommand(previewVerb())
        .addCommand(deployVerb())
        .addCommand(auditVerb());
