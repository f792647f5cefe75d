/** The site of tests/sites/Pulumi.workloads.yaml, with changes and with files in its project. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { HostConfigInputs } from "../../../../provider/host/config";
import { type PlanResult, planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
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
    return { ...campaign.member, cluster: "physics", confirmed: false };
}

export const settingsOf = ({ files, rollout }: HostConfigInputs): Campaign =>
    campaignSchema.parse(
        JSON.parse(files[`/etc/mesos-campaign/${rollout.tier.replace("/", "-")}.json`]?.content ?? ""),
    );
