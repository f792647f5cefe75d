/** The secrets in the site's apps and jobs, which its servers may have logged. */
import { hasSecure } from "../../../site/load";
import { planDeclaredWork } from "../../../stack/declaredWork";
import { loadSite } from "../../../stack/location";
import type { OpenSite } from "../connect";

/** Every secret that a definition can name: the generated ones, and the encrypted values of the stack file. */
function listAllSecrets(open: OpenSite): string[] {
    const settings = Object.entries(loadSite(open).settings);
    const encrypted = settings.filter(([, value]) => hasSecure(value)).map(([key]) => key.replace(/^[^:]*:/, ""));
    return [...open.declared.secrets.map(({ name }) => name), ...encrypted];
}

/** @throws {UserError} when they cannot be decrypted */
export async function readWorkSecrets(open: OpenSite): Promise<string[]> {
    const { recorded, state, site, declared } = open;
    const given = Object.values(recorded?.secrets ?? {});
    // While a definition has errors, we cannot tell which secrets are in use.
    const names = planDeclaredWork(open, site, declared)?.secrets ?? listAllSecrets(open);
    if (names.length === 0) return given;
    return [...given, ...(await state.readSecrets(names)).values()];
}
