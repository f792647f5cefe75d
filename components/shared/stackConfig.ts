/** Values of the stack's configuration. */
import { existsSync } from "node:fs";
import { relative } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { findPulumiProject, stackFileOf } from "../../clients/pulumiProject";
import { ownConfigKey } from "../../site/deployed/record";
import { listConfigKeys, type LoadedStack, loadStack } from "../../site/load";
import { findProjectRoot } from "./projectRoot";

const findKey = (name: string): string | undefined =>
    listConfigKeys(name, pulumi.getProject()).find((key) => pulumi.runtime.getConfig(key) !== undefined);

/** @returns the value in plain text, also of a secret */
export function readStackValue(name: string): string | undefined {
    const key = findKey(name);
    return key === undefined ? undefined : pulumi.runtime.getConfig(key);
}

/** The name under which the configuration has a value: as one of this site alone, or else as one of all sites. */
export const findSiteKey = (site: string | undefined, name: string): string =>
    findKey(ownConfigKey(site, name)) === undefined ? name : ownConfigKey(site, name);

export interface StackSource {
    /** Relative to the project's folder. */
    readonly file: string;
    readonly stack: LoadedStack;
}

/**
 * The engine passes on values as it writes them itself: only the stack file has their lines and their original text.
 * @returns undefined if the stack has no file
 */
export function readStackSource(): StackSource | undefined {
    const project = findPulumiProject(findProjectRoot());
    if (project === undefined) return undefined;
    const file = stackFileOf(project, pulumi.getStack());
    return existsSync(file) ? { file: relative(project.folder, file), stack: loadStack(file) } : undefined;
}

export function isStackSecret(name: string): boolean {
    const secrets = JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as readonly string[];
    return secrets.includes(findKey(name) ?? "");
}

/** Secrets that a site does not generate. */
export interface GivenSecrets {
    /** @returns undefined if there is none of this name */
    readonly value: (name: string) => pulumi.Output<string> | undefined;
    /** For checks. @returns undefined also if a preview does not know it */
    readonly text: (name: string) => string | undefined;
}

export const stackSecrets: GivenSecrets = {
    value(name) {
        const text = readStackValue(name);
        return text === undefined ? undefined : pulumi.secret(text);
    },
    text: readStackValue,
};
