/** The size of elastic pools comes from the stack's state, so every run keeps it, whoever starts the run. */
import { spawnSync } from "node:child_process";
import * as pulumi from "@pulumi/pulumi";
import { usesLocalBackend } from "../../clients/pulumiProject";
import type { SitePlan } from "../../site";
import {
    chooseMembers,
    findRecordedHosts,
    listElasticPools,
    type Resize,
    RESIZE_VARIABLE,
} from "../../site/plan/elastic";

const EXPORT_TIMEOUT_MS = 300_000;

/**
 * During an `up` the engine holds the stack's lock, so the result cannot be out of date. A stack reference would not do: a killed run
 * records resources, but no outputs.
 */
function readOwnResources(): readonly { readonly urn: string }[] {
    const organization = pulumi.getOrganization();
    // Self-managed backends all have this organization, and old ones accept only the bare name.
    const prefix = organization === "organization" ? "" : `${organization}/${pulumi.getProject()}/`;
    const args = ["stack", "export", "--non-interactive", "--stack", `${prefix}${pulumi.getStack()}`];
    const { status, stdout, stderr, error } = spawnSync("pulumi", args, {
        cwd: pulumi.getRootDirectory(),
        encoding: "utf8",
        maxBuffer: Infinity,
        timeout: EXPORT_TIMEOUT_MS,
    });
    if (status !== 0)
        throw new pulumi.RunError(
            `cannot read the size of the elastic pools; nothing was changed\n  pulumi stack export: ${error?.message ?? stderr.trim()}`,
        );
    const { deployment } = JSON.parse(stdout) as { deployment?: { resources?: { urn: string }[] } };
    return deployment?.resources ?? [];
}

/**
 * The hosts that elastic pools have in this run.
 *
 * @throws {pulumi.RunError} if the state cannot be read, or the autoscaler could not reach it
 */
export function readMembers(plan: SitePlan): ReadonlySet<string> {
    if (listElasticPools(plan).length === 0) return new Set();
    if (usesLocalBackend())
        throw new pulumi.RunError(
            "elastic pools need a backend that the autoscaler can reach, but this stack is kept in a folder of this machine; nothing was changed\n  fix: move it to a shared backend, such as s3://BUCKET (docs/engine.md)",
        );
    const resize = process.env[RESIZE_VARIABLE];
    return chooseMembers(
        plan,
        findRecordedHosts(readOwnResources()),
        resize ? (JSON.parse(resize) as Resize) : undefined,
    );
}
