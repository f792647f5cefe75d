import { existsSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { PROJECT_DIR } from "../../common/project";
import { readArguments } from "./arguments";

/** @returns a line to follow Pulumi's error if a command looks for the package's policy pack in the wrong place, else "" */
export function explainPolicyPacks(args: readonly string[]): string {
    const folder = resolve(readArguments(args).cwd ?? ".");
    const missing = args
        .flatMap((arg, index) =>
            args[index - 1] === "--policy-pack" ? arg : (/^--policy-pack=(.*)/.exec(arg)?.[1] ?? []),
        )
        .find((pack) => basename(pack) === "policy" && !existsSync(resolve(folder, pack)));
    if (missing === undefined) return "";
    return `  fix: there is no folder ${missing}; for the package's policies, use --policy-pack ${relative(folder, join(PROJECT_DIR, "policy"))}\n`;
}
