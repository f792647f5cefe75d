import { isAbsolute } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { findProjectFolder } from "../../clients/localPath";

/** The folder of Pulumi.yaml, where relative paths start. Under mocks and in inline programs, the SDK has only a placeholder. */
export function findProjectRoot(): string {
    const root = pulumi.getRootDirectory();
    return isAbsolute(root) ? root : findProjectFolder();
}
