/** The site of tests/sites/Pulumi.workloads.yaml, with changes and with files in its project. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RecordedResource } from "../../../../clients/pulumiState";
import type { JsonObject } from "../../../../common/json";
import type { HostConfigInputs } from "../../../../provider/host/config";
import { formatIssues, type PlanResult, planSite } from "../../../../site";
import { CHOICES } from "../../../../site/deployed/choices";
import { SECRETS_TYPE } from "../../../../site/deployed/record";
import { loadStack } from "../../../../site/load";
import { listServices } from "../../../../site/plan/services";
import { type Campaign, campaignSchema } from "../../../../workloads/campaigns/program/settings";
import { changed, type Tree } from "../../site/sites";

export type Files = Readonly<Record<string, string | Buffer>>;

export const pilot = "workloads productions pilot";
export const pass1 = "workloads validations pass1";

export const siteWith = (changes: Tree = {}): Tree =>
    changed(
        changes,
        structuredClone(loadStack(join(__dirname, "../../../sites/Pulumi.workloads.yaml")).config) as Tree,
    );

export function planWith(changes: Tree, files: Files = {}): PlanResult {
    const root = mkdtempSync(join(tmpdir(), "pulumi-mesos-files-"));
    try {
        for (const [name, content] of Object.entries(files)) writeFileSync(join(root, name), content);
        return planSite(siteWith(changes), undefined, root);
    } finally {
        rmSync(root, { recursive: true });
    }
}

export function campaignWith(name: string, changes: Tree = {}, files: Files = {}): HostConfigInputs {
    const result = planWith(changes, files);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const campaign = result.plan.workloads.campaigns.find((one) => one.name === name);
    if (campaign === undefined) throw new Error(`the plan has no campaign ${name}`);
    return { ...campaign.member, cluster: "physics" };
}

export const settingsOf = ({ files, rollout }: HostConfigInputs): Campaign =>
    campaignSchema.parse(
        JSON.parse(files[`/etc/mesos-campaign/${rollout.tier.replace("/", "-")}.json`]?.content ?? ""),
    );

type State = readonly RecordedResource[];

/** Plans a site on a state, and returns the state that the plan would leave. */
export function deploy(declaration: Tree, before: State = []) {
    const result = planSite(declaration, () => before);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const state: State = [
        { urn: "", type: SECRETS_TYPE, outputs: { [CHOICES]: [...(result.choices ?? [])] } },
        ...listServices(result.plan).map((spec) => ({
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: spec as unknown as JsonObject,
        })),
    ];
    const members = new Map(
        result.plan.workloads.campaigns.map(({ name, member }) => [name, { ...member, cluster: "" }]),
    );
    const ports = Object.fromEntries(
        Array.from(members, ([name, member]) => [name, [settingsOf(member).port, settingsOf(member).statusPort]]),
    );
    return { ...result, state, members, ports, codes: result.plan.warnings.map(({ code }) => code) };
}
