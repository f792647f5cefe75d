/** A program that ignores the site of its stack file would deploy its own sites in that stack, as their second owner. */
import * as pulumi from "@pulumi/pulumi";
import { stableText } from "../../clients/definitions/compare";
import { asObject, asString, type Json } from "../../common/json";
import { oncePerRun } from "../shared/ownState";
import { readStackSource } from "../shared/stackConfig";

const SITE_KEY = "pulumi-mesos:site";

const stackFileSite = oncePerRun(() => ({ isUsed: false }));

/** The cluster's name is not enough: a team's stack may be called like the site's cluster. */
function identify(declaration: unknown): string {
    const { cluster, masters } = asObject(declaration);
    return stableText([cluster, masters] as Json);
}

/**
 * @param declaration of a site that the program creates; undefined for that of the stack file
 * @throws {pulumi.RunError} if the stack file has a site that the program has not created so far
 */
export function requireStackFileSite(declaration: unknown): void {
    const text = pulumi.runtime.getConfig(SITE_KEY);
    const usage = stackFileSite();
    if (text === undefined || usage.isUsed) return;
    const inFile: unknown = JSON.parse(text);
    // A program may also read the configuration itself, and pass it on.
    usage.isUsed = declaration === undefined || identify(declaration) === identify(inFile);
    if (usage.isUsed) return;
    const source = readStackSource();
    const line = source?.stack.lineOf("cluster");
    const file = source?.file ?? `Pulumi.${pulumi.getStack()}.yaml`;
    const place = line === undefined ? file : `${file}:${line}`;
    throw new pulumi.RunError(
        `${place} declares the site "${asString(asObject(inFile)["cluster"])}", but the program ignores it and would deploy its own site "${asString(asObject(declaration)["cluster"])}" in this stack; no host was changed\n` +
            `  fix: move the stack file to a project of its own (docs/teams.md), or remove ${SITE_KEY} from it; to deploy both sites, call new MesosSite() before the program's other sites`,
    );
}
