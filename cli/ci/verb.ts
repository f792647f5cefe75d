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
        summary: "merge a request into the checkout, if it is approved or needs no approval",
        exitStatuses: { 0: "it is merged, or a comment says that it waits for an approval", ...failures },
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
        summary: "put the report and the id of its plan into a request",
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
        summary: "deploy the checkout, if its plan is the one in the merged request",
        changesSite: changesStack({}),
        exitStatuses: {
            0: "it is deployed, or a later commit is",
            1: "the plan is refused or was not reviewed, the site is locked, or up failed",
            ...failures,
        },
    })
        .option(
            "--accept <IDS>",
            "other plans that may be deployed, separated by spaces; only in a run that a maintainer has started",
        )
        .action(async (options) => {
            const { deployCheckout, showResult } = await import("./command");
            process.exitCode = showResult(await deployCheckout(options));
        });

const auditVerb = () =>
    previewingVerb("audit", {
        summary: "report drift, undeployed changes, old backups and certificates that expire",
        changesSite: false,
        exitStatuses: { 0: "there are none", 1: "there are some, or something could not be read", 3: failures[3] },
    })
        .option(
            "--renew",
            "first deploy the certificates that are due, and nothing else; only that takes the site's lock",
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
