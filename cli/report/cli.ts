/**
 * `pulumi-mesos report`: reports what a preview would change. Exit status 0: success; 1: the report fails by --fail-on or --reviewed;
 * 2: wrong usage; 3: the preview did not start.
 */
import { appendFileSync, writeFileSync } from "node:fs";
import { prepareCloudVariables } from "../cloudVariables";
import { type OptionValues, runCommand, UsageError, warnOfUnusedOptions } from "../commandLine";
import { shortStackName } from "../../clients/pulumiProject";
import { openSsh } from "../../clients/ssh/ssh";
import { locateStack, stackOptions } from "../stack";
import { formatNames } from "../text";
import { readDeclaredBackups } from "./backups";
import { dangerKinds } from "./dangers";
import { findDeviations } from "./deviations";
import { readElasticPools } from "./elasticPools";
import { findFailures, parsePolicy, type PolicyWord, policyWords } from "./policy";
import { defaultMaxBytes, renderMarkdown } from "./renderMarkdown";
import { postComment } from "./postComment";
import { createReport } from "./report";
import { readRecordedPreview, runPreview } from "./runPreview";
import type { Preview } from "./steps";

const usage = `usage: pulumi-mesos report [options]

  -s, --stack NAME       the stack to preview; default: the selected one
      --look WHAT        yes: look at hosts and APIs first, for drift; no: go by what the stack remembers;
                         try (default): look, and go on without what cannot be reached
      --json [FILE]      the report as JSON; default: standard output
      --markdown FILE    the page; - (default) is standard output
      --comment          puts the page into the pull or merge request of this pipeline
      --max-bytes N      the longest page; default ${defaultMaxBytes}
      --fail-on LIST     exit status 1 for any of: ${policyWords.join(", ")},
                         or single dangers: ${dangerKinds.join(", ")}; default refused
      --events FILE      a recorded event log instead of a preview
      --policy-pack DIR  a policy pack to run with the preview, e.g. policy
      --save-plan FILE   keeps what was previewed, for pulumi-mesos up --plan FILE
      --save-events FILE keeps the event log
      --reviewed FILE    an event log kept before: exit status 1 when something else would be done now, and what moved
  -C, --cwd DIR          a folder of the project

Exit status 0: success; 1: the report fails by --fail-on or --reviewed; 2: wrong usage; 3: the preview did not start.
`;

function write(file: string, text: string): void {
    if (file === "-") process.stdout.write(text);
    else writeFileSync(file, text, { mode: 0o600 });
}

const options = {
    ...stackOptions,
    look: { type: "string", default: "try" },
    json: { type: "string" },
    markdown: { type: "string" },
    comment: { type: "boolean", default: false },
    "max-bytes": { type: "string", default: String(defaultMaxBytes) },
    "fail-on": { type: "string", default: "refused" },
    events: { type: "string" },
    "policy-pack": { type: "string", multiple: true, default: [] as string[] },
    "save-plan": { type: "string" },
    "save-events": { type: "string" },
    reviewed: { type: "string" },
} as const;

type Values = OptionValues<typeof options>;

interface Settings {
    readonly look: "yes" | "no" | "try";
    readonly maxBytes: number;
    readonly failOn: readonly PolicyWord[];
}

function readSettings({ look, "max-bytes": size, "fail-on": words }: Values): Settings {
    if (look !== "yes" && look !== "no" && look !== "try")
        throw new UsageError(`--look is "${look}": yes, no or try is allowed`);
    const maxBytes = Number(size);
    if (!Number.isInteger(maxBytes) || maxBytes < 1000)
        throw new UsageError("--max-bytes must be a whole number of at least 1000");
    const policy = parsePolicy(words);
    if ("unknown" in policy) throw new UsageError(`--fail-on does not know ${policy.unknown.join(", ")}`);
    return { look, maxBytes, failOn: policy.words };
}

function preview(values: Values, { look }: Settings): Promise<Preview> | Preview {
    if (values.events !== undefined) {
        const unused = ["policy-pack", "save-plan", "save-events"] as const;
        warnOfUnusedOptions(Object.fromEntries(unused.map((name) => [name, values[name]])), "with --events");
        return readRecordedPreview(values.events);
    }
    const location = locateStack(values, false);
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    return runPreview({
        ...location,
        look,
        policyPacks: values["policy-pack"],
        savePlan: values["save-plan"],
        saveEvents: values["save-events"],
    });
}

function writePage(page: string, { markdown, json, comment }: Values): void {
    if (markdown !== undefined) write(markdown, page);
    else if (json !== "-" && !comment) write("-", page);
    const summary = process.env["GITHUB_STEP_SUMMARY"];
    if (comment && summary) appendFileSync(summary, page);
}

/** Comments even if the preview does not start: otherwise the comment would keep the previous report. */
async function commentOnFailure(stack: string, work: () => Promise<number>): Promise<number> {
    try {
        return await work();
    } catch (error) {
        if (!(error instanceof UsageError))
            await postComment(stack, `## No preview of ${stack}\n\nIt did not start: see the log of the pipeline.\n`);
        throw error;
    }
}

async function runReport(values: Values): Promise<number> {
    const settings = readSettings(values);
    const result = await preview(values, settings);
    // A recorded preview is reported as it was then.
    const backups =
        values.events === undefined
            ? await readDeclaredBackups(result.site, locateStack(values, false), settings.look !== "no", openSsh)
            : undefined;
    const elasticPools = await readElasticPools(result, values.events === undefined && settings.look !== "no");
    const report = { ...createReport(result, backups), elasticPools };
    if (values.json !== undefined) write(values.json, `${JSON.stringify(report, undefined, 2)}\n`);
    const page = renderMarkdown(report, settings.maxBytes);
    writePage(page, values);
    if (values.comment) process.stderr.write(`${await postComment(result.stack, page)}\n`);
    const deviations =
        values.reviewed === undefined ? [] : findDeviations(readRecordedPreview(values.reviewed), result);
    const reasons = [
        ...findFailures(report, settings.failOn),
        ...deviations.map(({ names, lines }) => `not as reviewed: ${formatNames(names)}:\n    ${lines.join("\n    ")}`),
    ];
    for (const reason of reasons) process.stderr.write(`fails by policy: ${reason}\n`);
    return reasons.length > 0 ? 1 : 0;
}

// Its value is optional, which parseArgs does not support.
process.argv = process.argv.map((argument, index, all) =>
    argument === "--json" && (all[index + 1] ?? "-s").startsWith("-") && all[index + 1] !== "-" ? "--json=-" : argument,
);

void runCommand({
    usage,
    options,
    run: (values) =>
        values.comment && values.events === undefined
            ? commentOnFailure(shortStackName(locateStack(values, false).stack), () => runReport(values))
            : runReport(values),
});
