/** The secrets in the site's apps and jobs, which its servers may have logged. */
import { existsSync } from "node:fs";
import { hasSecure, loadStack } from "../../../site/load";
import { planDeclaredWork } from "../../../stack/declaredWork";
import type { OpenSite } from "../connect";

/** Every secret that a definition can name: the generated ones, and the encrypted values of the stack file. */
function listAllSecrets({ location: { file }, declared }: OpenSite): string[] {
    const settings = Object.entries(existsSync(file) ? loadStack(file).settings : {});
    const encrypted = settings.filter(([, value]) => hasSecure(value)).map(([key]) => key.replace(/^[^:]*:/, ""));
    return [...declared.secrets.map(({ name }) => name), ...encrypted];
}

/** @throws {UserError} when they cannot be decrypted */
export async function readWorkSecrets(open: OpenSite): Promise<string[]> {
    const { location, state, site, declared } = open;
    const given = Object.values(location.recorded?.secrets ?? {});
    // While a definition has errors, we cannot tell which secrets are in use.
    const names = planDeclaredWork(location, site, declared)?.secrets ?? listAllSecrets(open);
    if (names.length === 0) return given;
    return [...given, ...(await state.readSecrets(names)).values()];
}
