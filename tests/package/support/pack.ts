import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "../../e2e/support/places";

/**
 * The runner packs the checkout once for all suites. Without it, each suite does so itself.
 * @returns the path of the package
 */
export function packInto(folder: string): string {
    const packed = process.env["PULUMI_MESOS_E2E_PACKAGE"];
    if (packed !== undefined) return packed;
    const args = ["pack", "--silent", "--pack-destination", folder];
    return join(folder, execFileSync("npm", args, { cwd: ROOT, encoding: "utf8" }).trim().split("\n").at(-1) ?? "");
}
