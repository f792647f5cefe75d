/** Pulumi's own command knows neither the backend of users who have not chosen one, nor its passphrase. */
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { findStateFolder, localBackend } from "../../clients/pulumiProject";
import { quoteForShell } from "../../common/formats/shell";

function hasLogin(env: NodeJS.ProcessEnv): boolean {
    const file = join(
        env["PULUMI_CREDENTIALS_PATH"] || env["PULUMI_HOME"] || join(homedir(), ".pulumi"),
        "credentials.json",
    );
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    const current = /"current":\s*"([^"]+)"/.exec(text)?.[1];
    return current === undefined ? text.includes("$pulumiSecureStore") : current !== localBackend(env);
}

/** The one step after which plain `pulumi` works on a stack. */
export function explainPlainPulumi(stack: string, projectBackend: string | undefined, env = process.env): string {
    const isLocal = !(env["PULUMI_BACKEND_URL"] || projectBackend || env["PULUMI_ACCESS_TOKEN"] || hasLogin(env));
    const variables = [`PULUMI_STACK=${stack}`];
    if (isLocal) variables.push(`PULUMI_BACKEND_URL=${quoteForShell(localBackend(env))}`);
    if (isLocal && (env["PULUMI_CONFIG_PASSPHRASE"] ?? env["PULUMI_CONFIG_PASSPHRASE_FILE"]) === undefined)
        variables.push(`PULUMI_CONFIG_PASSPHRASE_FILE=${quoteForShell(join(findStateFolder(env), "passphrase"))}`);
    return `\nThe first preview or up creates the stack. Plain \`pulumi\` then works on it after:\n  export ${variables.join(" ")}\n`;
}
