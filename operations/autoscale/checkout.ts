/** The site's checkout on the autoscaler's host. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { failureReason, runProcess } from "../../common/process";
import { PROJECT_DIR } from "../../common/project";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";
import { AUTOSCALER_BUNDLE } from "../../site/services/autoscaler/index";
import type { StackLocation } from "../../stack/location";

const TIMEOUT_SEC = 600;

/** Not from the plan, which needs the package that the checkout may still lack. */
const readUpdateCommand = (file: string): string => peekField(loadStack(file).config, "autoscaler")?.update ?? "";

function hasVersionOf(bundle: string): boolean {
    const installed = join(PROJECT_DIR, AUTOSCALER_BUNDLE);
    return existsSync(installed) && readFileSync(installed).equals(readFileSync(bundle));
}

/**
 * Runs `autoscaler.update`, and installs the checkout's packages if they are not those of the last `up`. A failure is only logged:
 * the checkout may well be current, and if not, its plans are refused.
 *
 * @param bundle the copy of the autoscaler that runs. @default - it runs from the checkout's own package
 */
export async function updateCheckout(
    { folder, file }: StackLocation,
    log: (line: string) => void,
    bundle?: string,
): Promise<void> {
    const run = async (title: string, command: string): Promise<void> => {
        const result = await runProcess("sh", ["-c", command], { title, cwd: folder, timeoutSec: TIMEOUT_SEC });
        if (result.code !== 0) log(`${title} failed: ${failureReason(result)}`);
    };
    const update = readUpdateCommand(file);
    if (update !== "") await run("autoscaler.update", update);
    if (bundle === undefined || hasVersionOf(bundle)) return;
    await run("npm ci", "npm ci --no-audit --no-fund");
    if (!hasVersionOf(bundle))
        log(
            `${folder} has a different version of pulumi-mesos than the last up used\n  fix: push the package-lock.json that the last up used, and update the checkout`,
        );
}
