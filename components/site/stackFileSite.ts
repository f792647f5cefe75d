/** A program that ignores the site of its stack file would deploy its own sites in that stack, as their second owner. */
import * as pulumi from "@pulumi/pulumi";
import { stableText } from "../../definitions/compare";
import { isObject, type Json } from "../../common/json";
import { peekField } from "../../site/peekField";
import { oncePerRun } from "../shared/ownState";
import { readStackSource } from "../shared/stackConfig";

const SITE_KEY = "pulumi-mesos:site";

const stackFileSite = oncePerRun(() => ({ isUsed: false }));

/** The cluster's name is not enough: a team's stack may be called like the site's cluster. */
const identify = (declaration: unknown): string =>
    isObject(declaration) ? stableText([declaration["cluster"], declaration["masters"]] as Json) : "";

/** The program declares the site of the stack file, whether before or after its own. */
export function useStackFileSite(): void {
    stackFileSite().isUsed = true;
}

/** As `init --apps-of` writes it. */
const isTeamSite = (declaration: unknown): boolean =>
    isObject(declaration) &&
    declaration["pools"] === undefined &&
    (["masters", "marathon"] as const).every((section) => peekField(declaration, section)?.existing !== undefined);

/**
 * @param declaration of a site that the program creates; undefined for that of the stack file
 * @throws {pulumi.RunError} if the stack file has a site that the program does not create, or that of a team
 */
export function requireStackFileSite(declaration: unknown): void {
    const text = pulumi.runtime.getConfig(SITE_KEY);
    if (text === undefined) return;
    const inFile: unknown = JSON.parse(text);
    const usage = stackFileSite();
    // A program may also read the configuration itself, and pass it on.
    const isSame = declaration === undefined || identify(declaration) === identify(inFile);
    usage.isUsed ||= isSame;
    const isTeam = isTeamSite(inFile);
    if (isSame || (usage.isUsed && !isTeam)) return;
    const source = readStackSource();
    const line = source?.stack.lineOf("cluster");
    const file = source?.file ?? `Pulumi.${pulumi.getStack()}.yaml`;
    const place = line === undefined ? file : `${file}:${line}`;
    const [declared, own] = [inFile, declaration].map((site) => peekField(site, "cluster") ?? "");
    const conflict = usage.isUsed ? "for a team's apps, but the program" : "but the program ignores it and";
    const both = isTeam ? "" : "; to deploy both sites, also call new MesosSite()";
    throw new pulumi.RunError(
        `${place} declares the site "${declared}", ${conflict} would deploy its own site "${own}" in this stack; no host was changed\n` +
            `  fix: move the stack file to a project of its own (docs/teams.md), or remove ${SITE_KEY} from it${both}`,
    );
}
