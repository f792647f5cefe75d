/** `pulumi-mesos report`: reports what a preview would change. */
import { shortStackName } from "../../clients/pulumiProject";
import { UsageError } from "../../common/errors";
import { formatNames } from "../../common/wording";
import { findDeviations } from "../../operations/report/deviations";
import { gatherReport } from "../../operations/report/gatherReport";
import { findFailures, parsePolicy, type PolicyWord } from "../../operations/report/policy";
import { commentOnFailure, postComment } from "../../operations/report/postComment";
import { renderMarkdown } from "../../operations/report/reportPage";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { findProject, locateStack } from "../../stack/location";
import { readRecordedPreview, runPreview } from "../../stack/preview/runPreview";
import type { Preview } from "../../stack/preview/steps";
import { warnOfUnusedOptions } from "../commandLine";
import { addToJobSummary, printReport } from "../reportText";
import type { ReportOptions } from "./verb";
import "../../workloads";

interface Settings {
    readonly look: "yes" | "no" | "try";
    readonly maxBytes: number;
    readonly failOn: readonly PolicyWord[];
}

function readSettings({ look, maxBytes: size, failOn: words }: ReportOptions): Settings {
    const maxBytes = Number(size);
    if (!Number.isInteger(maxBytes) || maxBytes < 1000)
        throw new UsageError("--max-bytes must be a whole number of at least 1000");
    const policy = parsePolicy(words);
    if ("unknown" in policy) throw new UsageError(`--fail-on does not accept ${policy.unknown.join(", ")}`);
    return { look, maxBytes, failOn: policy.words };
}

function preview(values: ReportOptions, { look }: Settings): Promise<Preview> | Preview {
    if (values.events !== undefined) {
        const { policyPack, policyPackConfig, savePlan, saveEvents } = values;
        warnOfUnusedOptions(
            {
                "policy-pack": policyPack,
                "policy-pack-config": policyPackConfig,
                "save-plan": savePlan,
                "save-events": saveEvents,
            },
            "with --events",
        );
        return readRecordedPreview(values.events);
    }
    const location = locateStack(values, false);
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    return runPreview({
        ...location,
        look,
        policyPacks: values.policyPack,
        policyConfigs: values.policyPackConfig,
        savePlan: values.savePlan,
        saveEvents: values.saveEvents,
    });
}

async function runReport(values: ReportOptions): Promise<number> {
    const settings = readSettings(values);
    const result = await preview(values, settings);
    const live =
        values.events === undefined
            ? { location: locateStack(values, false), canConnect: settings.look !== "no" }
            : undefined;
    const report = await gatherReport(result, findProject(values.cwd)?.folder ?? ".", live);
    printReport(report, values, settings.maxBytes);
    if (values.comment) {
        const page = renderMarkdown(report, settings.maxBytes);
        addToJobSummary(page);
        process.stderr.write(`${await postComment(result.stack, page)}\n`);
    }
    const deviations =
        values.reviewed === undefined ? [] : findDeviations(readRecordedPreview(values.reviewed), result);
    const reasons = [
        ...findFailures(report, settings.failOn),
        ...deviations.map(({ names, lines }) => `not as reviewed: ${formatNames(names)}:\n    ${lines.join("\n    ")}`),
    ];
    for (const reason of reasons) process.stderr.write(`fails by policy: ${reason}\n`);
    return reasons.length > 0 ? 1 : 0;
}

/** @returns the exit status */
export const writeReport = (values: ReportOptions): Promise<number> =>
    values.comment && values.events === undefined
        ? commentOnFailure(shortStackName(locateStack(values, false).stack), () => runReport(values))
        : runReport(values);
